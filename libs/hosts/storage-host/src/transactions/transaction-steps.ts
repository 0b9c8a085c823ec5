/**
 * The requests that run commands: `execute`, which commits at once, and `run`, which leaves a draft. Also the
 * registrations of WATCH, which both of them check.
 */
import { ABSENT, type EntryRef, requestOfWords } from '#libs/commands';
import { hasChangeIds, numberedChanges, withoutKeys } from '#libs/data/events';
import { BOUNDS } from '#libs/foundation/kernel';
import type { Clock } from '#libs/foundation/ports';
import type { ReplyWriter } from '#libs/protocol/resp';
import {
  addDraftSize,
  addReceipt,
  addStepTimes,
  beginTransactionReply,
  endTransactionReply,
  type ExecuteRequest,
  type RunRequest,
  type ReceivedCommand,
  type ReceivedItem,
} from '#libs/protocol/wire';
import type { TransactionOptions } from '../context/options.js';
import type { StorageKeyspace } from '../keyspace/keyspace.js';
import type { NodeStores } from '../node/node-stores.js';
import { type ChangeMark, DraftChanges, type UndoneChanges } from '../stores/draft-changes.js';
import type { Draft } from '../stores/shard-transactions.js';
import type { StoreShards } from '../stores/store-shards.js';
import type { DraftApplier } from './draft-applier.js';
import { AWAITS_REPLICATION, type Interruption, outOfMemory, withError, withStatus } from './interruption.js';
import { type ItemExecution, type ItemRunner, sharesCommit } from './item-runner.js';
import type { MessageRelay } from './message-relay.js';
import type { CallAdmission, TransactionSite } from './call-admission.js';
import type { TicketedReplies } from './ticketed-replies.js';
import type { TransactionExecution } from './transaction-execution.js';
import { type WatchedKey, watchedKey, type WatchedKeys } from './watched-keys.js';
import { compareVersion, versionText } from './watched-version.js';
import type { Workspace } from './workspace.js';

/** The drafts and prepared transactions of one store may hold this many times `maxBytes`. */
const HELD_FACTOR = 4;
/** The shared commits in progress may take this share of a store. */
const SHARED_COMMIT_SHARE = 1 / 4;
/** Even a small change can allocate this much, because pages and indexes grow in blocks. */
const ALLOCATION_BYTES = 32 * 1024;
/** The memory that is freed for a script, whose changes are not known in advance. */
const SCRIPT_BYTES = 1024;

export interface TransactionStepsParts {
  readonly keyspace: StorageKeyspace;
  readonly stores: NodeStores;
  readonly reply: ReplyWriter;
  readonly clock: Clock;
  readonly options: TransactionOptions;
  readonly workspace: Workspace;
  readonly admission: CallAdmission;
  readonly drafts: DraftApplier;
  readonly items: ItemRunner;
  readonly watches: WatchedKeys;
  readonly replies: TicketedReplies;
  readonly relay: MessageRelay;
}

export class TransactionSteps {
  constructor(private readonly parts: TransactionStepsParts) {}

  /** Like the other requests, it either writes the reply or returns why it has changed nothing. */
  execute(call: TransactionExecution, request: ExecuteRequest<ReceivedItem>): Interruption | undefined {
    const { spansAll, abortsOnError, items } = request;
    call.abortsOnError = abortsOnError === true;
    call.aheadMs = 0;
    const run = this.prepareRun(call, items, spansAll, undefined);
    const interruption =
      this.parts.items.preload(run, items) ??
      this.checkWatches(run, items) ??
      this.checkMemory(run, items) ??
      this.executeItems(call, request);
    if (interruption === undefined) this.endWatches(call.store, items);
    if (interruption?.kind !== 'wait') return interruption;
    // Later operations on any of the transaction's keys must not overtake it.
    return {
      ...interruption,
      names: [...interruption.names, ...this.parts.items.keyNames(call.store.definition.id, items)],
    };
  }

