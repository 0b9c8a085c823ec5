/**
 * The coordinator of a gateway's transactions across partitions. It admits them, names them and keeps their drafts
 * alive. As in Redis, a transaction runs to its end even if its client disconnects.
 */
import { hcTx } from '#libs/commands';
import { errorText, hexText } from '#libs/foundation/kernel';
import type { ScriptKind } from '#libs/foundation/ports';
import { timedOut, Transaction, type TransactionParts } from './transaction.js';
import type { CrossPartitionReply, CrossPartitionRequest } from './transaction-request.js';
import { errorReply } from '../requests/transaction-sender.js';

export type { CrossPartitionReply, CrossPartitionRequest };

/** Further transactions of the same store wait, which counts against `transactions.lock_wait_ms`. */
export const MAX_RUNNING_TRANSACTIONS = 1_024;
/** Further transactions of the same store fail with BUSY. */
const MAX_WAITING_TRANSACTIONS = 16_384;
/** A script can be killed once it has run for this long, like one that a busy process reports. */
const KILLABLE_AFTER_MS = 150;
/** The gateway is reported as busy once a transaction has been working for this share of the request timeout. */
const LONG_WORK_SHARE = 1 / 2;
/** The random part of an id, which distinguishes gateways and their restarts. */
const PREFIX_BYTES = 10;

/** The transactions of one store. They can meet only each other's locks, so no other store waits for them. */
class StoreTransactions {
  readonly running = new Set<Transaction>();
  /** In order of arrival. */
  readonly waiting = new Set<Transaction>();
  isAdmitting = false;
}

export class CrossPartition {
  private readonly shared: TransactionParts;
  /** By store id, while the store has a transaction. */
  private readonly stores = new Map<number, StoreTransactions>();
  private unanswered = 0;
  private prefix: string | undefined;
  private lastNumber = 0;
  /** Set once the gateway is stopping. */
  private stopByMs = Infinity;

  constructor(private readonly parts: Omit<TransactionParts, 'held'>) {
    this.shared = { ...parts, held: { bytes: 0, suspendedBytes: 0 } };
  }

  /** The transactions without a reply, and the requests that follow a reply. */
  get count(): number {
    return this.unanswered + this.parts.resolver.count;
  }

  /** Calls back exactly once, possibly before it returns. */
  run(request: CrossPartitionRequest, onReply: (reply: CrossPartitionReply) => void): void {
    const store = this.stores.get(request.storeId) ?? new StoreTransactions();
    this.stores.set(request.storeId, store);
    const { running, waiting } = store;
    const transaction = new Transaction(this.shared, this.nextName(), request, (reply) => {
      if (running.delete(transaction) || waiting.delete(transaction)) {
        this.unanswered--;
        if (running.size + waiting.size === 0) this.stores.delete(request.storeId);
      }
      // The reply may come from a timer, outside of any turn.
      this.parts.turn.open();
      onReply(reply);
      admit(store);
    });
    if (waiting.size >= MAX_WAITING_TRANSACTIONS) return transaction.reply(errorReply(errorText('BUSY')));
    transaction.endBy(this.stopByMs);
    waiting.add(transaction);
    this.unanswered++;
    admit(store);
  }

  sweep(nowMs: number): void {
    let workingMs = 0;
    for (const { running, waiting } of this.stores.values()) {
      for (const transaction of running) {
        transaction.keepAlive(nowMs);
        workingMs = Math.max(workingMs, transaction.workingMs(nowMs));
      }
      for (const transaction of waiting) {
        if (!transaction.isExpired(nowMs)) break;
        transaction.reply(timedOut());
      }
    }
    const { options, member } = this.parts;
    // The report keeps the commands that wait for the transaction's locks from timing out.
    if (workingMs >= LONG_WORK_SHARE * options.requestTimeoutMs) member.reportBusy(hcTx.id, workingMs, nowMs);
  }

  /** Stops the scripts of this kind that have run for long. The short ones of other clients continue. Returns whether it stopped any. */
  kill(kind: ScriptKind): boolean {
    const beforeMs = this.parts.clock.monotonicMs() - KILLABLE_AFTER_MS;
    this.parts.turn.open();
    const running = [...this.stores.values()].flatMap((store) => [...store.running]);
    return running.filter((transaction) => transaction.kill(kind, beforeMs)).length > 0;
  }

  /** Gives the transactions one request timeout to reach their commit. The others are aborted. */
  stop(): void {
    const { clock, options } = this.parts;
    this.stopByMs = clock.monotonicMs() + options.requestTimeoutMs;
    for (const { running, waiting } of this.stores.values())
      for (const transaction of [...running, ...waiting]) transaction.endBy(this.stopByMs);
  }

  private nextName(): string {
    if (this.prefix === undefined) {
      const bytes = new Uint8Array(PREFIX_BYTES);
      this.parts.rng.fill(bytes);
      this.prefix = hexText(bytes);
    }
    return `${this.prefix}.${(++this.lastNumber).toString(36)}`;
  }
}

/** A transaction can end while it starts, so this must not recurse. */
function admit(store: StoreTransactions): void {
  if (store.isAdmitting) return;
  store.isAdmitting = true;
  try {
    for (const transaction of store.waiting) {
      if (store.running.size >= MAX_RUNNING_TRANSACTIONS) break;
      store.waiting.delete(transaction);
      store.running.add(transaction);
      transaction.start();
    }
  } finally {
    store.isAdmitting = false;
  }
}
