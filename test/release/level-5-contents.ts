// Writes the contents that need feature level 5: search indexes, a replicated disk tier, the history of large values, a durable
// store, the state of a live export, and the kept replies of plain writes.
import { fieldsOf, type Printable, type RawConnection } from '../support/raw-connection.js';
import type { ServiceProcess } from '../support/service-process.js';
import { until } from '../support/until.js';
import { checksOf, read, type Reading, storeDefinition, words, write } from './checks.js';
import { MAX_DURATION_MS } from './contents.js';
import { type Expected, EXPIRES_AT_MS, inspect, type Topology } from './fixture.js';

/** Too many elements for the packed form. */
const ELEMENTS = Array.from({ length: 200 }, (_, i) => `element-${String(i).padStart(3, '0')}`.padEnd(80, '.'));
/** Together they exceed the memory of the tiered store, and push the values before them to disk. */
const FILLERS = Array.from({ length: 100 }, (_, i) => [`filler:${i}`, `${i}:`.padEnd(30_000, 'x')]);
const CUTOVER_RECORD = '1800000000000 cutover';

interface Plan {
  readonly options: string;
  /** The writes before and after the checkpoint. */
  readonly before: string[][];
  readonly after: string[][];
  readonly reads: Reading[];
}

/** The key is the name of the type. Each value is read before and after its change. */
interface LargeValue {
  readonly create: string[][];
  readonly change: string[];
  readonly read: string[];
  readonly replies: [before: Printable, after: Printable];
}

const streamEntry = (i: number, text: string): Printable => [`${i + 1}-0`, ['text', text]];

const LARGE_VALUES: Record<string, LargeValue> = {
  hash: {
    create: [['HSET', 'hash', ...ELEMENTS.flatMap((element, i) => [element, String(i)])]],
    change: ['HSET', 'hash', ELEMENTS[0], 'changed'],
    read: ['HMGET', 'hash', ...ELEMENTS],
    replies: [ELEMENTS.map((_, i) => String(i)), ELEMENTS.map((_, i) => (i === 0 ? 'changed' : String(i)))],
  },
  list: {
    create: [['RPUSH', 'list', ...ELEMENTS]],
    change: ['LPOP', 'list'],
    read: words('LRANGE list 0 -1'),
    replies: [ELEMENTS, ELEMENTS.slice(1)],
  },
  set: {
    create: [['SADD', 'set', ...ELEMENTS]],
    change: ['SREM', 'set', ELEMENTS[0]],
    read: words('SORT_RO set ALPHA'),
    replies: [ELEMENTS, ELEMENTS.slice(1)],
  },
  zset: {
    create: [['ZADD', 'zset', ...ELEMENTS.flatMap((element, i) => [String(i), element])]],
    change: ['ZADD', 'zset', '1000', ELEMENTS[0]],
    read: words('ZRANGE zset 0 -1'),
    replies: [ELEMENTS, [...ELEMENTS.slice(1), ELEMENTS[0]]],
  },
  stream: {
    create: ELEMENTS.map((element, i) => ['XADD', 'stream', `${i + 1}-0`, 'text', element]),
    change: words('XDEL stream 1-0'),
    read: words('XRANGE stream - +'),
    replies: [
      ELEMENTS.map((text, i) => streamEntry(i, text)),
      ELEMENTS.map((text, i) => streamEntry(i, text)).slice(1),
    ],
  },
  json: {
    create: [['JSON.SET', 'json', '$', JSON.stringify(ELEMENTS)]],
    change: words('JSON.ARRAPPEND json $ 1'),
    read: words('JSON.GET json'),
    replies: [JSON.stringify(ELEMENTS), JSON.stringify([...ELEMENTS, 1])],
  },
  bitmap: {
    create: [words('SETBIT bitmap 400000 1')],
    change: words('SETBIT bitmap 7 1'),
    read: words('BITPOS bitmap 1'),
    replies: [400_000, 7],
  },
};

const large = Object.values(LARGE_VALUES);
const CREATE_LARGE = large.flatMap(({ create }) => create);
const CHANGE_LARGE = large.map(({ change }) => change);
const largeReads = (version: 0 | 1): Reading[] => large.map((value) => [value.read, value.replies[version]]);

const vector = (...numbers: number[]): string => Buffer.from(Float32Array.from(numbers).buffer).toString('latin1');
const VECTOR_OPTIONS = '6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC L2';

function item(id: number, name: string, kind: string): string[][] {
  const fields = { name, kind, price: String(id), place: `${id},50`, v: vector(id, 0) };
  return [
    ['HSET', `item:${id}`, ...Object.entries(fields).flat()],
    ['JSON.SET', `doc:${id}`, '$', JSON.stringify({ ...fields, price: id, v: [id, 0] })],
  ];
}

