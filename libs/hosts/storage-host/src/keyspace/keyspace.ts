import {
  argumentBytes,
  type Collection,
  type CollectionType,
  type EntryRef,
  type EntryUsage,
  type EntryView,
  KEEP_TTL,
  type KeyFilter,
  type Keyspace,
  type LabelChoice,
  type Mutation,
  NO_EXPIRY,
  type RemovalCause,
  type Request,
  type SampledEntry,
  type SampleSize,
} from '#libs/commands';
import { databasesOf } from '#libs/control/cluster';
import { encodePair, type EventBatch } from '#libs/data/events';
import type { Rng } from '#libs/foundation/ports';
import type { ReplyWriter } from '#libs/protocol/resp';
import type { PartitionOwnership } from '../context/partition-ownership.js';
import { isWriteOnlyForReaders } from '../stores/limited-readers.js';
import type { PressuredWrite } from '../memory/pressured-write.js';
import type { StorageStatistics } from '../stats/statistics.js';
import type { EntryRemover } from '../stores/entry-remover.js';
import type { StoreShards } from '../stores/store-shards.js';
import type { MutationListener } from './collection-writer.js';
import { DatabaseSwapper } from './database-swapper.js';
import { ExpiryWriter } from './expiry-writer.js';
import { KeyCollections } from './key-collections.js';
import { KeyExpiry } from './key-expiry.js';
import { KeyLookup } from './key-lookup.js';
import type { KeyMutation } from './key-mutation.js';
import { KeySample } from './key-sample.js';
import { KeyScanner } from './key-scanner.js';
import { KeyWriter } from './key-writer.js';
import { MissedDeletions, type PastFlushes } from './missed-deletions.js';
import { OperationScope } from './operation-scope.js';
import { RangeWriter } from './range-writer.js';
import { RelinkWriter } from './relink-writer.js';
import { WriteAdmission } from './write-admission.js';

/** MEMORY USAGE estimates a collection whose trees have more elements. */
const MAX_MEASURED_ELEMENTS = 65_536;

export interface StorageKeyspaceParts {
  /** Receives an event for every change. */
  readonly events: EventBatch;
  /** Receives the error reply of a refused write. */
  readonly reply: ReplyWriter;
  readonly ownership: PartitionOwnership;
  readonly rng: Rng;
  readonly statistics: StorageStatistics;
  readonly remover: EntryRemover;
  readonly pressured: PressuredWrite;
  readonly history?: () => PastFlushes | undefined;
}

/**
 * The keyspace that commands use on a storage node. It delegates to {@link KeyLookup}, {@link KeyExpiry},
 * {@link KeyScanner}, {@link KeyWriter} and {@link KeyCollections}. One instance serves all operations: call {@link bind} before each.
 * The methods that most commands call are closures, so that V8 compiles their parts as constants.
 */
export class StorageKeyspace implements Keyspace {
  readonly scope: OperationScope;
  private readonly admission: WriteAdmission;
  private readonly keys: KeyLookup;
  private readonly expiry: KeyExpiry;
  private readonly scanner: KeyScanner;
  private readonly writer: KeyWriter;
  private readonly swapper: DatabaseSwapper;
  private readonly ranges: RangeWriter;
  private readonly relinks: RelinkWriter;
  private readonly collections: KeyCollections;
  private readonly missed: MissedDeletions;
  private readonly rng: Rng;
  private readonly events: EventBatch;

  constructor({ events, reply, ownership, rng, statistics, remover, pressured, history }: StorageKeyspaceParts) {
    const scope = new OperationScope(ownership);
    const admission = new WriteAdmission(scope, reply, pressured);
    const lookup = new KeyLookup(scope, remover, statistics);
    const expiry = new KeyExpiry(scope, lookup, admission, new ExpiryWriter(events, pressured));
    this.scope = scope;
    this.admission = admission;
    this.keys = lookup;
    this.expiry = expiry;
    this.scanner = new KeyScanner(scope, rng);
    this.missed = new MissedDeletions(scope, lookup, events, history);
    this.rng = rng;
    this.events = events;
    const writerParts = { scope, lookup, expiry, admission, events, remover, pressured };
    this.writer = new KeyWriter(writerParts);
    this.swapper = new DatabaseSwapper(writerParts);
    this.ranges = new RangeWriter(writerParts, this.writer);
    this.relinks = new RelinkWriter(writerParts);
    this.collections = new KeyCollections(writerParts, reply);
  }

  /** Binds the keyspace to an operation on one partition. {@link addPartition} adds more. */
  bind(store: StoreShards, request: Request, database: number, partition: number, nowMs: number): void {
    this.scope.bind(store, request, database, partition, nowMs);
    this.admission.reset();
    this.collections.reset();
  }

  reportMutationsTo(listener: MutationListener | undefined): void {
    this.collections.writer.listener = listener;
  }

