/**
 * Keeps one index in step with a store's entries, on a primary and a replica alike.
 *
 * A removed key leaves the index at once, so that eviction frees its memory. A stored key is only noted, and is read between
 * operations. The index therefore never sees a half-applied command, or a transaction that is undone.
 */
import { documentSource, type IndexDefinition, indexedType } from '#libs/commands';
import {
  ABSENT,
  type CollectionType,
  type EntryHeader,
  type EntryRef,
  EntryView,
  SCAN_END,
  VALUE_TYPE,
} from '#libs/data/engine';
import { isPartialStamp } from '#libs/data/events';
import { type Document, type DocumentSource, SearchIndex } from '#libs/data/search';
import { assert, equalBytes, latin1Text, latin1Bytes } from '#libs/foundation/kernel';
import type { Stemmers } from '#libs/foundation/ports';
import type { StoreShards } from '../stores/store-shards.js';
import type { NodeMemory } from '../memory/node-memory.js';

/** With more noted keys, a partition is scanned again instead. */
const MAX_NOTED_KEYS = 100_000;
/** With more noted keys, they are read before any scan continues. */
const HURRIED_KEYS = 1000;
const SCAN_ENTRIES = 64;
const NOTE_BYTES = 96;
/** Keeps one huge document from reserving memory for all later ones. */
const MAX_EXPECTED_BYTES = 64 * 1024;
const UNRESERVED_SHARE = 1 / 32;

/** The keys of a partition that have yet to be read. */
interface Backlog {
  /** Each with the memory that it is expected to need. */
  readonly keys: Map<string, number>;
  /** Continues where the last step ended. A new iterator would first have to skip the deleted keys. */
  readonly next: Iterator<string>;
  /** Where the scan of the partition resumes, or SCAN_END. */
  cursor: number;
}

export class LiveIndex {
  readonly contents: SearchIndex;
  readonly backlogs = new Map<number, Backlog>();
  /** The partitions with a backlog that a query has waited for. */
  readonly awaited = new Set<number>();
  /** The partitions with noted keys. */
  private readonly noted = new Set<number>();
  private notedCount = 0;
  /** The part of the charged memory that is set aside for the noted keys. It never takes back what eviction has freed. */
  reservedBytes = 0;
  /** The hashes with expiring fields, and a time before which none of those expires. */
  private readonly expiring = new Map<
    string,
    { readonly partition: number; readonly key: string; readonly atMs: number }
  >();
  private nextExpiryMs = Infinity;
  private chargedBytes = 0;
  /** Set by a query or a stored document. {@link idleMs} turns it into a time, so that writes need not read the clock. */
  isUsed = true;
  private usedAtMs = 0;
  private readonly type: CollectionType;
  private readonly prefixes: readonly Uint8Array[];
  private readonly entry = new EntryView();

  constructor(
    readonly definition: IndexDefinition,
    readonly store: StoreShards,
    private readonly memory: NodeMemory,
    stemmers?: Stemmers,
  ) {
    this.contents = new SearchIndex(definition.schema, stemmers);
    this.type = indexedType(definition.schema) as CollectionType;
    this.prefixes = definition.schema.prefixes.map(latin1Bytes);
    for (let partition = 0; partition < store.engine.partitionCount; partition++) {
      if (store.engine.count(partition, 0) > 0) this.backlogOf(partition).cursor = 0;
    }
  }

  /** The average memory of a document. */
  get documentBytes(): number {
    const { usage, documentCount } = this.contents;
    const bytes = documentCount === 0 ? 0 : Math.ceil((usage.heapBytes + usage.vectorBytes) / documentCount);
    return Math.min(bytes, MAX_EXPECTED_BYTES);
  }

  /** What the limits of the store and the node leave. */
  get freeBytes(): number {
    const { store, memory } = this;
    return Math.min(
      (store.definition.memoryLimitBytes || Infinity) - store.engine.usedBytes,
      memory.limitBytes - memory.usedBytes,
    );
  }

  get isHurried(): boolean {
    return this.notedCount > HURRIED_KEYS;
  }

