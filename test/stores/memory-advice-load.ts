// Fills storage nodes with keys of every type, and compares their peak memory with the advice of the deployment guide.
import { randomBytes } from 'node:crypto';
import { advisedMemoryBytes } from '#libs/server/config';
import { NODE_TUNABLES } from '#libs/server/launcher';
import { withRaw } from '../client-cases/target.js';
import { LONG_DEADLINES, PATIENCE_MS } from '../support/patience.js';
import { encoded, type Word } from '../support/raw-connection.js';
import type { ServiceProcess } from '../support/service-process.js';
import { until } from '../support/until.js';

const MIB = 1024 * 1024;
const NODE_LIMIT_BYTES = 64 * MIB;
const BATCH_KEYS = 100;
const CLIENTS = 3;
export const STEP_LIMIT_MS = 120_000;
const VALUES = [30, 200, 1_000, 4_000, 60_000].map((bytes) => randomBytes(bytes));

export const SMALL_NODE = {
  ...NODE_TUNABLES,
  ...LONG_DEADLINES,
  HC_POLICY: 'sieve',
  HC_NODE_MEMORY_LIMIT: String(NODE_LIMIT_BYTES),
  HC_PERSISTENCE_CHECKPOINT_BYTES: '64mb',
  HC_PERSISTENCE_SEGMENT_BYTES: '8mb',
  HC_PERSISTENCE_RETENTION_BYTES: '0',
};

/** Returns the commands that write the nth key. A third of the keys expire within seconds, and a third never. */
function writesOf(nth: number): Word[][] {
  const key = `key:${nth}`;
  const value = VALUES[nth % VALUES.length];
  const write = [
    ['SET', key, value],
    ['APPEND', key, value],
    ['HSET', key, 'a', value, 'b', key],
    ['RPUSH', key, value, key],
    ['SADD', key, value, key],
    ['ZADD', key, '1', value, '2', key],
    ['XADD', key, '*', 'field', value],
  ][nth % 7];
  return nth % 3 === 0 ? [write] : [write, ['PEXPIRE', key, nth % 3 === 1 ? '2000' : '600000']];
}

/** Sums the samples of a metric whose name and labels match. */
export async function total(nodes: readonly ServiceProcess[], sample: RegExp): Promise<number> {
  const pages = await Promise.all(nodes.map((node) => node.admin('/metrics')));
  const lines = pages.flatMap(({ body }) => body.split('\n')).filter((line) => sample.test(line));
  return lines.reduce((sum, line) => sum + Number(line.split(' ').at(-1)), 0);
}

/** Returns a function that writes new keys to the port until a metric of the nodes has risen by the given amount. */
export function writerTo(port: number) {
  let keys = 0;
  const writeBatch = (): Promise<unknown> =>
    withRaw(port, async (raw) => {
      const commands = Array.from({ length: BATCH_KEYS }, () => writesOf(keys++)).flat();
      raw.write(Buffer.concat(commands.map(encoded)));
      await raw.replies(commands.length, PATIENCE_MS);
    });

  return async function writeUntilRise(nodes: readonly ServiceProcess[], sample: RegExp, rise: number): Promise<void> {
    const goal = (await total(nodes, sample)) + rise;
    const isReached = async (): Promise<boolean> => {
      for (let i = 0; i < 4; i++) await Promise.all(Array.from({ length: CLIENTS }, writeBatch));
      return (await total(nodes, sample)) >= goal;
    };
    await until(`${sample.source} rises by ${rise}`, isReached, STEP_LIMIT_MS);
  };
}

export function expectWithinAdvice(nodes: readonly ServiceProcess[]): void {
  for (const node of nodes) expect(node.peakResidentBytes()).toBeLessThan(advisedMemoryBytes(NODE_LIMIT_BYTES));
}
