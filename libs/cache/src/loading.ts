/** `getOrSet` after the short path: concurrent callers of a key share one read and one load. */
import { CacheClosedError, LoaderTimeoutError } from './errors.js';
import type { Namespace } from './namespace.js';
import type { Monitor, Operation } from './observer.js';
import type { Loader } from './options.js';
import type { Policy } from './policy.js';
import type { Found, Lookup, Store } from './store.js';
import { startTimeout, withTimeout } from './timing.js';
import type { Watch, Watches } from './watches.js';

export interface LoadCall {
  readonly namespace: Namespace;
  readonly key: string;
  readonly loader: Loader<unknown>;
  readonly policy: Policy;
}

interface Flight<T> {
  readonly watch: Watch;
  readonly result: Promise<T>;
}

interface Load {
  readonly result: Promise<unknown>;
  /** True if no caller may see the error, so it goes to the observers. */
  hasFallback: boolean;
}

const NO_RESULT = Symbol('no result');

export class Loading {
  private readonly reads = new Map<string, Flight<Lookup>>();
  private readonly loads = new Map<string, Flight<unknown> & Load>();
  private readonly running = new Set<AbortController>();
  private isClosed = false;

  constructor(
    private readonly store: Store,
    private readonly watches: Watches,
    private readonly monitor: Monitor,
  ) {}

  async getOrSet(call: LoadCall, operation: Operation): Promise<unknown> {
    const { monitor } = this;
    const { staleWhileRevalidate, staleIfError, softTimeout } = call.policy;
    const lookup = await this.read(call);
    const { found } = lookup;
    const now = Date.now();
    const serve = (entry: Found): unknown => {
      monitor.hit(operation, entry.isInMemory, entry.expiresAt <= now);
      return entry.read();
    };
    if (found !== undefined && now < found.refreshAt) return serve(found);

    if (this.isClosed) throw new CacheClosedError();
    const load = this.load(call, lookup);
    if (found === undefined || now >= found.expiresAt + Math.max(staleWhileRevalidate, staleIfError)) {
      monitor.miss(operation);
      return load.result;
    }
    load.hasFallback = true;
    if (now < found.expiresAt + staleWhileRevalidate) return serve(found);
    const value = await withTimeout(load.result, softTimeout, () => NO_RESULT).catch(() => NO_RESULT);
    if (value === NO_RESULT) return serve(found);
    monitor.miss(operation);
    return value;
  }

  close(): void {
    this.isClosed = true;
    for (const controller of this.running) controller.abort(new CacheClosedError());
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
    const shared = this.loads.get(call.namespace.entryKey(call.key));
    if (shared !== undefined && !shared.watch.isDetached) return shared;
    const watch = this.watches.open(call.namespace, call.key, call.policy.tags);
    const result = this.runLoad(call, lookup, watch).finally(() => this.land(this.loads, watch));
    const flight = { watch, result, hasFallback: false };
    this.loads.set(watch.id, flight);
    result.catch((error: unknown) => {
      if (error instanceof CacheClosedError) return;
      this.monitor.loadErrors++;
      if (flight.hasFallback) this.monitor.report(error);
    });
    return flight;
  }

  private land(flights: Map<string, Flight<unknown>>, watch: Watch): void {
    this.watches.close(watch);
    if (flights.get(watch.id)?.watch === watch) flights.delete(watch.id);
  }

  /** The hard timeout covers the claim and the loader. Storing the result is bounded by the backend's own timeout. */
  private async runLoad({ namespace, key, loader, policy }: LoadCall, lookup: Lookup, watch: Watch): Promise<unknown> {
    const { monitor } = this;
    const controller = new AbortController();
    const { signal } = controller;
    const aborted = new Promise<never>((_, reject) => signal.addEventListener('abort', () => reject(signal.reason)));
    const cancelTimeout = startTimeout(policy.hardTimeout, () =>
      controller.abort(new LoaderTimeoutError(`The loader did not finish within ${policy.hardTimeout} ms`)),
    );
    this.running.add(controller);
    const claiming = this.store.claim({ namespace, key, policy, lookup, signal });
    try {
      const claim = await Promise.race([claiming, aborted]);
      if (!('commit' in claim)) return claim.read();
      signal.throwIfAborted();
      monitor.loads++;
      const value = await monitor.run('load', namespace.name, key, async () =>
        Promise.race([loader({ key, signal }), aborted]),
      );
      cancelTimeout();
      if (value === undefined || watch.isSuperseded || signal.aborted) return value;
      if (await claim.commit(value).catch(monitor.report)) monitor.sets++;
      return value;
    } finally {
      cancelTimeout();
      this.running.delete(controller);
      const released = claiming.then((claim) => ('release' in claim ? claim.release() : undefined)).catch(() => {});
      if (!signal.aborted) await released;
    }
  }
}
