// A command with small arguments and a small result costs no more when values, other keys or partitions grow sixteen times.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ALL_COMMANDS, hasKeys } from '#libs/commands';
import { costRig } from './cost-rig.support.spec.js';
import {
  FAMILIES,
  GENERIC,
  OTHERS,
  PLACEHOLDERS,
  rowsOf,
  SCRIPT_WORDS,
  SCRIPTS,
  VARYING,
} from './pipeline-commands.support.spec.js';

const GROWTH = 16;
const ELEMENTS = 160;
const OTHER_KEYS = 320;
/** Smaller figures are noise, such as the acknowledgement that one more frame carries. */
const FLOORS = { roundTrips: 1, busBytes: 1_000, logBytes: 200, visits: 30 };

/** The work or the result of these commands grows with a value or with the other keys on Redis too. */
const AS_ON_REDIS =
  'lcs bitop lrem sdiffstore zdiffstore sunionstore zunionstore copy pfcount pfmerge cms.merge flushall';
/** The other exemptions. The data types guide has the same list. */
const EXEMPT = {
  'It copies the value to the partition of its new name.': 'rename renamenx',
  'It walks the shards that its database shares with others.': 'keys randomkey flushdb',
  'It visits every partition, a bounded number at a time.':
    'memory|prefixes store|advice history-forget history-scan restore-to undo',
};
/** These run another command, have channels for keys, or are steps that only the gateway and the tools send. */
const NOT_MEASURED = /^(watch$|s(un)?subscribe$|hc\.|migrate$|\w+\.loadchunk$)/;

/** These replace the shared templates, whose results would be large, or which have none. */
const SMALL_FORMS = {
  zrangestore: ['@ @ 0 2'],
  georadius: ['@ 1 1 1 km store @'],
  georadiusbymember: ['@ f 1 km count 2 any store @'],
  geosearchstore: ['@ @ fromlonlat 1 1 byradius 1 km'],
  sort: ['@ by nosort limit 1 2 get string:*', '@ by nosort desc limit 0 2 get string:* store @'],
  sort_ro: ['@ by nosort limit 0 2'],
  lrange: ['@ 0 1'],
  ltrim: ['@ 1 -1'],
  xadd: ['@ * f v', '@ minid 2 * f v'],
  xrange: ['@ - + count 1'],
  xrevrange: ['@ + - count 1'],
  xread: ['count 1 streams @ 0', 'count 1 block 5 streams @ @ 0 0'],
  xtrim: ['@ minid 2'],
  scan: ['0', '0 count 100'],
};
const MORE = {
  set: { 'spop srandmember': ['@'] },
  hash: { hrandfield: ['@'] },
  zset: { zrandmember: ['@'] },
  series: { 'ts.info': ['@'] },
  stream: { 'xinfo|consumers': ['@ group'] },
};

const range = (count: number, make) => Array.from({ length: count }, (_, i) => make(i));
const name = (i: number) => `${i}`.padStart(40, 'e');
/** By family, the commands that add elements to a key that has been created. */
const FILLERS = {
  string: (key, count) => [['append', key, '0'.repeat(50 * count)]],
  hash: (key, count) => [['hset', key, ...range(count, (i) => [name(i), i]).flat()]],
  list: (key, count) => [['rpush', key, ...range(count, name)]],
  set: (key, count) => [['sadd', key, ...range(count, name)]],
  zset: (key, count) => [['zadd', key, ...range(count, (i) => [10 + i, name(i)]).flat()]],
  stream: (key, count) => range(count, (i) => ['xadd', key, `3-${i + 1}`, 'f', name(i)]),
  sketch: (key, count) => [['pfadd', key, ...range(count, name)]],
  bloom: (key, count) => [['bf.madd', key, ...range(count, name)]],
  cuckoo: (key, count) => [['cf.insert', key, 'items', ...range(count, name)]],
  counts: (key, count) => [['cms.incrby', key, ...range(count, (i) => [name(i), 1]).flat()]],
  top: (key, count) => [['topk.add', key, ...range(count, name)]],
  digest: (key, count) => [['tdigest.add', key, ...range(count, (i) => i)]],
  series: (key, count) => [['ts.madd', ...range(8 * count, (i) => [key, 10 + i, Math.sqrt(i)]).flat()]],
  json: (key, count) => [['json.set', key, '$.more', JSON.stringify(range(count, name))]],
};
/** Keys of different partitions. */
const KEYS = ['a', 'b', 'c', 'd'];
const WORDS = {
  ...SCRIPT_WORDS,
  ...Object.fromEntries(Object.entries(PLACEHOLDERS).map(([word, [first]]) => [word, first])),
  $slot: '0',
  $t: '-1s',
};

