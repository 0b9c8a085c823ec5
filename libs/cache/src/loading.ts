/** `getOrSet` after the short path: concurrent callers of a key share one read and one load. */
import type { Serializer } from './codecs.js';
import { CacheClosedError } from './errors.js';
import { Load, type LoadCall, NO_RESULT } from './load.js';
import type { Monitor, Operation } from './observer.js';
import type { Found, Lookup, Store } from './store.js';
import type { Watch, Watches } from './watches.js';

interface Flight<T> {
  readonly watch: Watch;
  readonly result: Promise<T>;
}

export class Loading {
  private readonly reads = new Map<string, Flight<Lookup>>();
  private readonly loads = new Map<string, Load>();
  private readonly running = new Set<Load>();
  private isClosed = false;

  constructor(
    private readonly store: Store,
    private readonly watches: Watches,
    private readonly monitor: Monitor,
    /** Copies a result for the callers that share its load. Undefined if values are kept by reference. */
    private readonly serializer: Serializer | undefined,
  ) {}

  async getOrSet(call: LoadCall, operation: Operation): Promise<unknown> {
    const { staleWhileRevalidate, staleIfError } = call.policy;
    const lookup = await this.read(call);
    const { found } = lookup;
    const now = Date.now();
    if (found !== undefined && now < found.refreshAt) return this.serve(found, operation);

    const load = this.load(call, lookup);
    if (found === undefined || now >= found.expiresAt + Math.max(staleWhileRevalidate, staleIfError)) {
      this.monitor.miss(operation);
      return this.resultOf(call, load, load.hasBegun);
    }
    load.hasFallback = true;
    if (now < found.expiresAt + staleWhileRevalidate) return this.serve(found, operation);
    return this.resultOrStale(call, load, lookup, operation);
  }

  close(): void {
    this.isClosed = true;
    for (const load of this.running) load.abort(new CacheClosedError());
  }

  private serve(entry: Found, operation: Operation): unknown {
    this.monitor.hit(operation, entry.isInMemory, entry.expiresAt <= Date.now());
    return entry.read();
  }

  /** A caller that joined late may have started after the change that outdated the load, so it tries once more. */
  private async resultOf(call: LoadCall, load: Load, isLate: boolean): Promise<unknown> {
    const value = await load.wait(call);
    if (!isLate || !load.isRefused) return value;
    if (this.isClosed) throw new CacheClosedError();
    const lookup = await this.read(call);
    const { found } = lookup;
    return found !== undefined && Date.now() < found.expiresAt ? found.read() : this.load(call, lookup).wait(call);
  }

  /** Waits for the load, and serves the stale entry if the load is slow or fails. */
  private async resultOrStale(call: LoadCall, load: Load, lookup: Lookup, operation: Operation): Promise<unknown> {
    const isLate = load.hasBegun;
    const watch = this.watches.open(call.namespace, call.key);
    try {
      const value = await load.wait(call, call.policy.softTimeout).catch(() => NO_RESULT);
      const stale = value === NO_RESULT ? await this.fallback(call, lookup, watch) : undefined;
      if (stale !== undefined) return this.serve(stale, operation);
    } finally {
      this.watches.close(watch);
    }
    this.monitor.miss(operation);
    return this.resultOf(call, load, isLate);
  }

  /**
   * Reads the key again, because any process may have deleted or replaced the entry during the wait. Without a backend,
   * the earlier entry stands unless this process was notified of a change.
   */
  private async fallback(call: LoadCall, earlier: Lookup, watch: Watch): Promise<Found | undefined> {
    const current = this.isClosed || earlier.error !== undefined ? undefined : await this.read(call);
    const isKnown = current !== undefined && current.error === undefined;
    const found = isKnown || watch.isStale ? current?.found : earlier.found;
    return found !== undefined && Date.now() < found.expiresAt + call.policy.staleIfError ? found : undefined;
  }

  private read({ namespace, key, policy }: LoadCall): Promise<Lookup> {
    const read = async (): Promise<Lookup> => {
      const [lookup] = await this.store.read(namespace, [key], policy, 'refreshAt');
      if (lookup.error !== undefined) this.monitor.report(lookup.error);
      return lookup;
    };
    if (policy.consistency !== undefined) return read();
    const shared = this.reads.get(namespace.entryKey(key));
    if (shared !== undefined && !shared.watch.isStale) return shared.result;
    const watch = this.watches.open(namespace, key);
    const flight = { watch, result: read().finally(() => this.land(this.reads, watch)) };
    this.reads.set(watch.id, flight);
    return flight.result;
  }

  private load(call: LoadCall, lookup: Lookup): Load {
    if (this.isClosed) throw new CacheClosedError();
    const shared = this.loads.get(call.namespace.entryKey(call.key));
    if (shared !== undefined && !shared.watch.isDetached) {
      shared.isShared = true;
      return shared;
    }
    const { store, monitor, serializer } = this;
    const watch = this.watches.open(call.namespace, call.key, call.policy.tags);
    const onEnd = (): void => {
      this.running.delete(load);
      this.land(this.loads, watch);
    };
    const load: Load = new Load({ store, monitor, serializer, watch, onEnd }, call, lookup);
    this.loads.set(watch.id, load);
    this.running.add(load);
    load.result.catch((error: unknown) => {
      if (error instanceof CacheClosedError) return;
      monitor.loadErrors++;
      if (load.hasFallback) monitor.report(error);
    });
    return load;
  }

  private land(flights: Map<string, Flight<unknown>>, watch: Watch): void {
    this.watches.close(watch);
    if (flights.get(watch.id)?.watch === watch) flights.delete(watch.id);
  }
}
