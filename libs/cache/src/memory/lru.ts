/**
 * The entries in memory, for the memory backend and for L1. Each namespace has its own map, so a hit needs no key
 * concatenation. One list orders the entries of all namespaces by use.
 */
import type { Serializer } from '../codecs.js';
import type { InMilliseconds } from '../duration.js';
import { hold } from '../held-value.js';
import type { Change } from '../namespace.js';
import type { MemoryLimits, MemoryOptions } from '../options.js';
import type { Lifetime } from '../policy.js';
import type { MemoryEntry, Packed, Space } from './entry.js';

const DEFAULT_MAX_ITEMS = 10_000;
const DEFAULT_CLEANUP_INTERVAL_MS = 1000;
/** How many entries one step of the cleanup examines. */
const CLEANUP_STEP_ITEMS = 10_000;
/** The size of a number, a boolean or null. */
const SCALAR_BYTES = 8;

export const NO_ENTRIES: ReadonlyMap<string, MemoryEntry> = new Map();

export class Lru {
  items = 0;
  bytes = 0;
  evictions = 0;
  expirations = 0;
  maxBytes = Infinity;
  private maxItems = DEFAULT_MAX_ITEMS;
  readonly keepsReferences: boolean;
  /** Values are kept by reference, and no limit needs their size. */
  private skipsCodec = false;
  private readonly spaces = new Map<string, Space>();
  private newest: MemoryEntry | undefined = undefined;
  private oldest: MemoryEntry | undefined = undefined;
  /**
   * The next entry for the cleanup, which walks from the newest to the oldest. A paused `Map` iterator would keep every
   * table alive that the map has replaced since.
   */
  private cursor: MemoryEntry | undefined = undefined;
  private readonly timer: NodeJS.Timeout;

  constructor(
    options: InMilliseconds<MemoryOptions>,
    private readonly serializer: Serializer,
  ) {
    this.keepsReferences = options.values === 'reference';
    this.resize(options);
    this.timer = startCleanup(new WeakRef(this), options.cleanupInterval ?? DEFAULT_CLEANUP_INTERVAL_MS);
  }

  /** Whether `pack` would return the value itself, with a size of 0. */
  holdsAsIs(value: unknown): boolean {
    return typeof value === 'object' && value !== null && this.skipsCodec;
  }

  /** Prepares a value that is being written. `encoded` saves encoding it again. */
  pack(value: unknown, encoded?: string | Buffer): Packed {
    const { serializer } = this;
    if (serializer.preserves(value)) {
      return { value, bytes: typeof value === 'string' ? Buffer.byteLength(value) : SCALAR_BYTES };
    }
    if (!this.keepsReferences) return this.unpack(encoded ?? serializer.encode(value));
    if (encoded === undefined && value !== undefined && this.skipsCodec) return { value, bytes: 0 };
    return { value, bytes: Buffer.byteLength(encoded ?? serializer.encode(value, true)) };
  }

  /** Prepares an encoded value. */
  unpack(encoded: string | Buffer): Packed {
    const value = this.keepsReferences ? this.serializer.decode(encoded) : hold(encoded, this.serializer);
    return { value, bytes: Buffer.byteLength(encoded) };
  }

  entriesOf(prefix: string): ReadonlyMap<string, MemoryEntry> {
    return this.spaces.get(prefix)?.entries ?? NO_ENTRIES;
  }

  /** Returns the entry, even if it is stale, and marks it as used. */
  get(prefix: string, key: string): MemoryEntry | undefined {
    const entry = this.entriesOf(prefix).get(key);
    if (entry === undefined || this.expire(entry, Date.now())) return undefined;
    this.touch(entry);
    entry.isPinned = true;
    return entry;
  }

  touch(entry: MemoryEntry): void {
    if (entry === this.newest) return;
    this.unlink(entry);
    this.link(entry);
  }

  /** Replaces the entry of the same key. An entry above `maxBytes` is not kept, and evicts nothing else. */
  put(prefix: string, entry: MemoryEntry): void {
    let space = this.spaces.get(prefix);
    const previous = space?.entries.get(entry.key);
    if (entry.bytes > this.maxBytes) return previous && this.remove(previous);
    if (previous !== undefined) this.detach(previous);
    if (space === undefined) this.spaces.set(prefix, (space = { prefix, entries: new Map(), tagged: new Map() }));
    entry.space = space;
    space.entries.set(entry.key, entry);
    for (const tag of entry.tags) space.tagged.set(tag, (space.tagged.get(tag) ?? new Set<MemoryEntry>()).add(entry));
    this.link(entry);
    this.items++;
    this.bytes += entry.bytes;
    this.evict();
  }

