// Writes the contents that need feature level 9: compressed values, high databases, a team's user, many users, a feed of
// collections and an audit event.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { withRaw } from '../client-cases/target.js';
import { fieldsOf, type Printable } from '../support/raw-connection.js';
import type { ServiceProcess } from '../support/service-process.js';
import { eventually } from '../support/until.js';
import { checksOf, read, type Reading, storeDefinition, words, write } from './checks.js';
import { type Check, type Expected, inspect, type Permission, type Topology } from './fixture.js';
import { timeBetweenWrites } from './level-5-writers.js';

const COMPRESSED = 'compressed';
const TEAM = 'team';
const FOLLOWED = 'followed';
const FEED = `__changes__:${FOLLOWED}`;

type Place = 'checkpoint' | 'log';
const PLACES = ['checkpoint', 'log'] as const;

export const LIMIT_BYTES = 2 ** 20;
const VALUE_BYTES = 4_000;
/** The values of each place exceed the limit on their own. */
const VALUES = 300;
const VALUES_PER_READ = 50;
const PACKED_FIELDS = Array.from({ length: 20 }, (_, i) => [`field-${i}`, `value-${i}`.padEnd(50, '.')]).flat();

export const DATABASES = 250;
/** The highest database of the store `default` and of a named store. */
const HIGH_DATABASES = [String(DATABASES - 1), `${TEAM} ${DATABASES - 1}`];

const PASSWORD = 'team-password';
/** The rules that `hypercache stores create --user` gives. */
export const teamRules = (store: string): string[] =>
  words(`store=${store} ~* &* privatechannels +@all -@admin -migrate +client|list +config|get +role`);
/** Level 8 allows 64 users. */
const MEMBERS = Array.from({ length: 65 }, (_, i) => `member-${i}`);

/** Too many elements for the packed form. */
const ELEMENTS = Array.from({ length: 200 }, (_, i) => `element-${String(i).padStart(3, '0')}`.padEnd(80, '.'));

export const compressibleValue = (key: string): string =>
  ''.padEnd(VALUE_BYTES, `{"key":"${key}","roles":["reader","writer"],"active":true}`);

const keysIn = (place: Place): string[] => Array.from({ length: VALUES }, (_, i) => `${place}:${i}`);
const fill = (place: Place): string[][] => keysIn(place).map((key) => ['SET', key, compressibleValue(key)]);

/** These are written while the feed is off. */
const COLLECTIONS = [
  words('HSET hash kept 1 changed 1'),
  ['RPUSH', 'list', ...ELEMENTS],
  ['RPUSH', '{original}', ...ELEMENTS],
  words('ZADD zset 1 first 2 second'),
  ...[1, 2, 3].map((id) => words(`XADD stream ${id}-0 field value`)),
  ['JSON.SET', 'json', '$', JSON.stringify({ count: 1, elements: ELEMENTS })],
];

const COPY = '{original}copy';
/** Each write, with the key, the type and the commands of its change. */
const CHANGES: [write: string, key: string, type: string, commands: unknown][] = [
  ['HINCRBY hash changed 7', 'hash', 'hash', [words('HSET hash changed 8')]],
  ['LPOP list', 'list', 'list', [words('LTRIM list 1 -1')]],
  ['ZINCRBY zset 2 first', 'zset', 'zset', [words('ZADD zset 3 first')]],
  ['XTRIM stream MAXLEN 1', 'stream', 'stream', expect.arrayContaining([expect.arrayContaining(['XTRIM'])])],
  ['JSON.NUMINCRBY json $.count 1', 'json', 'ReJSON-RL', [words('JSON.SET json $.count 2')]],
  [
    'COPY {original} {original}copy',
    COPY,
    'list',
    [
      ['DEL', COPY],
      ['RPUSH', COPY, ...ELEMENTS],
    ],
  ],
];

async function writeHighDatabases(gateway: ServiceProcess, place: Place): Promise<void> {
  await withRaw(gateway.ports.respPort, async (raw) => {
    for (const database of HIGH_DATABASES) await write(raw, database, [['SET', place, database]]);
  });
}