/** Each query with the ids that it finds, in both the hashes and the documents. */
const QUERIES: [query: string, ids: number[]][] = [
  ['*', [1, 2, 4]],
  ['tea', [1, 4]],
  ['"black coffee"', [2]],
  ['@kind:{drink}', [1, 2]],
  ['@price:[2 +inf]', [2, 4]],
  ['@place:[4 50 10 km]', [4]],
  ['*=>[KNN 2 @v $near]', [2, 4]],
];

function search(index: string, prefix: string, query: string, ids: number[]): Reading {
  const options = [...words('NOCONTENT SORTBY price DIALECT 2 PARAMS 2 near'), vector(4, 0)];
  return [
    ['FT.SEARCH', index, query, ...options],
    [ids.length, ...ids.map((id) => `${prefix}:${id}`)],
  ];
}

const INDEXED: Plan = {
  options: 'POLICY noeviction',
  before: [
    words(
      `FT.CREATE items ON HASH PREFIX 1 item: SCHEMA name TEXT price NUMERIC SORTABLE v VECTOR HNSW ${VECTOR_OPTIONS}`,
    ),
    words('FT.CREATE dropped SCHEMA name TEXT'),
    ...item(1, 'Green teas', 'drink'),
    ...item(2, 'White tea', 'food'),
    ...item(3, 'Removed tea', 'drink'),
  ],
  after: [
    words('FT.ALTER items SCHEMA ADD kind TAG place GEO'),
    words(
      'FT.CREATE docs ON JSON PREFIX 1 doc: SCHEMA $.name AS name TEXT $.kind AS kind TAG $.price AS price NUMERIC ' +
        `$.place AS place GEO $.v AS v VECTOR FLAT ${VECTOR_OPTIONS}`,
    ),
    words('FT.CREATE cheap PREFIX 1 item: FILTER @price<4 STOPWORDS 1 green SCHEMA name TEXT NOSTEM price NUMERIC'),
    words('FT.ALIASADD goods items'),
    words('FT.DROPINDEX dropped'),
    ...item(2, 'Black coffee', 'drink'),
    ...item(4, 'Tea cake', 'food'),
    words('DEL item:3 doc:3'),
  ],
  reads: [
    ...QUERIES.flatMap(([query, ids]) => [search('items', 'item', query, ids), search('docs', 'doc', query, ids)]),
    search('goods', 'item', '*', [1, 2, 4]),
    search('cheap', 'item', '*', [1, 2]),
    search('cheap', 'item', 'teas', [1]),
    search('cheap', 'item', 'tea', []),
    search('cheap', 'item', 'green', []),
    [['FT._LIST'], ['items', 'docs', 'cheap']],
  ],
};

/** The log changes, replaces and deletes values that the checkpoint has on disk. */
const ARCHIVE: Plan = {
  options: 'ENGINE tiered MAXMEMORY 2097152 POLICY noeviction',
  before: [
    ...CREATE_LARGE,
    words('HSET packed field value'),
    ['SET', 'expiring', ELEMENTS[0], 'PXAT', String(EXPIRES_AT_MS)],
    // The eviction policy spares a used value more than once.
    ...[...FILLERS, ...FILLERS, ...FILLERS].map((pair) => ['SET', ...pair]),
  ],
  after: [...CHANGE_LARGE, words('SET filler:0 replaced'), words('DEL filler:1')],
  reads: [
    ...largeReads(1),
    [words('HGETALL packed'), ['field', 'value']],
    [words('GET expiring'), ELEMENTS[0]],
    [words('PEXPIRETIME expiring'), EXPIRES_AT_MS],
    [words('GET filler:0'), 'replaced'],
    [words('GET filler:1'), null],
    ...FILLERS.slice(2).map(([key, value]): Reading => [['GET', key], value]),
    [['DBSIZE'], large.length + FILLERS.length + 1],
  ],
};

const VERSIONS: Plan = {
  options: `HISTORY ${MAX_DURATION_MS}`,
  before: [...CREATE_LARGE, ['RPUSH', 'deleted', ...ELEMENTS]],
  after: [...CHANGE_LARGE, words('DEL deleted')],
  reads: [...largeReads(1), [words('EXISTS deleted'), 0]],
};

const DURABLE: Plan = {
  options: 'DURABLE yes',
  before: [words('RPUSH queue first second')],
  after: [words('LPOP queue'), words('RPUSH queue third')],
  reads: [
    [words('LRANGE queue 0 -1'), ['second', 'third']],
    [words('CONSISTENCY ONE LLEN queue'), '-ERR a durable store refuses the consistency level ONE; use QUORUM or ALL'],
  ],
};

