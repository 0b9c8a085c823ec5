// Entries of the cache library: what a release writes to each kind of server, and what every later release must read.
import { once } from 'node:events';
import { connect } from 'node:net';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { deserialize, serialize } from 'node:v8';
import Keyv from 'keyv';
import memjs from 'memjs';
import type { Cache } from '#libs/cache';
import { startMemcached, startRedis } from '../cache/backend-servers.js';
import { withRaw } from '../client-cases/target.js';
import { temporaryFolder } from '../support/hypercache.js';
import { until } from '../support/until.js';
import { deploy } from './fixture.js';

export const LIBRARY_FILE = 'library.json';
export const BACKENDS = ['redis', 'hypercache', 'memcached'] as const;
/** The keys and values in a server, as Latin-1 text. */
export type StoredEntries = Record<string, string>;

const NINETY_YEARS_MS = 90 * 365 * 86_400_000;
/** Replaces the server's address in the keys of Memcached's namespace markers. */
const ADDRESS = '<address>';
const BYTES = Buffer.from(Array.from({ length: 256 }, (_, byte) => byte));
const RICH_VALUE = new Map([['start', new Date(0)]]);
const RICH_CODEC = { encode: serialize, decode: deserialize };
const LOSSLESS_VALUE = { map: RICH_VALUE, set: new Set([1n]), missing: undefined, infinite: Infinity };
const VALUES: [string, unknown][] = [
  ['text', 'line one\nline two'],
  ['null', null],
  ['object', { list: [1, 2.5, true], name: 'Zoë' }],
  ['key with spaces, ü and :#@', 'Memcached hashes this key'],
  ['long'.repeat(100), 'and this one'],
];

export interface LibraryServer {
  readonly url: string;
  dump(): Promise<StoredEntries>;
  load(entries: StoredEntries): Promise<void>;
  stop(): Promise<void>;
}

function respServer(scheme: string, port: number, stop: () => Promise<void>): LibraryServer {
  return {
    url: `${scheme}://127.0.0.1:${port}`,
    dump: () =>
      withRaw(port, async (raw) => {
        const keys = ((await raw.run('KEYS', '*')) as string[]).toSorted();
        const values = (await raw.run('MGET', ...keys)) as string[];
        return Object.fromEntries(keys.map((key, at) => [key, values[at]]));
      }),
    load: (entries) =>
      withRaw(port, async (raw) => expect(await raw.run('MSET', ...Object.entries(entries).flat())).toBe('OK')),
    stop,
  };
}

async function memcachedKeys(port: number): Promise<string[]> {
  const socket = connect(port, '127.0.0.1').setEncoding('latin1');
  socket.write('lru_crawler metadump hash\r\n');
  let listing = '';
  while (!listing.endsWith('END\r\n')) listing += (await once(socket, 'data'))[0];
  socket.destroy();
  return [...listing.matchAll(/^key=(\S+)/gm)].map(([, key]) => decodeURIComponent(key)).toSorted();
}

async function memcachedServer(): Promise<LibraryServer> {
  const server = await startMemcached();
  const client = memjs.Client.create(server.address, { timeout: 10 });
  return {
    url: `memcached://${server.address}`,
    async dump() {
      const entries: StoredEntries = {};
      for (const key of await memcachedKeys(server.port))
        entries[key.replace(server.address, ADDRESS)] = (await client.get(key)).value!.toString('latin1');
      return entries;
    },
    async load(entries) {
      for (const [key, value] of Object.entries(entries))
        await client.set(key.replace(ADDRESS, server.address), Buffer.from(value, 'latin1'), {});
    },
    async stop() {
      client.close();
      await server.stop();
    },
  };
}

/** Starts an empty server. A HyperCache server runs the build in `checkout`. */
export async function startBackend(backend: (typeof BACKENDS)[number], checkout: string): Promise<LibraryServer> {
  if (backend === 'memcached') return memcachedServer();
  if (backend === 'redis') {
    const server = await startRedis();
    return respServer(backend, server.port, () => server.stop());
  }
  const deployment = await deploy(checkout, temporaryFolder(), { clustered: false, environment: {} });
  await deployment.start();
  return respServer(backend, deployment.gateway.ports.respPort, deployment.stop);
}

interface Caches {
  readonly json: Cache;
  readonly bytes: Cache;
  readonly rich: Cache;
  readonly lossless: Cache;
  readonly keyv: Keyv;
}

