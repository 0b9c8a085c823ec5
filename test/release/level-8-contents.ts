// Writes the contents that need feature level 8: ranges of strings, shared commits, gathered prefixes, ignored directives and the
// destinations of archives.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { withRaw } from '../client-cases/target.js';
import { fieldsOf, type Printable, type RawConnection } from '../support/raw-connection.js';
import type { ServiceProcess } from '../support/service-process.js';
import { eventually, until } from '../support/until.js';
import { checksOf, read, type Reading, runAtOnce, storeDefinition, words, write } from './checks.js';
import { MAX_DURATION_MS } from './contents.js';
import { type Expected, inspect, type Restoration, type Topology } from './fixture.js';
import { timeBetweenWrites } from './level-5-writers.js';

const RANGES = 'ranges';
const SHARED = 'shared';
const QUEUES = 'queues';
const STORES = [RANGES, SHARED, QUEUES];

type Place = 'checkpoint' | 'log';
const PLACES = ['checkpoint', 'log'] as const;

/** Too long to be logged whole. */
const LONG_TEXT = 'long:'.padEnd(5_000, '.');
/** The zeros before this offset are not logged. */
const FAR_OFFSET = 4 * 2 ** 20;
/** The transactions of each shared commit. No other commit of the fixtures locks this many keys in a partition. */
const SHARING = [0, 1, 2, 3, 4, 5, 6];
/** The cluster gathers both, and an operator then spreads the second. */
const [GATHERED, DECLINED] = ['mail:', 'print:'];
const JOBS = ['first', 'second', 'third'];
const GATHER_LIMIT_MS = 180_000;
const DIRECTIVE = ['activerehashing', 'no'];
const DESTINATION = {
  destination: 's3://bucket/archive',
  restorable_ms: 1_750_000_000_000,
  interval_ms: 23_456,
  cleanup_failures: 1,
  held_losses: 2,
};
/** The positions of `now_ms` and its value in the report of a destination. */
const CURRENT_TIME = [10, 11];

const rangeWrites = (place: Place): string[][] => [
  ['APPEND', 'appended', ` ${place}`],
  ['SETRANGE', 'overwritten', String(PLACES.indexOf(place) * 10), place],
];

/** The two keys are in different partitions. */
const pairOf = (place: Place, nth: number): string[] => [`{left}${place}:${nth}`, `{right}${place}:${nth}`];

async function shareCommit(raw: RawConnection, place: Place): Promise<void> {
  await write(raw, SHARED, [words('CLIENT SETNAME pipeline')]);
  const replies = await runAtOnce(
    raw,
    SHARING.flatMap((nth) => [['MULTI'], ...pairOf(place, nth).map((key) => ['SET', key, 'shared']), ['EXEC']]),
  );
  expect(replies.filter(Array.isArray)).toEqual(SHARING.map(() => ['OK', 'OK']));
}

/** Keeps two queues busy until the cluster has gathered their keys. */
async function gatherQueues(raw: RawConnection): Promise<void> {
  await write(raw, QUEUES, [
    ...[GATHERED, DECLINED].map((prefix) => ['RPUSH', `${prefix}waiting`, ...JOBS]),
    words('CONFIG SET cluster.gather_queues yes'),
  ]);
  const rotate = (prefix: string): string[][] =>
    [
      'MULTI',
      `LMOVE ${prefix}waiting ${prefix}active LEFT RIGHT`,
      `LMOVE ${prefix}active ${prefix}waiting RIGHT LEFT`,
      `SET ${prefix}state idle`,
      'EXEC',
    ].map(words);
  const areGathered = async (): Promise<boolean> => {
    for (let round = 0; round < 10; round++) await write(raw, QUEUES, [GATHERED, DECLINED].flatMap(rotate));
    const { gathered = [] } = fieldsOf(await raw.run('STORE', 'INFO', QUEUES));
    return (gathered as Printable[]).length === 2;
  };
  await until('the queues are gathered', areGathered, GATHER_LIMIT_MS);
  await write(raw, '0', [words('CONFIG SET cluster.gather_queues default')]);
  await eventually('a queue is spread', () => write(raw, '0', [words(`STORE ALTER ${QUEUES} NOTOGETHER ${DECLINED}`)]));
}

