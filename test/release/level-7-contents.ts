// Writes the contents that need feature level 7: keys that a change of prefixes has moved, whole changes, erased versions,
// and the newer parts of the cluster table.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { withRaw } from '../client-cases/target.js';
import { fieldsOf, type Printable, type RawConnection } from '../support/raw-connection.js';
import type { ServiceProcess } from '../support/service-process.js';
import { eventually, until } from '../support/until.js';
import { checksOf, read, type Reading, storeDefinition, words, write } from './checks.js';
import { MAX_DURATION_MS } from './contents.js';
import type { Check, Deployment, Expected, Restoration, Topology } from './fixture.js';
import { timeBetweenWrites } from './level-5-writers.js';
import { writeAs } from './level-6-contents.js';

const MOVED = 'moved';
const GROUPED = 'grouped';
const ERASED = 'erased';
const EMPTIED = 'emptied';
const MISTYPED = 'mistyped';

/** The first prefix is spread and the second gathered before the checkpoint. The third is gathered after it. */
const PREFIXES = ['spread:', 'early:', 'late:'];
const MOVED_KEYS = PREFIXES.flatMap((prefix) => [1, 2, 3, 4].map((number) => prefix + number));
/** Too many for the packed form. */
const ELEMENTS = Array.from({ length: 200 }, (_, i) => `element-${i}`.padEnd(80, '.'));
const TRANSFER = "redis.call('DECR', KEYS[1]) return redis.call('INCR', KEYS[2])";
const PURGE_LIMIT_MS = 180_000;
/** Another round of the purge begins 10 s after the last partition has applied an erasure. */
const LAST_PURGE_MS = 20_000;
const ARCHIVE_REPORT = { restorable_ms: 1_700_000_000_000, interval_ms: 12_345 };

/** The changes of each group move one unit from its key `from` to its key `to`. */
const GROUPS = ['exec', 'eval', 'exec-kept', 'eval-kept'];
const keysOf = (group: string): string[] => [`${group}:from`, `${group}:to`];

/** The contents of each store when its history begins. */
const INITIAL: Record<string, string[][]> = {
  [MOVED]: [
    ['MSET', ...[...MOVED_KEYS, 'unmoved'].flatMap((key) => [key, key])],
    ...PREFIXES.map((prefix) => ['RPUSH', `${prefix}list`, ...ELEMENTS]),
  ],
  [GROUPED]: [
    ...GROUPS.map((group) => words(`MSET ${group}:from 10 ${group}:to 0`)),
    words('RPUSH waiting job'),
    words('SET twice initial'),
  ],
  [ERASED]: [words('MSET secret:early leaked secret:late leaked public initial')],
  [EMPTIED]: [words('MSET restored initial deleted initial'), words('FT.CREATE lost SCHEMA n NUMERIC')],
  [MISTYPED]: [],
};
const STORES = Object.keys(INITIAL);

const send = (gateway: ServiceProcess, store: string, lines: string[]): Promise<void> =>
  withRaw(gateway.ports.respPort, (raw) => write(raw, store, lines.map(words)));

const transaction = (group: string): string[][] =>
  ['MULTI', `DECR ${group}:from`, `INCR ${group}:to`, 'EXEC'].map(words);
const script = (group: string): string[] => ['EVAL', TRANSFER, '2', ...keysOf(group)];

async function historyStartOf(raw: RawConnection, store: string): Promise<number> {
  return Number(fieldsOf(await raw.run('STORE', 'INFO', store))['history_since_ms']);
}

