// The runbook "Get deleted keys back", on a cluster with three replicas and otherwise default settings, while clients write.
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Redis } from 'ioredis';
import { type HyperCacheCluster, startCluster } from '../support/hypercache.js';
import { runProgram } from '../support/programs.js';
import { until } from '../support/until.js';
import { MAIN } from './backup-rig.js';

const KEY_COUNT = 3_000;
const LARGE = Array.from({ length: 1_000 }, (_, i) => `element-${i}`).join(' ');
/** For each type: a write, in which # is the key's number, and a read of the whole value. */
const TYPES = [
  ['SET key text-#', 'GET key'],
  ['SET key text-# EX 7200', 'GET key'],
  ['HSET key a # b 2', 'HGETALL key'],
  ['RPUSH key a # c', 'LRANGE key 0 -1'],
  ['SADD key a b #', 'SMEMBERS key'],
  ['ZADD key # a 2 b', 'ZRANGE key 0 -1 WITHSCORES'],
  ['XADD key 1-# n #', 'XRANGE key - +'],
  ['PFADD key a #', 'PFCOUNT key'],
  ['JSON.SET key $ {"n":#}', 'JSON.GET key'],
  ['BF.ADD key #', 'BF.EXISTS key #'],
];
const KEYS = Array.from({ length: KEY_COUNT }, (_, i) => `user:${i}`);
const REWRITTEN = KEYS.filter((_, i) => i % 61 === 0);

function commandOf(i: number, part: 0 | 1): string[] {
  const [write, read] = TYPES[i % TYPES.length];
  const line = part === 1 ? read : write + (i < 100 && /^(RPUSH|SADD)/.test(write) ? ` ${LARGE}` : '');
  return line.replace('key', KEYS[i]).replaceAll('#', `${i}`).split(' ');
}

/** Returns each key's value and expiry. */
function contentsOf(client: Redis, strings: readonly string[] = []): Promise<unknown[]> {
  const read = async (key: string, i: number): Promise<unknown> => {
    const [name, ...args] = commandOf(i, 1);
    const value = await (strings.includes(key) ? client.get(key) : client.call(name, ...args));
    return [key, name === 'SMEMBERS' && Array.isArray(value) ? value.sort() : value, await client.pexpiretime(key)];
  };
  return Promise.all(KEYS.map(read));
}

/** Returns the function that ends the load. Its errors are expected during a failover. */
function startLoad(client: Redis): () => Promise<void> {
  let isOn = true;
  const running = (async (): Promise<void> => {
    for (let i = 0; isOn; i++) {
      const transfer = client
        .multi()
        .incr(`load:${i % 50}`)
        .rpush(`load:list:${i % 7}`, i);
      await Promise.all([transfer.exec().catch(() => undefined), sleep(10)]);
    }
  })();
  return () => ((isOn = false), running);
}

export interface Accident {
  readonly storageNodes?: number;
  readonly isFlush?: boolean;
  /** Runs before the keys are deleted. */
  before?(cluster: HyperCacheCluster, client: Redis): Promise<void>;
}

export async function expectKeysBack({ storageNodes = 3, isFlush = false, before }: Accident): Promise<void> {
  const cluster = await startCluster({ storageNodes, environment: { HC_REPLICATION_FACTOR: '3' } });
  const port = cluster.gateways[0].ports.respPort;
  const [client, loader] = [0, 1].map(() => new Redis({ port, host: '127.0.0.1', protocol: 2 }));
  const run = async (...args: string[]): Promise<string> => {
    const { code, output } = await runProgram([process.execPath, MAIN, ...args], cluster.folder);
    expect([code, output]).toEqual([0, expect.any(String)]);
    return output;
  };
  const save = async (): Promise<void> => {
    await client.bgsave();
    await until(
      'the checkpoint has ended',
      async () => (await client.info('persistence')).includes('rdb_bgsave_in_progress:0'),
      60_000,
    );
  };
  let stopLoad;
  try {
    await cluster.whenReady();
    stopLoad = startLoad(loader);
    await Promise.all(KEYS.map((_, i) => client.call(...(commandOf(i, 0) as [string]))));
    await save();
    await before?.(cluster, client);
    const original = await contentsOf(client);

    if (isFlush) await client.flushall();
    else for (let at = 0; at < KEY_COUNT; at += 500) await client.del(KEYS.slice(at, at + 500));
    await Promise.all(REWRITTEN.map((key) => client.set(key, 'written again')));
    await save();

    const moments = await run('backup', '--from-log', cluster.folder);
    expect(moments).toMatch(
      isFlush ? /^--at \S+ +store default: flushed\n$/ : /^--at \S+ +store default: 3,000 keys .*"user:\*"/,
    );
    const file = join(cluster.folder, 'past.backup');
    const at = moments.split(' ')[1];
    expect(await run('backup', file, '--from-log', cluster.folder, '--at', at, '--match', 'user:*')).toContain(
      '3,000 keys',
    );
    await run('restore', file, '--match', 'user:*', '--missing', '--gateways', `127.0.0.1:${port}`);
    expect(await contentsOf(client, REWRITTEN)).toEqual(
      KEYS.map((key, i) => (REWRITTEN.includes(key) ? [key, 'written again', -1] : original[i])),
    );
  } finally {
    await stopLoad?.();
    for (const each of [client, loader]) each.disconnect();
    await cluster.stop();
  }
}
