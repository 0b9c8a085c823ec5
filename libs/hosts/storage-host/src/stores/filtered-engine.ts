import type { StoreFilter as FilterSettings } from '#libs/control/cluster';
import {
  ABSENT,
  type CollectionEntry,
  type Dictionary,
  EntryHeader,
  type EntryRef,
  type EntryView,
  parseEntryBody,
  type StoreEngine,
} from '#libs/data/engine';
import { encodeFilterCopy, EngineKeys, filterCopyBytes, type FilterDecisions, StoreFilter } from '#libs/data/filter';
import { ALL_DATABASES, BOUNDS } from '#libs/foundation/kernel';

/** The minimum length of entries that update {@link FilteredEngine.storedAtMs}. */
const LONG_BYTES = 1024;
const NO_DECISIONS: FilterDecisions = { lookups: 0, negatives: 0, bypassed: 0, falsePositives: 0 };

/**
 * Wraps a store's engine with its optional filter. Every change that adds or removes keys goes through this class,
 * which keeps the filter current, and lookups check the filter before the index. Without a filter, it just delegates to
 * the engine.
 */
export class FilteredEngine {
  /** Undefined if the store has no filter. */
  filter: StoreFilter | undefined;
  /** By partition, when the last long entry was stored. It is the primary's time, so all replicas agree on it. */
  readonly storedAtMs: Float64Array;
  /** By partition, 1 if this node is the primary and so uses the filter. */
  private readonly served: Uint8Array;
  private readonly header = new EntryHeader();
  /** The decisions that {@link takeDecisions} has already returned. */
  private taken = NO_DECISIONS;
  /** The number of filters created so far. */
  private filters = 0;

  constructor(private readonly engine: StoreEngine) {
    this.served = new Uint8Array(engine.partitionCount);
    this.storedAtMs = new Float64Array(engine.partitionCount);
  }

  /**
   * Applies the store's filter settings. A new filter rules out no key until {@link buildFilter} has built its tables.
   */
  configure({ enabled, falsePositiveRate }: FilterSettings): void {
    if (!enabled) {
      this.filter?.disable();
      this.filter = undefined;
      this.taken = NO_DECISIONS;
    } else if (this.filter !== undefined) this.filter.setFalsePositiveRate(falsePositiveRate);
    else this.filter = this.makeFilter(falsePositiveRate);
  }

  setServed(partition: number, isServed: boolean): void {
    this.served[partition] = isServed ? 1 : 0;
    this.filter?.setServed(partition, isServed);
  }

  /** Returns the entry of a key, even if it has expired, or ABSENT. */
  find(partition: number, database: number, key: Uint8Array, keyOffset: number, keyLength: number): EntryRef {
    const { engine, filter } = this;
    if (filter === undefined) return engine.find(partition, database, key, keyOffset, keyLength);
    const hash = engine.hashOf(database, key, keyOffset, keyLength);
    if (!filter.mayContain(partition, hash, engine.hashLow)) {
      engine.missed(hash);
      return ABSENT;
    }
    const ref = engine.findHashed(partition, hash, database, key, keyOffset, keyLength);
    if (ref === ABSENT) filter.onMissed();
    return ref;
  }

  /** As {@link StoreEngine.applySet}. */
  set(
    partition: number,
    version: number,
    body: Uint8Array,
    bodyOffset: number,
    bodyLength: number,
    nowMs: number,
  ): boolean {
    const { engine, filter } = this;
    if (bodyLength >= LONG_BYTES) this.storedAtMs[partition] = nowMs;
    if (filter === undefined) return engine.applySet(partition, version, body, bodyOffset, bodyLength, nowMs);
    const before = engine.count(partition);
    if (!engine.applySet(partition, version, body, bodyOffset, bodyLength, nowMs)) return false;
    if (engine.count(partition) !== before) this.inserted(filter, partition, body, bodyOffset, bodyLength);
    return true;
  }

  /**
   * As {@link StoreEngine.applyValue}, for the entry of `ref`, which `entry` shows. Returns false, with nothing changed, if
   * the entry would change its size, type or expiry, is compressed, or is so long that it may be shared.
   */
  setValue(
    partition: number,
    ref: EntryRef,
    entry: EntryView,
    version: number,
    type: number,
    expiresAtMs: number,
    value: Uint8Array,
    offset: number,
    length: number,
    nowMs: number,
  ): boolean {
    const isAlike = entry.valueLength === length && entry.type === type && entry.expiresAtMs === expiresAtMs;
    if (!isAlike || entry.bodyLength >= BOUNDS.largeBytes || entry.isCompressed) return false;
    if (entry.bodyLength >= LONG_BYTES) this.storedAtMs[partition] = nowMs;
    this.engine.applyValue(partition, ref, entry, version, value, offset, nowMs);
    return true;
  }

  /** As {@link StoreEngine.applyRange}. */
  setRange(
    partition: number,
    ref: EntryRef,
    version: number,
    start: number,
    range: Uint8Array,
    nowMs: number,
    keptLength?: number,
  ): boolean {
    this.storedAtMs[partition] = nowMs;
    return this.engine.applyRange(partition, ref, version, start, range, nowMs, keptLength);
  }