/** Returns a time at which every store has its initial contents and a history. */
export async function writeLevel7BeforeCheckpoint(gateway: ServiceProcess, { clustered }: Topology): Promise<number> {
  const options = `POLICY noeviction${clustered ? ' REPLICAS 3 CONSISTENCY all' : ''}`;
  const initialAtMs = await withRaw(gateway.ports.respPort, async (raw) => {
    for (const store of STORES) {
      const together = store === MOVED ? ` TOGETHER ${PREFIXES[0]}` : '';
      await write(raw, '0', [words(`STORE CREATE ${store} ${options}${together}`)]);
      await write(raw, store, [...INITIAL[store], words(`STORE ALTER ${store} HISTORY ${MAX_DURATION_MS}`)]);
    }
    for (const store of STORES)
      await until('the history has begun', async () => (await historyStartOf(raw, store)) > 0);
    return timeBetweenWrites();
  });
  await send(gateway, MOVED, [`STORE ALTER ${MOVED} TOGETHER early: FORCE`]);
  await writeAs(gateway, 'deploy', GROUPED, [...transaction('exec'), script('eval-kept'), words('SET twice first')]);
  await send(gateway, ERASED, ['MSET secret:early replaced public replaced', 'HISTORY-FORGET MATCH secret:e*']);
  return initialAtMs;
}

/** Call this before other writes, because the purge that follows it leaves a history without recent blocks. */
export async function moveAndEraseAfterCheckpoint({ gateway, storageNodes }: Deployment): Promise<void> {
  // A gateway that has just been restarted serves keys before it can change prefixes.
  await eventually('the keys have moved', () =>
    send(gateway, MOVED, [`STORE ALTER ${MOVED} TOGETHER early: late: FORCE`]),
  );
  await send(gateway, MOVED, ['DEL late:1', 'LPOP late:list']);
  await send(gateway, ERASED, ['DEL secret:late', 'HISTORY-FORGET MATCH secret:l*']);
  await eventually(
    'the erased values are purged',
    async () => expect(storageNodes.filter(hasErasedValue).map(({ id }) => id)).toEqual([]),
    PURGE_LIMIT_MS,
  );
  await sleep(LAST_PURGE_MS);
}

function hasErasedValue(node: ServiceProcess): boolean {
  const folder = join(node.dataFolder, 'history');
  return readdirSync(folder).some((file) => readFileSync(join(folder, file)).includes('leaked'));
}

export async function writeLevel7AfterCheckpoint(gateway: ServiceProcess): Promise<void> {
  await writeAs(gateway, 'deploy', GROUPED, [
    ...transaction('exec-kept'),
    script('eval'),
    words('LMOVE waiting active LEFT RIGHT'),
  ]);
  // An undo and the change that it took back are no conflict for a later undo.
  const beforeSecondMs = await timeBetweenWrites();
  await writeAs(gateway, 'app', GROUPED, [
    words('SET twice second'),
    words(`UNDO FROM ${beforeSecondMs} MATCH twice`),
    words('INCRBY exec-kept:to 100'),
    words('INCRBY eval-kept:to 100'),
  ]);

  await writeAs(gateway, 'deploy', EMPTIED, [['FLUSHDB']]);
  // This finds nothing, but is recorded because it follows a flush.
  await writeAs(gateway, 'app', EMPTIED, [words('DEL deleted')]);
  // The table gets the grace of a shorter retention, and the mark of an ambiguous one.
  await send(gateway, '0', [
    `STORE ALTER ${MISTYPED} HISTORY 1M`,
    `HC.BACKUP ARCHIVE ${Object.values(ARCHIVE_REPORT).join(' ')}`,
  ]);
}

const MOVED_READS: Reading[] = [
  ...[...MOVED_KEYS, 'unmoved'].map((key): Reading => [['GET', key], key === 'late:1' ? null : key]),
  ...PREFIXES.map((prefix): Reading => [
    words(`LRANGE ${prefix}list 0 -1`),
    prefix === 'late:' ? ELEMENTS.slice(1) : ELEMENTS,
  ]),
  // The copies in the old partitions must not count.
  [['DBSIZE'], MOVED_KEYS.length + PREFIXES.length],
];

const balances = (group: string, from: number, to: number): Reading => [
  ['MGET', ...keysOf(group)],
  [String(from), String(to)],
];

