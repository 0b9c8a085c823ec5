// A pipeline has the replies and the effects of the same commands sent one by one to a twin server.
import fc from 'fast-check';
import { ALL_COMMANDS } from '#libs/commands';
import { BOUNDS } from '#libs/foundation/kernel';
import { explorationSize } from '../../../../test/support/long-run.js';
import {
  EXEMPT,
  FAMILIES,
  GENERIC,
  OTHERS,
  PLACEHOLDERS,
  rowsOf,
  SCRIPT_WORDS,
  SCRIPTS,
  VARYING,
} from './pipeline-commands.support.spec.js';
import { pipelineRig, STORES } from './pipeline-rig.support.spec.js';

const RUNS = explorationSize({ short: 4, long: 200 });
const DUMP = Buffer.from(pipelineRig('standalone', 'plain').run('set k 5', 'dump k')[1], 'latin1');
/** The figure that shows that a kind of store has been used as such. */
const FIGURES = { tiered: 'disk_hits', full: 'evicted_pressure', history: 'history_bytes' };
const UNORDERED = /^(keys|[hs]?scan|cluster.getkeysinslot|ft._list|ft.tagvals|hgetall|hkeys|hvals|smembers)$/;

const helps = ALL_COMMANDS.filter(({ name }) => name.endsWith('|help')).map(({ name }) => ({ name, forms: [''] }));
const varying = Object.values(VARYING).flatMap(rowsOf);
const others = [...rowsOf(OTHERS), ...varying, ...helps];
const exactRowsOf = (family: string) => rowsOf(FAMILIES[family].templates).filter(({ name }) => !UNORDERED.test(name));
const keysOf = (family: string) => ['a', 'b', '7'].map((name) => `${family}:${name}`);
const ALL_KEYS = Object.keys(FAMILIES).flatMap(keysOf);

const CONSTANTS = { ...SCRIPT_WORDS, $dump: DUMP, $slot: '0' };

function picker(seed: number) {
  return (list) => list[Math.floor(((seed = (Math.imul(seed, 1664525) + 1013904223) >>> 0) / 2 ** 32) * list.length)];
}

/** Returns the commands of one template of one of the rows. `pick` chooses from a list. */
function expand(rows, family: string, pick): { name: string; words: unknown[] }[] {
  const { name, forms } = pick(rows);
  const commands = [{ name, words: name.split('|') }];
  for (const word of pick(forms).split(' ').filter(Boolean)) {
    const { words } = commands.at(-1);
    if (word === ';') commands.push({ name: '', words: [] });
    else if (word === '$c') words.push(...expand(exactRowsOf(family), family, pick)[0].words);
    else if (word === '@') words.push(pick(keysOf(family)));
    else if (word === '$k') words.push(pick(ALL_KEYS));
    else if (word in PLACEHOLDERS) words.push(pick(PLACEHOLDERS[word]));
    else words.push(CONSTANTS[word] ?? (word.includes('[') ? word.replace('_', ' ') : word));
  }
  return commands;
}

/** Most commands of a pipeline use the same three keys, so that any change of their order shows. */
function pipelineOf(family: string, store: string, pick) {
  const own = rowsOf(FAMILIES[family].templates);
  const special = {
    history: /^(restore-to|undo|getat|history|history-scan|history-forget)$/,
    indexed: /^ft\.(search|aggregate)$/,
  }[store];
  const generic = rowsOf(GENERIC);
  const favoured = [...own, ...generic].filter(
    ({ name }) => special?.test(name) ?? /^(eval|multi|move|scan)/.test(name),
  );
  const sources = [own, own, own, own, generic, generic, others, ...(favoured.length > 0 ? [favoured] : [])];
  return Array.from({ length: 24 }, () => expand(pick(sources), family, pick)).flat();
}

/** Times and version tags differ between the twins. */
function comparable(name: string, reply) {
  if (varying.some((row) => row.name === name)) return typeof reply === 'string' && reply[0] === '-' ? 'error' : 'any';
  const text = (value) =>
    JSON.stringify(value)
      .replace(/(.)\1{99,}/g, (run, character) => `${character}×${run.length}`)
      .replace(/"[0-9a-f]+-[0-9a-f]{16}"|(?<!×\d*)\d{7,}/g, '#')
      .replace(/("(?:took_ms|version)",)(\d+|"[\d-]+")/g, '$1#');
  return UNORDERED.test(name) && Array.isArray(reply) ? reply.flat().map(text).toSorted().join() : text(reply);
}

const READS = {
  string: ['get'],
  hash: ['hgetall'],
  list: ['lrange', '0', '-1'],
  set: ['smembers'],
  zset: ['zrange', '0', '-1', 'withscores'],
  stream: ['xrange', '-', '+'],
  'MBbloom--': ['bf.card'],
  MBbloomCF: ['cf.debug'],
  'CMSk-TYPE': ['cms.query', 'a', 'b'],
  'TopK-TYPE': ['topk.list', 'withcount'],
  'TDIS-TYPE': ['tdigest.trimmed_mean', '0', '1'],
  'ReJSON-RL': ['json.get'],
  'TSDB-TYPE': ['ts.range', '-', '+'],
};