/** Returns a time at which every store has its initial contents, and its history if it keeps one. */
export function writeLevel8BeforeCheckpoint(gateway: ServiceProcess, { clustered }: Topology): Promise<number> {
  const options = `POLICY noeviction${clustered ? ' REPLICAS 3 CONSISTENCY all' : ''}`;
  const { destination, restorable_ms, interval_ms, cleanup_failures, held_losses } = DESTINATION;
  return withRaw(gateway.ports.respPort, async (raw) => {
    await write(raw, '0', [
      ...STORES.map((store) => words(`STORE CREATE ${store} ${options}`)),
      ['CONFIG', 'SET', ...DIRECTIVE],
      words(`HC.BACKUP ARCHIVE ${restorable_ms} ${interval_ms} TO ${destination} ${cleanup_failures} ${held_losses}`),
    ]);
    // A standalone server has no transactions across partitions, so it gathers nothing.
    if (clustered) await gatherQueues(raw);
    await write(raw, RANGES, [['MSET', 'appended', LONG_TEXT, 'overwritten', LONG_TEXT]]);
    for (const store of [RANGES, SHARED]) {
      await write(raw, store, [words(`STORE ALTER ${store} HISTORY ${MAX_DURATION_MS}`)]);
      await until('the history has begun', async () =>
        Array.isArray(await raw.run(...words('RESTORE-TO -0s MATCH * DRYRUN'))),
      );
    }
    const initialAtMs = await timeBetweenWrites();
    await write(raw, RANGES, rangeWrites('checkpoint'));
    await shareCommit(raw, 'checkpoint');
    return initialAtMs;
  });
}

export async function writeLevel8AfterCheckpoint(gateway: ServiceProcess, { clustered }: Topology): Promise<void> {
  await withRaw(gateway.ports.respPort, async (raw) => {
    await write(raw, RANGES, rangeWrites('log'));
    await write(raw, QUEUES, [words(`SETRANGE far ${FAR_OFFSET} end`)]);
    if (clustered) await write(raw, QUEUES, [words(`LMOVE ${GATHERED}waiting ${GATHERED}active LEFT RIGHT`)]);
    await shareCommit(raw, 'log');
  });
  // An undo must keep only this transaction of the commit.
  await withRaw(gateway.ports.respPort, (raw) => write(raw, SHARED, [['SET', pairOf('log', 0)[1], 'later']]));
}

/** Fails unless the files of the stopped node have each form. In a cluster, every node owns all partitions of these stores. */
export async function expectLevel8Forms(node: ServiceProcess, { clustered }: Topology): Promise<void> {
  const log = await inspect(node, 'log');
  const sizesOf = (kind: string, field: string, store: string): number[] =>
    log.filter((record) => record['kind'] === kind && record['store'] === store).map((record) => Number(record[field]));
  const isShort = (bytes: number): boolean => bytes < 100;
  expect(sizesOf('entrySet', 'valueBytes', RANGES)).toEqual([LONG_TEXT.length, LONG_TEXT.length]);
  expect(sizesOf('entryRangeSet', 'bodyBytes', RANGES).map(isShort)).toEqual(
    PLACES.flatMap(rangeWrites).map(() => true),
  );
  expect(sizesOf('entryRangeSet', 'bodyBytes', QUEUES).map(isShort)).toEqual([true]);
  expect(sizesOf('entrySet', 'valueBytes', QUEUES).filter((bytes) => bytes >= FAR_OFFSET)).toEqual([]);

  const table = readFileSync(join(node.dataFolder, 'stores.table'), 'latin1');
  const texts = [`redis.${DIRECTIVE[0]}`, DESTINATION.destination, ...(clustered ? [GATHERED, DECLINED] : [])];
  expect(texts.filter((text) => !table.includes(text))).toEqual([]);
  if (!clustered) return;
  const shared = log.filter(
    (record) => record['stage'] === 'prepared' && Number(record['lockedKeys']) === SHARING.length,
  );
  expect(new Set(shared.map((record) => record['transaction'])).size).toBe(PLACES.length);
}

