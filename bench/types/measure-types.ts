/** The measurements of the `types` suite. The servers take turns, and the median of the rounds counts. */
import { setTimeout as sleep } from 'node:timers/promises';
import { Redis } from 'ioredis';
import { LOOPBACK } from '../lib/ports.js';
import { redisBenchmark, redisCli } from '../lib/redis-tools.js';
import { median } from '../lib/statistics.js';
import { progress } from '../lib/suite.js';

const SERVERS = ['hypercache', 'peer'] as const;
type PerServer = Readonly<Record<(typeof SERVERS)[number], number>>;
type Row = PerServer & { readonly name: string };

const ROUNDS = 3;
const LOAD = { requests: 200_000, clients: 50, pipeline: 16, valueBytes: 100, keys: 100_000 };
/** LPOP removes what LPUSH has added. */
const TESTS = ['set', 'lpush', 'lpop', 'sadd', 'hset', 'zadd'] as const;
const ELEMENTS = 1_000_000;
const ELEMENTS_PER_COMMAND = 1000;
/** A server frees a deleted collection in the background. */
const SETTLE_MS = 1500;

/** The arguments that add element `i`. Its name is the one that redis-benchmark makes of `element:__rand_int__`. */
const ELEMENT_ARGUMENTS: Readonly<Record<string, (name: string, i: number) => (string | number)[]>> = {
  hset: (name, i) => [name, `value:${i}`],
  sadd: (name) => [name],
  zadd: (name, i) => [i, name],
  rpush: (name) => [name],
};

export async function measureRates(ports: PerServer): Promise<Row[]> {
  const rates = TESTS.map(() => ({ hypercache: [] as number[], peer: [] as number[] }));
  // Round 0 warms up the compiler.
  for (let round = 0; round <= ROUNDS; round++) {
    progress(`throughput, round ${round} of ${ROUNDS}`);
    for (const [index, test] of TESTS.entries()) {
      for (const server of SERVERS) {
        const { opsPerSecond } = await redisBenchmark({ ...LOAD, port: ports[server], test });
        if (round > 0) rates[index][server].push(opsPerSecond);
      }
    }
  }
  return rates.map(({ hypercache, peer }, i) => ({
    name: TESTS[i],
    hypercache: median(hypercache),
    peer: median(peer),
  }));
}

/** The growth of INFO's `used_memory` for a million elements, in small collections and in one large one. */
export async function measureMemory(ports: PerServer): Promise<Row[]> {
  const rows: Row[] = [];
  for (const command of ['hset', 'sadd', 'zadd']) {
    for (const size of [20, ELEMENTS]) {
      progress(`memory of ${command}, ${size} elements per key`);
      const [hypercache, peer] = await Promise.all(
        SERVERS.map((server) => bytesPerElement(ports[server], command, size)),
      );
      rows.push({ name: `${command}, ${size} per key`, hypercache, peer });
    }
  }
  return rows;
}

/** Requests that touch a random element of one collection, and keep its size. */
export async function measureGrowth(port: number): Promise<{ name: string; micros: number[] }[]> {
  const element = 'element:__rand_int__';
  const requests = {
    hset: ['hset', 'key:0', element, 'v'],
    sadd: ['sismember', 'key:0', element],
    zadd: ['zincrby', 'key:0', '1000', element],
    rpush: ['lmove', 'key:0', 'key:0', 'left', 'right'],
  };
  const rows = [];
  for (const [command, test] of Object.entries(requests)) {
    progress(`time of ${test[0]} by size`);
    const micros = [];
    for (const size of [ELEMENTS / 10, ELEMENTS]) {
      await redisCli(port, 'flushall');
      await fill(port, command, size, size);
      const rates = [];
      for (let round = 0; round < ROUNDS; round++) {
        rates.push((await redisBenchmark({ ...LOAD, port, test, keys: size })).opsPerSecond);
      }
      micros.push(1e6 / median(rates));
    }
    rows.push({ name: test[0], micros });
  }
  return rows;
}

async function bytesPerElement(port: number, command: string, size: number): Promise<number> {
  await redisCli(port, 'flushall');
  const before = await usedMemory(port);
  await fill(port, command, ELEMENTS, size);
  return ((await usedMemory(port)) - before) / ELEMENTS;
}

export async function usedMemory(port: number): Promise<number> {
  await sleep(SETTLE_MS);
  return Number(/^used_memory:(\d+)/m.exec(await redisCli(port, 'info', 'memory'))?.[1]);
}

async function fill(port: number, command: string, total: number, size: number): Promise<void> {
  const client = new Redis(port, LOOPBACK);
  const step = Math.min(size, ELEMENTS_PER_COMMAND);
  let replies: Promise<unknown>[] = [];
  for (let first = 0; first < total; first += step) {
    const elements = Array.from({ length: step }, (_, i) => (first + i) % size);
    const words = elements.flatMap((i) => ELEMENT_ARGUMENTS[command](`element:${String(i).padStart(12, '0')}`, i));
    replies.push(client.call(command, `key:${Math.floor(first / size)}`, ...words));
    if (replies.length * step < 10 * ELEMENTS_PER_COMMAND) continue;
    await Promise.all(replies);
    replies = [];
  }
  await Promise.all(replies);
  client.disconnect();
}