  addPartition(partition: number): void {
    this.scope.addPartition(partition);
  }

  /** Whether the operation must run again once memory is free. If so, it changed nothing and its reply is void. */
  get awaitsMemory(): boolean {
    return this.admission.awaitsMemory;
  }

  /** See {@link WriteAdmission.awaitsReplication}. */
  get awaitsReplication(): boolean {
    return this.admission.awaitsReplication;
  }

  readonly lookup = (keyIndex: number): EntryRef => {
    return this.keys.forRead(keyIndex);
  };

  peek(keyIndex: number): EntryRef {
    return this.keys.peek(keyIndex);
  }

  readonly lookupForWrite = (keyIndex: number): EntryRef => {
    return this.keys.forWrite(keyIndex);
  };

  lookupInDatabase(keyIndex: number, database: number): EntryRef {
    return this.keys.findLive(this.scope.partitionOf(keyIndex), keyIndex, database);
  }

  inDatabase<Result>(database: number, use: () => Result): Result {
    const own = this.scope.database;
    this.scope.database = database;
    try {
      return use();
    } finally {
      this.scope.database = own;
    }
  }

  withOtherKey(key: Uint8Array, read: () => void): string | undefined {
    return this.scope.withOtherKey(key, read);
  }

  readonly view = (ref: EntryRef): EntryView => {
    const { store, entry, readsHeads } = this.scope;
    if (readsHeads) store.readHead(ref, entry);
    else store.read(ref, entry);
    if (ref < 0) store.tier?.viewUnpromoted(entry);
    return entry;
  };

  share(ref: EntryRef): boolean {
    const { store } = this.scope;
    return store.tier === undefined && store.journal === undefined && store.engine.share(ref);
  }

  filterCopy(knownVersion: string, maxBytes: number): Uint8Array | 'same' | undefined {
    const { store, partitions } = this.scope;
    return store.entries.filterCopy(partitions[0], knownVersion, maxBytes);
  }

  effectiveExpiryMs(keyIndex: number, ref: EntryRef): number {
    return this.scope.store.effectiveExpiryMs(this.scope.partitionOf(keyIndex), ref);
  }

  get databases(): number {
    return databasesOf(this.scope.ownership.applied);
  }

  createdAtMs(keyIndex: number, ref: EntryRef): number {
    return this.scope.store.engine.times.createdAtMs(this.scope.partitionOf(keyIndex), ref);
  }

  modifiedAtMs(keyIndex: number, ref: EntryRef): number {
    return this.scope.store.engine.times.modifiedAtMs(this.scope.partitionOf(keyIndex), ref);
  }

  usage(keyIndex: number, ref: EntryRef): EntryUsage {
    const { engine } = this.scope.store;
    // A negative reference is an entry of a tiered store that did not fit in memory.
    if (ref < 0) {
      const { keyLength, valueLength } = this.view(ref);
      return { bytes: keyLength + valueLength, frequency: undefined, usedAtMs: undefined };
    }
    const usedAtMs = engine.times.idleSinceMs(this.scope.partitionOf(keyIndex), ref) || undefined;
    return {
      // OBJECT does not need the size, so it does not pay for it.
      get bytes(): number {
        return engine.bytesOf(ref, { elements: MAX_MEASURED_ELEMENTS, exactBelowBytes: 0, estimatedTrees: 0 });
      },
      frequency: engine.frequencyOf(ref),
      usedAtMs,
    };
  }

  setExpiry(keyIndex: number, ref: EntryRef, expiresAtMs: number): boolean {
    return this.expiry.set(keyIndex, ref, expiresAtMs);
  }

  placement(): ReturnType<Keyspace['placement']> {
    return this.scope.store.definition.placement;
  }

  hasCompleteFeed(): boolean {
    return this.scope.store.hasCompleteFeed;
  }

  hasHistory(): boolean {
    return this.scope.store.definition.historyMs > 0;
  }

  isWriteOnlyForReaders(key: Uint8Array, other: Uint8Array): boolean {
    return isWriteOnlyForReaders(this.scope.store.limitedReaders, key, other);
  }

  logPositionOf(keyIndex: number): ReturnType<Keyspace['logPositionOf']> {
    const { store } = this.scope;
    const partition = this.scope.partitionOf(keyIndex);
    return [partition, store.logEpochIn(partition), store.sequenceIn(partition)];
  }

  partitionCount(): number {
    return this.scope.ownership.partitionCount;
  }

  size(): number {
    return this.scanner.size();
  }

  sizes(): [database: number, keys: number][] {
    return this.scanner.sizes();
  }

  random(): EntryRef {
    return this.scanner.random();
  }

  scan(cursor: number, count: number, visit: (view: EntryView) => void): number {
    return this.scanner.scan(cursor, count, visit);
  }

