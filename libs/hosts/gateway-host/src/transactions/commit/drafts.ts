/**
 * The drafts of one attempt, one per partition. This class sends the requests that need a draft, at most one per
 * partition at a time, and counts their steps. The first failure ends the attempt: each draft is discarded as soon as it
 * has no request in flight, so that its locks are not held while other partitions still wait.
 */
import type { Clock } from '#libs/foundation/ports';
import type {
  DraftSize,
  DraftStep,
  MessageReceipt,
  StepRequest,
  TransactionItem,
  TransactionReply,
} from '#libs/protocol/wire';
import { isTransient, outcomeOf } from '../requests/outcomes.js';
import type { OnTransactionReply, TransactionFields, TransactionSender } from '../requests/transaction-sender.js';
import type { TransactionTime } from './transaction-time.js';

/** A request without the id and the step, which are added when it is sent. */
export type DraftRequest =
  | {
      readonly kind: 'run';
      readonly holdsNoLocks: boolean;
      readonly items: readonly TransactionItem[];
      readonly keptCommands?: number | undefined;
    }
  | { readonly kind: 'release' }
  | { readonly kind: 'prepare'; readonly home: number; readonly signedParts: DraftStep['signedParts'] };

export interface DraftCall {
  readonly partition: number;
  readonly fields: TransactionFields;
  readonly request: DraftRequest;
  /** For `release` and `prepare`: all partitions that share the request. Their drafts are idle, and at the same step. */
  readonly group?: readonly number[];
  /** Called if the status is `done`. A result fails the attempt. */
  readonly onDone?: (reply: TransactionReply) => TransactionReply | undefined;
  /** The request has guessed commands. If a limit refuses it, the attempt continues without it. */
  readonly isGuessed?: boolean;
}

export interface DraftsParts {
  readonly sender: TransactionSender;
  readonly clock: Clock;
  readonly id: string;
  readonly startedAtMs: number;
  readonly onlyReads: boolean;
  /** Undefined while the feature level does not allow it. */
  readonly time: TransactionTime | undefined;
  /** Discards a draft, whether or not it is prepared. */
  discard(partition: number): void;
  /** Observes each call before it is sent. */
  onCall(call: DraftCall): void;
}

export class Draft {
  /** The number of `run` requests that have succeeded. */
  step = 0;
  hasChanges = false;
  hasChangeIds = false;
  /** As of the last step that needed memory. */
  size: DraftSize | undefined;
  /** In a shared commit, the changes that have records with ids in this draft. */
  signedChanges: Set<number> | undefined = undefined;
  isBusy = false;
  /** True once the draft has been released or discarded. */
  isEnded = false;
  /** True once `prepare` has been sent. */
  isPrepared = false;
  idleSinceMs = 0;
  readonly queue: DraftCall[] = [];

  constructor(readonly partition: number) {}
}

const KEEP_ALIVE: DraftRequest = { kind: 'run', holdsNoLocks: false, items: [] };

export class Drafts {
  readonly byPartition = new Map<number, Draft>();
  /** The calls that met the lock of an older transaction. */
  readonly conflicts: DraftCall[] = [];
  /** The messages of earlier transactions that were still in flight when a draft was prepared. */
  readonly receipts: MessageReceipt[] = [];
  /** The reason why the attempt has failed. A final reason replaces a transient one. */
  failure: TransactionReply | undefined;
  /** True once any draft has changes. */
  hasChanges = false;
  /** True once a step has succeeded. */
  hasLocks = false;
  /** The items of the steps that have succeeded. */
  itemCount = 0;
  /** When a step other than a renewal last succeeded. */
  private progressedAtMs = -Infinity;
  /** When a request other than a renewal was last answered. It starts at the attempt's beginning. */
  repliedAtMs: number;
  private readonly beganAtMs: number;
  private inFlight = 0;
  private isSuspended = false;
  private onSettled: (() => void) | undefined;

  constructor(private readonly parts: DraftsParts) {
    this.beganAtMs = this.repliedAtMs = parts.clock.monotonicMs();
  }

  /** Whether the attempt has locks and waits only for its own work: a recent step has succeeded, or its script is due. */
  isWorking(sinceMs: number): boolean {
    return this.progressedAtMs >= sinceMs || (this.isSuspended && this.hasLocks);
  }

  /** Calls back once no request is in flight. All calls have then succeeded, unless {@link failure} is set. */
  send(calls: readonly DraftCall[], onSettled: () => void): void {
    this.onSettled = onSettled;
    // A request can fail before the next one is sent.
    this.inFlight++;
    for (const call of calls) if (this.failure === undefined) this.enqueue(call);
    this.settleOne();
  }

  /** Waits for something other than a request. Calls back once `wait` has, and no renewal is in flight. */
  suspend(wait: (done: () => void) => void, onSettled: () => void): void {
    this.onSettled = onSettled;
    this.inFlight++;
    this.isSuspended = true;
    wait(() => {
      this.isSuspended = false;
      this.settleOne();
    });
  }

