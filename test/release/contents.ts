// Writes the strings, stores, settings and users of a fixture through a running release, and records its replies for them.
import type { RawConnection } from '../support/raw-connection.js';
import type { ServiceProcess } from '../support/service-process.js';
import { until } from '../support/until.js';
import { read, storeDefinition, write } from './checks.js';
import { AFTER, BEFORE, type Check, type Expected, EXPIRES_AT_MS, type Read } from './fixture.js';

/** The longest duration that a store accepts: 100 years. */
export const MAX_DURATION_MS = 3_153_600_000_000;
const ALL_BYTES = String.fromCharCode(...Array.from({ length: 256 }, (_, byte) => byte));
const BINARY_KEY = '\x00\xff\r\n\x80 binary';
const FEED = '__changes__:feed';
/** The tiered store gets more data than its memory limit. */
const TIERED_VALUES = 100;
const TIERED_VALUE_BYTES = 30_000;

/** Positions in the reply of HC.GET with TIMES. */
const REMAINING_TTL = 2;
const CREATED_AT = 3;
const MODIFIED_AT = 4;

const STORES = {
  named: 'POLICY lru MAXMEMORY 67108864 TIMESTAMPS yes FILTER 0.01 CONFLICTS first-writer-wins',
  sessions: `TYPE session IDLE ${MAX_DURATION_MS} MAXTTL ${MAX_DURATION_MS}`,
  tiered: 'ENGINE tiered MAXMEMORY 2097152',
  history: `HISTORY ${MAX_DURATION_MS}`,
  feed: 'CHANGES values CONSISTENCY quorum',
};
const DATABASES = ['0', '1', '15', ...Object.keys(STORES)];
const FLUSHED_DATABASE = '2';
const SETTINGS = { 'limits.request_timeout_ms': '12345', 'memory.pressure.evict_percent': '92', appendfsync: 'always' };
const LOGINS = [
  { user: 'reader', password: 'first-password', accepted: true },
  { user: 'writer', password: 'second-password', accepted: true },
  { user: 'disabled', password: 'third-password', accepted: false },
  { user: 'removed', password: 'fourth-password', accepted: false },
];

/** The writes to one database, and the resulting values. A deleted key has the value null. */
function plan(database: string): { before: string[][]; after: string[][]; values: Map<string, string | null> } {
  const [early, late] = [BEFORE, AFTER].map((marker) => `${marker} ${database}`);
  const values = new Map<string, string | null>();
  const set = (key: string, value: string, ...options: string[]): string[] => {
    values.set(key, value);
    return ['SET', key, value, ...options];
  };
  const before = [
    ...['kept', 'overwritten', 'deleted', 'appended', 'expiry-added'].map((key) => set(key, early)),
    ...['expiring', 'expiry-removed'].map((key) => set(key, early, 'PXAT', String(EXPIRES_AT_MS))),
    set(BINARY_KEY, ALL_BYTES),
    set('empty', ''),
    set('counter', '40'),
    ...Array.from({ length: database === 'tiered' ? TIERED_VALUES : 0 }, (_, i) =>
      set(`large:${i}`, `${i}:`.padEnd(TIERED_VALUE_BYTES, 'x')),
    ),
  ];
  const after = [
    set('overwritten', late),
    set('added', late, 'PXAT', String(EXPIRES_AT_MS + 1)),
    set(`${BINARY_KEY}\xfe`, ALL_BYTES + late),
    ['DEL', 'deleted'],
    ['APPEND', 'appended', late],
    ['INCRBY', 'counter', '2'],
    ['PEXPIREAT', 'expiry-added', String(EXPIRES_AT_MS + 2)],
    ['PERSIST', 'expiry-removed'],
  ];
  values
    .set('deleted', null)
    .set('appended', early + late)
    .set('counter', '42');
  return { before, after, values };
}

async function nextSecond(): Promise<void> {
  const second = Math.floor(Date.now() / 1000);
  await until('the next second', () => Date.now() >= (second + 1) * 1000);
}

async function configure(raw: RawConnection): Promise<void> {
  await write(raw, '0', [
    ...Object.entries(STORES).map(([name, options]) => ['STORE', 'CREATE', name, ...options.split(' ')]),
    ['CONFIG', 'SET', ...Object.entries(SETTINGS).flat()],
  ]);
  await write(raw, 'history', []);
  await until('the history has begun', async () =>
    Array.isArray(await raw.run('RESTORE-TO', '-0s', 'MATCH', '*', 'DRYRUN')),
  );
}

/** Returns the logins to check. */
export async function writeUsers(raw: RawConnection): Promise<Expected['logins']> {
  await write(raw, '0', [
    ...LOGINS.map(({ user, password }) =>
      `ACL SETUSER ${user} ${user === 'disabled' ? 'off' : 'on'} >${password} ~* &* +@all`.split(' '),
    ),
    ['ACL', 'DELUSER', 'removed'],
  ]);
  return [...LOGINS, { user: 'reader', password: 'wrong-password', accepted: false }];
}

