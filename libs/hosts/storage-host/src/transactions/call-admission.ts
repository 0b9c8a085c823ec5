/**
 * Decides whether a command may run now, be it alone, in a transaction or in a script. The log and the store must accept writes, and
 * each key must be free of earlier operations and of other transactions' locks, and be in memory. For a draft, this step
 * also collects the keys to lock.
 *
 * Deadlocks are avoided by wait-die: a draft waits only for a younger one, or for a holder that needs no more locks.
 * Locks are fair: a draft never takes a key from an operation that was waiting for it before the transaction began.
 */
import {
  argumentBytes,
  type CommandTable,
  KeyIndexes,
  ONE_KEY,
  type Request,
  requestOfWords,
  type StorageCommand,
  usesAllKeys,
} from '#libs/commands';
import { ABSENT, EntryView } from '#libs/data/engine';
import type { EventBatch } from '#libs/data/events';
import { factorOf } from '#libs/durability/replication';
import { errorText, latin1Bytes, latin1Text } from '#libs/foundation/kernel';
import { type ReceivedItem, type RunRequest, storeCell } from '#libs/protocol/wire';
import type { PartitionOwnership } from '../context/partition-ownership.js';
import { NO_CELL } from '../leases/key-leases.js';
import type { NodeStores } from '../node/node-stores.js';
import type { Durability } from '../persistence/durability.js';
import { keyName, keyNameOfText, lockName } from '../stores/key-name.js';
import type { LockHolder } from '../stores/shard-transactions.js';
import type { StoreShards } from '../stores/store-shards.js';
import { awaitingLease, CROWDED, type Interruption, outOfMemory, withError, withStatus } from './interruption.js';
import type { Workspace } from './workspace.js';

const MGET = latin1Bytes('MGET');
const FULL_REPLICAS: Interruption = {
  kind: 'error',
  text: `${errorText('LOG_REFUSES')}: the disks of too many replicas are full`,
};
const AWAITS_DISK: Interruption = { kind: 'wait', outcome: 'wait-disk', names: [] };

/** Where and when a command runs. */
export interface CallSite {
  /** A replica read waits for no key, because it may be stale anyway. */
  readonly kind: 'alone' | 'replica-read' | 'transaction';
  readonly store: StoreShards;
  readonly nowMs: number;
  /** The request, if the command runs on a draft. */
  readonly step: RunRequest<ReceivedItem> | undefined;
}

export interface TransactionSite extends CallSite {
  readonly kind: 'transaction';
  readonly ownership: PartitionOwnership;
  readonly partition: number;
  /** Whether the request may use all partitions. */
  readonly spansAll: boolean;
}

export interface CallAdmissionParts {
  readonly commands: CommandTable;
  readonly events: EventBatch;
  readonly stores: NodeStores;
  readonly workspace: Workspace;
  readonly durability: Pick<Durability, 'refusal'>;
  readonly waiting: {
    readonly isEmpty: boolean;
    has(name: string): boolean;
    isAwaitedSince(name: string, wallMs: number): boolean;
  };
}

export class CallAdmission {
  /** The keys that the draft must lock, as Latin-1 text. */
  readonly locked = new Set<string>();
  private readonly keys = new KeyIndexes();
  private readonly mget: StorageCommand | undefined;

  constructor(private readonly parts: CallAdmissionParts) {
    this.mget = parts.commands.byName('mget') as StorageCommand | undefined;
  }

  /** True if {@link admit} would admit every command that is not on a draft. */
  isClear(store: StoreShards): boolean {
    const { durability, stores, waiting } = this.parts;
    return (
      durability.refusal === undefined &&
      !store.refusesWrites &&
      stores.fullGroups.size === 0 &&
      waiting.isEmpty &&
      store.transactions.locks.size === 0 &&
      store.homes?.freeze === undefined &&
      store.tier === undefined
    );
  }

