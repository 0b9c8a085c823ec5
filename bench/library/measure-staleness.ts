/** Measures how long an L1 keeps an old value after another client overwrites it. */
import { setImmediate, setTimeout } from 'node:timers/promises';
import { type Cache, createCache } from '#libs/cache';
import { median, percentile } from '../lib/statistics.js';

const KEY = 'version';
const WARM_UP_WRITES = 50;
const WAIT_LIMIT_MS = 10_000;

export interface Staleness {
  readonly medianMs: number;
  readonly p99Ms: number;
  readonly maxMs: number;
}

/**
 * A sample lasts from the start of the writer's `set` until the reader's `get` returns the new value. It includes the
 * write and the reader's reload, so it is an upper bound. The two caches have separate connections.
 */
export async function measureStaleness(url: string, writes: number): Promise<Staleness> {
  const writer = createCache<number>(url, { namespace: 'staleness' });
  const reader = createCache<number>(url, { namespace: 'staleness', l1: true, readErrors: 'throw' });
  try {
    await poll('L1 receives no invalidations', async () => (await reader.health()).status === 'ok');
    await writer.set(KEY, 0);
    const samples: number[] = [];
    for (let version = 1; version <= WARM_UP_WRITES + writes; version++) {
      await poll('L1 does not keep the value', () => isInL1(reader));
      const start = performance.now();
      const isFresh = async (): Promise<boolean> => (await reader.get(KEY)) === version;
      const [end] = await Promise.all([poll('L1 stays stale', isFresh), writer.set(KEY, version)]);
      if (version > WARM_UP_WRITES) samples.push(end - start);
    }
    return { medianMs: median(samples), p99Ms: percentile(samples, 99), maxMs: percentile(samples, 100) };
  } finally {
    await Promise.all([writer.close(), reader.close()]);
  }
}

/** The pause lets a late invalidation of the previous write arrive, which would otherwise shorten the next sample. */
async function isInL1(reader: Cache<number>): Promise<boolean> {
  await setTimeout(5);
  const before = reader.stats().memoryHits;
  await reader.get(KEY);
  return reader.stats().memoryHits > before;
}

/** Returns the time at which the condition held. */
async function poll(failure: string, condition: () => Promise<boolean>): Promise<number> {
  const deadline = performance.now() + WAIT_LIMIT_MS;
  while (!(await condition())) {
    if (performance.now() > deadline) throw new Error(`${failure} after ${WAIT_LIMIT_MS} ms`);
    await setImmediate();
  }
  return performance.now();
}