/** A standalone server has no replicas, and refuses a durable store. */
function plansOf({ clustered }: Topology): [store: string, plan: Plan][] {
  const plans = Object.entries({ indexed: INDEXED, archive: ARCHIVE, versions: VERSIONS });
  if (!clustered) return plans;
  const replicated = (plan: Plan): Plan => ({ ...plan, options: `${plan.options} REPLICAS 3 CONSISTENCY all` });
  return [...plans.map(([store, plan]): [string, Plan] => [store, replicated(plan)]), ['durable', DURABLE]];
}

const COUNTS = { checkpoint: 7_100_000_001, log: 7_200_000_002 };
/** In a cluster, the storage nodes keep this reply of an INCRBY. */
export const keptCountIn = (place: keyof typeof COUNTS): string => `:${COUNTS[place]}\r\n`;
const count = (raw: RawConnection, place: keyof typeof COUNTS): Promise<void> =>
  write(raw, 'indexed', [['INCRBY', `count:${place}`, String(COUNTS[place])]]);

export async function writeLevel5BeforeCheckpoint(raw: RawConnection, topology: Topology): Promise<void> {
  for (const [store, { options, before }] of plansOf(topology)) {
    await write(raw, '0', [['STORE', 'CREATE', store, ...words(options)]]);
    await write(raw, store, []);
    if (store === 'versions') {
      await until('the history has begun', async () =>
        Array.isArray(await raw.run(...words('RESTORE-TO -0s MATCH * DRYRUN'))),
      );
    }
    await write(raw, store, before);
  }
  await count(raw, 'checkpoint');
}

export async function writeLevel5AfterCheckpoint(raw: RawConnection, topology: Topology): Promise<void> {
  // While an export follows a store, its log has notes that describe the changes of large collections.
  const [, position] = (await raw.run(...words('HC.BACKUP POSITION versions'))) as string[];
  await write(raw, '0', [
    ['HC.BACKUP', 'CHANGES', 'versions', position],
    ['HC.BACKUP', 'CUTOVER', 'versions', CUTOVER_RECORD],
  ]);
  for (const [store, { after }] of plansOf(topology)) await write(raw, store, after);
  await count(raw, 'log');
}

/** Fails unless the checkpoint of the stopped node refers to the disk tier for strings and for large collections. */
export async function expectValuesOnDisk(node: ServiceProcess): Promise<void> {
  const stubs = (await inspect(node, 'checkpoint')).filter(
    ({ kind, store }) => kind === 'entryOnDisk' && store === 'archive',
  );
  const keys = stubs.map(({ key }) => key);
  expect(keys).toContainEqual(expect.stringMatching(/^filler:/));
  expect(keys).toContainEqual(expect.stringMatching(/^(?:hash|list|set|zset|stream)$/));
}

/** The release's replies count as expected only if they agree with what was written. */
export async function recordLevel5Contents(
  gateway: ServiceProcess,
  topology: Topology,
  checkpointAtMs: number,
): Promise<Required<Pick<Expected, 'stores' | 'checks' | 'replicatedStores' | 'restore'>>> {
  const plans = plansOf(topology);
  const written = [
    ...plans.flatMap(([store, { reads }]) => checksOf(store, reads)),
    ...checksOf('indexed', [[words('MGET count:checkpoint count:log'), Object.values(COUNTS).map(String)]]),
    ...checksOf('0', [[words('HC.BACKUP CUTOVER versions'), CUTOVER_RECORD]]),
  ];
  for (const [i, check] of (await read(gateway, written)).entries()) expect(check).toEqual(written[i]);

  const restore = words(`RESTORE-TO ${checkpointAtMs} MATCH *`);
  const [dryRun, identity] = await read(gateway, [
    { database: 'versions', command: [...restore, 'DRYRUN'] },
    // An export continues only in a store with the same identity. The omitted positions advance.
    { database: '0', command: words('HC.BACKUP POSITION versions'), omitted: [1, 3] },
  ]);
  expect(fieldsOf(dryRun.reply)).toMatchObject({ set: large.length + 1, deleted: 0, left: 0, skipped: 0 });
  expect(identity.reply).toEqual([expect.stringContaining('/'), expect.any(Number)]);

  const stores: Expected['stores'] = {};
  for (const [store] of plans) stores[store] = await storeDefinition(gateway, store);
  const restored = checksOf('versions', [...largeReads(0), [words('LRANGE deleted 0 -1'), ELEMENTS]]);
  return {
    stores,
    checks: [...written, identity],
    replicatedStores: topology.clustered ? Object.keys(stores) : [],
    restore: { database: 'versions', command: restore, checks: restored },
  };
}
