/** The memory backend. Every operation takes effect synchronously, so concurrent calls cannot interleave. */
import { ValueTooLargeError } from '../errors.js';
import type { Change, Namespace } from '../namespace.js';
import type { CacheHealth, CircuitState } from '../observer.js';
import { lifetimeOf, type Policy } from '../policy.js';
import type { Claim, Found, LoadRequest, Lookup, Store, Write } from '../store.js';
import type { Watches } from '../watches.js';
import { MemoryEntry, type Packed } from './entry.js';
import type { Lru } from './lru.js';

export class MemoryStore implements Store {
  readonly circuit: CircuitState = 'closed';

  constructor(
    private readonly lru: Lru,
    private readonly watches: Watches,
  ) {}

  async read({ prefix }: Namespace, keys: readonly string[]): Promise<Lookup[]> {
    return keys.map((key) => ({ found: this.lru.get(prefix, key) }));
  }

  /** The short path of `set`. `entry` is the one that the key has now, if any. */
  set(namespace: Namespace, { key, value, policy }: Write, entry: MemoryEntry | undefined): void {
    const { lru } = this;
    const packed = lru.pack(value);
    // A running load may hold the old entry as its stale value.
    const isReusable =
      entry?.space !== undefined && this.watches.isEmpty && entry.tags.length + policy.tags.length === 0;
    if (isReusable && entry.keyBytes + packed.bytes <= lru.maxBytes) lru.update(entry, packed, lifetimeOf(policy));
    else this.put(namespace, this.entryOf(key, packed, policy));
  }

  async write(namespace: Namespace, writes: readonly Write[]): Promise<void> {
    const entries = writes.map(({ key, value, policy }) => this.entryOf(key, this.lru.pack(value), policy));
    for (const entry of entries) this.put(namespace, entry);
  }

  async delete(namespace: Namespace, keys: readonly string[]): Promise<number> {
    const count = keys.filter((key) => this.lru.get(namespace.prefix, key) !== undefined).length;
    this.remove(namespace.change('keys', keys));
    return count;
  }

  async deleteTags(namespace: Namespace, tags: readonly string[]): Promise<void> {
    this.remove(namespace.change('tags', tags));
  }

  async clear(namespace: Namespace): Promise<void> {
    this.remove(namespace.change('clear'));
  }

  async *keys({ prefix }: Namespace): AsyncGenerator<string[]> {
    yield [...this.lru.entriesOf(prefix).keys()];
  }

  async claim({ namespace, key, policy }: LoadRequest): Promise<Claim | Found> {
    const entry = this.lru.get(namespace.prefix, key);
    if (entry !== undefined && entry.refreshAt > Date.now()) return entry;
    return {
      commit: async (value) => {
        this.lru.put(namespace.prefix, this.entryOf(key, this.lru.pack(value), policy));
        return 'stored';
      },
      release: async () => {},
    };
  }

  async check(): Promise<CacheHealth['status']> {
    return 'ok';
  }

  async close(): Promise<void> {
    this.lru.close();
  }

  private entryOf(key: string, packed: Packed, policy: Policy): MemoryEntry {
    const entry = new MemoryEntry(key, packed, lifetimeOf(policy), policy.tags);
    if (entry.bytes <= this.lru.maxBytes) return entry;
    throw new ValueTooLargeError(`The entry has ${entry.bytes} bytes, and maxBytes is ${this.lru.maxBytes}`);
  }

  private put(namespace: Namespace, entry: MemoryEntry): void {
    if (!this.watches.isEmpty) this.watches.mark(namespace.change('keys', [entry.key]), 'starting');
    this.lru.put(namespace.prefix, entry);
  }

  private remove(change: Change): void {
    this.watches.mark(change, 'starting');
    this.lru.invalidate(change);
  }
}