  forEach(visit: (view: EntryView) => void, slot?: number): void {
    this.scanner.forEach(visit, slot);
  }

  forEachLabelled(choices: readonly LabelChoice[], visit: (key: string, elements: Collection) => void): void {
    this.scanner.forEachLabelled(choices, visit);
  }

  sample(size: SampleSize, filter: KeyFilter, visit: (entry: SampledEntry) => void): void {
    const { store, partitions, nowMs } = this.scope;
    new KeySample({ store, partition: partitions[0], nowMs, size, filter }).draw(visit);
  }

  readonly readCollection = (keyIndex: number, type: CollectionType): Collection | undefined => {
    return this.collections.open(keyIndex, this.keys.forRead(keyIndex), type);
  };

  readonly writeCollection = (keyIndex: number, type: CollectionType): Collection | undefined => {
    return this.collections.openForWrite(keyIndex, this.keys.forWrite(keyIndex), type);
  };

  viewCollection(keyIndex: number, ref: EntryRef, type: CollectionType): Collection | undefined {
    return this.collections.open(keyIndex, ref, type);
  }

  keepCollectionsOpen(): void {
    this.collections.keepOpen();
  }

  readonly mutation = (keyIndex: number, type: CollectionType): Mutation => {
    return this.collections.begin(keyIndex, type, false, KEEP_TTL);
  };

  replacement(keyIndex: number, type: CollectionType, expiresAtMs = NO_EXPIRY): Mutation {
    return this.collections.begin(keyIndex, type, true, expiresAtMs);
  }

  readonly mutate = (first: Mutation, second?: Mutation): boolean => {
    (first as KeyMutation).next = second as KeyMutation | undefined;
    return this.collections.mutate(first as KeyMutation);
  };

  moveElement(first: Mutation, second: Mutation): boolean {
    const { signer } = this.events;
    if (signer.author === undefined) return this.mutate(first, second);
    return signer.asPaired(this.pairOf(1, 2, this.scope.database), this.mutate.bind(this, first, second));
  }

  mutateAll(mutations: readonly Mutation[]): boolean {
    const linked = mutations as readonly KeyMutation[];
    for (let i = 1; i < linked.length; i++) linked[i - 1].next = linked[i];
    return linked.length === 0 || this.collections.mutate(linked[0]);
  }

  /** Removes some of the expired fields of a key argument. Returns whether more are left. */
  expireFields(keyIndex: number): boolean {
    return this.collections.expireFields(keyIndex);
  }

  randomBelow(bound: number): number {
    return Math.floor((this.rng.nextU32() / 2 ** 32) * bound);
  }

  admitPairs(first: number, end: number, setsExpiry: boolean): boolean {
    return this.admission.admitPairs(first, end, setsExpiry);
  }

  readonly setString = (
    keyIndex: number,
    value: Uint8Array,
    offset: number,
    length: number,
    expiresAtMs: number,
  ): boolean => {
    return this.writer.setString(keyIndex, value, offset, length, expiresAtMs);
  };

  setRange(keyIndex: number, ref: EntryRef, start: number, bytes: Uint8Array): boolean {
    return this.ranges.write(keyIndex, ref, start, bytes);
  }

  copy(sourceIndex: number, ref: EntryRef, targetIndex: number, targetDatabase: number): boolean {
    return this.writer.copy(sourceIndex, ref, targetIndex, targetDatabase, false);
  }

  move(sourceIndex: number, ref: EntryRef, targetIndex: number, targetDatabase: number): boolean {
    const { relinks, writer } = this;
    const { signer } = this.events;
    const pair = signer.author && this.pairOf(sourceIndex, targetIndex, targetDatabase);
    return signer.asPaired(pair, () => {
      const isStored = relinks.allows(sourceIndex, ref, targetIndex)
        ? relinks.write(sourceIndex, ref, targetIndex, targetDatabase)
        : writer.copy(sourceIndex, ref, targetIndex, targetDatabase, true);
      if (isStored) writer.delete(sourceIndex);
      return isStored;
    });
  }

  remove(keyIndex: number, ref: EntryRef, cause: RemovalCause): void {
    this.writer.remove(keyIndex, ref, cause);
  }

  delete(keyIndex: number): boolean {
    return this.writer.delete(keyIndex);
  }

  noteMissedDeletion(keyIndex: number): void {
    this.missed.record(keyIndex);
  }

  swapDatabases(first: number, second: number): string | undefined {
    return this.swapper.swap(first, second);
  }

  clear(scope: 'database' | 'store'): void {
    this.writer.clear(scope);
  }

  private pairOf(sourceIndex: number, targetIndex: number, targetDatabase: number): Uint8Array {
    const { request, database } = this.scope;
    return encodePair(
      { database, key: argumentBytes(request, sourceIndex) },
      { database: targetDatabase, key: argumentBytes(request, targetIndex) },
    );
  }
}