  run(call: TransactionExecution, step: RunRequest<ReceivedItem>): Interruption | undefined {
    const { admission, options } = this.parts;
    const { store } = call;
    const draft = this.draftOf(call, step.id);
    const isKnown = store.transactions.holder(call.partition, step.id) !== undefined;
    if (step.step === 0 ? isKnown : draft?.steps !== step.step) return withStatus('lost');
    if (draft === undefined && store.transactions.bytes > HELD_FACTOR * options.maxBytes) return withError('NODE_BUSY');
    // A client's own operations are deferred instead.
    if (draft === undefined && store.awaitsHistory && this.parts.items.hasPlainWrite(step.items))
      return withError('NODE_BUSY');
    if (step.keptCommands !== undefined && draft?.changes.rewind(step.keptCommands) !== true) return withStatus('lost');
    const { nowMs: nodeMs } = call;
    const { timeMs = 0 } = step;
    const draftMs = draft?.nowMs ?? (Math.abs(timeMs - nodeMs) <= BOUNDS.maxDraftLeadMs ? timeMs : nodeMs);
    call.nowMs = Math.min(draftMs, nodeMs);
    call.aheadMs = draftMs - call.nowMs;
    call.abortsOnError = false;
    const run = this.prepareRun(call, step.items, false, step);
    admission.locked.clear();
    store.nextExpiryMs = Number.MAX_SAFE_INTEGER;
    try {
      return (
        this.parts.items.preload(run, step.items) ??
        this.checkWatches(run, step.items) ??
        this.checkMemory(run, step.items) ??
        this.extend(run, step, draft, nodeMs)
      );
    } finally {
      admission.locked.clear();
      store.nextExpiryMs = -Infinity;
    }
  }

  /** Returns the transaction's draft, unless it is from an earlier epoch. */
  draftOf({ store, partition }: TransactionExecution, id: string): Draft | undefined {
    const holder = store.transactions.holder(partition, id);
    return holder?.stage === 'draft' && holder.epoch === this.epochOf(partition) ? holder : undefined;
  }

  watch(site: TransactionExecution, database: number, keys: readonly Uint8Array[]): Interruption | undefined {
    const { watches, reply, clock } = this.parts;
    // Only a standalone gateway sends keys of several partitions together.
    site.spansAll = true;
    site.step = undefined;
    for (const key of keys) {
      const interruption = this.parts.admission.admitKey(site, database, key);
      if (interruption !== undefined) return interruption;
    }
    const at = beginTransactionReply(reply);
    for (const key of keys) {
      const watched = watchedKey(site.store, site.ownership, database, key);
      const ref = this.find(site, watched);
      reply.bulkText(watches.add(watched, ref !== ABSENT, versionText(site.store, watched, ref), clock.monotonicMs()));
    }
    endTransactionReply(reply, at, false);
    return undefined;
  }

  endWatches({ definition }: StoreShards, items: readonly ReceivedItem[]): void {
    for (let i = 0; i < items.length; i++) {
      const item = items[i];
      if (item.kind === 'watch') this.parts.watches.end(definition.id, item);
    }
  }

  /** Frees memory for the items, because nothing is evicted while they run. */
  private prepareRun(
    run: TransactionExecution,
    items: readonly ReceivedItem[],
    spansAll: boolean,
    step: RunRequest<ReceivedItem> | undefined,
  ): ItemExecution {
    const { stores, clock } = this.parts;
    const { store } = run;
    const bytes = totalBytes(items);
    const hasCapacity = store.hasCapacityFor(bytes);
    if (!hasCapacity) this.parts.workspace.endSeries();
    const hasMemory =
      hasCapacity ||
      !(items.some(isScript) || this.parts.items.needsMemory(items)) ||
      stores.pressured.freeMemoryForAll(store, bytes, 0, run.nowMs, false) === 'made';
    if (!hasCapacity) run.startedMs = clock.monotonicMs();
    run.spansAll = spansAll;
    run.step = step;
    run.isOutOfMemory = !hasMemory;
    return run;
  }

