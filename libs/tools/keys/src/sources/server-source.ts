/** Running servers as a source: Redis, Valkey, the primaries of a Redis Cluster, or HyperCache. Keys are found with SCAN. */
import { MODULE_FORMATS } from '#libs/commands';
import {
  bulkOf,
  fetchKeys,
  type FetchOptions,
  fieldsOf,
  listOf,
  planFetch,
  scanKeys,
  textOf,
} from '#libs/protocol/rdb';
import { RespError } from '#libs/protocol/resp';
import { Connection, type ConnectionOptions, type Place, type Server } from '#libs/tools/client';
import { placesOf, type StoreFields } from '../job/store-definitions.js';
import { sizesOf } from './place-sizes.js';
import type { Batch, Source } from './source.js';

/** The margin for the time that a reply to PTTL is in transit. */
export const RELATIVE_EXPIRY_PRECISION_MS = 2_000;

export const HYPERCACHE_FETCH: FetchOptions = {
  readsPieces: true,
  hasExpireTime: true,
  wallMs: Date.now,
  modules: MODULE_FORMATS,
};

/** The keys of one place on one server. */
interface Part {
  readonly connection: Connection;
  readonly place: Place;
  readonly keys: number;
}

export interface RedisSourceOptions extends ConnectionOptions {
  /** Returns another node of the cluster, with the same credentials. The host is undefined if it is that of the first node. */
  readonly serverAt: (host: string | undefined, port: number) => Server;
  readonly warn: (text: string) => void;
  /** Receives the warning about search indexes instead. */
  readonly onIndexes?: (text: string) => void;
}

/**
 * Reads the given stores of HyperCache. The caller closes the connection. In `idleStores`, the expiries of keys ignore
 * the idle timeout.
 */
export async function hyperCacheSource(
  connection: Connection,
  stores: readonly StoreFields[],
  idleStores: readonly string[],
): Promise<Source> {
  const parts: Part[] = [];
  for (const store of stores)
    for (const size of await sizesOf(connection, placesOf(store))) parts.push({ connection, ...size });
  return {
    identity: connection.server.name,
    sizes: parts,
    libraries: [],
    expiryPrecisionMs: 0,
    batches: (position) =>
      scanParts(
        parts,
        ({ store }) => ({ ...HYPERCACHE_FETCH, ignoresIdleTimeout: idleStores.includes(store) }),
        position,
      ),
    close: () => undefined,
  };
}

export async function openRedisSource(server: Server, options: RedisSourceOptions): Promise<Source> {
  const connections = [await Connection.open(server, options)];
  const close = (): void => connections.forEach((connection) => connection.close());
  try {
    const [first] = connections;
    const isHyperCache = !((await first.reply(['STORE', 'LIST'])) instanceof RespError);
    const isCluster = !isHyperCache && /^cluster_enabled:1/m.test(textOf(await first.call(['INFO', 'cluster'])));
    const slots = isCluster ? await slotsOf(first) : [];
    for (const { host, port } of new Map(slots.map((range) => [`${range.host}:${range.port}`, range])).values()) {
      connections.push(await Connection.open(options.serverAt(host, port), options));
    }
    const nodes = isCluster ? connections.slice(1) : [first];
    const parts: Part[] = [];
    for (const node of nodes) parts.push(...(await partsOf(node)));
    const hasExpireTime = listOf(await first.call(['COMMAND', 'INFO', 'PEXPIRETIME']))[0] !== null;
    const layout = async (): Promise<string> =>
      JSON.stringify([isCluster ? await slotsOf(first) : [], isHyperCache ? [] : await runIdsOf(nodes)]);
    await warnOfIndexes(nodes[0], options.onIndexes ?? options.warn);
    const layoutAtStart = await layout();
    return {
      identity: JSON.stringify([layoutAtStart, parts.map(({ place }) => place.database)]),
      sizes: parts,
      libraries: await librariesIfAny(nodes[0], options.warn),
      policy: await policyOf(nodes[0]),
      expiryPrecisionMs: hasExpireTime ? 0 : RELATIVE_EXPIRY_PRECISION_MS,
      async *batches(position) {
        yield* scanParts(parts, () => ({ ...HYPERCACHE_FETCH, readsPieces: isHyperCache, hasExpireTime }), position);
        if ((await layout()) === layoutAtStart) return;
        throw first.failure('the source has restarted or moved slots meanwhile, so keys may have been missed');
      },
      close,
    };
  } catch (error) {
    close();
    throw error;
  }
}

