/**
 * A primary's part in two-phase commit. A gateway sends each step as an operation, and its reply waits until the records
 * are committed, and for some steps synced. See docs/internals/transactions.md.
 *
 * - A prepared transaction ends only by `resolve`, never by a timeout or a new epoch.
 * - The home decides only while it has the draft. Once the draft is gone without a decision, the transaction has aborted.
 */
import { type EventBatch, nameDraftChange, type TransactionRecord, writeTransactionRecord } from '#libs/data/events';
import type { Logger } from '#libs/foundation/ports';
import type { ReplyWriter } from '#libs/protocol/resp';
import {
  addReceipt,
  type CommitRequest,
  type DraftStep,
  type MessageReceipt,
  type TransactionRequest,
  writeTransactionStatus,
} from '#libs/protocol/wire';
import type { NodeStores } from '../node/node-stores.js';
import type { Durability } from '../persistence/durability.js';
import type { SyncNeed } from '../replication/owner-syncs.js';
import type { Draft, HeldNotification } from '../stores/shard-transactions.js';
import type { StoreShards } from '../stores/store-shards.js';
import type { DraftApplier } from './draft-applier.js';
import { type Interruption, withError, withStatus } from './interruption.js';
import type { MessageRelay } from './message-relay.js';
import type { TransactionExecution } from './transaction-execution.js';
import type { TransactionSteps } from './transaction-steps.js';
import type { TicketedReplies } from './ticketed-replies.js';
import type { Workspace } from './workspace.js';

export interface CommitProtocolParts {
  readonly events: EventBatch;
  readonly stores: NodeStores;
  readonly durability: Pick<Durability, 'isFailing' | 'lacksChanges'>;
  readonly logger: Logger;
  readonly workspace: Workspace;
  readonly drafts: DraftApplier;
  readonly steps: TransactionSteps;
  readonly reply: ReplyWriter;
  readonly replies: TicketedReplies;
  readonly relay: MessageRelay;
}

/**
 * Whether another partition acts on the reply, so that a power cut must not undo what it reports. A prepared transaction
 * whose abort is undone asks its home again.
 */
export function syncNeedOf(request: TransactionRequest<unknown>): SyncNeed {
  if (request.kind === 'commit') return request.participants.length > 0 ? 'now' : 'none';
  if (request.kind === 'resolve' && request.isCommitted) return request.syncsLater ? 'later' : 'now';
  return request.kind === 'prepare' || request.kind === 'outcome' ? 'now' : 'none';
}

/** Each method returns undefined if the reply is `done`. */
export class CommitProtocol {
  /** The notifications of the transactions that this process has prepared. A failover loses them. */
  private readonly notifications = new WeakMap<readonly string[], readonly HeldNotification[]>();

  constructor(private readonly parts: CommitProtocolParts) {}

  release(call: TransactionExecution, step: DraftStep): Interruption | undefined {
    const draft = this.draftOf(call, step);
    if (draft === undefined) return withStatus('lost');
    this.parts.steps.endWatches(call.store, draft.watches);
    call.store.transactions.release(draft);
    // A draft without changes can still have missed keys.
    this.parts.stores.keyspaceEvents?.publish(draft.changes.notifications);
    return undefined;
  }

  prepare(call: TransactionExecution, step: DraftStep, home: number): Interruption | undefined {
    const draft = this.draftOf(call, step);
    const refusal = draft === undefined ? withStatus('lost') : this.checkLog();
    if (draft === undefined || refusal !== undefined) return refusal;
    const { partition, id, keys } = draft;
    const { records, notifications } = draft.changes;
    this.parts.steps.endWatches(call.store, draft.watches);
    draft.changes.endParts();
    if (step.signedParts) nameDraftChange(records, id, step.signedParts);
    if (notifications.length > 0) this.notifications.set(keys, notifications);
    this.log(call.store, { stage: 'prepared', partition, id, home, keys, records });
    this.writeDone(this.parts.relay.pendingIn(call));
    return undefined;
  }

