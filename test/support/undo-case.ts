// A sorted set, a job queue and the results of a transaction come back after FLUSHALL, on three replicas.
import { createHash } from 'node:crypto';
import { Queue, Worker } from 'bullmq';
import { withRaw } from '../client-cases/target.js';
import type { HyperCacheCluster } from './hypercache.js';
import type { RawConnection } from './raw-connection.js';
import { until } from './until.js';

const BATCH = 5_000;
const JOBS = 400;
const WAIT_MS = 60_000;

export async function undoFlush(cluster: HyperCacheCluster, members: number): Promise<void> {
  const { respPort: port, httpPort } = cluster.gateways[0].ports;
  const options = { connection: { host: '127.0.0.1', port }, prefix: '{jobs}' };
  await withRaw(port, async (raw) => {
    expect(await raw.run('STORE', 'ALTER', 'default', 'POLICY', 'noeviction', 'CONSISTENCY', 'quorum')).toBe('OK');
    await addMembers(raw, 0, members / 2);
    expect(await raw.run('STORE', 'ALTER', 'default', 'HISTORY', '1h')).toBe('OK');
    await addMembers(raw, members / 2, members);
    await runTransaction(raw);
    const queue = new Queue('mail', options);
    const worker = new Worker('mail', undefined, options);
    const work = async (count: number): Promise<void> => {
      for (let i = 0; i < count; i++) await (await worker.getNextJob('token')).moveToCompleted('sent', 'token', false);
    };
    try {
      await queue.addBulk(
        Array.from({ length: JOBS }, (_, i) => ({
          name: 'job',
          data: { text: 'x'.repeat(i % 20 === 0 ? 6_000 : 10) },
          opts: { delay: (i % 2) * 3_600_000 },
        })),
      );
      await work(20);
      const isComplete = async (): Promise<boolean> => {
        const info = (await raw.run('STORE', 'INFO', 'default')) as unknown[];
        return Number(info[info.indexOf('history_since_ms') + 1]) > 0;
      };
      await until('the history is complete', isComplete, WAIT_MS);
      const before = await contentsOf(raw);
      const beforeMs = Date.now();
      await until('the next millisecond', () => Date.now() > beforeMs + 1);
      expect(await raw.run('FLUSHALL')).toBe('OK');
      const response = await fetch(`http://127.0.0.1:${httpPort}/api/v1/stores/default/restore`, {
        method: 'POST',
        headers: { 'content-type': 'application/json' },
        body: JSON.stringify({ to: String(beforeMs), match: '*' }),
      });
      expect(await response.json()).toMatchObject({ set: before.size, deleted: 0, skipped: 0 });
      expect(await contentsOf(raw)).toEqual(before);
      expect(await raw.run('ZCARD', 'scores')).toBe(members);
      await work(20);
      expect(await queue.getJobCounts()).toMatchObject({ completed: 40, waiting: JOBS / 2 - 40, delayed: JOBS / 2 });
    } finally {
      await Promise.all([worker.close(), queue.close()]);
    }
  });
}

async function addMembers(raw: RawConnection, from: number, to: number): Promise<void> {
  for (let first = from; first < to; first += BATCH) {
    const pairs = Array.from({ length: BATCH }, (_, i) => [`${((first + i) * 7919) % 100_003}`, `member:${first + i}`]);
    expect(await raw.run('ZADD', 'scores', ...pairs.flat())).toBe(BATCH);
  }
}

/** Copies, renames and changes large collections across partitions. */
async function runTransaction(raw: RawConnection): Promise<void> {
  await raw.run('RPUSH', 'a', ...Array.from({ length: 2_000 }, (_, i) => `element:${i}`));
  for (const command of ['MULTI', 'LPOP a', 'COPY a b', 'RPUSH b x', 'RENAME a c', 'LPUSH c y'])
    await raw.run(...command.split(' '));
  expect(await raw.run('EXEC')).toEqual(['element:0', 1, 2_000, 'OK', 2_000]);
}

/** Returns a digest of each key's value. */
async function contentsOf(raw: RawConnection): Promise<Map<string, string>> {
  const contents = new Map<string, string>();
  for (const key of (await raw.run('KEYS', '*')) as string[]) {
    const hash = createHash('sha256');
    if (key !== 'scores') hash.update((await raw.run('DUMP', key)) as string);
    const count = key === 'scores' ? Number(await raw.run('ZCARD', key)) : 0;
    for (let first = 0; first < count; first += BATCH) {
      hash.update(JSON.stringify(await raw.run('ZRANGE', key, `${first}`, `${first + BATCH - 1}`, 'WITHSCORES')));
    }
    contents.set(key, hash.digest('hex'));
  }
  return contents;
}
