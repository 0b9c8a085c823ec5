/** One run of a loader: it claims the key, calls the loader and stores the result. */
import type { Serializer } from './codecs.js';
import { LoaderTimeoutError } from './errors.js';
import { hold, readHeld } from './held-value.js';
import type { Namespace } from './namespace.js';
import type { Monitor } from './observer.js';
import type { Loader } from './options.js';
import type { Policy } from './policy.js';
import type { Lookup, Store } from './store.js';
import { Timeout, withTimeout } from './timing.js';
import type { Watch } from './watches.js';

export const NO_RESULT = Symbol('no result');

export interface LoadCall {
  readonly namespace: Namespace;
  readonly key: string;
  readonly loader: Loader<unknown>;
  readonly policy: Policy;
}

export interface LoadParts {
  readonly store: Store;
  readonly monitor: Monitor;
  readonly serializer: Serializer | undefined;
  readonly watch: Watch;
  /** Called before the callers get the result or the error. */
  onEnd(): void;
}

export class Load {
  readonly watch: Watch;
  readonly result: Promise<unknown>;
  /** True if no caller may see the error, so it goes to the observers. */
  hasFallback = false;
  /** The loader has been called, so its result can be older than a caller that arrives now. */
  hasBegun = false;
  /** The entry changed during the load, so the backend did not accept the result. */
  isRefused = false;
  /** Further callers have joined the first. */
  isShared = false;
  /** The result for those callers, as it was before the first could change it. */
  private held: unknown;
  private readonly controller = new AbortController();
  private readonly timeout: Timeout;
  private waiters = 0;

  constructor(
    private readonly parts: LoadParts,
    private readonly call: LoadCall,
    lookup: Lookup,
  ) {
    const { hardTimeout } = call.policy;
    this.watch = parts.watch;
    this.timeout = new Timeout(hardTimeout, () =>
      this.abort(new LoaderTimeoutError(`The loader did not finish within ${hardTimeout} ms`)),
    );
    this.timeout.keepAlive(false);
    this.result = this.run(call, lookup)
      .finally(parts.onEnd)
      .then((value) => {
        this.held = this.isShared ? this.copyable(value) : value;
        return value;
      });
  }

  /** Returns the result, or `NO_RESULT` after `ms`. The load keeps the process alive only while a caller waits. */
  async wait(caller: LoadCall, ms = Infinity): Promise<unknown> {
    this.timeout.keepAlive(++this.waiters > 0);
    try {
      const value = await (ms === Infinity ? this.result : withTimeout(this.result, ms, () => NO_RESULT));
      return value === NO_RESULT || caller === this.call ? value : readHeld(this.held);
    } finally {
      this.timeout.keepAlive(--this.waiters > 0);
    }
  }

  abort(reason: Error): void {
    this.controller.abort(reason);
  }

  private copyable(value: unknown): unknown {
    const { serializer } = this.parts;
    if (serializer === undefined || typeof value !== 'object') return value;
    try {
      return hold(serializer.encodeAnySize(value, false), serializer);
    } catch {
      // A result that the codec refuses is still returned. Its commit has reported the error.
      return value;
    }
  }

  /** The hard timeout covers the claim and the loader. Storing the result is bounded by the backend's own timeout. */
  private async run({ namespace, key, loader, policy }: LoadCall, lookup: Lookup): Promise<unknown> {
    const { store, monitor } = this.parts;
    const { signal } = this.controller;
    const aborted = new Promise<never>((_, reject) => signal.addEventListener('abort', () => reject(signal.reason)));
    const claiming = store.claim({ namespace, key, policy, lookup, signal });
    try {
      const claim = await Promise.race([claiming, aborted]);
      if (!('commit' in claim)) return claim.read();
      signal.throwIfAborted();
      monitor.loads++;
      this.hasBegun = true;
      const value = await monitor.run('load', namespace.name, key, async () =>
        Promise.race([loader({ key, signal }), aborted]),
      );
      this.timeout.cancel();
      if (value === undefined || this.watch.isSuperseded || signal.aborted) return value;
      const outcome = await claim.commit(value).catch(monitor.report);
      if (outcome === 'stored') monitor.sets++;
      this.isRefused = outcome === 'refused';
      return value;
    } finally {
      this.timeout.cancel();
      const released = claiming.then((claim) => ('release' in claim ? claim.release() : undefined)).catch(() => {});
      if (!signal.aborted) await released;
    }
  }
}