  /** The partition to index next. Noted keys must not pile up behind a scan, because at their limit each write restarts it. */
  get nextPartition(): number | undefined {
    const urgent = this.isHurried ? this.noted : this.awaited;
    const [partition] = (urgent.size > 0 ? urgent : this.backlogs).keys();
    return partition;
  }

  /** Call this regularly, with the monotonic time. */
  idleMs(nowMs: number): number {
    if (this.isUsed) this.usedAtMs = nowMs;
    this.isUsed = false;
    return nowMs - this.usedAtMs;
  }

  covers(buffer: Uint8Array, { database, keyOffset, keyLength }: EntryHeader): boolean {
    if (database !== 0) return false;
    for (const prefix of this.prefixes) {
      if (prefix.length <= keyLength && equalBytes(prefix, 0, buffer, keyOffset, prefix.length)) return true;
    }
    return false;
  }

  /** `type` is undefined if the key is being removed. */
  onChanged(partition: number, key: string, type: number | undefined): void {
    // A deletion across partitions is undone once before its commit.
    this.isUsed ||= type === this.type && !this.store.isStoringAgain;
    if (type !== this.type) this.remove(partition, key);
    else if (this.notedCount < MAX_NOTED_KEYS) this.note(partition, key);
    else this.backlogOf(partition).cursor = 0;
    this.charge();
  }

  onCleared(partition: number): void {
    for (const key of this.backlogs.get(partition)?.keys.keys() ?? []) this.unnote(partition, key);
    this.backlogs.delete(partition);
    this.awaited.delete(partition);
    for (const keys of [this.contents.shards[partition], this.contents.failures[partition]]) {
      if (this.expiring.size > 0) for (const key of keys?.keys() ?? []) this.forgetExpiry(partition, key);
    }
    this.contents.clear(partition);
    this.charge();
  }

  /** Notes the hashes with fields that have expired but have not been removed yet. */
  noteExpiredFields(nowMs: number): void {
    if (nowMs < this.nextExpiryMs) return;
    this.nextExpiryMs = Infinity;
    for (const { partition, key, atMs } of this.expiring.values()) {
      if (atMs <= nowMs) this.note(partition, key);
      else this.nextExpiryMs = Math.min(this.nextExpiryMs, atMs);
    }
    this.charge();
  }

  /** Indexes one key of a partition that has a backlog, or scans a few entries. */
  step(partition: number, nowMs: number): void {
    const { entry } = this;
    const { engine } = this.store;
    const backlog = this.backlogs.get(partition)!;
    if (backlog.keys.size > 0) this.read(partition, backlog.next.next().value, nowMs);
    else {
      backlog.cursor = engine.scan(partition, 0, backlog.cursor, SCAN_ENTRIES, (ref) => {
        engine.readHead(ref, entry);
        if (entry.type === this.type && this.covers(entry.buffer, entry))
          this.note(partition, latin1Text(entry.buffer, entry.keyOffset, entry.keyLength));
      });
      this.closeIfDone(partition, backlog);
    }
    this.charge();
  }

  /** Frees one document of a cleared partition. Returns false if there was nothing to do. */
  purge(): boolean {
    if (!this.contents.purgeOne()) return false;
    this.charge();
    return true;
  }

  isExpired({ partition, key, expiresAtMs }: Document, nowMs: number): boolean {
    const { idleTtlMs, maxTtlMs } = this.store.definition;
    if (idleTtlMs === 0 && maxTtlMs === 0) return expiresAtMs !== undefined && expiresAtMs <= nowMs;
    return this.store.isExpired(partition, this.find(partition, key), nowMs);
  }

  open({ partition, key }: Document, nowMs: number): DocumentSource {
    const ref = this.find(partition, key);
    assert(ref !== ABSENT, 'an indexed key exists');
    this.store.engine.read(ref, this.entry);
    return this.source(nowMs);
  }

  /** Returns the index's memory to the store. The index must not be used afterwards. */
  close(): void {
    this.store.engine.overcommit(-this.chargedBytes);
  }

