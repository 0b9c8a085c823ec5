// Stores with little memory, as Redis clients see them: they evict, keep the entries in use, and never exceed their
// limit.
import { randomBytes } from 'node:crypto';
import { Redis } from 'ioredis';
import { type Standalone, startStandalone } from '../support/hypercache.js';
import { until } from '../support/until.js';

const MIB = 1024 * 1024;
const LIMIT = 2 * MIB;
/** Random bytes, which a store cannot compress. */
const VALUE = randomBytes(200);
const OOM = "OOM command not allowed when used memory > 'maxmemory'.";

let standalone: Standalone;
let redis: Redis;

beforeAll(async () => {
  standalone = await startStandalone({ HC_POLICY: 'sieve', HC_MEMORY_LIMIT: '2mb', HC_NODE_MEMORY_LIMIT: '8mb' });
  redis = new Redis(standalone.service.ports.respPort);
}, 120_000);

afterAll(async () => {
  redis?.disconnect();
  await standalone?.stop();
});

/** Returns a metric of the storage node. `labels` must be in their exported order. */
async function metric(name: string, labels: string): Promise<number> {
  const { body } = await standalone.service.admin('/metrics');
  const line = body.split('\n').find((each) => each.startsWith(`hypercache_${name}{${labels}`));
  return Number(line?.slice(line.lastIndexOf(' ') + 1));
}

const used = (store: string): Promise<number> => metric('memory_usage_bytes', `store="${store}"`);

/** Fills the store in pipelines, and returns the error replies. */
async function fill(client: Redis, prefix: string, count: number, watch: () => Promise<void>): Promise<string[]> {
  const errors: string[] = [];
  for (let from = 0; from < count; from += 500) {
    const pipeline = client.pipeline();
    for (let i = from; i < from + 500; i++) pipeline.set(`${prefix}:${i}`, VALUE);
    for (const [error] of (await pipeline.exec()) ?? []) if (error !== null) errors.push(error.message);
    await watch();
  }
  return errors;
}

async function inStore<T>(name: string, body: (client: Redis) => Promise<T>): Promise<T> {
  const client = new Redis(standalone.service.ports.respPort);
  try {
    await client.call('SELECT', name);
    return await body(client);
  } finally {
    client.disconnect();
  }
}

describe('a store with little memory', () => {
  it('evicts unused entries, keeps used ones, and stays within its limit', async () => {
    const hot = Array.from({ length: 100 }, (_, i) => `hot:${i}`);
    for (const key of hot) await redis.set(key, key);
    let highest = 0;
    const errors = await fill(redis, 'cold', 40_000, async () => {
      expect(await redis.mget(...hot)).toHaveLength(hot.length);
      highest = Math.max(highest, await used('default'));
    });
    expect(errors).toEqual([]);
    expect(highest).toBeGreaterThan(LIMIT * 0.8);
    expect(highest).toBeLessThanOrEqual(LIMIT);
    expect(await metric('memory_limit_bytes', 'store="default"')).toBe(LIMIT);
    expect(await metric('evictions_total', 'store="default",cause="pressure"')).toBeGreaterThan(20_000);
    const kept = (await redis.mget(...hot)).filter((value) => value !== null);
    expect(kept.length).toBeGreaterThan(90);
    expect(await redis.get('cold:0')).toBeNull();
    expect(await redis.getBuffer('cold:39999')).toEqual(VALUE);
  });

  it('replies OOM if it may not evict, reports that in its readiness, and keeps all entries', async () => {
    await redis.call('STORE', 'CREATE', 'ledger', 'MAXMEMORY', '1mb', 'POLICY', 'noeviction');
    await inStore('ledger', async (ledger) => {
      const errors = await fill(ledger, 'row', 8_000, async () => {
        expect(await used('ledger')).toBeLessThanOrEqual(MIB);
      });
      expect(new Set(errors)).toEqual(
        new Set([`${OOM} The store ledger does not evict: delete keys or raise its memory limit.`]),
      );
      expect(await metric('memory_refusals_total', 'store="ledger"')).toBe(errors.length);
      expect(await ledger.getBuffer('row:0')).toEqual(VALUE);
      expect(await metric('evictions_total', 'store="ledger",cause="pressure"')).toBe(0);
    });
    const { status, body } = await standalone.service.admin('/readyz');
    expect([status, body]).toEqual([200, expect.stringMatching(/"degraded","reasons":\["store 'ledger' uses \d+ of/)]);
  });

  it('accepts writes again once its limit is raised, and shrinks when it is lowered', async () => {
    await redis.call('STORE', 'ALTER', 'ledger', 'MAXMEMORY', '4mb', 'POLICY', 'sieve');
    await inStore('ledger', async (ledger) => {
      expect(await fill(ledger, 'more', 8_000, async () => {})).toEqual([]);
      expect(await used('ledger')).toBeGreaterThan(1.5 * MIB);
      await redis.call('STORE', 'ALTER', 'ledger', 'MAXMEMORY', '1mb');
      await until('the store is within its new limit', async () => (await used('ledger')) <= MIB);
      expect(await metric('evictions_total', 'store="ledger",cause="limit"')).toBeGreaterThan(1_000);
      expect(await ledger.getBuffer('more:7999')).toEqual(VALUE);
    });
  });

  it('refuses an entry that can never fit, with the reason', async () => {
    const before = await redis.dbsize();
    await expect(redis.set('huge', 'x'.repeat(3 * MIB))).rejects.toThrow(
      /OOM the entry is too large for its store: 31457\d\d bytes, and store 'default' takes up to 1862796 on this node/,
    );
    expect(await redis.dbsize()).toBe(before);
  });

  it('gives its memory to the others when it is dropped', async () => {
    await redis.call('STORE', 'DROP', 'ledger');
    await until('the store is gone', async () => Number.isNaN(await used('ledger')));
    expect(await metric('node_memory_usage_bytes', '')).toBe(await used('default'));
  });
});