const pairReads = (valuesOf: (place: Place, nth: number) => Printable[]): Reading[] =>
  PLACES.flatMap((place) => SHARING.map((nth): Reading => [['MGET', ...pairOf(place, nth)], valuesOf(place, nth)]));
const KEPT_PAIR = ['shared', 'later'];
const isKept = (place: Place, nth: number): boolean => place === 'log' && nth === 0;

function restorations(initialAtMs: number): Restoration[] {
  return [
    {
      database: RANGES,
      command: words(`RESTORE-TO ${initialAtMs} MATCH *`),
      fields: { set: 2, skipped: 0 },
      checks: checksOf(RANGES, [[words('MGET appended overwritten'), [LONG_TEXT, LONG_TEXT]]]),
    },
    {
      database: SHARED,
      command: words(`UNDO FROM ${initialAtMs} NAME pipeline MATCH * WHOLE`),
      fields: { groups_undone: PLACES.length * SHARING.length - 1, groups_kept: 1 },
      checks: checksOf(
        SHARED,
        pairReads((place, nth) => (isKept(place, nth) ? KEPT_PAIR : [null, null])),
      ),
    },
  ];
}

const QUEUE_READS: Reading[] = [
  [words(`LRANGE ${GATHERED}waiting 0 -1`), JOBS.slice(1)],
  [words(`LRANGE ${GATHERED}active 0 -1`), JOBS.slice(0, 1)],
  [words(`LRANGE ${DECLINED}waiting 0 -1`), JOBS],
  [words(`MGET ${GATHERED}state ${DECLINED}state`), ['idle', 'idle']],
  // The copies in the old partitions must not count.
  [['DBSIZE'], 6],
];

/** The release's replies count as expected only if they agree with what was written. */
export async function recordLevel8Contents(
  gateway: ServiceProcess,
  { clustered }: Topology,
  initialAtMs: number,
  checkpointAtMs: number,
): Promise<Required<Pick<Expected, 'stores' | 'checks' | 'replicatedStores' | 'undos'>>> {
  const written = [
    ...checksOf(RANGES, [
      [words('GET appended'), `${LONG_TEXT} checkpoint log`],
      [words('GET overwritten'), 'checkpointlog'.padEnd(LONG_TEXT.length, '.')],
      [words(`GETAT appended ${checkpointAtMs}`), `${LONG_TEXT} checkpoint`],
    ]),
    ...checksOf(
      SHARED,
      pairReads((place, nth) => (isKept(place, nth) ? KEPT_PAIR : ['shared', 'shared'])),
    ),
    ...checksOf(QUEUES, [
      [words(`GETRANGE far ${FAR_OFFSET - 1} -1`), '\0end'],
      [words(`BITPOS far 1`), 8 * FAR_OFFSET + 1],
      ...(clustered ? QUEUE_READS : []),
    ]),
    ...checksOf('0', [[['CONFIG', 'GET', DIRECTIVE[0]], DIRECTIVE]]),
  ];
  for (const [i, check] of (await read(gateway, written)).entries()) expect(check).toEqual(written[i]);

  const [reports] = await read(gateway, [
    { database: '0', command: words('HC.BACKUP ARCHIVE'), field: 'destinations', omittedInRows: CURRENT_TIME },
  ]);
  expect((reports.reply as Printable[]).map(fieldsOf)).toContainEqual(expect.objectContaining(DESTINATION));

  const stores: Expected['stores'] = {};
  for (const store of STORES) stores[store] = await storeDefinition(gateway, store);
  if (clustered) expect(stores[QUEUES]).toMatchObject({ together: [GATHERED], gathered: [GATHERED] });
  const [lists] = await read(gateway, [
    { database: '0', command: words(`STORE INFO ${QUEUES}`), fields: ['gathered', 'never_gathered'] },
  ]);
  if (clustered) expect(lists.reply).toEqual([[GATHERED], [DECLINED]]);
  return {
    stores,
    checks: [...written, reports, ...(clustered ? [lists] : [])],
    replicatedStores: clustered ? STORES : [],
    undos: restorations(initialAtMs),
  };
}