  /** True if the command only reads one key that a tiered store has in memory, so that {@link admit} would admit it. */
  readsFromMemory(
    store: StoreShards,
    partition: number,
    command: StorageCommand,
    request: Request,
    database: number,
  ): boolean {
    const { tier, engine, transactions } = store;
    if (tier === undefined || command.keys !== ONE_KEY || !command.flags.includes('readonly')) return false;
    if (!this.parts.waiting.isEmpty || transactions.locks.size > 0) return false;
    engine.ignoredTouches = 0;
    return engine.find(partition, database, request.buffer, request.offsets[1], request.lengths[1]) !== ABSENT;
  }

  /**
   * Returns undefined if the command may run. With `ownPartition`, its keys in other partitions are imports, and are skipped.
   * Without `usesValues`, a transaction loads only the values that the command would load alone.
   */
  admit(
    site: CallSite,
    command: StorageCommand,
    request: Request,
    database: number,
    ownPartition?: number,
    usesValues = true,
  ): Interruption | undefined {
    const { store, kind } = site;
    const refusal = store.refusesWrites ? 'SOLE_REPLICA' : this.parts.durability.refusal;
    if (refusal !== undefined && command.flags.includes('write')) return withError(refusal);
    const { buffer, offsets, lengths } = request;
    if (kind === 'transaction' && store.homes?.freeze !== undefined && usesAllKeys(command))
      return frozenRefusal(site as TransactionSite);
    const count = kind === 'replica-read' ? 0 : this.keys.find(command, request);
    if (this.writesFullGroup(store, command, request, count)) return FULL_REPLICAS;
    if (store.tier?.refusesGrowth === true && command.flags.includes('denyoom')) {
      store.statistics.refusals++;
      return outOfMemory(store);
    }
    const isPlainRead = kind === 'alone' && command.flags.includes('readonly');
    const loaded: Uint8Array[] | undefined =
      kind === 'transaction' && usesValues && store.tier !== undefined ? [] : undefined;
    for (let i = 0; i < count; i++) {
      const key = this.keys.at(i);
      if (ownPartition !== undefined && store.partitionOf(buffer, offsets[key], lengths[key]) !== ownPartition)
        continue;
      const interruption = this.awaitKey(site, database, request, key, isPlainRead);
      if (interruption !== undefined) return interruption;
      loaded?.push(argumentBytes(request, key));
    }
    if (loaded !== undefined) return this.loadAll(site, database, loaded, command.crossesDatabases === true);
    if (store.tier === undefined) return undefined;
    const interruption = this.passTier(site, command, request, database);
    if (interruption?.kind !== 'wait' || kind !== 'transaction') return interruption;
    const keys = Array.from({ length: count }, (_, i) => argumentBytes(request, this.keys.at(i)));
    return { ...interruption, names: namesOf(store, database, keys) };
  }

  /**
   * Revokes the leases on what a command outside a transaction may change, and returns what it must wait for. A transaction can
   * be undone, so it revokes only what it does change.
   */
  revokeLeases(
    { leases, definition }: StoreShards,
    command: StorageCommand,
    request: Request,
  ): Interruption | undefined {
    const whole = storeCell(definition.id);
    if (!leases.has(whole) || !command.flags.includes('write')) return undefined;
    if (command.route === 'all' || command.route === 'cursor')
      return leases.revoke(whole) ? undefined : awaitingLease(whole);
    const { buffer, offsets, lengths } = request;
    let awaited = NO_CELL;
    for (let i = this.keys.find(command, request) - 1; i >= 0; i--) {
      const key = this.keys.at(i);
      awaited = Math.max(awaited, leases.revokeKey(definition.id, buffer, offsets[key], lengths[key]));
    }
    return awaited === NO_CELL ? undefined : awaitingLease(awaited);
  }

  /** As {@link admit}, for a key that is watched or exported. */
  admitKey(site: TransactionSite, database: number, key: Uint8Array): Interruption | undefined {
    return (
      partitionRefusal(site, site.store.partitionOf(key, 0, key.length)) ??
      this.awaitKey(site, database, requestOfWords([key]), 0) ??
      this.load(site, database, [key])
    );
  }