  private checkMemory(run: ItemExecution, items: readonly ReceivedItem[]): Interruption | undefined {
    if (!run.isOutOfMemory) return undefined;
    if (run.store.awaitsPeers(totalBytes(items))) return AWAITS_REPLICATION;
    const wait = this.parts.items.needsMemory(items) ? this.parts.items.awaitCompression(run.store) : undefined;
    if (wait !== undefined || !this.parts.items.failsForMemory(run, items)) return wait;
    run.store.statistics.refusals++;
    return outOfMemory(run.store);
  }

  private checkWatches(run: ItemExecution, items: readonly ReceivedItem[]): Interruption | undefined {
    const { watches } = this.parts;
    let isUnknown = false;
    for (let i = 0; i < items.length; i++) {
      const item = items[i];
      if (item.kind !== 'watch') continue;
      const interruption = this.parts.admission.admitKey(run, item.database, item.key);
      if (interruption !== undefined) return interruption;
      const watched = watchedKey(run.store, run.ownership, item.database, item.key);
      // The lookup removes a key that has expired, which counts as a change.
      const ref = this.find(run, watched);
      if (ref !== ABSENT && run.store.isExpired(watched.partition, ref, run.nowMs + run.aheadMs))
        return withStatus('watch-failed');
      const verdict =
        watches.verdictOf(watched, item.token) ??
        compareVersion(run.store, watched, ref, watches.versionOf(watched, item.token));
      if (verdict === 'changed') return withStatus('watch-failed');
      isUnknown ||= verdict === 'unknown';
    }
    return isUnknown ? withError('WATCH_LOST') : undefined;
  }

  private executeItems(
    run: TransactionExecution,
    { items, messages, ticket }: ExecuteRequest<ReceivedItem>,
  ): Interruption | undefined {
    const { workspace, reply, items: runner } = this.parts;
    const isBulk = run.spansAll && !run.abortsOnError && runner.isBulkChange(items);
    const refusal = isBulk ? runner.admitAll(run, items) : undefined;
    if (refusal !== undefined) return refusal;
    const at = beginTransactionReply(reply);
    const { zeroCopyBytes } = reply;
    workspace.begin(run.store, run.nowMs, !isBulk, true);
    try {
      const interruption = runner.runAll(run, items);
      if (interruption !== undefined) return interruption;
      endTransactionReply(reply, at, workspace.recordBytes > 0);
      const unrelayed =
        runner.afterCommitBytes > 0 || messages !== undefined ? this.passOn(run, at, messages) : undefined;
      if (unrelayed !== undefined) return unrelayed;
      if (ticket !== undefined && workspace.recordBytes > 0) this.parts.replies.keep(run, ticket, at, zeroCopyBytes);
      else if (ticket !== undefined) this.parts.replies.keepUnlogged(run, ticket, at, zeroCopyBytes);
      workspace.keep();
      return undefined;
    } finally {
      this.close();
    }
  }

  /**
   * Gives the messages to the relay, and appends the other commands for after the commit to the reply at `at`. Returns
   * the relay's refusal, if any. A standalone gateway publishes by itself.
   */
  private passOn(run: TransactionExecution, at: number, queued: Uint8Array | undefined): Interruption | undefined {
    const { relay, reply, workspace, items: runner } = this.parts;
    const commands = runner.commandsAfterCommit.written();
    const { messages, others } = run.spansAll ? { messages: [], others: [commands] } : relay.split(commands);
    if (queued !== undefined) for (const message of relay.split(queued).messages) messages.push(message);
    if (messages.length > 0) {
      const refusal = relay.admit();
      if (refusal !== undefined) return refusal;
      addReceipt(reply, at, relay.add(run, messages, workspace.recordBytes > 0));
    }
    for (const command of others) reply.bytes(command);
    return undefined;
  }