  /** As {@link StoreEngine.applyKept}. */
  setKept(
    partition: number,
    version: number,
    body: Uint8Array,
    bodyOffset: number,
    bodyLength: number,
    nowMs: number,
  ): boolean {
    const { engine, filter } = this;
    const before = engine.count(partition);
    this.storedAtMs[partition] = nowMs;
    if (!engine.applyKept(partition, version, body, bodyOffset, bodyLength, nowMs)) return false;
    if (filter !== undefined && engine.count(partition) !== before)
      this.inserted(filter, partition, body, bodyOffset, bodyLength);
    return true;
  }

  /** As {@link StoreEngine.applyBuilt}. */
  setBuilt(partition: number, version: number, body: Uint8Array, bodyLength: number, nowMs: number): boolean {
    const { engine, filter } = this;
    const before = engine.count(partition);
    if (!engine.applyBuilt(partition, version, body, bodyLength, nowMs)) return false;
    if (filter !== undefined && engine.count(partition) !== before)
      this.inserted(filter, partition, body, 0, bodyLength);
    return true;
  }

  /** As {@link StoreEngine.applyCompressed}. */
  setCompressed(partition: number, version: number, body: Uint8Array, dictionary: Dictionary, nowMs: number): boolean {
    const { engine, filter } = this;
    const before = engine.count(partition);
    if (!engine.applyCompressed(partition, version, body, dictionary, nowMs)) return false;
    if (filter !== undefined && engine.count(partition) !== before)
      this.inserted(filter, partition, body, 0, body.length);
    return true;
  }

  /** Returns an entry for the engine's collections that updates the filter when its key is added or removed. */
  collectionEntry(): CollectionEntry {
    const { engine } = this;
    const entry = engine.collectionEntry();
    entry.onCreated = (partition, database, key, offset, length) => {
      this.filter?.onInserted(partition, engine.hashOf(database, key, offset, length), engine.hashLow);
    };
    entry.onRemoved = (partition, database, key, offset, length) => {
      this.filter?.onRemoved(partition, engine.hashOf(database, key, offset, length), engine.hashLow);
    };
    return entry;
  }

  /** Removes the entry of a key. The key may point into the entry itself. */
  remove(
    partition: number,
    ref: EntryRef,
    database: number,
    key: Uint8Array,
    keyOffset: number,
    keyLength: number,
  ): void {
    const { engine, filter } = this;
    if (filter === undefined) return engine.applyRemove(partition, ref);
    const hash = engine.hashOf(database, key, keyOffset, keyLength);
    const low = engine.hashLow;
    engine.applyRemove(partition, ref);
    filter.onRemoved(partition, hash, low);
  }

  /** Removes all entries of one database, or of all (ALL_DATABASES), from one shard. */
  clear(partition: number, database: number = ALL_DATABASES): void {
    const { engine, filter } = this;
    const before = engine.count(partition);
    engine.applyClear(partition, database);
    if (engine.count(partition) !== before) filter?.onCleared(partition);
  }

  /** Builds the filter's tables by visiting about `maxKeys` keys. Returns the work done, in keys. */
  buildFilter(maxKeys: number): number {
    return this.filter === undefined ? 0 : this.filter.step(maxKeys);
  }

  /**
   * Returns a copy of a shard's table, `same` if it still has `knownVersion`, or undefined if there is none or it
   * exceeds `maxBytes`. Versions also distinguish successive filters of this store.
   */
  filterCopy(partition: number, knownVersion: string, maxBytes: number): Uint8Array | 'same' | undefined {
    const table = this.filter?.tableOf(partition);
    if (this.filter === undefined || table === undefined) return undefined;
    const version = `${this.filters}.${this.filter.versionOf(partition)}`;
    if (version === knownVersion) return 'same';
    return filterCopyBytes(table, version) > maxBytes ? undefined : encodeFilterCopy(table, version);
  }

  /** Returns the filter's decisions since the last call, or undefined without a filter. */
  takeDecisions(): FilterDecisions | undefined {
    const { filter, taken } = this;
    if (filter === undefined) return undefined;
    const now = filter.decisions();
    this.taken = now;
    return {
      lookups: now.lookups - taken.lookups,
      negatives: now.negatives - taken.negatives,
      bypassed: now.bypassed - taken.bypassed,
      falsePositives: now.falsePositives - taken.falsePositives,
    };
  }

  /** Resets the filter's counters. */
  resetCounters(): void {
    this.filter?.resetCounters();
    this.taken = NO_DECISIONS;
  }

  /** Updates the filter after a body's key was added. */
  private inserted(
    filter: StoreFilter,
    partition: number,
    body: Uint8Array,
    bodyOffset: number,
    bodyLength: number,
  ): void {
    const { engine, header } = this;
    parseEntryBody(body, bodyOffset, bodyLength, header, true);
    const hash = engine.hashOf(header.database, body, header.keyOffset, header.keyLength);
    filter.onInserted(partition, hash, engine.hashLow);
  }

  private makeFilter(falsePositiveRate: number): StoreFilter {
    const { engine, served } = this;
    this.filters++;
    const filter = new StoreFilter({
      partitionCount: engine.partitionCount,
      falsePositiveRate,
      keys: new EngineKeys(engine),
      charge: (bytes) => engine.charge(bytes),
    });
    for (let partition = 0; partition < served.length; partition++) {
      if (served[partition] === 1) filter.setServed(partition, true);
    }
    filter.enable();
    return filter;
  }
}