  /** Overwrites an entry in place, which allocates nothing. The caller has checked that it fits. */
  update(entry: MemoryEntry, value: unknown, bytes: number, lifetime: Lifetime): void {
    this.bytes -= entry.bytes;
    entry.assign(value, bytes, lifetime);
    this.bytes += entry.bytes;
    this.touch(entry);
    this.evict();
  }

  /**
   * Evicts the oldest entry of a full cache and gives its object to a key that is absent, which allocates nothing. The
   * caller must `update` it at once. Returns `undefined`, and changes nothing, if the object cannot be reused.
   */
  recycle(prefix: string, key: string, keyBytes: number): MemoryEntry | undefined {
    const entry = this.oldest;
    if (entry === undefined || this.items < this.maxItems) return undefined;
    const space = entry.space!;
    if (space.prefix !== prefix || entry.isPinned || entry.tags.length > 0) return undefined;
    space.entries.delete(entry.key);
    entry.key = key;
    entry.keyBytes = keyBytes;
    space.entries.set(key, entry);
    this.evictions++;
    return entry;
  }

  /** Removes the entries that a change affects. */
  invalidate({ kind, prefix, names }: Change): void {
    if (kind === 'clear') {
      for (const space of this.spaces.values()) {
        if (space.prefix.startsWith(prefix)) space.entries.forEach((entry) => this.remove(entry));
      }
      return;
    }
    const space = this.spaces.get(prefix);
    for (const name of names) {
      const entries = kind === 'tags' ? space?.tagged.get(name) : [space?.entries.get(name)];
      for (const entry of entries ?? []) if (entry !== undefined) this.remove(entry);
    }
  }

  resize({ maxItems = this.maxItems, maxBytes = this.maxBytes }: MemoryLimits): void {
    this.maxItems = maxItems;
    this.maxBytes = maxBytes;
    this.skipsCodec = this.keepsReferences && maxBytes === Infinity && this.serializer.maxValueBytes === Infinity;
    this.evict();
  }

  /** Removes the expired entries among the next ones. Returns true if so many had expired that another step is due. */
  cleanUp(): boolean {
    const now = Date.now();
    let removed = 0;
    this.cursor ??= this.newest;
    for (let examined = 0; examined < CLEANUP_STEP_ITEMS; examined++) {
      const entry: MemoryEntry | undefined = this.cursor;
      if (entry === undefined) return false;
      this.cursor = entry.older;
      if (this.expire(entry, now)) removed++;
    }
    return removed > CLEANUP_STEP_ITEMS / 4;
  }

  close(): void {
    clearInterval(this.timer);
    this.invalidate({ kind: 'clear', prefix: '', names: [] });
  }

  private expire(entry: MemoryEntry, now: number): boolean {
    if (entry.keepUntil > now) return false;
    this.remove(entry);
    this.expirations++;
    return true;
  }

  private evict(): void {
    while (this.oldest !== undefined && (this.items > this.maxItems || this.bytes > this.maxBytes)) {
      this.remove(this.oldest);
      this.evictions++;
    }
  }

  private remove(entry: MemoryEntry): void {
    const space = entry.space!;
    this.detach(entry);
    space.entries.delete(entry.key);
    if (space.entries.size === 0) this.spaces.delete(space.prefix);
  }

  /** Removes the entry from everything but the map of its namespace. */
  private detach(entry: MemoryEntry): void {
    const { tagged } = entry.space!;
    for (const tag of entry.tags) {
      const entries = tagged.get(tag);
      if (entries?.delete(entry) && entries.size === 0) tagged.delete(tag);
    }
    this.unlink(entry);
    entry.space = entry.newer = entry.older = undefined;
    this.items--;
    this.bytes -= entry.bytes;
  }

  private link(entry: MemoryEntry): void {
    entry.newer = undefined;
    entry.older = this.newest;
    if (this.newest === undefined) this.oldest = entry;
    else this.newest.newer = entry;
    this.newest = entry;
  }

  private unlink(entry: MemoryEntry): void {
    const { newer, older } = entry;
    if (entry === this.cursor) this.cursor = older;
    if (newer === undefined) this.newest = older;
    else newer.older = older;
    if (older === undefined) this.oldest = newer;
    else older.newer = newer;
  }
}

/** The timer holds the cache weakly, so a cache that was never closed can still be collected. */
function startCleanup(reference: WeakRef<Lru>, intervalMs: number): NodeJS.Timeout {
  const step = (): void => {
    const lru = reference.deref();
    if (lru === undefined) clearInterval(timer);
    else if (lru.cleanUp()) setTimeout(step).unref();
  };
  const timer = setInterval(step, intervalMs).unref();
  return timer;
}