const GROUPED_READS: Record<'written' | 'undone' | 'forced', Reading[]> = {
  written: [
    ...GROUPS.map((group) => balances(group, 9, group.endsWith('kept') ? 101 : 1)),
    [words('LRANGE active 0 -1'), ['job']],
    [words('GET twice'), 'first'],
  ],
  // Without its group, the key `from` of a kept group would be undone too.
  undone: [
    ...GROUPS.map((group) => (group.endsWith('kept') ? balances(group, 9, 101) : balances(group, 10, 0))),
    [words('LRANGE waiting 0 -1'), ['job']],
    [words('EXISTS active'), 0],
    [words('GET twice'), 'initial'],
  ],
  forced: GROUPS.map((group) => balances(group, 10, 0)),
};

const ERASED_READ: Reading = [words('MGET secret:early secret:late'), ['replaced', null]];

function restorations(initialAtMs: number): Restoration[] {
  const undo = words(`UNDO FROM ${initialAtMs} NAME deploy MATCH *`);
  const restore = words(`RESTORE-TO ${initialAtMs} MATCH *`);
  const step = (database: string, command: string[], fields: Record<string, Printable>, reads: Reading[]) => ({
    database,
    command,
    fields,
    checks: checksOf(database, reads),
  });
  return [
    step(GROUPED, [...undo, 'WHOLE'], { groups_undone: 3, groups_kept: 2 }, GROUPED_READS.undone),
    step(GROUPED, [...undo, 'WHOLE', 'FORCE'], { groups_kept: 0 }, GROUPED_READS.forced),
    step(ERASED, restore, { set: 1, skipped: 2 }, [ERASED_READ, [words('GET public'), 'initial']]),
    step(EMPTIED, undo, { conflict_keys: ['deleted'], missing_indexes: ['lost'] }, [
      [words('MGET restored deleted'), ['initial', null]],
    ]),
  ];
}

/** Reads some fields of a reply that has other fields too. */
const fieldCheck = (command: string, fields: Record<string, Printable>): Check => ({
  database: '0',
  command: words(command),
  fields: Object.keys(fields),
  reply: Object.values(fields),
});

/** The release's replies count as expected only if they agree with what was written. */
export async function recordLevel7Contents(
  gateway: ServiceProcess,
  topology: Topology,
  initialAtMs: number,
): Promise<Required<Pick<Expected, 'stores' | 'checks' | 'replicatedStores' | 'undos'>>> {
  const getAt = (key: string): string[] => words(`GETAT ${key} ${initialAtMs}`);
  const written = [
    ...checksOf(MOVED, [...MOVED_READS, [getAt('unmoved'), 'unmoved']]),
    ...checksOf(GROUPED, GROUPED_READS.written),
    ...checksOf(ERASED, [ERASED_READ, [getAt('public'), 'initial']]),
    ...checksOf(EMPTIED, [[words('EXISTS restored deleted'), 0]]),
    fieldCheck('HC.BACKUP ARCHIVE', ARCHIVE_REPORT),
    fieldCheck(`STORE INFO ${MISTYPED}`, {
      history_warning:
        'the history is kept for only 1 min: a number without a unit means milliseconds, and M means minutes',
    }),
  ];
  for (const [i, check] of (await read(gateway, written)).entries()) expect(check).toEqual(written[i]);

  const unreadable = await read(gateway, [
    ...PREFIXES.map((prefix) => ({ database: MOVED, command: getAt(`${prefix}2`) })),
    ...['secret:early', 'secret:late'].map((key) => ({ database: ERASED, command: getAt(key) })),
  ]);
  for (const { reply } of unreadable) expect(reply).toMatch(/^-TRIMMED/);
  const versions = await read(
    gateway,
    ['secret:early', 'secret:late'].map((key) => ({ database: ERASED, command: ['HISTORY', key] })),
  );
  expect(JSON.stringify(versions)).not.toContain('leaked');

  const stores: Expected['stores'] = {};
  for (const store of STORES) stores[store] = await storeDefinition(gateway, store);
  expect(stores[MOVED]).toMatchObject({ together: PREFIXES.slice(1) });
  return {
    stores,
    checks: [...written, ...unreadable, ...versions],
    replicatedStores: topology.clustered ? STORES : [],
    undos: restorations(initialAtMs),
  };
}
