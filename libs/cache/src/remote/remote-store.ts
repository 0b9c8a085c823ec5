/** Stores entries in a remote backend, with an optional L1 in front of it. */
import { InvalidArgumentError } from '../errors.js';
import { groupBy } from '../lists.js';
import { MemoryEntry } from '../memory/entry.js';
import { type Change, generationKey, type Namespace } from '../namespace.js';
import type { CacheHealth, CircuitState } from '../observer.js';
import type { CallOptions } from '../options.js';
import { type Lifetime, lifetimeOf, retentionOf } from '../policy.js';
import type { Claim, Found, LoadRequest, Lookup, Store, Write } from '../store.js';
import type { Watch } from '../watches.js';
import { fetchEntries, type RemoteParts } from './fetch-entries.js';
import { encodeRecord } from './record.js';
import { RemoteClaim } from './remote-claim.js';

interface PreparedWrite extends Write {
  readonly payload: string | Buffer;
  readonly lifetime: Lifetime;
  readonly markerKeys: readonly string[];
  readonly entry: MemoryEntry | undefined;
}

export class RemoteStore implements Store {
  constructor(private readonly parts: RemoteParts) {}

  get circuit(): CircuitState {
    return this.parts.backend.circuit;
  }

  async read(
    namespace: Namespace,
    keys: readonly string[],
    options: CallOptions,
    until: keyof Lifetime,
  ): Promise<Lookup[]> {
    const { backend, tier } = this.parts;
    const local = (key: string): Found | undefined =>
      options.consistency === undefined ? tier.lru?.get(namespace.prefix, key) : undefined;
    const lookups = keys.map((key): Lookup => ({ found: local(key) }));
    const now = Date.now();
    const missing = [...keys.keys()].filter((at) => (lookups[at].found?.[until] ?? 0) <= now);
    if (missing.length === 0) return lookups;

    const fetch = async (batch: number[]): Promise<void> => {
      try {
        const fetched = await fetchEntries(
          this.parts,
          namespace,
          batch.map((at) => keys[at]),
          options,
        );
        batch.forEach((at, index) => (lookups[at] = fetched[index]));
      } catch (error) {
        for (const at of batch) lookups[at] = { found: local(keys[at]), error };
      }
    };
    await backend.holding(async () => {
      if (tier.starting !== undefined) await tier.starting;
      await backend.inBatches(missing, (at) => namespace.entryKey(keys[at]), fetch);
    });
    return lookups;
  }

  async write(namespace: Namespace, writes: readonly Write[]): Promise<void> {
    const { backend, tier, watches } = this.parts;
    const prepared = writes.map((write) => this.prepare(namespace, write));
    const change = namespace.change(
      'keys',
      writes.map(({ key }) => key),
    );
    await backend.holding(async () => {
      if (tier.starting !== undefined) await tier.starting;
      tier.invalidate(change, 'starting');
      const watched = prepared.map((write) => ({ ...write, watch: watches.open(namespace, write.key) }));
      try {
        for (const group of groupBy(watched, ({ policy }) => policy.consistency).values()) await this.send(group);
      } finally {
        for (const { watch } of watched) watches.close(watch);
        this.finish(change);
      }
      for (const { watch, entry } of watched) if (entry !== undefined) tier.fill(watch, entry);
    });
  }

  delete(namespace: Namespace, keys: readonly string[], options: CallOptions): Promise<number> {
    const ids = keys.map((key) => namespace.entryKey(key));
    return this.remove(namespace.change('keys', keys), () => this.parts.backend.delete(ids, options));
  }

  async deleteTags(namespace: Namespace, tags: readonly string[], options: CallOptions): Promise<void> {
    const ids = tags.map((tag) => namespace.tagKey(tag));
    await this.remove(namespace.change('tags', tags), () => this.parts.backend.delete(ids, options));
  }

  clear(namespace: Namespace, options: CallOptions): Promise<void> {
    const { backend } = this.parts;
    return this.remove(namespace.change('clear'), async () => {
      const pages = backend.inner.keys?.(namespace.prefix)[Symbol.asyncIterator]();
      if (pages === undefined) {
        await backend.delete(
          backend.shards.map((shard) => generationKey(namespace.prefix, shard)),
          options,
        );
        return;
      }
      for (let page; !(page = await backend.send(() => pages.next())).done;) await backend.delete(page.value, options);
    });
  }

  async *keys(namespace: Namespace): AsyncGenerator<string[]> {
    const { backend } = this.parts;
    const prefix = namespace.entryKey('');
    const pages = backend.inner.keys?.(prefix)[Symbol.asyncIterator]();
    if (pages === undefined) throw new InvalidArgumentError('This backend cannot list its keys');
    for (let page; !(page = await backend.send(() => pages.next())).done;) {
      yield page.value.map((key) => key.slice(prefix.length));
    }
  }

  claim(request: LoadRequest): Promise<Claim | Found> {
    return RemoteClaim.acquire(this.parts, request);
  }

  async check(): Promise<CacheHealth['status']> {
    const { backend, tier } = this.parts;
    await Promise.all([backend.ping(), tier.starting]);
    return tier.isDegraded ? 'degraded' : 'ok';
  }

  close(): Promise<void> {
    this.parts.tier.close();
    return this.parts.backend.close();
  }

  private prepare(namespace: Namespace, write: Write): PreparedWrite {
    const { serializer, markers, tier } = this.parts;
    const { key, value, policy } = write;
    const payload = serializer.encode(value);
    const lifetime = lifetimeOf(policy);
    const entry = tier.lru && new MemoryEntry(key, tier.lru.pack(value, payload), lifetime, policy.tags);
    return { ...write, payload, lifetime, entry, markerKeys: markers.keysOf(namespace, key, policy.tags) };
  }

  /** Sends writes of one consistency level. */
  private async send(writes: readonly (PreparedWrite & { watch: Watch })[]): Promise<void> {
    const { backend, markers } = this.parts;
    const options = { consistency: writes[0].policy.consistency };
    const needs = new Map<string, number>();
    for (const { markerKeys, policy } of writes) {
      for (const key of markerKeys) needs.set(key, Math.max(needs.get(key) ?? 0, retentionOf(policy)));
    }
    const tokens = needs.size === 0 ? undefined : await markers.ensure(needs, options);
    const now = Date.now();
    // A write that started later may have overtaken these while they waited for their markers.
    const entries = writes
      .filter(({ watch }) => !watch.isSuperseded)
      .map(({ watch, lifetime, policy, markerKeys, payload }) => ({
        key: watch.id,
        value: encodeRecord(
          lifetime,
          policy.tags,
          markerKeys.map((key) => tokens!.get(key)!),
          payload,
        ),
        ttl: Math.max(1, lifetime.keepUntil - now),
      }));
    await backend.set(entries, options);
  }

  private remove<T>(change: Change, request: () => Promise<T>): Promise<T> {
    const { backend, tier } = this.parts;
    return backend.holding(async () => {
      if (tier.starting !== undefined) await tier.starting;
      tier.invalidate(change, 'starting');
      try {
        return await request();
      } finally {
        this.finish(change);
      }
    });
  }

  /** Reads that overlapped the write may have seen the old value. A failed write may have taken effect too. */
  private finish(change: Change): void {
    this.parts.tier.invalidate(change, 'finished');
    this.parts.tier.publish(change);
  }
}