  /** Applies the draft to the step's keys, runs the items on top of it, and undoes both. The new records join the draft. */
  private extend(
    run: ItemExecution,
    step: RunRequest<ReceivedItem>,
    earlier: Draft | undefined,
    nodeMs: number,
  ): Interruption | undefined {
    const { workspace, reply, admission, clock } = this.parts;
    const { store, nowMs } = run;
    const at = beginTransactionReply(reply);
    const marks: ChangeMark[] = [];
    workspace.begin(store, nowMs, true);
    try {
      const lost = this.applyDraft(store, earlier, step);
      const { usedBytes } = store.engine;
      const interruption = lost ?? this.parts.items.runAll(run, step.items, () => marks.push(workspace.mark));
      if (interruption !== undefined) return interruption;
      const allocated = store.engine.usedBytes - usedBytes;
      const taken = workspace.takeChanges();
      const changes = hasImports(step) ? withoutImportedKeys(run, taken) : taken;
      const isShared = sharesCommit(step.items);
      const recordBytes = changes.records.length;
      // Imports are allocated only during the step.
      const bytes = isShared || !hasImports(step) ? Math.max(recordBytes, allocated - ALLOCATION_BYTES) : recordBytes;
      if (bytes > 0 && isShared && !this.fitsSharedCommit(store, bytes)) return outOfMemory(store);
      const roomBytes = bytes > 0 && !isShared && this.needsMemory(step) ? this.roomOf(store) : undefined;
      const refusal = roomBytes === undefined ? undefined : this.checkRoom(store, step.id, bytes, roomBytes);
      if (refusal !== undefined) return refusal;
      const draft = earlier ?? this.beginDraft(run, step);
      const { length: before } = draft.changes.records;
      if (hasImports(step)) draft.changes.append(changes, []);
      else if (marks.length > 0) draft.changes.append(changes, marks);
      // Only the last item can have imports, whose records are left out.
      for (let i = 0; isShared && i < step.items.length; i++) {
        const { change } = step.items[i] as ReceivedCommand;
        if (change !== undefined) draft.changes.addPart(change, before + Math.min(marks[i].recordBytes, recordBytes));
      }
      draft.steps++;
      draft.usedAtMs = clock.monotonicMs();
      // The items refer to the operation's frame, which is reused.
      for (const item of step.items)
        if (item.kind === 'watch') draft.watches.push({ ...item, key: new Uint8Array(item.key) });
      store.transactions.extend(draft, admission.locked, bytes - recordBytes);
      const { records } = draft.changes;
      const hasIds = store.definition.historyMs > 0 && hasChangeIds(records);
      endTransactionReply(reply, at, records.length > 0, hasIds);
      if (roomBytes !== undefined) addDraftSize(reply, at, { bytes: records.length + draft.grownBytes, roomBytes });
      if (step.timeMs !== undefined) addStepTimes(reply, at, { nodeMs, nextExpiryMs: store.nextExpiryMs });
      if (hasIds) for (const change of numberedChanges(changes.records)) reply.u8(change);
      return undefined;
    } finally {
      this.close();
    }
  }

  /**
   * One transaction may exceed the store's limit, but those of a shared commit must not do so together. They run singly
   * instead. The other primaries are assumed to have as much of it, which this node gets as a replica.
   */
  private fitsSharedCommit(store: StoreShards, bytes: number): boolean {
    const roomBytes = Math.min(this.parts.stores.memory.roomOf(store), store.share.targetBytes * SHARED_COMMIT_SHARE);
    return (store.transactions.pendingBytes + bytes) * store.factor <= roomBytes;
  }

  /** Returns how much a transaction may add to the store: `transactions.max_bytes` beyond its limit, within the node's overdraft. */
  private roomOf({ share, heldBytes, keepsAllInMemory }: StoreShards): number {
    const roomBytes = Math.max(0, share.targetBytes - heldBytes) + this.parts.options.maxBytes;
    const nodeBytes = keepsAllInMemory ? this.parts.stores.memory.overdraftRoom() : Infinity;
    return Math.max(0, Math.floor(Math.min(roomBytes, nodeBytes)));
  }

  /**
   * Checks a step of `bytes` together with the other drafts, which the usage does not show because each step is undone. The other
   * primaries are assumed to have as much of other transactions. The gateway adds up their drafts of this one.
   */
  private checkRoom(store: StoreShards, id: string, bytes: number, roomBytes: number): Interruption | undefined {
    const { transactions, factor } = store;
    const pendingBytes = transactions.pendingBytes + bytes;
    if (pendingBytes * factor <= roomBytes) return undefined;
    const ownBytes = transactions.draftedBytes(id) + bytes;
    if (ownBytes > roomBytes) return outOfMemory(store);
    const allBytes = ownBytes + (pendingBytes - ownBytes) * factor;
    const mustWait = store.keepsAllInMemory && allBytes > this.parts.stores.memory.overdraftRoom();
    return mustWait ? withError('NODE_BUSY') : undefined;
  }

