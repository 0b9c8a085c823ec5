import { ALL_COMMANDS } from './all-commands.js';
import { decoded } from './testing/decoded.js';
import type { Plain } from './testing/decoded.js';
import { GatewayBench } from './testing/gateway-bench.js';
import { describeBesideRedis, RealRedis } from '../../../test/support/real-redis.js';
import { NUMKEYS_ROWS } from './testing/numkeys-rows.support.spec.js';
import { wordsOf } from './testing/request-text.js';

/** Compares COMMAND INFO, COMMAND DOCS and the replies of gateway commands with Redis 7.0. */
/** Added or extended after 7.0. */
const UNKNOWN_TO_REDIS = new Set(['zrank', 'zrevrank', 'client|setinfo', 'client|no-touch']);
const KNOWN = ALL_COMMANDS.filter((row) => row.since !== 'hypercache' && !UNKNOWN_TO_REDIS.has(row.name)).filter(
  ({ since }) => !/^(7\.[24]|8\.|9\.)/.test(since),
);
/** The tips of these commands differ. Redis's tips let a proxy split MSETNX, and HyperCache's do not. */
const OTHER_TIPS = new Set(['msetnx']);
/** Arguments that the reference shows by other names, or that Redis 7.0 documents without one. */
const OTHER_ARGUMENTS = new Set([
  'geosearch',
  'geosearchstore',
  'hscan',
  'migrate',
  'client|kill',
  'client|list',
  'command|getkeys',
  'command|getkeysandflags',
]);

/** Options that are newer than Redis 7.0, by command. WITHTYPE is from Upstash, and WITHDETAILS is our own. */
const NEWER_OPTIONS = {
  zinter: ['count'],
  zinterstore: ['count'],
  zunion: ['count'],
  zunionstore: ['count'],
  zscan: ['noscores'],
  scan: ['withtype'],
  select: ['store'],
  'slowlog|get': ['withdetails'],
  set: ['ifeq-value', 'ifne-value', 'ifdeq-digest', 'ifdne-digest'],
  xadd: ['condition', 'idmp'],
  xtrim: ['condition'],
  xreadgroup: ['min-idle-time'],
};

/** COMMAND INFO's row with its sets sorted and without its subcommands. */
function infoRow(row: Plain, withTips: boolean): Plain {
  const [name, arity, flags, first, last, step, categories, tips, keySpecs] = row as Plain[];
  const specs = (keySpecs as Plain[]).map((spec) => {
    const fields = new Map((spec as Plain[]).map((pair) => pair as [string, Plain]));
    return [[...(fields.get('flags') as string[])].toSorted(), fields.get('begin_search')!, fields.get('find_keys')!];
  });
  const sorted = [...(flags as string[])].toSorted();
  return [
    name,
    arity,
    sorted,
    first,
    last,
    step,
    categories,
    withTips ? [...(tips as string[])].toSorted() : [],
    specs,
  ];
}

/** Returns the name, type and nested arguments of each argument, without versions and descriptions. */
function argumentShapes(docs: Plain, newerOptions: string[] = []): Plain {
  const fields = new Map((docs as Plain[]).map((pair) => pair as [string, Plain]));
  const shape = (list: Plain | undefined): Plain =>
    ((list ?? []) as Plain[]).flatMap((argument) => {
      const parts = new Map((argument as Plain[]).map((pair) => pair as [string, Plain]));
      const kept = ['name', 'type', 'key_spec_index', 'token', 'flags'].map((field) => parts.get(field) ?? null);
      return newerOptions.includes(parts.get('name')) ? [] : [[...kept, shape(parts.get('arguments'))]];
    });
  return [
    fields.get('since')!,
    fields.get('group')!,
    fields.get('deprecated_since') ?? null,
    shape(fields.get('arguments')),
  ];
}

