// Clients that keep writing during an upgrade. Each repeats a write until it is acknowledged, and can check its data afterwards.
import { setTimeout as sleep } from 'node:timers/promises';
import { withRaw } from '../client-cases/target.js';
import type { Printable } from '../support/raw-connection.js';
import { DeadlineError, eventually } from '../support/until.js';
import { runAtOnce } from './checks.js';
import { level5Writers } from './level-5-writers.js';
import { level6Writers } from './level-6-writers.js';
import { level7Writers } from './level-7-writers.js';
import { level8Writers } from './level-8-writers.js';
import { level9Writers } from './level-9-writers.js';
import type { Send, Writer } from './writer.js';

const PAUSE_MS = 50;
const RETRY_LIMIT_MS = 60_000;
/** The nodes learn of a new feature level one after another. */
const RETRYABLE_ERROR = /^-(?:TRYAGAIN|CLUSTERDOWN|LOADING|TIMEOUT|NOREPLICAS|BUSY|.*feature level)/;
/** The first write to a large collection exceeds the limits of the packed form. */
const INITIAL_ELEMENTS = { small: 1, large: 200 };
/** The pipelined transactions that share a commit. */
const SHARING = 3;
const PADDING = 'x'.repeat(24);

interface DataType {
  /** Adds the elements with these numbers. Repeating it has no further effect. */
  add(key: string, numbers: number[]): string[];
  read(key: string, numbers: number[]): string[];
  reply(numbers: number[]): unknown;
}

const nameOf = (number: number): string => `${String(number).padStart(6, '0')}${PADDING}`;
const PUSH_ONCE =
  "if redis.call('LINDEX', KEYS[1], -1) ~= ARGV[#ARGV] then redis.call('RPUSH', KEYS[1], unpack(ARGV)) end";
const APPEND_ONCE =
  "for _, id in ipairs(ARGV) do if #redis.call('XRANGE', KEYS[1], id, id) == 0 then redis.call('XADD', KEYS[1], id, 'id', id) end end";
const streamId = (number: number): string => `${number + 1}-1`;

const STRINGS: DataType = {
  add: (key, numbers) => ['MSET', ...numbers.flatMap((number) => [`${key}:${number}`, nameOf(number)])],
  read: (key, numbers) => ['MGET', ...numbers.map((number) => `${key}:${number}`)],
  reply: (numbers) => numbers.map(nameOf),
};

const DATA_TYPES: Record<string, DataType> = {
  hash: {
    add: (key, numbers) => ['HSET', key, ...numbers.flatMap((number) => [nameOf(number), String(number)])],
    read: (key, numbers) => ['HMGET', key, ...numbers.map(nameOf)],
    reply: (numbers) => numbers.map(String),
  },
  list: {
    add: (key, numbers) => ['EVAL', PUSH_ONCE, '1', key, ...numbers.map(nameOf)],
    read: (key) => ['LRANGE', key, '0', '-1'],
    reply: (numbers) => numbers.map(nameOf),
  },
  set: {
    add: (key, numbers) => ['SADD', key, ...numbers.map(nameOf)],
    read: (key) => ['SORT_RO', key, 'ALPHA'],
    reply: (numbers) => numbers.map(nameOf),
  },
  zset: {
    add: (key, numbers) => ['ZADD', key, ...numbers.flatMap((number) => [String(-number), nameOf(number)])],
    read: (key) => ['ZRANGE', key, '0', '-1', 'REV'],
    reply: (numbers) => numbers.map(nameOf),
  },
  stream: {
    add: (key, numbers) => ['EVAL', APPEND_ONCE, '1', key, ...numbers.map(streamId)],
    read: (key) => ['XRANGE', key, '-', '+'],
    reply: (numbers) => numbers.map(streamId).map((id) => [id, ['id', id]]),
  },
  bitmap: {
    add: (key, numbers) => ['BITFIELD', key, ...numbers.flatMap((number) => ['SET', 'u1', String(number * 801), '1'])],
    read: (key) => ['BITCOUNT', key],
    reply: (numbers) => numbers.length,
  },
  geo: {
    add: (key, numbers) => [
      'GEOADD',
      key,
      ...numbers.flatMap((number) => [String(number / 1000), '0', nameOf(number)]),
    ],
    read: (key) => ['GEOSEARCH', key, 'FROMLONLAT', '0', '0', 'BYRADIUS', '10000', 'km', 'ASC'],
    reply: (numbers) => numbers.map(nameOf),
  },
  json: {
    add: (key, numbers) => ['JSON.MERGE', key, '$', membersOf(numbers)],
    read: (key) => ['JSON.GET', key],
    reply: membersOf,
  },
  bloom: {
    add: (key, numbers) => ['BF.MADD', key, ...numbers.map(nameOf)],
    read: (key, numbers) => ['BF.MEXISTS', key, ...numbers.map(nameOf)],
    reply: (numbers) => numbers.map(() => 1),
  },
};

function membersOf(numbers: number[]): string {
  return JSON.stringify(Object.fromEntries(numbers.map((number) => [nameOf(number), number])));
}

function elementWriter(key: string, type: DataType, initialElements: number): Writer {
  const written: number[] = [];
  return {
    async write(send) {
      const numbers = written.length > 0 ? [written.length] : [...Array(initialElements).keys()];
      await send(type.add(key, numbers));
      written.push(...numbers);
    },
    verify: async (send) => expect([key, await send(type.read(key, written))]).toEqual([key, type.reply(written)]),
  };
}

/** The count is only an estimate, but adding the same elements again must not change any register. */
function hyperLogLogWriter(key: string): Writer {
  const written: string[] = [];
  return {
    async write(send) {
      await send(['PFADD', key, nameOf(written.length)]);
      written.push(nameOf(written.length));
    },
    verify: async (send) => expect([key, await send(['PFADD', key, ...written])]).toEqual([key, 0]),
  };
}

