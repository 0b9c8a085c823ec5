/** The latencies of SET and MULTI at QUORUM on one connection. They take turns in blocks, after one warm-up block each. */
import { Redis } from 'ioredis';
import { latin1Bytes, SLOT_COUNT, slotOfKey } from '#libs/foundation/kernel';
import { LOOPBACK } from '../lib/ports.js';
import { median, percentile } from '../lib/statistics.js';
import { progress } from '../lib/suite.js';

export interface LatencyRow {
  readonly name: string;
  readonly medianMs: number;
  readonly p99Ms: number;
}

const BLOCKS = 5;
const KEYS = 2_000;
const VALUE = 'v'.repeat(100);

/** The first row is SET. */
export async function measureLatencies(port: number, samples: number): Promise<LatencyRow[]> {
  const client = new Redis(port, LOOPBACK);
  const [lower, upper] = [keysInHalf(0), keysInHalf(1)];
  const tests = [
    { name: 'SET', run: (i: number) => client.set(lower[i % lower.length], VALUE) },
    {
      name: 'MULTI, one partition',
      run: (i: number) => setBoth(client, lower[i % lower.length], `{${lower[i % lower.length]}}:second`),
    },
    {
      name: 'MULTI, two partitions',
      run: (i: number) => setBoth(client, lower[i % lower.length], upper[i % upper.length]),
    },
  ].map((test) => ({ ...test, timesMs: [] as number[] }));
  try {
    await client.call('CONSISTENCY', 'QUORUM');
    for (let block = 0; block <= BLOCKS; block++) {
      progress(`latency, block ${block} of ${BLOCKS}`);
      for (const { run, timesMs } of tests) {
        for (let i = 0; i < samples / BLOCKS; i++) {
          const startedMs = performance.now();
          await run(i);
          if (block > 0) timesMs.push(performance.now() - startedMs);
        }
      }
    }
  } finally {
    client.disconnect();
  }
  return tests.map(({ name, timesMs }) => ({ name, medianMs: median(timesMs), p99Ms: percentile(timesMs, 99) }));
}

/** Keys in different halves of the slots are in different partitions. */
function keysInHalf(half: 0 | 1): string[] {
  return Array.from({ length: KEYS }, (_, i) => `key:${i}`).filter(
    (key) => Math.floor((2 * slotOfKey(latin1Bytes(key), 0, key.length)) / SLOT_COUNT) === half,
  );
}

/** Sends MULTI, both commands and EXEC in one write. */
async function setBoth(client: Redis, first: string, second: string): Promise<void> {
  const replies = await client.multi().set(first, VALUE).set(second, VALUE).exec();
  if (replies?.every(([, reply]) => reply === 'OK') !== true) throw new Error(`EXEC failed: ${String(replies)}`);
}