function server(partitionCount: number, scale: number, store: 'plain' | 'history') {
  const rig = costRig(partitionCount, store);
  const create = (family, key) => FAMILIES[family].create.map((line) => line.replace('@', key));
  rig.run(
    ['function', 'load', SCRIPTS.$library],
    ...['$confined', '$undeclared', '$reading'].map((each) => ['script', 'load', SCRIPTS[each]]),
  );
  rig.run('set k 5');
  const [dump] = rig.run('dump k');
  rig.run('select 1', ['mset', ...range(OTHER_KEYS * scale, (i) => [`other:${i}`, 'v']).flat()]);
  for (const family of store === 'plain' ? Object.keys(FAMILIES) : ['string'])
    rig.run(
      ...create(family, `large:${family}`),
      ...FILLERS[family](`large:${family}`, ELEMENTS * scale).map((words) => words.map(String)),
    );
  rig.cluster.advance(2_000);
  let state;
  /** Runs a template whose key at `largeAt` is large. */
  return (family: string, words: string[], largeAt: number, wrap) => {
    const wanted = `${family} ${largeAt}`;
    if (state !== wanted) {
      rig.run('select 0', `del ${KEYS.join(' ')}`, ...KEYS.flatMap((key) => create(family, key)));
      if (largeAt >= 0) rig.run('select 1', `copy large:${family} ${KEYS[largeAt]} db 0 replace`, 'select 0');
    }
    const keys = [...KEYS];
    const values = { ...WORDS, $dump: Buffer.from(dump, 'latin1') };
    const cost = rig.measure(
      ...wrap(words.map((word) => (word === '@' || word === '$k' ? keys.shift() : (values[word] ?? word)))),
    );
    state = cost.logBytes === 0 ? wanted : undefined;
    return cost;
  };
}

const WRAPPERS = {
  alone: (words) => [words],
  'in a transaction': (words) => ['multi', 'exists d', words, 'exec'],
};

const smallForms = Object.fromEntries(rowsOf(SMALL_FORMS).map(({ name, forms }) => [name, forms]));
const casesOf = (family: string, templates) =>
  rowsOf(templates).flatMap(({ name, forms }) =>
    (smallForms[name] ?? forms)
      .filter((form) => !/\$[cV]|;/.test(form))
      .map((form) => ({ name, family, words: [...name.split('|'), ...form.split(' ').filter(Boolean)] })),
  );
const ALL_CASES = [
  ...Object.keys(FAMILIES).flatMap((family) => casesOf(family, { ...FAMILIES[family].templates, ...MORE[family] })),
  ...['string', 'zset'].flatMap((family) => casesOf(family, GENERIC)),
  ...[OTHERS, ...Object.values(VARYING)].flatMap((templates) => casesOf('string', templates)),
];
const needsHistory = ({ name }) => /^(getat|history.*|restore-to|undo)$/.test(name);
const CASES = {
  plain: ALL_CASES.filter((each) => !needsHistory(each)),
  history: ALL_CASES.filter(
    (each) => each.family === 'string' && (needsHistory(each) || /^(append|setrange)$/.test(each.name)),
  ),
};
const exempt = Object.values(EXEMPT).flatMap((names) => names.split(' '));

/** Describes each figure that has doubled, unless the result has too. */
function growthOf([base, large, wide]): string[] {
  if (JSON.stringify(large.replies).length >= 2 * JSON.stringify(base.replies).length) return [];
  const doubled = (grown, figure: string) =>
    grown[figure] >= 2 * Math.max(base[figure], FLOORS[figure])
      ? [`${figure} from ${base[figure]} to ${grown[figure]}`]
      : [];
  return [...Object.keys(FLOORS).flatMap((figure) => doubled(large, figure)), ...doubled(wide, 'roundTrips')];
}