/** Increments counters in several partitions together. An attempt without a reply may count, but only for all of them. */
function transactionWriter(name: string, increment: (keys: string[]) => string[][], step = 1): Writer {
  const keys = ['a', 'b', 'c'].map((key) => `${name}:${key}`);
  let count = 0;
  return {
    async write(send) {
      const counts = (await send(...increment(keys))) as number[];
      expect([name, counts]).toEqual([name, keys.map(() => counts[0])]);
      expect(counts[0]).toBeGreaterThanOrEqual(count + step);
      count = counts[0];
    },
    verify: async (send) =>
      expect([name, await send(['MGET', ...keys])]).toEqual([name, keys.map(() => String(count))]),
  };
}

const incrementAll = (keys: string[]): string[][] => [['MULTI'], ...keys.map((key) => ['INCR', key]), ['EXEC']];
const INCREMENT_ALL =
  "local counts = {} for at, key in ipairs(KEYS) do counts[at] = redis.call('INCR', key) end return counts";
const LIBRARY = `#!lua name=load\nredis.register_function('increment_all', function(KEYS) ${INCREMENT_ALL} end)`;

/** Loads its library only once, so that every later gateway and coordinator must have kept it. */
function functionWriter(): Writer {
  const writer = transactionWriter('function', (keys) => [['FCALL', 'increment_all', '3', ...keys]]);
  let loaded: Promise<unknown> | undefined;
  return {
    ...writer,
    async write(send, attempts) {
      await (loaded ??= send(['FUNCTION', 'LOAD', 'REPLACE', LIBRARY]));
      await writer.write(send, attempts);
    },
  };
}

export class UpgradeLoad {
  private readonly writers: Writer[] = [
    elementWriter('string', STRINGS, 1),
    ...Object.entries(DATA_TYPES).flatMap(([name, type]) =>
      Object.entries(INITIAL_ELEMENTS).map(([size, count]) => elementWriter(`${name}:${size}`, type, count)),
    ),
    hyperLogLogWriter('hyperloglog'),
    transactionWriter('multi', incrementAll),
    transactionWriter('shared', (keys) => Array(SHARING).fill(keys).flatMap(incrementAll), SHARING),
    transactionWriter('script', (keys) => [['EVAL', INCREMENT_ALL, '3', ...keys]]),
    functionWriter(),
    ...level5Writers(),
    ...level6Writers(),
    ...level7Writers(),
    ...level8Writers(),
    ...level9Writers(),
  ];
  private readonly prepared = new Set<Writer>();
  private requests = 0;

  /** @param ports the RESP ports of the gateways, which are used in turn */
  constructor(private readonly ports: readonly number[]) {}

  /** Runs `body` while writing everything that the feature level supports. Then checks every acknowledged write. */
  async during(level: number, body: () => Promise<void>): Promise<void> {
    const writers = this.writers.filter((writer) => (writer.level ?? level) <= level);
    const writeAll = async (): Promise<void> => {
      for (const writer of writers) await writer.write(this.send, () => this.requests);
    };
    for (const writer of writers) await this.prepare(writer);
    await writeAll();
    const finished = new AbortController();
    const keepWriting = async (): Promise<void> => {
      while (!finished.signal.aborted) await sleep(PAUSE_MS * writers.length).then(writeAll);
    };
    const [steps, writes] = await Promise.allSettled([body().finally(() => finished.abort()), keepWriting()]);
    if (writes.status === 'rejected') throw writes.reason;
    // A missed deadline of a step must not hide a lost write.
    if (steps.status === 'fulfilled' || steps.reason instanceof DeadlineError) {
      for (const writer of writers) await writer.verify(this.send);
    }
    if (steps.status === 'rejected') throw steps.reason;
  }

  private async prepare(writer: Writer): Promise<void> {
    if (writer.setup === undefined || this.prepared.has(writer)) return;
    const { create, probe } = writer.setup;
    const atEveryGateway = async (): Promise<void> => {
      expect(await withRaw(this.ports[0], (raw) => raw.run(...create))).toMatch(/^OK|already/);
      for (const port of this.ports) {
        await withRaw(port, async (raw) => {
          for (const command of probe) expect(String(await raw.run(...command))).not.toMatch(/^-[A-Z]/);
        });
      }
    };
    await eventually(`${create.join(' ')} takes effect`, atEveryGateway, RETRY_LIMIT_MS);
    this.prepared.add(writer);
  }

  /** Retries after a lost connection or a temporary error. Any other error fails the test. */
  private readonly send: Send = async (...commands) => {
    const multi = commands.findIndex(([name]) => name === 'MULTI');
    const singles = multi === -1 ? commands : commands.slice(0, multi);
    const chunks = [...singles.map((command) => [command]), ...(multi === -1 ? [] : [commands.slice(multi)])];
    const attempt = (): Promise<Printable> =>
      withRaw(this.ports[this.requests++ % this.ports.length], async (raw) => {
        let replies: Printable[] = [];
        for (const chunk of chunks) {
          replies = await runAtOnce(raw, chunk);
          const error = replies.map(String).find((reply) => RETRYABLE_ERROR.test(reply));
          if (error !== undefined) throw new Error(error);
        }
        return replies.at(-1)!;
      });
    const [name, key] = commands.at(-1)!;
    const reply = await eventually(`${name} is acknowledged`, attempt, RETRY_LIMIT_MS);
    expect([name, key, String(reply)]).toEqual([name, key, expect.not.stringMatching(/^-[A-Z]/)]);
    return reply;
  };
}
