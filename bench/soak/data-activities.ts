/** The parts of the mixed load that store data. They keep using new names, so state that outlives a key shows as growth. */
import { createHash } from 'node:crypto';
import type { Activity } from './activity.js';
import type { Step } from './session.js';

const LIVE_KEYS = 200;
const LIVE_MEMBERS = 150;
const BATCH = 8;
const TTL_MS = 1_000;
/** Covers the rounding of clocks. */
const TTL_MARGIN_MS = 100;
const MAX_AWAITED_EXPIRIES = 100;
const ROUNDS_PER_NEW_SCRIPT = 4;

/** Creates, overwrites, reads and deletes strings in a sliding window of keys. */
export const strings: Activity = async (session) => {
  const client = await session.connect();
  const live: { readonly key: string; value: string }[] = [];
  const steps = (): Step[] => {
    const added = { key: session.newName(), value: session.newValue() };
    live.push(added);
    const [changed, read] = [0, 1].map(() => live[session.random.below(live.length)]);
    const previous = changed.value;
    changed.value = session.newValue();
    return [
      [['SET', added.key, changed === added ? previous : added.value, 'NX'], 'OK'],
      [['SET', changed.key, changed.value, 'GET'], previous],
      [['GET', read.key], read.value],
      ...live.splice(0, live.length - LIVE_KEYS).flatMap(({ key, value }): Step[] => [
        [['GET', key], value],
        [['DEL', key], 1],
        [['GET', key], null],
      ]),
    ];
  };
  return () => session.check(client, Array.from({ length: BATCH }, steps).flat());
};

/** Writes strings with an expiry. Most are never read again, so the server must remove them in the background. */
export const expiries: Activity = async (session) => {
  const client = await session.connect();
  const awaited: { readonly key: string; readonly goneAtMs: number }[] = [];
  return async () => {
    const startMs = performance.now();
    const entries = Array.from({ length: BATCH }, () => ({ key: session.newName(), value: session.newValue() }));
    const [{ key, value }] = entries;
    const mayBeGone = (): boolean => performance.now() - startMs > TTL_MS - TTL_MARGIN_MS;
    const gone = awaited.splice(0, awaited.findLastIndex(({ goneAtMs }) => goneAtMs < startMs) + 1);
    await session.check(client, [
      ...entries.map((entry): Step => [['SET', entry.key, entry.value, 'PX', TTL_MS], 'OK']),
      [['GET', key], (reply) => reply === value || (reply === null && mayBeGone())],
      ...gone.map((entry): Step => [['GET', entry.key], null]),
    ]);
    if (awaited.length < MAX_AWAITED_EXPIRIES)
      awaited.push({ key, goneAtMs: performance.now() + TTL_MS + TTL_MARGIN_MS });
  };
};

/** Replaces the members of five long-lived collections, and creates small collections that are deleted or expire. */
export const collections: Activity = async (session) => {
  const client = await session.connect();
  const [hash, list, set, sorted, stream] = Array.from({ length: 5 }, () => session.newName());
  const members: string[] = [];
  let serial = 0;
  return () => {
    const [member, deleted, expiring] = [session.newName(), session.newName(), session.newName()];
    const value = session.newValue();
    const id = `${++serial}-0`;
    const length = members.push(member);
    return session.check(client, [
      [['HSET', hash, member, value], 1],
      [['HGET', hash, member], value],
      [['RPUSH', list, member], length],
      [['SADD', set, member], 1],
      [['ZADD', sorted, serial, member], 1],
      [['XADD', stream, 'MAXLEN', LIVE_MEMBERS, id, 'member', member], id],
      [['XLEN', stream], Math.min(serial, LIVE_MEMBERS)],
      ...members.splice(0, length - LIVE_MEMBERS).flatMap((oldest): Step[] => [
        [['HDEL', hash, oldest], 1],
        [['LPOP', list], oldest],
        [['SREM', set, oldest], 1],
        [
          ['ZPOPMIN', sorted],
          [oldest, `${serial - LIVE_MEMBERS}`],
        ],
      ]),
      [['RPUSH', deleted, member, value], 2],
      [
        ['LRANGE', deleted, 0, -1],
        [member, value],
      ],
      [['UNLINK', deleted], 1],
      [['HSET', expiring, member, value], 1],
      [['PEXPIRE', expiring, TTL_MS], 1],
    ]);
  };
};

/** Runs transactions across partitions that commit, fail their WATCH, or are discarded. */
export const transactions: Activity = async (session) => {
  const [client, rival] = [await session.connect(), await session.connect()];
  return async () => {
    const [from, to] = [session.newName(), session.newName()];
    const transfer: Step[] = [
      [['MULTI'], 'OK'],
      [['DECRBY', from, 5], 'QUEUED'],
      [['INCRBY', to, 5], 'QUEUED'],
    ];
    await session.check(client, [[['WATCH', from], 'OK'], ...transfer, [['EXEC'], [-5, 5]], [['WATCH', to], 'OK']]);
    await session.check(rival, [[['INCR', to], 6]]);
    await session.check(client, [
      ...transfer,
      [['EXEC'], null],
      ...transfer,
      [['DISCARD'], 'OK'],
      [
        ['MGET', from, to],
        ['-5', '6'],
      ],
      [['DEL', from, to], 2],
    ]);
  };
};

/** Runs scripts on one key and across partitions. New scripts keep displacing old ones from the caches. */
export const scripts: Activity = async (session) => {
  const client = await session.connect();
  const copy = "redis.call('SET', KEYS[2], redis.call('GETDEL', KEYS[1])) return redis.call('GETDEL', KEYS[2])";
  // A script from EVAL may be evicted at any time, but one from SCRIPT LOAD is in the reserved half of the cache.
  const copySha = createHash('sha1').update(copy).digest('hex');
  await session.check(client, [[['SCRIPT', 'LOAD', copy], copySha]]);
  let rounds = 0;
  let version = '';
  return () => {
    if (rounds++ % ROUNDS_PER_NEW_SCRIPT === 0) version = session.newName();
    const store = `redis.call('SET', KEYS[1], ARGV[1]) return '${version}'`;
    const [from, to, value] = [session.newName(), session.newName(), session.newValue()];
    return session.check(client, [
      [['EVAL', store, 1, from, value], version],
      [['EVALSHA', copySha, 2, from, to], value],
    ]);
  };
};
