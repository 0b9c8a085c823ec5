// The clients of the upgrade load that use the features of level 5.
import { setTimeout as sleep } from 'node:timers/promises';
import { fieldsOf } from '../support/raw-connection.js';
import { words } from './checks.js';
import type { Send, Writer } from './writer.js';

export const HISTORY_STORE = 'versions';
export const REPLICATED = 'REPLICAS 3 CONSISTENCY quorum';
/** The first values of the tiered store exceed its memory. */
const INITIAL_VALUES = 100;
const VALUE_BYTES = 30_000;
/** The first fields of a hash exceed the limits of the packed form. */
const INITIAL_FIELDS = 200;
/** Enough for every storage node to be the primary of some. */
const OLDER_KEYS = 30;
/** Separates a restored time from the writes before and after it. */
const GAP_MS = 50;

const numbersBelow = (count: number): number[] => [...Array(count).keys()];
const fieldOf = (number: number): string => `field-${number}`.padEnd(80, '.');

export async function timeBetweenWrites(): Promise<number> {
  await sleep(GAP_MS);
  return sleep(GAP_MS, Date.now());
}

/** Creates a store, and runs the writer's commands in it. */
export function inStore(store: string, options: string, writer: Writer, probe: string[][] = []): Writer {
  const select = ['SELECT', store];
  const selecting =
    (send: Send): Send =>
    (...commands) =>
      send(select, ...commands);
  return {
    ...writer,
    setup: { create: words(`STORE CREATE ${store} ${options}`), probe: [select, ...probe] },
    write: (send, attempts) => writer.write(selecting(send), attempts),
    verify: (send) => writer.verify(selecting(send)),
  };
}

export const withHistory = (writer: Writer): Writer =>
  inStore(HISTORY_STORE, `${REPLICATED} HISTORY 1h`, writer, [words('RESTORE-TO -0s MATCH * DRYRUN')]);

/** A gateway repeats a plain write through a failover, so each of the client's attempts counts at most once. */
function counterWriter(): Writer {
  let count = 0;
  return {
    async write(send, attempts) {
      const earlier = attempts();
      const next = Number(await send(['INCR', 'counter']));
      expect(next).toBeGreaterThan(count);
      expect(next).toBeLessThanOrEqual(count + attempts() - earlier);
      count = next;
    },
    verify: async (send) => expect(await send(['GET', 'counter'])).toBe(String(count)),
  };
}

function largeHashWriter(): Writer {
  let count = 0;
  return {
    async write(send) {
      const numbers = count > 0 ? [count] : numbersBelow(INITIAL_FIELDS);
      await send(['HSET', 'hash', ...numbers.flatMap((number) => [fieldOf(number), String(number)])]);
      count += numbers.length;
    },
    async verify(send) {
      const numbers = numbersBelow(count);
      expect(await send(['HMGET', 'hash', ...numbers.map(fieldOf)])).toEqual(numbers.map(String));
      expect(await send(['HLEN', 'hash'])).toBe(count);
    },
  };
}

/** Deletes its hash before it checks it, so that a node must rebuild it from the changes that either build recorded. */
function historyWriter(): Writer {
  const writer = largeHashWriter();
  return {
    ...writer,
    async verify(send) {
      await writer.verify(send);
      const restore = words(`RESTORE-TO ${await timeBetweenWrites()} MATCH hash`);
      await send(['DEL', 'hash']);
      expect(fieldsOf(await send(restore))['skipped']).toBe(0);
      await writer.verify(send);
    },
  };
}

/**
 * Writes and deletes its keys before the first node is upgraded. A history that restarted would still pass the check of
 * {@link historyWriter}, but could not bring these back.
 */
function olderHistoryWriter(): Writer {
  const keys = numbersBelow(OLDER_KEYS).map((number) => `older:${number}`);
  const elements = numbersBelow(INITIAL_FIELDS).map(fieldOf);
  const remove = ['DEL', 'older:set', ...keys];
  let writtenAtMs: number | undefined;
  return {
    async write(send) {
      if (writtenAtMs !== undefined) return;
      await send(['MSET', ...keys.flatMap((key) => [key, key])]);
      await send(['SADD', 'older:set', ...elements]);
      writtenAtMs = await timeBetweenWrites();
      await send(remove);
    },
    async verify(send) {
      await send(words(`RESTORE-TO ${writtenAtMs} MATCH older:*`));
      expect(await send(['MGET', ...keys])).toEqual(keys);
      expect(await send(words('SORT_RO older:set ALPHA'))).toEqual(elements.toSorted());
      await send(remove);
    },
  };
}

function tierWriter(store: string): Writer {
  const hash = largeHashWriter();
  const valueOf = (number: number): string => `${number}:`.padEnd(VALUE_BYTES, 'x');
  let count = 0;
  return {
    async write(send, attempts) {
      await hash.write(send, attempts);
      do await send(['SET', `value:${count}`, valueOf(count)]);
      while (++count < INITIAL_VALUES);
    },
    async verify(send) {
      for (const number of numbersBelow(count)) {
        expect([number, await send(['GET', `value:${number}`])]).toEqual([number, valueOf(number)]);
      }
      await hash.verify(send);
      expect(fieldsOf(await send(['HSTATS', store]))['disk_items']).toBeGreaterThan(0);
    },
  };
}

/** Every query must find all acknowledged documents, whichever build indexed them. */
export function searchWriter(
  index: string,
  definition: string,
  add: (key: string, number: number) => string[],
): Writer {
  const keys: string[] = [];
  const verify = async (send: Send): Promise<void> => {
    const query = ['FT.SEARCH', index, '@n:[0 +inf]', ...words(`NOCONTENT SORTBY n LIMIT 0 ${keys.length + 1}`)];
    expect(await send(query)).toEqual([keys.length, ...keys]);
  };
  return {
    setup: { create: words(`FT.CREATE ${index} ${definition}`), probe: [['FT.INFO', index]] },
    async write(send) {
      const key = `${index}:${keys.length}`;
      await send(add(key, keys.length));
      keys.push(key);
      await verify(send);
    },
    verify,
  };
}

export function level5Writers(): Writer[] {
  return [
    counterWriter(),
    inStore('durable', 'DURABLE yes', counterWriter()),
    inStore('archive', `${REPLICATED} ENGINE tiered MAXMEMORY 2097152`, tierWriter('archive')),
    withHistory(historyWriter()),
    withHistory(olderHistoryWriter()),
    searchWriter('items', 'ON HASH PREFIX 1 items: SCHEMA n NUMERIC', (key, n) => words(`HSET ${key} n ${n}`)),
    searchWriter('docs', 'ON JSON PREFIX 1 docs: SCHEMA $.n AS n NUMERIC', (key, n) =>
      words(`JSON.SET ${key} $ {"n":${n}}`),
    ),
  ];
}