  /** `keyCount` keys have been found in the request. A write without keys may concern any partition. */
  private writesFullGroup(store: StoreShards, command: StorageCommand, request: Request, keyCount: number): boolean {
    const { fullGroups } = this.parts.stores;
    if (fullGroups.size === 0 || !command.flags.includes('write')) return false;
    if (keyCount === 0) return [...fullGroups].some((group) => factorOf(group) === store.factor);
    const { buffer, offsets, lengths } = request;
    for (let i = 0; i < keyCount; i++) {
      const key = this.keys.at(i);
      if (fullGroups.has(store.groupIn(store.partitionOf(buffer, offsets[key], lengths[key])))) return true;
    }
    return false;
  }

  private awaitKey(
    site: CallSite,
    database: number,
    request: Request,
    index: number,
    isPlainRead = false,
  ): Interruption | undefined {
    const { store, step } = site;
    const { waiting } = this.parts;
    const { buffer, offsets, lengths } = request;
    if (site.kind === 'transaction' && store.homes?.isFrozen(buffer, offsets[index], lengths[index]) === true)
      return frozenRefusal(site as TransactionSite);
    // A draft that holds locks must not queue behind operations that may be waiting for those locks.
    if (!waiting.isEmpty && (step === undefined || step.holdsNoLocks)) {
      const name = keyName(store.definition.id, database, buffer, offsets[index], lengths[index]);
      if (waiting.has(name)) return { kind: 'wait', outcome: 'wait-key', names: [name] };
    }
    if (step === undefined && store.transactions.locks.size === 0) return undefined;
    return this.lock(site, database, latin1Text(buffer, offsets[index], lengths[index]), isPlainRead);
  }

  /**
   * Reads the values of many keys from disk together. Otherwise each would make the transaction wait and start again.
   * Errors are left to {@link admit}, which needs memory for one value only.
   */
  preload(site: TransactionSite, database: number, keys: readonly Uint8Array[]): Interruption | undefined {
    const { store, ownership, spansAll } = site;
    const own = keys.filter((key) => {
      const partition = store.partitionOf(key, 0, key.length);
      return spansAll ? ownership.isServing(partition) : partition === site.partition;
    });
    return this.loadTogether(site, database, own);
  }

  private loadTogether(site: CallSite, database: number, keys: readonly Uint8Array[]): Interruption | undefined {
    const interruption = keys.length > 1 ? this.load(site, database, keys) : undefined;
    return interruption?.kind === 'wait' ? interruption : undefined;
  }

  private loadAll(
    site: CallSite,
    database: number,
    keys: readonly Uint8Array[],
    crossesDatabases: boolean,
  ): Interruption | undefined {
    let interruption = this.loadTogether(site, database, keys);
    for (const key of keys) {
      interruption ??= this.load(site, database, [key]);
      if (crossesDatabases) for (const other of site.store.databases()) interruption ??= this.load(site, other, [key]);
    }
    return interruption;
  }

  /** Locks every key of the draft's partition. */
  lockPartition(site: TransactionSite): Interruption | undefined {
    const { store, partition } = site;
    const keys: string[] = [];
    for (const holder of store.transactions.all()) {
      if (holder.stage !== 'decided' && holder.partition === partition) keys.push(...holder.keys.slice(0, 1));
    }
    const entry = new EntryView();
    store.forEach(partition, (ref) => {
      store.readHead(ref, entry);
      keys.push(latin1Text(entry.buffer, entry.keyOffset, entry.keyLength));
    });
    for (const key of keys) {
      const interruption = this.lock(site, 0, key);
      if (interruption !== undefined) return interruption;
    }
    return undefined;
  }

