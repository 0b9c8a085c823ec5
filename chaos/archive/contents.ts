/** Reads all keys of the store `default` with ordinary commands, which share no code with a backup. */
import type { CommandClient, Reply } from '../../bench/lib/command-client.js';

const DATABASES = 16;
const KEYS_AT_ONCE = 200;

export interface Entry {
  readonly type: string;
  /** In Unix milliseconds, or -1. */
  readonly expiresAtMs: number;
  readonly value: Reply;
}

/** By database and key, as in `0/r1`. */
export type Contents = ReadonlyMap<string, Entry>;

/** No key may change or expire meanwhile. */
export async function readContents(connection: CommandClient): Promise<Contents> {
  const contents = new Map<string, Entry>();
  for (let database = 0; database < DATABASES; database++) {
    await connection.call('SELECT', database);
    let cursor = '0';
    do {
      const [next, keys] = (await connection.call('SCAN', cursor, 'COUNT', KEYS_AT_ONCE)) as [string, string[]];
      await Promise.all(keys.map(async (key) => contents.set(`${database}/${key}`, await entryOf(connection, key))));
      cursor = next;
    } while (cursor !== '0');
  }
  return contents;
}

async function entryOf(connection: CommandClient, key: string): Promise<Entry> {
  const type = (await connection.call('TYPE', key)) as string;
  const expiresAtMs = Number(await connection.call('PEXPIRETIME', key));
  return { type, expiresAtMs, value: await valueOf(connection, key, type) };
}

async function valueOf(connection: CommandClient, key: string, type: string): Promise<Reply> {
  switch (type) {
    case 'string':
      return connection.call('GET', key);
    case 'list':
      return connection.call('LRANGE', key, 0, -1);
    case 'zset':
      return connection.call('ZRANGE', key, 0, -1, 'WITHSCORES');
    case 'stream':
      return connection.call('XRANGE', key, '-', '+');
    case 'set':
      return ((await connection.call('SMEMBERS', key)) as string[]).toSorted();
    case 'hash': {
      const words = (await connection.call('HGETALL', key)) as string[];
      return words.flatMap((field, i) => (i % 2 === 0 ? [JSON.stringify([field, words[i + 1]])] : [])).sort();
    }
    default:
      throw new Error(`SCAN returned ${key}, whose type is ${type}`);
  }
}