  /** RENAME lacks the flag `denyoom`, but it stores the value that it imports. */
  private needsMemory({ items }: RunRequest<ReceivedItem>): boolean {
    const storesImports = items.some((item) => item.kind === 'command' && (item.imports?.length ?? 0) > 0);
    return storesImports || this.parts.items.needsMemory(items);
  }

  private applyDraft(
    store: StoreShards,
    draft: Draft | undefined,
    { items }: RunRequest<ReceivedItem>,
  ): Interruption | undefined {
    const { workspace, drafts } = this.parts;
    if (draft === undefined || items.length === 0) return undefined;
    let isApplied = false;
    try {
      isApplied = drafts.applyTo(store, draft, this.parts.items.usedKeys(items));
    } finally {
      if (!isApplied) store.transactions.release(draft);
    }
    workspace.continueDraft(draft.changes.records.length);
    return isApplied ? undefined : drafts.failure;
  }

  private beginDraft(
    { store, partition, nowMs, aheadMs }: ItemExecution,
    { id, startedAtMs, onlyReads }: RunRequest<ReceivedItem>,
  ): Draft {
    const draft: Draft = {
      stage: 'draft',
      partition,
      id,
      epoch: this.epochOf(partition),
      startedAtMs,
      onlyReads: onlyReads === true,
      nowMs: nowMs + aheadMs,
      usedAtMs: 0,
      steps: 0,
      keys: [],
      changes: new DraftChanges(),
      watches: [],
      countedBytes: 0,
      grownBytes: 0,
    };
    store.transactions.hold(draft);
    return draft;
  }

  /** Ends a workspace that an interruption or an exception has left open. */
  private close(): void {
    const { workspace, keyspace } = this.parts;
    keyspace.scope.endTransaction();
    if (!workspace.isOpen) return;
    if (workspace.isReversible) workspace.undo();
    else workspace.keep();
  }

  private find({ store, nowMs }: TransactionSite, { partition, database, key }: WatchedKey): EntryRef {
    const { keyspace } = this.parts;
    keyspace.bind(store, requestOfWords([key]), database, partition, nowMs);
    return keyspace.lookupInDatabase(0, database);
  }

  private epochOf(partition: number): number {
    return this.parts.keyspace.scope.ownership.epochs[partition];
  }
}

function totalBytes(items: readonly ReceivedItem[]): number {
  let bytes = 0;
  for (let i = 0; i < items.length; i++) bytes += estimatedBytes(items[i]);
  return bytes;
}

function estimatedBytes(item: ReceivedItem): number {
  if (item.kind === 'script') return SCRIPT_BYTES;
  if (item.kind !== 'command') return 0;
  const ownBytes = item.length + (typeof item.result === 'object' ? item.result.length : 0);
  return item.imports?.reduce((bytes, { length }) => bytes + length, ownBytes) ?? ownBytes;
}

function isScript({ kind }: ReceivedItem): boolean {
  return kind === 'script';
}

function hasImports({ items }: RunRequest<ReceivedItem>): boolean {
  return items.some((item) => item.kind === 'command' && item.imports !== undefined);
}

/** Changes to imported keys are discarded, and so are their notifications. */
function withoutImportedKeys(
  { store, partition }: ItemExecution,
  { records, notifications }: UndoneChanges,
): UndoneChanges {
  const isImported = (key: Uint8Array, offset: number, length: number): boolean =>
    store.partitionOf(key, offset, length) !== partition;
  return {
    records: withoutKeys(records, ({ keyOffset, keyLength }) => isImported(records, keyOffset, keyLength)),
    notifications: notifications.filter(({ name, key }) => name === 'keymiss' || !isImported(key, 0, key.length)),
  };
}