/** Opens the library of the build in `checkout`, and fails if it reports an error that a fallback would hide. */
async function withCaches(checkout: string, url: string, body: (caches: Caches) => Promise<void>): Promise<void> {
  const load = (file: string) => import(pathToFileURL(join(checkout, 'dist/libs/cache/src', file)).href);
  const [{ createCache }, { createKeyvStore }] = [await load('index.js'), await load('integrations/keyv.js')];
  const errors: unknown[] = [];
  const onError = (error: unknown): void => void (error === LOADER_FAILURE || errors.push(error));
  const [json, bytes, rich, lossless] = [
    {},
    { namespace: 'bytes', codec: 'bytes' },
    { namespace: 'rich', codec: RICH_CODEC },
    { namespace: 'lossless', codec: 'lossless' },
  ].map((options) => createCache(url, { ...options, timeout: 10_000, onError }));
  try {
    await body({ json, bytes, rich, lossless, keyv: new Keyv({ store: createKeyvStore(json) }) });
    expect(errors).toEqual([]);
  } finally {
    await Promise.all([json, bytes, rich, lossless].map((cache) => cache.close()));
  }
}

const LOADER_FAILURE = new Error('the loader failed');
const failingLoader = (): Promise<never> => Promise.reject(LOADER_FAILURE);

/** Returns the contents of the server, taken while a load with a lease is still running. */
export async function writeEntries(checkout: string, server: LibraryServer): Promise<StoredEntries> {
  let entries: StoredEntries = {};
  await withCaches(checkout, server.url, async ({ json, bytes, rich, lossless, keyv }) => {
    await json.setMany(VALUES);
    await json.getOrSet('loaded', () => 'loaded');
    await json.set('fresh', 'fresh', NINETY_YEARS_MS);
    await json.set('refresh-due', 'old', { ttl: NINETY_YEARS_MS, earlyRefresh: 1e-12 });
    await json.set('stale', 'old', { ttl: 1, staleWhileRevalidate: NINETY_YEARS_MS });
    await json.set('stale-if-error', 'old', { ttl: 1, staleIfError: NINETY_YEARS_MS });
    await json.set('tagged', 'tagged', { tags: ['first', 'second tag'] });
    await json.set('tagged-with-ttl', 'tagged', { tags: ['third'], ttl: NINETY_YEARS_MS });
    await json.set('invalidated', 'invalidated', { tags: ['first', 'deleted'] });
    await json.deleteByTag('deleted');
    await json.namespace('outer').namespace('in:ner').set('key', 'nested');
    await json.namespace('cleared').set('key', 'cleared');
    await json.namespace('cleared').clear();
    await bytes.set('key', BYTES);
    await rich.set('key', RICH_VALUE);
    await lossless.set('key', LOSSLESS_VALUE);
    await keyv.set('key', { through: 'keyv' });
    const dumpAndFinish = async (): Promise<string> => {
      entries = await server.dump();
      return 'finished';
    };
    await json.getOrSet('loading', dumpAndFinish, { lease: true });
  });
  return entries;
}

/**
 * Reads the entries of {@link writeEntries}, and checks that their lifetimes, tags and namespaces still take effect.
 * @param hasLossless false for the entries of release 0.2.0, which lacks that codec
 */
export function expectEntries(checkout: string, server: LibraryServer, hasLossless = true): Promise<void> {
  return withCaches(checkout, server.url, async ({ json, bytes, rich, lossless, keyv }) => {
    const nested = json.namespace('outer').namespace('in:ner');
    expect(await json.getMany(VALUES.map(([key]) => key))).toEqual(VALUES.map(([, value]) => value));
    expect(await json.getMany(['loaded', 'fresh', 'tagged', 'tagged-with-ttl'])).toEqual([
      'loaded',
      'fresh',
      'tagged',
      'tagged',
    ]);
    for (const key of ['stale', 'stale-if-error', 'invalidated', 'loading'])
      expect([key, await json.get(key)]).toEqual([key, undefined]);
    expect(await nested.get('key')).toBe('nested');
    expect(await json.namespace('cleared').get('key')).toBeUndefined();
    expect(await bytes.get('key')).toEqual(BYTES);
    expect(await rich.get('key')).toEqual(RICH_VALUE);
    if (hasLossless) expect(await lossless.get('key')).toStrictEqual(LOSSLESS_VALUE);
    expect(await keyv.get('key')).toEqual({ through: 'keyv' });

    const lifetime = { ttl: NINETY_YEARS_MS, staleWhileRevalidate: NINETY_YEARS_MS };
    for (const key of ['refresh-due', 'stale']) {
      expect([key, await json.getOrSet(key, () => 'new', lifetime)]).toEqual([key, 'old']);
      await until(`${key} is reloaded`, async () => (await json.get(key)) === 'new');
    }
    expect(await json.getOrSet('stale-if-error', failingLoader, { ttl: 1, staleIfError: NINETY_YEARS_MS })).toBe('old');
    await json.deleteByTag('second tag');
    expect(await json.getMany(['tagged', 'tagged-with-ttl'])).toEqual([undefined, 'tagged']);
    await json.namespace('outer').clear();
    expect(await nested.get('key')).toBeUndefined();
  });
}
