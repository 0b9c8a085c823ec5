// Writes the contents that need feature level 4: JSON, Bloom filters, the newer stream state, renamed large collections, kept
// replies and raised replication factors.
import type { RawConnection } from '../support/raw-connection.js';
import type { ServiceProcess } from '../support/service-process.js';
import { eventually } from '../support/until.js';
import { read, write } from './checks.js';
import { type Check, EXPIRES_AT_MS } from './fixture.js';

const DATABASE = '5';
/** A large document has several levels of pages, and a large filter has expanded. */
const SIZES = { small: 3, large: 600 };
const RAISE_LIMIT_MS = 60_000;

interface Item {
  readonly create: string[][];
  readonly change: string[][];
  /** Each read with its reply after the change. */
  readonly reads: [string[], unknown][];
}

const namesOf = (prefix: string, count: number): string[] => Array.from({ length: count }, (_, i) => `${prefix}-${i}`);
/** Commands and replies have one character per byte. */
const jsonBytes = (value: unknown): string => Buffer.from(JSON.stringify(value)).toString('latin1');

function document(key: string, size: number): Item {
  const list = namesOf('element', size);
  const members = Object.fromEntries(namesOf('member', size).map((name, i) => [name, i]));
  const initial = { count: 1, text: 'Zoë\n'.repeat(size), scalars: [null, true, false, -2.5], list, members };
  const changed = {
    ...initial,
    count: 42,
    list: ['first', ...list],
    members: { ...members, 'member-0': undefined, added: {} },
  };
  return {
    create: [
      ['JSON.SET', key, '$', jsonBytes(initial)],
      ['PEXPIREAT', key, String(EXPIRES_AT_MS)],
    ],
    change: [
      ['JSON.NUMINCRBY', key, '$.count', '41'],
      ['JSON.ARRINSERT', key, '$.list', '0', '"first"'],
      ['JSON.DEL', key, '$.members["member-0"]'],
      ['JSON.SET', key, '$.members.added', '{}'],
    ],
    reads: [
      [['JSON.GET', key], jsonBytes(changed)],
      // These lookups depend on the stored hashes of names and counts of elements.
      [['JSON.GET', key, `$.members["member-${size - 1}"]`], `[${size - 1}]`],
      [['JSON.GET', key, `$.list[${size}]`], `["${list.at(-1)}"]`],
      [['PEXPIRETIME', key], EXPIRES_AT_MS],
    ],
  };
}

function filter(key: string, size: number): Item {
  const [early, late, absent] = ['early', 'late', 'absent'].map((prefix) => namesOf(prefix, size));
  return {
    create: [
      ['BF.RESERVE', key, '0.000001', String(size + 10), 'EXPANSION', '4'],
      ['BF.MADD', key, ...early],
    ],
    change: [['BF.MADD', key, ...late]],
    reads: [
      [['BF.MEXISTS', key, ...early, ...late], Array(2 * size).fill(1)],
      [['BF.MEXISTS', key, ...absent], Array(size).fill(0)],
      [['BF.CARD', key], 2 * size],
      [['BF.INFO', key, 'FILTERS'], [size === SIZES.small ? 1 : 2]],
    ],
  };
}

/** The records of idempotent producers expire within a day, so only their entries can be checked. */
function stream(key: string, size: number): Item {
  return {
    create: [
      ...namesOf('1', size).map((id) => ['XADD', key, id, 'field', id]),
      ['XGROUP', 'CREATE', key, 'group', '0'],
      ['XREADGROUP', 'GROUP', 'group', 'consumer', 'COUNT', '2', 'STREAMS', key, '>'],
    ],
    change: [
      ['XNACK', key, 'group', 'FAIL', 'IDS', '1', '1-0'],
      ['XACKDEL', key, 'group', 'IDS', '1', '1-1'],
      ['XADD', key, 'IDMP', 'producer', 'message', '*', 'field', 'once'],
    ],
    reads: [
      [['XLEN', key], size],
      [['XPENDING', key, 'group', '-', '+', '10'], [['1-0', '', -1, 1]]],
      [['XREVRANGE', key, '+', '-', 'COUNT', '1'], [[expect.any(String), ['field', 'once']]]],
    ],
  };
}

function renamed(key: string, size: number): Item {
  const elements = namesOf('element', size);
  return {
    create: [['RPUSH', `{${key}}:old`, ...elements]],
    change: [['RENAME', `{${key}}:old`, key]],
    reads: [
      [['LRANGE', key, '0', '-1'], elements],
      [['EXISTS', `{${key}}:old`], 0],
    ],
  };
}

/** @param place which files hold the writes: the checkpoint, the log, or the checkpoint the creation and the log the change */
function itemsIn(place: 'checkpoint' | 'both' | 'log'): Item[] {
  return Object.entries({ document, filter, stream, renamed }).flatMap(([kind, itemOf]) =>
    Object.entries(SIZES).map(([name, size]) => itemOf(`${kind}:${name}:${place}`, size)),
  );
}

/** In a cluster, the storage nodes keep this reply of a script. It occurs in no key or value. */
export const keptReplyIn = (place: string): string => `kept reply in the ${place}`;

function writesIn(place: 'checkpoint' | 'log'): string[][] {
  return [
    ...itemsIn(place).flatMap(({ create, change }) => [...create, ...change]),
    ...itemsIn('both').flatMap(({ create, change }) => (place === 'checkpoint' ? create : change)),
    ['EVAL', "redis.call('INCR', KEYS[1]) return ARGV[1]", '1', 'script-runs', keptReplyIn(place)],
  ];
}

export const writeLevel4BeforeCheckpoint = (raw: RawConnection) => write(raw, DATABASE, writesIn('checkpoint'));
export const writeLevel4AfterCheckpoint = (raw: RawConnection) => write(raw, DATABASE, writesIn('log'));

/** Raises the replication factor of `default`, and waits until every partition has its replicas. */
export async function raiseFactor(raw: RawConnection, replicas: number): Promise<void> {
  await write(raw, '0', [['STORE', 'ALTER', 'default', 'REPLICAS', String(replicas)]]);
  const expectRaised = async (): Promise<void> => {
    expect(String(await raw.run('STORE', 'INFO', 'default'))).not.toContain('raise_status');
    expect(await raw.run('CLUSTER', 'INFO')).toContain('hypercache_partitions_under_replicated:0');
    expect(await raw.run('CLUSTER', 'MOVES')).toEqual([]);
  };
  await eventually('the factor is in effect', expectRaised, RAISE_LIMIT_MS);
}

/** The release's replies count as expected only if they agree with what was written. */
export async function recordLevel4Contents(gateway: ServiceProcess): Promise<Check[]> {
  const reads = (['checkpoint', 'both', 'log'] as const).flatMap(itemsIn).flatMap((item) => item.reads);
  reads.push([['GET', 'script-runs'], '2']);
  const checks = await read(
    gateway,
    reads.map(([command]) => ({ database: DATABASE, command })),
  );
  for (const [i, { command, reply }] of checks.entries()) expect([command, reply]).toEqual(reads[i]);
  return checks;
}
