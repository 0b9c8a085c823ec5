/** Stores entries in a remote backend, with an optional L1 in front of it. */
import { BackendTimeoutError, BackendUnavailableError, InvalidArgumentError } from '../errors.js';
import { groupBy } from '../lists.js';
import { MemoryEntry } from '../memory/entry.js';
import { type Change, generationKey, type Namespace } from '../namespace.js';
import type { CacheHealth, CircuitState } from '../observer.js';
import type { CallOptions } from '../options.js';
import { type Lifetime, lifetimeOf, retentionOf } from '../policy.js';
import type { Claim, Found, LoadRequest, Lookup, Store, Write } from '../store.js';
import { fetchEntries, type RemoteParts } from './fetch-entries.js';
import { MAX_BATCH_ITEMS } from './guarded-backend.js';
import { encodeRecord } from './record.js';
import { RemoteClaim } from './remote-claim.js';
import { type Turn, WriteOrder } from './write-order.js';

interface PreparedWrite extends Write {
  readonly id: string;
  readonly payload: string | Buffer;
  readonly lifetime: Lifetime;
  readonly markerKeys: readonly string[];
  readonly entry: MemoryEntry | undefined;
}

export class RemoteStore implements Store {
  private readonly order = new WriteOrder();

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

    const idOf = (at: number): string => namespace.entryKey(keys[at]);
    const fetch = async (batch: number[], maySplit: boolean): Promise<void> => {
      try {
        const fetched = await fetchEntries(
          this.parts,
          namespace,
          batch.map((at) => keys[at]),
          options,
        );
        batch.forEach((at, index) => (lookups[at] = fetched[index]));
      } catch (error) {
        // A cluster's shards are unknown until the first request, so that batch can span live and dead ones.
        const isRefused = error instanceof BackendUnavailableError && !(error instanceof BackendTimeoutError);
        if (maySplit && isRefused && groupBy(batch, (at) => backend.shardOf(idOf(at))).size > 1) {
          return backend.inBatches(batch, idOf, (part) => fetch(part, false));
        }
        for (const at of batch) lookups[at] = { found: local(keys[at]), error };
      }
    };
    await backend.holding(async () => {
      if (tier.starting !== undefined) await tier.starting;
      await backend.inBatches(missing, idOf, (batch) => fetch(batch, true));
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
    const ids = prepared.map(({ id }) => id);
    const turn = this.order.ofSet(
      namespace.prefix,
      ids,
      writes.flatMap(({ policy }) => policy.tags),
    );
    const groups = [...groupBy(prepared, ({ policy }) => policy.consistency).values()];
    await backend.holding(async () => {
      if (tier.starting !== undefined) await tier.starting;
      tier.invalidate(change, 'starting');
      const watched = prepared.map(({ key, entry }) => ({ entry, watch: watches.open(namespace, key) }));
      let failure: unknown;
      try {
        for (const group of groups) await this.send(group, turn, groups.length === 1);
      } catch (error) {
        throw (failure = error);
      } finally {
        for (const { watch } of watched) watches.close(watch);
        this.finish(change, turn, failure);
      }
      for (const { watch, entry } of watched) if (entry !== undefined) tier.fill(watch, entry);
    });
  }

  delete(namespace: Namespace, keys: readonly string[], options: CallOptions): Promise<number> {
    const ids = keys.map((key) => namespace.entryKey(key));
    const turn = this.order.ofKeys(ids);
    return this.remove(namespace.change('keys', keys), turn, () => {
      const deleting = this.parts.backend.delete(ids, options);
      if (ids.length <= MAX_BATCH_ITEMS) turn.pass();
      return deleting;
    });
  }

  async deleteTags(namespace: Namespace, tags: readonly string[], options: CallOptions): Promise<void> {
    const ids = tags.map((tag) => namespace.tagKey(tag));
    const change = namespace.change('tags', tags);
    await this.remove(change, this.order.ofGroup(change), () => this.parts.backend.delete(ids, options));
  }

  clear(namespace: Namespace, options: CallOptions): Promise<void> {
    const { backend } = this.parts;
    const change = namespace.change('clear');
    return this.remove(change, this.order.ofGroup(change), async () => {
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
    const markerKeys = markers.keysOf(namespace, key, policy.tags);
    return { ...write, id: namespace.entryKey(key), payload, lifetime, entry, markerKeys };
  }

  /** Sends writes of one consistency level. */
  private async send(writes: readonly PreparedWrite[], turn: Turn, isWholeCall: boolean): Promise<void> {
    const { backend, markers } = this.parts;
    const options = { consistency: writes[0].policy.consistency };
    const needs = new Map<string, number>();
    for (const { markerKeys, policy } of writes) {
      for (const key of markerKeys) needs.set(key, Math.max(needs.get(key) ?? 0, retentionOf(policy)));
    }
    const tokens = needs.size === 0 ? undefined : await markers.ensure(needs, options);
    if (turn.ready !== undefined) await turn.ready;
    const now = Date.now();
    const entries = writes.map(({ id, lifetime, policy, markerKeys, payload }) => ({
      key: id,
      value: encodeRecord(
        lifetime,
        policy.tags,
        markerKeys.map((key) => tokens!.get(key)!),
        payload,
      ),
      ttl: Math.max(1, lifetime.keepUntil - now),
    }));
    const storing = backend.set(entries, options);
    if (isWholeCall && entries.length <= MAX_BATCH_ITEMS) turn.pass();
    await storing;
  }

  private remove<T>(change: Change, turn: Turn, request: () => Promise<T>): Promise<T> {
    const { backend, tier } = this.parts;
    return backend.holding(async () => {
      if (tier.starting !== undefined) await tier.starting;
      tier.invalidate(change, 'starting');
      let failure: unknown;
      try {
        if (turn.ready !== undefined) await turn.ready;
        return await request();
      } catch (error) {
        throw (failure = error);
      } finally {
        this.finish(change, turn, failure);
      }
    });
  }

  /** Reads that overlapped the write may have seen the old value. A failed write may have taken effect too. */
  private finish(change: Change, turn: Turn, failure: unknown): void {
    turn.end();
    this.parts.tier.invalidate(change, 'finished');
    this.parts.tier.publish(change, failure);
  }
}