  private lock(
    { store, step }: CallSite,
    database: number,
    key: string,
    isPlainRead = false,
  ): Interruption | undefined {
    const holder = store.transactions.locks.get(key);
    if (isPlainRead && holder?.stage === 'draft' && holder.onlyReads) return undefined;
    if (holder === undefined && step !== undefined && !this.parts.waiting.isEmpty) {
      const interruption = this.yieldToWaiting(store, step, database, key);
      if (interruption !== undefined) return interruption;
    }
    if (holder === undefined || holder.id === step?.id) {
      if (step !== undefined) this.locked.add(key);
      return undefined;
    }
    if (step !== undefined && !mayWait(step, holder)) return withStatus('conflict');
    store.transactions.awaitUnlock(key);
    return { kind: 'wait', outcome: 'wait-key', names: [lockName(store.definition.id, key)] };
  }

  /**
   * Keeps a draft from locking a free key ahead of waiting operations. If the key has just been unlocked, the draft queues
   * behind them for the rest of the turn. Otherwise they wait for something else, possibly for this transaction's locks.
   * The transaction then starts again without locks, and can join their queue.
   */
  private yieldToWaiting(
    { definition, transactions }: StoreShards,
    { startedAtMs }: RunRequest<ReceivedItem>,
    database: number,
    key: string,
  ): Interruption | undefined {
    const lock = lockName(definition.id, key);
    if (transactions.isWaking(key)) return { kind: 'wait', outcome: 'wait-key', names: [lock] };
    const names = [lock, keyNameOfText(definition.id, database, key)];
    return names.some((name) => this.parts.waiting.isAwaitedSince(name, startedAtMs))
      ? withStatus('conflict')
      : undefined;
  }

  /** Brings a value back from disk even if it is only overwritten, because the journal saves entries from memory. */
  private load(site: CallSite, database: number, keys: readonly Uint8Array[]): Interruption | undefined {
    if (site.store.tier === undefined || this.mget === undefined) return undefined;
    const interruption = this.passTier(site, this.mget, requestOfWords([MGET, ...keys]), database);
    if (interruption?.kind !== 'wait') return interruption;
    return { ...interruption, names: namesOf(site.store, database, keys) };
  }

  private passTier(
    site: CallSite,
    command: StorageCommand,
    request: Request,
    database: number,
  ): Interruption | undefined {
    const { events, workspace, stores } = this.parts;
    const eventsAt = events.length;
    const outcome = stores.tier?.gate.admit(site, command, request, database);
    // The gate removes an expired entry from disk, which cannot be undone.
    workspace.makePermanent(eventsAt);
    if (outcome === undefined || outcome === 'done') return undefined;
    if (outcome === 'NODE_BUSY') return CROWDED;
    return outcome === 'wait-disk' ? AWAITS_DISK : withError(outcome);
  }
}

function namesOf({ definition }: StoreShards, database: number, keys: readonly Uint8Array[]): string[] {
  return keys.map((key) => keyName(definition.id, database, key, 0, key.length));
}

/** Returns undefined if the transaction may use keys of this partition. */
export function partitionRefusal(site: TransactionSite, partition: number): Interruption | undefined {
  if (partition === site.partition) return undefined;
  if (site.step !== undefined && site.store.homes !== undefined) return withError('KEY_MOVING');
  if (!site.spansAll) return withStatus('spans');
  return site.ownership.isServing(partition) ? undefined : withError('TRY_AGAIN');
}

/** Across partitions, the gateway tries again until the keys are free. */
function frozenRefusal({ step, spansAll }: TransactionSite): Interruption {
  return step === undefined && !spansAll ? withStatus('spans') : withError('KEY_MOVING');
}

function mayWait({ holdsNoLocks, startedAtMs, id }: RunRequest<ReceivedItem>, holder: LockHolder): boolean {
  if (holdsNoLocks || holder.stage === 'prepared') return true;
  return startedAtMs === holder.startedAtMs ? id < holder.id : startedAtMs < holder.startedAtMs;
}