it.each(['plain', 'history'] as const)(
  'no command has a cliff in a %s store',
  (store) => {
    const servers = [server(16, 1, store), server(16, GROWTH, store), server(16 * GROWTH, 1, store)];
    const cliffs = [];
    for (const { name, family, words } of CASES[store]) {
      if ([...AS_ON_REDIS.split(' '), ...exempt].includes(name)) continue;
      const keyCount = words.filter((word) => word === '@' || word === '$k').length;
      const isLocal = keyCount === 0 && ALL_COMMANDS.find((row) => row.name === name).route === 'gateway';
      for (let largeAt = keyCount === 0 ? -1 : 0; largeAt < keyCount; largeAt++) {
        for (const [how, wrap] of Object.entries(WRAPPERS).slice(0, isLocal ? 1 : undefined)) {
          const growth = growthOf(servers.map((run) => run(family, words, largeAt, wrap)));
          if (growth.length > 0)
            cliffs.push(
              `${words.join(' ')} ${how}, with a large ${family} as key ${largeAt + 1}: ${growth.join(', ')}`,
            );
        }
      }
    }
    expect(cliffs).toEqual([]);
  },
  300_000,
);

it('measures every command that has keys', () => {
  const names = ALL_COMMANDS.filter(hasKeys).map(({ name }) => name);
  expect(names.filter((name) => !NOT_MEASURED.test(name) && !ALL_CASES.some((each) => each.name === name))).toEqual([]);
});

it('has its exemptions in the guide', () => {
  const guide = readFileSync(join(process.cwd(), 'docs/guides/data-types.md'), 'utf8');
  const rows = Object.entries(EXEMPT).map(([reason, names]) => {
    const listed = names.split(' ').map((name) => `\`${name.replace('|', ' ').toUpperCase()}\``);
    return `| ${listed.join(', ')} | ${reason} |`;
  });
  expect(rows.filter((row) => !guide.includes(row))).toEqual([]);
});

describe('commands that share their round trips', () => {
  let rig: ReturnType<typeof costRig>;
  beforeAll(() => void (rig = costRig(256)));

  it.each([
    ['RENAME', (i) => [`rename from:${i} to:${i}`]],
    ['transactions', (i) => ['multi', `incr from:${i}`, `incr to:${i}`, 'exec']],
  ])('a pipeline of %s', (_, make) => {
    const [one, many] = [1, GROWTH].map((count) => {
      rig.run(['mset', ...range(count, (i) => [`from:${i}`, '1']).flat()]);
      return rig.measure(...range(count, make).flat());
    });
    expect(JSON.stringify(many.replies)).not.toContain('"-');
    expect(many.roundTrips).toBeLessThan(2 * one.roundTrips);
  });

  it.each([
    ['BLPOP', (keys) => ['rpush', keys.at(-1), 'x'], (keys) => ['blpop', ...keys, '1']],
    [
      'XREAD',
      (keys) => ['xadd', keys.at(-1), '*', 'f', 'v'],
      (keys) => ['xread', 'block', '1000', 'streams', ...keys, ...keys.map(() => '0')],
    ],
  ])('the keys of %s', (name, write, read) => {
    const [few, many] = [3, 3 * GROWTH].map((count) => {
      const keys = range(count, (i) => `${name}:${count}:${i}`);
      rig.run(write(keys));
      const cost = rig.measure(read(keys));
      expect(JSON.stringify(cost.replies)).toContain(keys.at(-1));
      return cost;
    });
    expect(many.roundTrips).toBeLessThan(2 * few.roundTrips);
  });

  it('the partitions of a small database beside a large one', () => {
    rig.run('select 1', ['mset', ...range(5_000, (i) => [`k:${i}`, 'v']).flat()], 'select 2', 'set a b');
    for (const command of ['scan 0', 'keys *', 'randomkey', 'flushdb']) {
      const { roundTrips, visits, replies } = rig.measure(command);
      expect(JSON.stringify(replies)).toMatch(/"(a|OK)"/);
      expect([command, roundTrips <= 2, visits < 100]).toEqual([command, true, true]);
    }
  });
});