export async function writeBeforeCheckpoint(raw: RawConnection): Promise<void> {
  await configure(raw);
  for (const database of [...DATABASES, FLUSHED_DATABASE]) await write(raw, database, plan(database).before);
}

/** Returns a time between the writes before the checkpoint and those after it. */
export async function takeCheckpoint(raw: RawConnection): Promise<number> {
  await nextSecond();
  const checkpointAtMs = Date.now();
  await write(raw, '0', [['BGSAVE']]);
  await until('every node has a checkpoint', async () => {
    return Number(await raw.run('LASTSAVE')) >= Math.floor(checkpointAtMs / 1000);
  });
  await nextSecond();
  return checkpointAtMs;
}

export async function writeAfterCheckpoint(raw: RawConnection): Promise<void> {
  for (const database of DATABASES) await write(raw, database, plan(database).after);
  await write(raw, FLUSHED_DATABASE, [['FLUSHDB']]);
}

/** The release's replies count as expected only if they agree with what was written. */
function expectAsWritten(checks: readonly Check[], checkpointAtMs: number): void {
  const replyTo = (database: string, ...command: string[]): unknown =>
    checks.find((check) => check.database === database && check.command.join() === command.join())?.reply;
  for (const { reply } of checks) expect(String(reply)).not.toMatch(/^-[A-Z]/);
  for (const database of DATABASES) {
    const { values } = plan(database);
    for (const [key, value] of values) {
      expect(replyTo(database, 'HC.GET', key, 'TIMES')).toEqual(
        value === null ? null : expect.arrayContaining([value]),
      );
    }
    expect(replyTo(database, 'DBSIZE')).toBe(values.size - 1);
    expect(replyTo(database, 'PEXPIRETIME', 'expiring')).toBe(EXPIRES_AT_MS);
  }
  for (const [name, value] of Object.entries(SETTINGS))
    expect(replyTo('0', 'CONFIG', 'GET', name)).toEqual([name, value]);
  expect(replyTo(FLUSHED_DATABASE, 'DBSIZE')).toBe(0);
  expect(replyTo('history', 'GETAT', 'deleted', String(checkpointAtMs))).toBe(`${BEFORE} history`);
  expect(replyTo('history', 'HISTORY', 'overwritten')).toHaveLength(2);
  expect(replyTo('feed', 'XRANGE', FEED, String(checkpointAtMs), '+')).toHaveLength(plan('feed').after.length);
}

/**
 * PEXPIRETIME checks the expiry. A change that is replayed from the log gets the time of the replay as its time of
 * creation or modification, so those times are checked only where they come from the checkpoint.
 */
function entryReads(database: string): Read[] {
  const { before, after, values } = plan(database);
  return [...values.keys()].flatMap((key) => {
    const omitted = [REMAINING_TTL];
    if (!before.some((command) => command[1] === key)) omitted.push(CREATED_AT);
    if (after.some((command) => command[1] === key)) omitted.push(MODIFIED_AT);
    return [
      { database, command: ['HC.GET', key, 'TIMES'], omitted },
      { database, command: ['PEXPIRETIME', key] },
    ];
  });
}

/** Each replica takes an entry's times from its own clock, so they can change with the primary. */
export function withoutTimes(check: Check): Check {
  if (check.command[0] !== 'HC.GET' || !Array.isArray(check.reply)) return check;
  return { ...check, omitted: [REMAINING_TTL, CREATED_AT, MODIFIED_AT], reply: check.reply.slice(0, REMAINING_TTL) };
}

export async function recordContents(
  gateway: ServiceProcess,
  checkpointAtMs: number,
): Promise<Pick<Expected, 'stores' | 'checks'>> {
  const reads = (database: string, commands: string[][]) => commands.map((command) => ({ database, command }));
  const perKey = (database: string, commands: (key: string) => string[][]) =>
    reads(database, [...plan(database).values.keys()].flatMap(commands));
  const checks = await read(gateway, [
    ...DATABASES.flatMap((database) => [...entryReads(database), ...reads(database, [['DBSIZE']])]),
    ...reads(FLUSHED_DATABASE, [['DBSIZE'], ['GET', 'kept']]),
    ...perKey('history', (key) => [
      ['HISTORY', key],
      ['GETAT', key, String(checkpointAtMs)],
    ]),
    // A restart may trim the changes before the checkpoint.
    ...reads('feed', [['XRANGE', FEED, String(checkpointAtMs), '+']]),
    ...reads('0', [['ACL', 'LIST'], ...Object.keys(SETTINGS).map((name) => ['CONFIG', 'GET', name])]),
  ]);
  expectAsWritten(checks, checkpointAtMs);
  const stores: Expected['stores'] = {};
  for (const name of ['default', ...Object.keys(STORES)]) stores[name] = await storeDefinition(gateway, name);
  return { stores, checks };
}
