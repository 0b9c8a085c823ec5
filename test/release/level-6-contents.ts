// Writes the contents that need feature level 6: a packed history whose changes have authors, and newer kinds of search indexes.
import { cpSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { ClassicLevel } from 'classic-level';
import { rangeOf } from '#libs/data/history';
import { withRaw } from '../client-cases/target.js';
import { temporaryFolder } from '../support/hypercache.js';
import { fieldsOf, type Printable } from '../support/raw-connection.js';
import type { ServiceProcess } from '../support/service-process.js';
import { until } from '../support/until.js';
import { checksOf, read, type Reading, storeDefinition, words, write } from './checks.js';
import { MAX_DURATION_MS } from './contents.js';
import type { Check, Expected, Topology } from './fixture.js';

const AUTHORED = 'authored';
const FLUSHED = 'flushed';
const CATALOG = 'catalog';
const STORES = [AUTHORED, FLUSHED, CATALOG];
const USER = 'deployer';

/** Together they exceed the recent versions of a shard, so the first ones are sorted into a run. */
const VERSIONS = Array.from({ length: 80 }, (_, i) => `${i}:`.padEnd(20_000, 'v'));
/** Too large for a page. */
const LARGE_VALUE = 'large:'.padEnd(70_000, 'x');
/** More than a table of level 5 can hold. */
const INDEXES = Array.from({ length: 257 }, (_, i) => `index-${i}`);
/** The number 1 in each format. */
const ONE = { FLOAT16: '\x00\x3c', BFLOAT16: '\x80\x3f' };
const ZERO = '\0\0';

/** Writes on a new connection, which has this name. */
export function writeAs(gateway: ServiceProcess, name: string, store: string, commands: string[][]): Promise<void> {
  const login = [words(`AUTH ${USER} secret`), words(`CLIENT SETNAME ${name}`)];
  return withRaw(gateway.ports.respPort, (raw) => write(raw, store, [...login, ...commands]));
}

export async function writeLevel6BeforeCheckpoint(gateway: ServiceProcess, { clustered }: Topology): Promise<void> {
  const options = `POLICY noeviction${clustered ? ' REPLICAS 3 CONSISTENCY all' : ''}`;
  await withRaw(gateway.ports.respPort, async (raw) => {
    await write(raw, '0', [
      words(`ACL SETUSER ${USER} on >secret ~* +@all`),
      ...STORES.map((store) => words(`STORE CREATE ${store} ${options}`)),
    ]);
    // These come first, because a history may also list a write that came just before it began.
    for (const store of [AUTHORED, FLUSHED]) await write(raw, store, [words('SET found initial')]);
    await write(raw, CATALOG, [
      words('FT.CREATE german PREFIX 1 item: LANGUAGE german SCHEMA name TEXT'),
      ...INDEXES.map((index) => words(`FT.CREATE ${index} PREFIX 1 ${index}: SCHEMA n NUMERIC`)),
      words(`HSET item:0 name Katzen FLOAT16 ${ZERO} BFLOAT16 ${ZERO}`),
    ]);
    for (const store of [AUTHORED, FLUSHED]) {
      await write(raw, store, [words(`STORE ALTER ${store} HISTORY ${MAX_DURATION_MS}`)]);
      await until('the history has begun', async () =>
        Array.isArray(await raw.run(...words('RESTORE-TO -0s MATCH * DRYRUN'))),
      );
    }
  });
  await writeAs(gateway, 'app', AUTHORED, [
    ['SET', '{packed}large', LARGE_VALUE],
    words('MSET {packed}early good source moved first 1 second 2 scripted 3 shared good'),
  ]);
}

export async function writeLevel6AfterCheckpoint(gateway: ServiceProcess): Promise<void> {
  await writeAs(gateway, 'deploy', AUTHORED, [
    words('DEL found {packed}large'),
    words('SET {packed}early bad'),
    words('SET shared bad'),
    words('RENAME source target'),
    ...['MULTI', 'INCR first', 'DECR second', 'EXEC'].map(words),
    ['EVAL', "return redis.call('INCR', KEYS[1])", '1', 'scripted'],
  ]);
  await writeAs(gateway, 'deploy', FLUSHED, [['FLUSHDB']]);
  await writeAs(gateway, 'app', AUTHORED, [
    ...VERSIONS.map((value) => ['SET', '{packed}busy', value]),
    words('SET shared later'),
  ]);
  await writeAs(gateway, 'app', CATALOG, [
    ...Object.keys(ONE).map((type) =>
      words(`FT.CREATE ${type} PREFIX 1 item: SCHEMA ${type} AS v VECTOR FLAT 6 TYPE ${type} DIM 1 DISTANCE_METRIC L2`),
    ),
    ['HSET', 'item:1', 'name', 'Hunde', ...Object.entries(ONE).flat()],
    words(`HSET ${INDEXES.at(-1)}:1 n 1`),
  ]);
}

/** Fails unless the history of the stopped node has each kind of packed row, and authors in both runs and blocks. */
export async function expectPackedHistory(node: ServiceProcess): Promise<void> {
  // LevelDB rewrites the files of a database that it opens.
  const copy = temporaryFolder();
  cpSync(join(node.dataFolder, 'history'), copy, { recursive: true });
  const database = new ClassicLevel(copy, { keyEncoding: 'view', valueEncoding: 'buffer' });
  try {
    for (const [kind, text] of Object.entries({ page: USER, block: USER, value: LARGE_VALUE })) {
      const { from, to } = rangeOf(kind);
      const rows = await database.values({ gte: from, lt: to }).all();
      expect([kind, rows.some((row) => row.includes(text))]).toEqual([kind, true]);
    }
  } finally {
    await database.close();
    rmSync(copy, { recursive: true });
  }
}

const by = (name: string, command: string, more = {}) => ({ author: 'client', user: USER, name, command, ...more });
const FOUND = { cause: 'found', value: 'initial' };

/** The versions of each key, newest first. */
const HISTORIES: [store: string, key: string, versions: object[]][] = [
  [AUTHORED, 'found', [by('deploy', 'del'), FOUND]],
  [AUTHORED, '{packed}large', [by('deploy', 'del'), by('app', 'set', { value_bytes: LARGE_VALUE.length })]],
  [AUTHORED, '{packed}early', [by('deploy', 'set', { value: 'bad' }), by('app', 'mset', { value: 'good' })]],
  [AUTHORED, '{packed}busy', VERSIONS.map(() => by('app', 'set'))],
  [AUTHORED, 'target', [by('deploy', 'rename')]],
  [AUTHORED, 'first', [by('deploy', 'incr', { via: 'exec' }), by('app', 'mset')]],
  [AUTHORED, 'scripted', [by('deploy', 'incr', { via: 'eval' }), by('app', 'mset')]],
  [FLUSHED, 'found', [by('deploy', 'flushdb', { cause: 'cleared' }), FOUND]],
];

/** The value of each key before and after the changes of `deploy` are undone. */
const VALUES: [store: string, key: string, before: Printable, after: Printable][] = [
  [AUTHORED, 'found', null, 'initial'],
  [AUTHORED, '{packed}large', null, LARGE_VALUE],
  [AUTHORED, '{packed}early', 'bad', 'good'],
  [AUTHORED, '{packed}busy', VERSIONS.at(-1)!, VERSIONS.at(-1)!],
  [AUTHORED, 'source', null, 'moved'],
  [AUTHORED, 'target', 'moved', null],
  [AUTHORED, 'first', '2', '1'],
  [AUTHORED, 'second', '1', '2'],
  [AUTHORED, 'scripted', '4', '3'],
  [AUTHORED, 'shared', 'later', 'later'],
  [FLUSHED, 'found', null, 'initial'],
];

const valueChecks = (version: 0 | 1): Check[] =>
  VALUES.map(([database, key, ...values]) => ({ database, command: ['GET', key], reply: values[version] }));

const SEARCHES: Reading[] = [
  [words('FT.SEARCH german Katze NOCONTENT'), [1, 'item:0']],
  [words(`FT.SEARCH ${INDEXES.at(-1)} * NOCONTENT`), [1, `${INDEXES.at(-1)}:1`]],
  ...Object.keys(ONE).map((type): Reading => [
    ['FT.SEARCH', type, '*=>[KNN 2 @v $q AS d]', ...words(`SORTBY d RETURN 1 d DIALECT 2 PARAMS 2 q ${ZERO}`)],
    [2, 'item:0', ['d', '0'], 'item:1', ['d', '1']],
  ]),
];

/** The release's replies count as expected only if they agree with what was written. */
export async function recordLevel6Contents(
  gateway: ServiceProcess,
  topology: Topology,
  checkpointAtMs: number,
): Promise<Required<Pick<Expected, 'stores' | 'checks' | 'replicatedStores' | 'undos'>>> {
  const written = [
    ...valueChecks(0),
    ...checksOf(AUTHORED, [[words(`GETAT {packed}large ${checkpointAtMs}`), LARGE_VALUE]]),
    ...checksOf(CATALOG, SEARCHES),
  ];
  for (const [i, check] of (await read(gateway, written)).entries()) expect(check).toEqual(written[i]);

  const histories = await read(
    gateway,
    HISTORIES.map(([database, key]) => ({ database, command: words(`HISTORY ${key} COUNT 100`) })),
  );
  expect(histories.map(({ reply }) => (reply as Printable[]).map(fieldsOf))).toMatchObject(
    HISTORIES.map(([, , versions]) => versions),
  );

  const stores: Expected['stores'] = {};
  for (const store of STORES) stores[store] = await storeDefinition(gateway, store);
  return {
    stores,
    checks: [...written, ...histories],
    replicatedStores: topology.clustered ? STORES : [],
    undos: [AUTHORED, FLUSHED].map((database) => ({
      database,
      command: words(`UNDO FROM ${checkpointAtMs} USER ${USER} NAME deploy MATCH *`),
      checks: valueChecks(1).filter((check) => check.database === database),
    })),
  };
}