/** Returns the server's `maxmemory-policy`, or undefined if it does not report one. */
export async function policyOf(connection: Connection, place?: Place): Promise<string | undefined> {
  const info = await connection.reply(['INFO', 'memory'], place);
  return info instanceof RespError ? undefined : /^maxmemory_policy:(\S+)/m.exec(textOf(info))?.[1];
}

export async function librariesOf(connection: Connection): Promise<Uint8Array[]> {
  const libraries = listOf(await connection.call(['FUNCTION', 'LIST', 'WITHCODE']));
  return libraries.map((library) => bulkOf(fieldsOf(library).get('library_code')));
}

/** Servers before Redis 7.0 have no functions, and hosted ones may refuse the command. */
export async function librariesIfAny(connection: Connection, warn: (text: string) => void): Promise<Uint8Array[]> {
  const reply = await connection.reply(['FUNCTION', 'LIST']);
  if (!(reply instanceof RespError) || !['ERR', 'NOPERM'].includes(reply.code)) return librariesOf(connection);
  warn(`${connection.server.name}: function libraries are left out: ${reply.message}`);
  return [];
}

export async function warnOfIndexes(connection: Connection, warn: (text: string) => void): Promise<void> {
  const names = await connection.reply(['FT._LIST']);
  if (!Array.isArray(names) || names.length === 0) return;
  warn(
    `${connection.server.name}: search indexes are left out; create them with FT.CREATE: ${names.map(textOf).join(', ')}`,
  );
}

async function slotsOf(node: Connection): Promise<{ slots: string; host: string | undefined; port: number }[]> {
  const ranges = listOf(await node.call(['CLUSTER', 'SLOTS'])).map(listOf);
  if (ranges.length === 0) throw node.failure('the cluster has no slots');
  return ranges
    .toSorted((a, b) => Number(a[0]) - Number(b[0]))
    .map(([from, to, primary]) => {
      const [host, port] = listOf(primary);
      const name = host === null ? '' : textOf(host);
      return { slots: `${textOf(from)}-${textOf(to)}`, host: name === '' ? undefined : name, port: Number(port) };
    });
}

/** A cursor of Redis is valid only for the process that returned it. */
async function runIdsOf(nodes: readonly Connection[]): Promise<(string | undefined)[]> {
  const replies = await Promise.all(nodes.map((node) => node.call(['INFO', 'server'])));
  return replies.map((reply) => /^run_id:(\w+)/m.exec(textOf(reply))?.[1]);
}

/** Whether a reply to INFO lists the databases. A managed service with one database may leave that section out. */
export function hasKeyspace(info: string): boolean {
  return /^(?:# Keyspace|db\d+:)/m.test(info);
}

async function partsOf(connection: Connection): Promise<Part[]> {
  const keyspace = textOf(await connection.call(['INFO', 'keyspace']));
  if (!hasKeyspace(keyspace))
    return [{ connection, place: { store: 'default', database: 0 }, keys: Number(await connection.call(['DBSIZE'])) }];
  return [...keyspace.matchAll(/^db(\d+):keys=(\d+)/gm)].map(([, database, keys]) => ({
    connection,
    place: { store: 'default', database: Number(database) },
    keys: Number(keys),
  }));
}

/** A position is the index of a part and a cursor in it. */
async function* scanParts(
  parts: readonly Part[],
  optionsOf: (place: Place) => FetchOptions,
  position = '0 0',
): AsyncGenerator<Batch> {
  let index = Number(position.split(' ')[0]);
  let cursor = position.split(' ')[1];
  while (index < parts.length) {
    const { connection, place } = parts[index];
    const page = await connection.fetch(scanKeys(cursor), place);
    ({ cursor } = page);
    if (cursor === '0') index++;
    const groups = await connection.fetch(planFetch(page.keys), place);
    for (const group of groups) {
      const keys = (await connection.fetch(fetchKeys(group, optionsOf(place)), place)).filter(
        (key) => key !== undefined,
      );
      yield { place, keys, position: group === groups.at(-1) ? `${index} ${cursor}` : undefined };
    }
  }
}