  commit(call: TransactionExecution, step: CommitRequest): Interruption | undefined {
    const { workspace, drafts, steps, relay, reply, replies } = this.parts;
    const { participants, messages, ticket } = step;
    const { store, partition, nowMs } = call;
    const draft = this.draftOf(call, step);
    const refusal = draft === undefined ? withStatus('lost') : this.checkLog();
    if (draft === undefined || refusal !== undefined) return refusal;
    const unrelayed = messages && relay.admit();
    if (unrelayed !== undefined) return unrelayed;
    store.transactions.release(draft);
    draft.changes.endParts();
    if (step.signedParts) nameDraftChange(draft.changes.records, draft.id, step.signedParts);
    workspace.begin(store, nowMs, true);
    try {
      if (!drafts.apply(store, draft.changes.records, nowMs)) return drafts.failure;
      const hasChanges = workspace.recordBytes > 0;
      const at = this.writeDone(messages && relay.add(call, relay.split(messages).messages, hasChanges));
      if (ticket !== undefined && hasChanges) replies.keep(call, ticket, at, reply.zeroCopyBytes);
      if (participants.length > 0) this.log(store, { stage: 'decided', partition, id: draft.id, participants });
      workspace.keep(draft.changes.notifications);
    } finally {
      if (workspace.isOpen) workspace.undo();
    }
    steps.endWatches(store, draft.watches);
    return undefined;
  }

  resolve(
    { store, partition, nowMs }: TransactionExecution,
    id: string,
    isCommitted: boolean,
  ): Interruption | undefined {
    const { workspace, drafts } = this.parts;
    const holder = store.transactions.holder(partition, id);
    if (holder?.stage === 'draft') {
      store.transactions.release(holder);
      return undefined;
    }
    // Even without a holder, the reply states that an earlier resolution is in the log.
    const refusal = this.checkLog();
    if (holder === undefined || refusal !== undefined) return refusal;
    let isWhole = false;
    workspace.begin(store, nowMs, false);
    try {
      isWhole = !isCommitted || drafts.apply(store, holder.records, nowMs);
    } finally {
      this.log(store, { stage: 'resolved', partition, id });
      workspace.keep(isCommitted ? this.notifications.get(holder.keys) : undefined);
      if (!isWhole) this.reportTorn(store, partition);
    }
    return undefined;
  }

  outcome({ store, partition }: TransactionExecution, id: string): Interruption {
    const holder = store.transactions.holder(partition, id);
    if (holder?.stage === 'draft') store.transactions.release(holder);
    return this.checkLog() ?? withStatus(store.transactions.decision(partition, id) ? 'committed' : 'aborted');
  }

  forget({ store, partition }: TransactionExecution, id: string): Interruption | undefined {
    if (store.transactions.decision(partition, id) === undefined) return undefined;
    const refusal = this.checkLog();
    if (refusal === undefined) this.log(store, { stage: 'forgotten', partition, id });
    return refusal;
  }

  /** Returns the offset of the reply. */
  private writeDone(receipt: MessageReceipt | undefined): number {
    const { reply } = this.parts;
    const at = reply.length;
    writeTransactionStatus(reply, 'done');
    if (receipt !== undefined) addReceipt(reply, at, receipt);
    return at;
  }

  private draftOf(call: TransactionExecution, { id, step }: DraftStep): Draft | undefined {
    const draft = this.parts.steps.draftOf(call, id);
    return draft?.steps === step ? draft : undefined;
  }

  /**
   * While the log fails, memory may show a state that a restart would lose. A full disk alone stops no step, because an
   * unfinished transaction would keep its keys locked against reads.
   */
  private checkLog(): Interruption | undefined {
    const { isFailing, lacksChanges } = this.parts.durability;
    return isFailing || lacksChanges ? withError('LOG_REFUSES') : undefined;
  }

  private log(store: StoreShards, record: TransactionRecord): void {
    const { events } = this.parts;
    writeTransactionRecord(events, store.definition.id, store.nextSequence(record.partition), record);
    // The record changes no entry.
    events.count--;
    store.transactions.apply(record);
  }

  private reportTorn({ definition }: StoreShards, partition: number): void {
    this.parts.stores.statistics.tornTransactions++;
    const message = 'a part of a committed transaction could not be applied';
    this.parts.logger.log('ERROR', 'STORAGE_ENGINE', message, { details: { store: definition.name, partition } });
  }
}
