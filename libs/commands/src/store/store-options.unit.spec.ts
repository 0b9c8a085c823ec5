import { alteredStore, storeFaults, storeFromPreset, type StoreChanges } from '#libs/control/cluster';
import { GatewayBench } from '../testing/gateway-bench.js';
import { STORE_OPTION_DOCS } from './store-option-docs.js';
import { STORE_OPTION_NAMES } from './store-options.js';

const MILLISECONDS = 'use 0 (none) to 3153600000000 milliseconds';
const SIZE = '1048576 (1mb) to 1125899906842624 bytes, such as 100mb or 1.5gb';

/** By option, the description of the allowed values, followed by invalid arguments. */
const REFUSED: Readonly<Record<string, readonly [advice: string, ...wrong: string[]]>> = {
  TYPE: ['use general, session, ttl-only', 'cache', 'constructor'],
  MAXMEMORY: [`use 0 (none of its own) or ${SIZE}`, 'lots', '-1', '10', '1kb', '2000tb', '99999999999tb'],
  POLICY: ['use sieve, s3-fifo, w-tinylfu, lru, ttl-only, session, noeviction, allkeys-lru, ', 'fifo', '__proto__'],
  SCOPE: ['use all, volatile', 'some'],
  TTL: [MILLISECONDS, '-1', 'soon', '1.5', '3153600000001', '9999999999999999', '9223372036854775807'],
  TTLPREFIX: [`${MILLISECONDS}, or OFF to take the prefix away`, 'a: never', 'a: -1', 'a: 9999999999999999'],
  IDLE: [MILLISECONDS, 'soon', '9999999999999999'],
  MAXTTL: [MILLISECONDS, '-1', '9999999999999999'],
  TIMESTAMPS: ['use yes or no', 'perhaps'],
  REPLICAS: ['use 1 to 8 copies', 'two', '0', '9', '-1', '9999999999999999'],
  CHANGES: ['use off, keys, values', 'all'],
  ENGINE: ['use memory, tiered', 'disk'],
  MAXDISK: [`use 0 (no limit) or ${SIZE}`, 'all', '10'],
  HISTORY: [`${MILLISECONDS}, a time such as 24h or 7d, or OFF`, 'long', '-1', '40000d', '9999999999999999'],
  MAXHISTORY: [`use ${SIZE}`, 'all', '0', '5'],
  CONSISTENCY: ['use one, quorum, all', 'two'],
  FAILOVER: ['use safe, available', 'never'],
  CONFLICTS: ['use last-writer-wins, first-writer-wins, merge', 'none'],
  'REPLICA-STALENESS-MS': ['use 0 (off) or 100 to 60000 milliseconds', 'soon', '-1', '99', '60001', '4294967296'],
  FILTER: ['use 0.0001 to 0.1, ON or OFF', '1%', '0', '0.5', '7'],
  'NEAR-FILTER-STALENESS-MS': ['use 0 (off) or 100 to 60000 milliseconds', 'soon', '-1', '99', '60001', '4294967296'],
  DURABLE: ['use yes or no', 'true', '1'],
  TOGETHER: ['use at most 64 bytes of UTF-8 without control characters'],
};

/** Invalid combinations of individually valid fields, each with the error that the client receives. */
const INVALID_COMBINATIONS: readonly (readonly [
  options: string,
  type: 'general' | 'session',
  changes: StoreChanges,
  reported: string,
])[] = [
  ['IDLE 5', 'general', { idleTtlMs: 5 }, 'IDLE 5: is for stores of type session; use 0'],
  ['MAXDISK 1mb', 'general', { maxDiskBytes: 1048576 }, 'MAXDISK 1048576: is for stores with the engine tiered; use 0'],
  [
    'ENGINE tiered TIMESTAMPS yes',
    'general',
    { engine: 'tiered', timestamps: true },
    'TIMESTAMPS yes: a tiered store cannot keep them; leave it out',
  ],
  [
    'ENGINE tiered FILTER ON',
    'general',
    { engine: 'tiered', filter: { enabled: true } },
    'FILTER ON: a tiered store answers misses from memory without one; leave it out',
  ],
  [
    'ENGINE tiered HISTORY 5',
    'general',
    { engine: 'tiered', historyMs: 5 },
    'HISTORY 5: a tiered store has no history; use 0',
  ],
  [
    'ENGINE tiered POLICY session',
    'session',
    { engine: 'tiered' },
    'ENGINE "tiered": is not for stores of type session; use memory',
  ],
];

let bench: GatewayBench;
beforeEach(() => {
  bench = new GatewayBench();
});

describe('the options of stores', () => {
  it('are refused one by one', () => expect(Object.keys(REFUSED)).toEqual(STORE_OPTION_NAMES));

  it.each(
    Object.entries(REFUSED).flatMap(([option, [advice, ...wrong]]) => wrong.map((value) => [option, value, advice])),
  )('%s %s is refused with the option, the value as it was written, and what is allowed', (option, value, advice) => {
    const shown = value.split(' ').map((word) => `'${word}'`);
    for (const command of ['CREATE', 'ALTER']) {
      const reply = bench.run(`STORE ${command} s ${option} ${value}`);
      expect(reply).toContain(`-ERR STORE ${command}: ${option} ${shown.join(' ')}: ${advice}`);
    }
    expect(bench.changes).toEqual([]);
  });

  it.each([
    ['a\xff', 'use a prefix in UTF-8'],
    ['a'.repeat(65), 'use 1 to 64 bytes without control characters as the prefix'],
  ])('a prefix %j is refused', (prefix, advice) => {
    expect(bench.run(`STORE CREATE s TTLPREFIX ${prefix} 5`)).toMatch(new RegExp(`TTLPREFIX '.*' '5': ${advice}`));
  });

  it.each([
    ['TOGETHER', 'TOGETHER: its value is missing'],
    ['TOGETHER a: b\xff', 'use at most 64 bytes of UTF-8'],
    [`TOGETHER ${'a'.repeat(65)}`, 'use at most 64 bytes of UTF-8'],
    [`TOGETHER ${Array.from({ length: 17 }, (_, i) => i).join(' ')}`, "TOGETHER '16': use at most 16 prefixes"],
    ['TOGETHER a: TTL 5 b:', "unknown option 'b:'"],
  ])('%j is refused', (options, advice) => {
    expect(bench.run(`STORE CREATE s ${options}`)).toContain(advice);
    expect(bench.changes).toEqual([]);
  });

  it.each(INVALID_COMBINATIONS)(
    '%s is reported with option names if the coordinator refuses it',
    (options, type, changes, reported) => {
      const faults = storeFaults(alteredStore(storeFromPreset(type, { name: 's' }), changes));
      bench.outcome = { ok: false, code: 'invalid', reason: faults.join('; ') };
      expect(bench.run(`STORE CREATE s ${options}`)).toContain(reported);
    },
  );

  it('are all explained by STORE HELP, and listed by COMMAND DOCS', () => {
    const explained = [...bench.run('STORE HELP').matchAll(/\* ([A-Z-]+) /g)].map(([, name]) => name);
    expect(explained.toSorted()).toEqual(STORE_OPTION_NAMES.toSorted());
    expect(STORE_OPTION_DOCS.map(({ token }) => token)).toEqual(STORE_OPTION_NAMES);
  });
});