  /** Renews the drafts that have been idle since `idleBeforeMs`, while the attempt is suspended or waits for another partition. */
  keepAlive(fields: TransactionFields, idleBeforeMs: number): void {
    const { onSettled } = this;
    if (onSettled === undefined || this.beganAtMs > idleBeforeMs) return;
    const drafts = [...this.byPartition.values()];
    const isWaiting =
      this.isSuspended || drafts.some(({ queue }) => queue.length > 0 && queue[0].request !== KEEP_ALIVE);
    if (!isWaiting) return;
    const idle = drafts.filter((draft) => isOpen(draft) && draft.idleSinceMs <= idleBeforeMs);
    this.send(
      idle.map(({ partition }) => ({ partition, fields, request: KEEP_ALIVE })),
      onSettled,
    );
  }

  /** Ends the attempt. Call this only if `commit` has not been sent, or definitely had no effect. */
  fail(reply: TransactionReply): void {
    if (this.failure === undefined || (isTransient(this.failure) && !isTransient(reply))) {
      this.failure = { ...reply, replies: Uint8Array.from(reply.replies) };
    }
    for (const draft of this.byPartition.values()) this.discard(draft);
  }

  /** Like {@link fail}, but does not wait for the requests in flight. Their drafts are discarded when they are answered. */
  abandon(reply: TransactionReply): void {
    if (this.failure?.status === 'conflict') this.failure = undefined;
    this.fail(reply);
    this.callBack();
  }

  private enqueue(call: DraftCall): void {
    this.parts.onCall(call);
    const draft = this.byPartition.get(call.partition) ?? new Draft(call.partition);
    this.byPartition.set(call.partition, draft);
    draft.queue.push(call);
    if (!draft.isBusy) this.sendNext(draft);
  }

  private sendNext(draft: Draft): void {
    const { fields, request, group } = draft.queue[0];
    const drafts = group?.map((partition) => this.byPartition.get(partition) as Draft) ?? [draft];
    const onReply: OnTransactionReply = (reply) => this.onReply(drafts, reply);
    for (const each of drafts) {
      each.isBusy = true;
      each.isPrepared ||= request.kind === 'prepare';
    }
    this.inFlight++;
    this.parts.sender.send(fields, group ?? draft.partition, this.complete(request, draft), onReply);
  }

  private complete(request: DraftRequest, { step }: Draft): StepRequest {
    const { id, startedAtMs, onlyReads, time } = this.parts;
    if (request.kind === 'release') return { kind: 'release', id, step };
    if (request.kind === 'prepare')
      return { kind: 'prepare', id, step, home: request.home, signedParts: request.signedParts };
    const { holdsNoLocks, items, keptCommands } = request;
    const timeMs = items.length === 0 ? undefined : time?.timeMs;
    return { kind: 'run', id, step, startedAtMs, holdsNoLocks, onlyReads, items, keptCommands, timeMs };
  }

  /** The first of the drafts has the call. */
  private onReply(drafts: readonly Draft[], reply: TransactionReply): void {
    const draft = drafts[0];
    const call = draft.queue.shift() as DraftCall;
    for (const each of drafts) {
      each.isBusy = false;
      each.isEnded ||= call.request.kind === 'release' && reply.status === 'done';
    }
    draft.idleSinceMs = this.parts.clock.monotonicMs();
    if (call.request !== KEEP_ALIVE) this.repliedAtMs = draft.idleSinceMs;
    if (reply.status === 'conflict') {
      this.conflicts.push(call);
      // A first step that meets a lock leaves no draft to discard.
      draft.isEnded = draft.step === 0;
    }
    const failure = reply.status === 'done' ? this.onDone(draft, call, reply) : this.onRefused(draft, call, reply);
    if (failure !== undefined) this.fail(failure);
    else if (this.failure !== undefined) for (const each of drafts) this.discard(each);
    else if (draft.queue.length > 0) this.sendNext(draft);
    this.settleOne();
  }

  private onDone(draft: Draft, { request, onDone }: DraftCall, reply: TransactionReply): TransactionReply | undefined {
    if (reply.receipt !== undefined) this.receipts.push(reply.receipt);
    if (request.kind === 'run') {
      draft.step++;
      if (reply.times !== undefined) this.parts.time?.onStep(reply.times, draft.idleSinceMs);
      this.hasLocks = true;
      if (request !== KEEP_ALIVE) this.progressedAtMs = draft.idleSinceMs;
      this.itemCount += request.items.length;
      draft.hasChanges = reply.hasChanges;
      draft.size = reply.size ?? draft.size;
      draft.hasChangeIds = reply.hasChangeIds === true;
      for (let i = 0; i < reply.afterCommit.length; i++) (draft.signedChanges ??= new Set()).add(reply.afterCommit[i]);
      this.hasChanges ||= reply.hasChanges;
    }
    return this.failure === undefined ? onDone?.(reply) : undefined;
  }

  private onRefused(draft: Draft, { isGuessed }: DraftCall, reply: TransactionReply): TransactionReply | undefined {
    if (isGuessed !== true || isTransient(reply) || reply.status !== 'error' || outcomeOf(reply) !== 'aborted')
      return reply;
    if (draft.step === 0) this.byPartition.delete(draft.partition);
    return undefined;
  }

  private discard(draft: Draft): void {
    if (draft.isBusy || draft.isEnded) return;
    draft.isEnded = true;
    this.parts.discard(draft.partition);
  }

  private settleOne(): void {
    if (--this.inFlight === 0) this.callBack();
  }

  private callBack(): void {
    const { onSettled } = this;
    this.onSettled = undefined;
    onSettled?.();
  }
}

function isOpen({ isBusy, isEnded, isPrepared }: Draft): boolean {
  return !isBusy && !isEnded && !isPrepared;
}