function stateOf(rig, family: string) {
  return ['0', '1'].flatMap((database) => {
    const [, ...types] = rig.run(`select ${database}`, ...keysOf(family).map((key) => `type ${key}`));
    const reads = keysOf(family).flatMap((key, i) => {
      const [read, ...rest] = READS[types[i]] ?? ['exists'];
      return [[read, key, ...rest], `pttl ${key}`];
    });
    return rig.run('dbsize', ...reads).map((reply) => comparable(family === 'hash' ? 'hgetall' : '', reply));
  });
}

/** Returns the time at which the keys had their first values. */
function prepare(rig, family: string, store: string): string {
  rig.run('hello 2', 'select 1', 'flushdb', 'select 0', 'flushdb');
  rig.run(['function', 'load', 'replace', SCRIPTS.$library]);
  rig.run(...['$confined', '$undeclared', '$reading'].map((name) => ['script', 'load', SCRIPTS[name]]));
  if (store === 'indexed') rig.run('ft.create index on hash prefix 1 hash: schema f numeric g tag');
  // UNDO would report an index of the last run as missing, if its flush was within the allowed clock skew.
  if (store === 'history') rig.run('ft.create other schema g numeric', 'ft.dropindex other');
  // With few entries, one of several primaries may evict all that it has. Which keys remain then depends on timing.
  if (store === 'full') rig.fill(rig.cluster.storage.size > 1 ? 240 : 48);
  for (const each of new Set([family, 'string']))
    rig.run(...keysOf(each).flatMap((key) => FAMILIES[each].create.map((line) => line.replace('@', key))));
  if (store === 'tiered') rig.fill();
  rig.cluster.advance(20);
  const time = String(Math.floor(rig.cluster.network.time.wallMs()));
  rig.cluster.advance(20);
  return time;
}

it('has a generator or an exemption for every command, and for no other', () => {
  const drawn = [
    ...Object.values(FAMILIES).flatMap(({ templates }) => rowsOf(templates)),
    ...rowsOf(GENERIC),
    ...others,
  ];
  const stated = [...drawn.map(({ name }) => name), ...Object.values(EXEMPT).flatMap((names) => names.split(' '))];
  const names = ALL_COMMANDS.filter((command) => !('container' in command)).map(({ name }) => name);
  expect(names.filter((name) => !stated.includes(name))).toEqual([]);
  expect(stated.filter((name) => !names.includes(name))).toEqual([]);
});

describe.each(['standalone', 'cluster'] as const)('a pipeline to a %s server', (mode) => {
  it.each(Object.keys(STORES))('has the results of single commands in a %s store', (store) => {
    const [piped, single] = [pipelineRig(mode, store, true), pipelineRig(mode, store)];
    const families = [...Object.keys(FAMILIES), ...new Array(4).fill(store === 'indexed' ? 'hash' : 'string')];
    const check = (seed: number) => {
      const pick = picker(seed);
      const family = pick(families);
      const commands = pipelineOf(family, store, pick);
      const withTime = (time: string) =>
        commands.map(({ words }) => words.map((word) => (word === '$t' ? time : word)));
      const expected = withTime(prepare(single, family, store)).map((words) => single.run(words));
      const pipeline = withTime(prepare(piped, family, store));
      piped.cluster.pauseDisks();
      piped.post(...pipeline);
      piped.cluster.advance(pick([0, 3, 30]));
      piped.cluster.resumeDisks();
      const replies = piped.finish();
      const linesOf = (repliesOf) =>
        commands.map(({ name, words }, i) => {
          const shown = words.map((word) => String(word).slice(0, 24)).join(' ');
          return `${shown} -> ${repliesOf(i).map((reply) => comparable(name, reply))}`;
        });
      const lines = [...linesOf((i) => replies.splice(0, expected[i].length)), ...replies, ...stateOf(piped, family)];
      const wanted = [...linesOf((i) => expected[i]), ...stateOf(single, family)];
      const shown = lines.map((line, i) => (line === wanted[i] ? line : `${line}\n    instead of ${wanted[i]}`));
      if (lines.join() !== wanted.join()) throw new Error(`the pipeline differs:\n${shown.join('\n')}`);
    };
    // The twins keep their history from run to run, so a failure cannot be shrunk.
    fc.assert(fc.property(fc.noBias(fc.nat()), check), { numRuns: RUNS, endOnFailure: true });
    if (store in FIGURES) expect(piped.figure(FIGURES[store])).toBeGreaterThan(0);
  });
});