  private read(partition: number, key: string, nowMs: number): void {
    const { entry } = this;
    const { engine } = this.store;
    const ref = this.find(partition, key);
    if (ref !== ABSENT) engine.read(ref, entry);
    // The last unit of a collection that is still arriving notes the key again.
    const isReadable =
      ref !== ABSENT &&
      entry.type === this.type &&
      !isPartialStamp(engine.collections.stampOf(entry.buffer, entry.valueOffset));
    const atMs = isReadable ? this.nextFieldExpiryMs(nowMs) : undefined;
    if (atMs === undefined) return this.remove(partition, key);
    this.unnote(partition, key);
    if (atMs === Infinity) this.forgetExpiry(partition, key);
    else this.expiring.set(placeOf(partition, key), { partition, key, atMs });
    this.nextExpiryMs = Math.min(this.nextExpiryMs, atMs);
    this.contents.put(partition, key, this.source(nowMs), entry.expiresAtMs);
  }

  /** Returns when the next field of the entry expires, or undefined if all have expired. */
  private nextFieldExpiryMs(nowMs: number): number | undefined {
    const { entry, type } = this;
    const { collections } = this.store.engine;
    if (type !== VALUE_TYPE.HASH) return Infinity;
    const firstMs = collections.hashes.nextExpiryMs(entry.buffer, entry.valueOffset, entry.valueLength) || Infinity;
    if (firstMs > nowMs) return firstMs;
    const hash = collections.open(0, type, entry);
    let nextMs: number | undefined;
    for (let field = hash.at(0); field !== undefined; field = hash.next()) {
      const atMs = field.score || Infinity;
      if (atMs > nowMs) nextMs = Math.min(nextMs ?? Infinity, atMs);
    }
    return nextMs;
  }

  private source(nowMs: number): DocumentSource {
    return documentSource(this.definition.schema, this.store.engine.collections.open(0, this.type, this.entry), nowMs);
  }

  private find(partition: number, key: string): EntryRef {
    return this.store.engine.find(partition, 0, latin1Bytes(key), 0, key.length);
  }

  private remove(partition: number, key: string): void {
    this.unnote(partition, key);
    this.forgetExpiry(partition, key);
    this.contents.remove(partition, key);
  }

  private forgetExpiry(partition: number, key: string): void {
    if (this.expiring.size > 0) this.expiring.delete(placeOf(partition, key));
  }

  private note(partition: number, key: string): void {
    const { keys } = this.backlogOf(partition);
    if (keys.has(key)) return;
    const bytes = NOTE_BYTES + key.length + (this.contents.shards[partition]?.has(key) ? 0 : this.documentBytes);
    keys.set(key, bytes);
    this.noted.add(partition);
    this.notedCount++;
    this.reservedBytes += bytes;
  }

  private unnote(partition: number, key: string): void {
    const backlog = this.backlogs.get(partition);
    if (!backlog?.keys.has(key)) return;
    this.notedCount--;
    this.reservedBytes -= backlog.keys.get(key)!;
    backlog.keys.delete(key);
    if (backlog.keys.size === 0) this.noted.delete(partition);
    this.closeIfDone(partition, backlog);
  }

  private backlogOf(partition: number): Backlog {
    if (!this.backlogs.has(partition)) {
      const keys = new Map<string, number>();
      this.backlogs.set(partition, { keys, next: keys.keys(), cursor: SCAN_END });
    }
    return this.backlogs.get(partition)!;
  }

  private closeIfDone(partition: number, { keys, cursor }: Backlog): void {
    if (keys.size > 0 || cursor !== SCAN_END) return;
    this.backlogs.delete(partition);
    this.awaited.delete(partition);
  }

  private charge(): void {
    const { heapBytes, vectorBytes } = this.contents.usage;
    const usedBytes = heapBytes + vectorBytes + NOTE_BYTES * this.expiring.size;
    // A little stays unreserved, for the rest of the running command and for the records of other primaries.
    const spareBytes = Math.floor(
      this.freeBytes + this.chargedBytes - usedBytes - this.store.share.targetBytes * UNRESERVED_SHARE,
    );
    this.reservedBytes = Math.max(0, Math.min(this.reservedBytes, spareBytes));
    const bytes = usedBytes + this.reservedBytes;
    this.store.engine.overcommit(bytes - this.chargedBytes);
    this.chargedBytes = bytes;
  }
}

/** During a relocation, a key is in two partitions. */
function placeOf(partition: number, key: string): string {
  return `${partition}:${key}`;
}