describeBesideRedis('metadata compared with redis-server 7.0', () => {
  let redis: RealRedis;
  const bench = new GatewayBench();
  beforeAll(async () => {
    redis = await RealRedis.start();
    await redis.run([['HELLO', '3']]);
    bench.session.protocol = 3;
  });
  afterAll(() => redis.stop());

  it.each(KNOWN.map((row) => row.name))('COMMAND INFO %s', async (name) => {
    const [theirs] = await redis.run([['COMMAND', 'INFO', name]]);
    const isStorage = bench.table.byName(name)!.route !== 'gateway' && !OTHER_TIPS.has(name);
    const [ourRow] = decoded(bench.run(`COMMAND INFO ${name}`)) as Plain[];
    const [theirRow] = decoded(theirs) as Plain[][];
    // Since Redis 7.2, scripts may call blocking commands and WAIT.
    const flags = theirRow[2] as string[];
    if (flags.includes('blocking') || name === 'wait') theirRow[2] = flags.filter((flag) => flag !== 'noscript');
    // SELECT also takes a store.
    if (name === 'select') theirRow[1] = -2;
    expect(infoRow(ourRow, isStorage)).toEqual(infoRow(theirRow, isStorage));
  });

  it.each(['get', 'mset', 'rename', 'client|id', 'xack'])(
    'returns the same bytes for COMMAND INFO %s',
    async (name) => {
      const [theirs] = await redis.run([['COMMAND', 'INFO', name]]);
      expect(bench.run(`COMMAND INFO ${name}`)).toBe(theirs);
    },
  );

  it.each(NUMKEYS_ROWS.map((row) => row.name))('the key positions and specifications of %s', async (name) => {
    const [theirs] = await redis.run([['COMMAND', 'INFO', name]]);
    const keyFields = (reply: string): Plain => {
      const row = infoRow((decoded(reply) as Plain[])[0], false) as Plain[];
      return [...row.slice(3, 6), row[8]];
    };
    expect(keyFields(bench.run(`COMMAND INFO ${name}`))).toEqual(keyFields(theirs));
  });

  it.each(
    ['0', '1', '2', '3', '-1', 'x'].flatMap((numkeys) => [
      `zunionstore out ${numkeys} a b`,
      `lmpop ${numkeys} a b`,
      `eval script ${numkeys} a b`,
    ]),
  )('COMMAND GETKEYS %s', async (line) => {
    const [theirs] = await redis.run([wordsOf(`COMMAND GETKEYS ${line}`)]);
    expect(bench.run(`COMMAND GETKEYS ${line}`)).toBe(theirs);
  });

  it.each(KNOWN.map((row) => row.name))('COMMAND DOCS %s', async (name) => {
    const [theirs] = await redis.run([['COMMAND', 'DOCS', name]]);
    const [[ourName, ourDocs]] = decoded(bench.run(`COMMAND DOCS ${name}`)) as [string, Plain][];
    const [[theirName, theirDocs]] = decoded(theirs) as [string, Plain][];
    expect(ourName).toBe(theirName);
    if (OTHER_ARGUMENTS.has(name)) return;
    expect(argumentShapes(ourDocs, NEWER_OPTIONS[name])).toEqual(argumentShapes(theirDocs));
  });

  it.each([
    'PING',
    'PING x',
    'PING a b',
    'ECHO "a b"',
    'ECHO',
    'SELECT 3',
    'SELECT 16',
    'SELECT -1',
    'SELECT 99999999999',
    'AUTH foo',
    'AUTH a b',
    'AUTH a b c',
    'HELLO 4',
    'HELLO x',
    'HELLO 3 foo',
    'HELLO 3 auth a',
    'HELLO 3 setname "a b"',
    'HELLO 3 setname',
    'HELLO 3 auth x y',
    'CLIENT',
    'CLIENT nosuch',
    'CLIENT ID x',
    'CLIENT SETNAME "a b"',
    'CLIENT SETNAME me',
    'CLIENT GETNAME',
    'CLIENT SETNAME ""',
    'CLIENT GETNAME',
    'CLIENT KILL 1.2.3.4:5',
    'CLIENT KILL ID 0',
    'CLIENT KILL ID x',
    'CLIENT KILL ID 99999',
    'CLIENT KILL foo bar',
    'CLIENT KILL ID 9 ADDR',
    'CLIENT KILL TYPE foo',
    'CLIENT KILL TYPE pubsub',
    'CLIENT KILL TYPE normal SKIPME x',
    'CLIENT LIST TYPE foo',
    'CLIENT LIST TYPE pubsub',
    'CLIENT LIST ID x',
    'CLIENT LIST ID',
    'CLIENT LIST x',
    'CLIENT LIST ID 99999',
    'CLIENT REPLY x',
    'CLIENT PAUSE x',
    'CLIENT PAUSE -1',
    'CLIENT PAUSE x x',
    'CLIENT PAUSE 1 write x',
    'CLIENT PAUSE 0 write',
    'CLIENT UNPAUSE',
    'ROLE',
    'CLIENT REPLY ON',
    'CLIENT NO-EVICT x',
    'CLIENT NO-EVICT on',
    'COMMAND nosuch',
    'COMMAND GETKEYS get',
    'COMMAND GETKEYS foo a',
    'COMMAND GETKEYS ping a',
    'COMMAND GETKEYS get a b',
    'COMMAND GETKEYS mset a b c d',
    'COMMAND GETKEYS copy a b',
    'COMMAND GETKEYS xread count 1 streams a b 0 0',
    'COMMAND GETKEYS xread streams streams 0',
    'COMMAND GETKEYS xread streams a b 0',
    'COMMAND GETKEYS xread count 1 block 2',
    'COMMAND GETKEYS xreadgroup group streams streams streams a >',
    'COMMAND GETKEYS xrange a - +',
    'COMMAND GETKEYS xack a g 1-1',
    'COMMAND GETKEYS xgroup create a g 0',
    'COMMAND LIST x',
    'COMMAND GETKEYSANDFLAGS set a b',
    'COMMAND GETKEYSANDFLAGS set a b get',
    'COMMAND GETKEYSANDFLAGS lmove a b left left',
    'COMMAND GETKEYSANDFLAGS zunionstore out 2 a b',
    'COMMAND GETKEYSANDFLAGS bitfield a get u1 0',
    'COMMAND GETKEYSANDFLAGS ping a',
    'COMMAND LIST FILTERBY x y',
    'COMMAND LIST FILTERBY MODULE x',
    'COMMAND INFO nosuch',
    'COMMAND DOCS nosuch',
    'INFO nosuch',
    'CONFIG',
    'CONFIG GET',
    'CONFIG GET nosuch',
    'CONFIG GET maxclients',
    'CONFIG SET a',
    'CONFIG SET nosuch 1',
    'CONFIG SET maxclients 1 x',
    'CONFIG SET maxclients 1 maxclients 2',
    'CONFIG REWRITE',
    'CONFIG RESETSTAT',
    'CLUSTER INFO',
    'CLUSTER',
    'TIME x',
    'SLOWLOG GET -2',
    'SLOWLOG GET x',
    'SLOWLOG get 1 2',
    'SLOWLOG LEN 1',
    'BGSAVE x',
    'BGSAVE schedule x',
    'BGREWRITEAOF x',
    'LASTSAVE x',
    'WAIT 1',
    'WAIT x 1',
    'WAIT 99999999999999999999 1',
    'WAIT 1 x',
    'WAIT 1 99999999999999999999',
    'WAIT 1 -1',
    'WAIT 0 0',
    'WAIT -1 0',
    'WAIT 1 20',
    'nosuch',
    'nosuch a "b c" d',
    'QUERY "a\\r\\nb" \\0',
  ])('returns the same reply to %s', async (line) => {
    const [theirs] = await redis.run([wordsOf(line)]);
    expect(bench.run(line)).toBe(theirs);
  });
});