export async function writeLevel9BeforeCheckpoint(gateway: ServiceProcess, { clustered }: Topology): Promise<void> {
  const options = `POLICY noeviction${clustered ? ' REPLICAS 3 CONSISTENCY all' : ''}`;
  await withRaw(gateway.ports.respPort, async (raw) => {
    await write(raw, '0', [
      words(`STORE CREATE ${COMPRESSED} MAXMEMORY ${LIMIT_BYTES} ${options}`),
      ...[TEAM, FOLLOWED].map((store) => words(`STORE CREATE ${store} ${options}`)),
      words(`CONFIG SET databases ${DATABASES}`),
      [...words(`ACL SETUSER ${TEAM} new on >${PASSWORD}`), ...teamRules(TEAM)],
      ...MEMBERS.map((user) => words(`ACL SETUSER ${user} on >${PASSWORD} +ping`)),
    ]);
    // The oldest values are compressed first.
    await write(raw, COMPRESSED, [['HSET', 'packed', ...PACKED_FIELDS], ...fill('checkpoint')]);
    await write(raw, FOLLOWED, COLLECTIONS);
  });
  await writeHighDatabases(gateway, 'checkpoint');
}

export async function writeLevel9AfterCheckpoint(gateway: ServiceProcess): Promise<void> {
  await withRaw(gateway.ports.respPort, async (raw) => {
    // The replay changes a value that the checkpoint has compressed.
    await write(raw, COMPRESSED, [...fill('log'), words('APPEND checkpoint:0 appended')]);
    // The log has this write too, so only the start of the feed in the table hides it.
    await write(raw, FOLLOWED, [words('SET hidden value')]);
    await timeBetweenWrites();
    await write(raw, FOLLOWED, [words(`STORE ALTER ${FOLLOWED} CHANGES values`)]);
    for (const [command] of CHANGES) {
      // The changes of different partitions are ordered by their times.
      await timeBetweenWrites();
      await write(raw, FOLLOWED, [words(command)]);
    }
  });
  await writeHighDatabases(gateway, 'log');
  await withRaw(gateway.ports.respPort, async (raw) => {
    expect(await raw.run('AUTH', TEAM, PASSWORD)).toBe('OK');
    await write(raw, '0', [words('SET owner team')]);
    await write(raw, '1', [words('SET flushed value'), ['FLUSHDB']]);
  });
}

/** Fails unless the files of the stopped node have each form. In a cluster, every node owns all partitions of these stores. */
export async function expectLevel9Forms(node: ServiceProcess): Promise<void> {
  const [checkpoint, log] = await Promise.all([inspect(node, 'checkpoint'), inspect(node, 'log')]);
  const select = (records: typeof log, store: string, ...kinds: string[]): typeof log =>
    records.filter((record) => record['store'] === store && kinds.includes(record['kind']));
  const plainBytes = (records: typeof log): number =>
    records.reduce((sum, each) => sum + Number(each['valueBytes']), 0);

  const compressed = select(checkpoint, COMPRESSED, 'entryCompressed');
  expect(new Set(compressed.map(({ valueType }) => valueType))).toEqual(new Set(['string', 'hash']));
  expect(compressed.map(({ key }) => key)).toContain('checkpoint:0');
  expect(checkpoint.map(({ kind }) => kind)).toContain('dictionary');
  expect(plainBytes(select(checkpoint, COMPRESSED, 'entrySet', 'entryCompressed'))).toBeGreaterThan(LIMIT_BYTES);
  // The log has plain values, so the replay must compress them.
  const replayed = select(log, COMPRESSED, 'entrySet').filter(({ key }) => key.startsWith('log:'));
  expect(plainBytes(replayed)).toBeGreaterThan(LIMIT_BYTES);

  for (const [place, records] of Object.entries({ checkpoint, log })) {
    const entries = select(records, TEAM, 'entrySet').map(({ db, key }) => [Number(db), key]);
    expect(entries).toContainEqual([DATABASES - 1, place]);
  }
  expect(select(log, FOLLOWED, 'entrySet').map(({ key }) => key)).toContain('hidden');
  expect(select(log, FOLLOWED, 'changeNoted').length).toBeGreaterThanOrEqual(CHANGES.length);

  const table = readFileSync(join(node.dataFolder, 'stores.table'), 'latin1');
  expect(['cluster.databases', ...MEMBERS].filter((text) => !table.includes(text))).toEqual([]);
}