describe('a pipeline at QUORUM across partitions', () => {
  const KEYS = ['a', 'b', 'c', 'd', 'e', 'f', 'g', 'h'].map((name) => `q:${name}`);
  /** Another client keeps writing the same values to these, so reads that include them fail their checks. */
  const HOT = ['hot:1', 'hot:2', 'hot:3', 'hot:4'];
  const WRITE_HOT = HOT.map((key) => `set ${key} 0`);
  const WORDS = {
    $hot: HOT,
    $large: ['x'.repeat(BOUNDS.largeBytes)],
    $declared: ["return redis.call('APPEND', KEYS[1], 's')"],
    $undeclared: ["return redis.call('APPEND', KEYS[1], 'u') + redis.call('APPEND', ARGV[1], 'u')"],
  };
  /** `@` is a key, and `#` a value that no other command writes. */
  const PLAIN = ['get @', 'get @', 'set @ #', 'append @ #', 'mset @ # @ #', 'del @ @', 'mget @ @ $hot $hot'];
  const OTHER = [
    'exists @ @ $hot',
    'rename @ @',
    'msetnx @ # @ #',
    'consistency one mget @ @',
    'consistency one mset @ # @ #',
    'consistency all mget @ $hot $hot',
    'consistency all del @ @',
    'multi ; append @ # ; get @ ; exec',
    'eval $declared 1 @',
    'eval $undeclared 1 @ @',
    'publish news #',
    'dbsize',
    'ping',
  ];
  const LARGE = ['set @ $large', 'mset @ $large @ #', 'multi ; set @ $large ; exec'];
  const lineOf = (value) => JSON.stringify(value).replace(/x{100,}/g, (run) => `x×${run.length}`);
  let rigs;
  beforeAll(() => {
    rigs = [pipelineRig('cluster', 'plain', true), pipelineRig('standalone', 'plain')];
    expect(rigs[0].run('store alter default consistency quorum')).toEqual(['OK']);
  });

  /** Each returns what the other client sends in a given millisecond. */
  const DISTURBANCES = {
    'a second writer': (ms) => (ms < 60 ? WRITE_HOT : []),
    pauses: (ms, pick) => (ms % 20 === 0 && ms < 100 ? [`client pause 12 ${pick(['write', 'all'])}`] : []),
    relocations: (ms, _, run) => (ms === 4 ? [`store alter default ${run % 2 ? 'notogether' : 'together q:'}`] : []),
    'large commands': (ms) => (ms < 20 ? WRITE_HOT : []),
  };

  it.each(Object.keys(DISTURBANCES))('has the results of single commands with %s', (disturbance) => {
    const [piped, single] = rigs;
    const other = piped.connectClient();
    const { fallbacks } = piped.cluster.gateways.get('g1').statistics.transactions;
    const lockedBefore = fallbacks.locked_read;
    const hasLarge = disturbance === 'large commands';
    let run = 0;
    const check = (seed: number) => {
      const pick = picker(seed);
      let values = 0;
      const wordOf = (word) =>
        word === '@' ? pick(KEYS) : word === '#' ? `v${values++}` : pick(WORDS[word] ?? [word]);
      const sources = [PLAIN, PLAIN, PLAIN, pick([PLAIN, OTHER])];
      const commands = Array.from({ length: 40 }, (_, i) =>
        pick(hasLarge && i === 30 ? LARGE : pick(sources)).split(' ; '),
      )
        .flat()
        .map((line) => line.split(' ').map(wordOf));
      commands.push(['mget', ...KEYS]);
      for (const rig of rigs) rig.run('flushall', ...WRITE_HOT);
      const wanted = commands.map((words) => single.run(words)[0]);
      for (let ms = 0, sent = 0; sent < commands.length; ms++) {
        const disturbing = DISTURBANCES[disturbance](ms, pick, run);
        if (disturbing.length > 0) other.post(...disturbing);
        const chunk = commands.slice(sent, (sent += pick([0, 1, 3, 12])));
        if (chunk.length > 0) piped.post(...chunk);
        piped.cluster.advance(1);
      }
      const linesOf = (replies) => replies.map((reply, i) => `${lineOf(commands[i])} -> ${lineOf(reply)}`);
      expect(linesOf(piped.finish())).toEqual(linesOf(wanted));
      const disturbed = other.finish();
      expect(disturbed.filter((reply) => reply !== 'OK')).toEqual([]);
      if (disturbed.length > 0) run++;
    };
    fc.assert(fc.property(fc.noBias(fc.nat()), check), { numRuns: hasLarge ? RUNS / 2 : 2 * RUNS, endOnFailure: true });
    if (disturbance === 'relocations') other.run('store alter default notogether');
    expect(run).toBeGreaterThan(0);
    if (disturbance === 'a second writer') expect(fallbacks.locked_read).toBeGreaterThan(lockedBefore);
  });
});
