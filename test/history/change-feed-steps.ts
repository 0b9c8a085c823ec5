// Writes keys, and reads their changes over RESP and from JetStream.
import { connect } from '@nats-io/transport-node';
import { withRaw } from '../client-cases/target.js';
import type { NatsServer } from '../support/nats-server.js';
import { PATIENCE_MS } from '../support/patience.js';
import type { Printable } from '../support/raw-connection.js';
import { eventually } from '../support/until.js';

const FEED = '__changes__:default';
export const TIMEOUT_MS = 4 * PATIENCE_MS;

type Entry = readonly [id: string, fields: readonly string[]];

export const keyOf = ([, fields]: Entry): string => fields[fields.indexOf('key') + 1];

/** Returns all changes after an id, once there are at least `count`. A change is visible only some time after its reply. */
export function read(port: number, after: string, count: number): Promise<readonly Entry[]> {
  const attempt = async (): Promise<readonly Entry[]> => {
    const streams = await withRaw(port, (raw) => raw.run('XREAD', 'STREAMS', FEED, after));
    expect(streams).toEqual([[FEED, expect.any(Array)]]);
    const entries = (streams as Printable[][])[0][1] as unknown as readonly Entry[];
    expect(entries.length).toBeGreaterThanOrEqual(count);
    return entries;
  };
  return eventually('the feed has all changes', attempt, PATIENCE_MS);
}

export async function enableFeed(port: number, mode: 'keys' | 'values'): Promise<void> {
  expect(await withRaw(port, (raw) => raw.run('STORE', 'ALTER', 'default', 'CHANGES', mode))).toBe('OK');
}

export async function set(port: number, from: number, to: number): Promise<readonly string[]> {
  const keys = Array.from({ length: to - from }, (_, i) => `key:${from + i}`);
  await withRaw(port, async (raw) => {
    for (const key of keys) raw.send('SET', key, 'x'.repeat(100));
    for (let i = from; i < to; i++) expect(await raw.next()).toBe('OK');
  });
  return keys;
}

interface PublishedChange {
  readonly key: string;
  readonly partition: number;
  readonly sequence: number;
}

/** Returns all changes in JetStream, once there are at least `count`. Each message is fetched only once. */
export async function publishedTo(nats: NatsServer, count: number): Promise<readonly PublishedChange[]> {
  const client = await connect({ servers: nats.url });
  const call = async (name: string, body = {}): Promise<Record<string, Record<string, unknown>>> =>
    (await client.request(`$JS.API.STREAM.${name}`, JSON.stringify(body), { timeout: PATIENCE_MS })).json();
  const changes: PublishedChange[] = [];
  let seq = 1;
  const fetchNew = async (): Promise<void> => {
    const { state } = await call('INFO.HC_hypercache_changes');
    for (; seq <= Number(state['messages']); seq++) {
      const { message } = await call('MSG.GET.HC_hypercache_changes', { seq });
      const text = Buffer.from(String(message['data']), 'base64').toString().trimEnd();
      changes.push(...text.split('\n').map((line) => JSON.parse(line)));
    }
    expect(changes.length).toBeGreaterThanOrEqual(count);
  };
  try {
    await eventually('all changes are published', fetchNew, PATIENCE_MS);
    return changes;
  } finally {
    await client.close();
  }
}