function compressedReads(): Reading[] {
  const keys = PLACES.flatMap(keysIn);
  const valueOf = (key: string): string => compressibleValue(key) + (key === 'checkpoint:0' ? 'appended' : '');
  const reads: Reading[] = [
    [['DBSIZE'], keys.length + 1],
    [words('HGETALL packed'), PACKED_FIELDS],
  ];
  while (keys.length > 0) {
    const part = keys.splice(0, VALUES_PER_READ);
    reads.push([['MGET', ...part], part.map(valueOf)]);
  }
  return reads;
}

function recordFeed(gateway: ServiceProcess): Promise<Check> {
  return eventually('the feed shows every change', async () => {
    const [feed] = await read(gateway, [{ database: FOLLOWED, command: ['XRANGE', FEED, '-', '+'] }]);
    const changes = (feed.reply as Printable[][]).map(([, fields]) => fieldsOf(fields));
    expect(changes.map(({ key, type, commands }) => [key, type, JSON.parse(String(commands ?? null))])).toEqual(
      CHANGES.map(([, ...change]) => change),
    );
    return feed;
  });
}

/** Returns a read of the one event that the team's flush has left. */
async function recordAuditEvent(gateway: ServiceProcess): Promise<Check> {
  const eventsOf = async (options: string): Promise<Check> =>
    (
      await read(gateway, [{ database: '0', command: words(`CLUSTER EVENTS TYPE audit ${options}`), field: 'events' }])
    )[0];
  const events = ((await eventsOf('COUNT 1000')).reply as Printable[]).map(fieldsOf);
  const flush = events.find(({ fields }) => fieldsOf(fields)['by'] === TEAM);
  expect(fieldsOf(flush?.['fields'] ?? [])).toMatchObject({ command: 'FLUSHDB', store: TEAM, database: '1' });
  const check = await eventsOf(`SINCE ${flush!['index']} COUNT 1`);
  expect((check.reply as Printable[]).map(fieldsOf)).toEqual([flush]);
  return check;
}

/** The user starts in its own store, and may reach nothing else. */
const TEAM_PERMISSIONS: Permission[] = [
  { command: words('GET owner'), allowed: true, reply: 'team' },
  { command: words(`SELECT ${COMPRESSED}`), allowed: false },
  { command: words('SCRIPT FLUSH'), allowed: false },
].map((permission) => ({ user: TEAM, password: PASSWORD, ...permission }));

/** The release's replies count as expected only if they agree with what was written. */
export async function recordLevel9Contents(
  gateway: ServiceProcess,
  { clustered }: Topology,
): Promise<
  Required<Pick<Expected, 'stores' | 'checks' | 'replicatedStores' | 'logins' | 'permissions' | 'databases'>>
> {
  const written = [
    ...checksOf(COMPRESSED, compressedReads()),
    ...HIGH_DATABASES.flatMap((database) =>
      checksOf(database, [
        [['MGET', ...PLACES], PLACES.map(() => database)],
        [['DBSIZE'], PLACES.length],
      ]),
    ),
    ...checksOf(TEAM, [
      [
        ['MGET', 'owner', ...PLACES],
        ['team', null, null],
      ],
    ]),
    ...checksOf(FOLLOWED, [
      [words('GET hidden'), 'value'],
      [words('HMGET hash kept changed'), ['1', '8']],
      [['LRANGE', COPY, '0', '-1'], ELEMENTS],
    ]),
    ...checksOf('0', [[words('CONFIG GET databases'), ['databases', String(DATABASES)]]]),
  ];
  for (const [i, check] of (await read(gateway, written)).entries()) expect(check).toEqual(written[i]);

  const [user] = await read(gateway, [{ database: '0', command: ['ACL', 'GETUSER', TEAM] }]);
  expect(String(user.reply)).toContain('privatechannels');

  const stores: Expected['stores'] = {};
  for (const store of [COMPRESSED, TEAM, FOLLOWED]) stores[store] = await storeDefinition(gateway, store);
  return {
    stores,
    checks: [...written, user, await recordFeed(gateway), await recordAuditEvent(gateway)],
    replicatedStores: clustered ? Object.keys(stores) : [],
    logins: [MEMBERS[0], MEMBERS.at(-1)!].map((name) => ({ user: name, password: PASSWORD, accepted: true })),
    permissions: TEAM_PERMISSIONS,
    databases: DATABASES,
  };
}
