/** No command lets a confined user see or change another store, even if its rules allow all commands, keys and channels. */
import { ALL_COMMANDS, CommandTable, Permissions, requestOfWords } from '#libs/commands';
import { NO_RIGHTS, withRule } from '#libs/control/cluster';
import { latin1Bytes, sha1Hex } from '#libs/foundation/kernel';
import {
  FAMILIES,
  GENERIC,
  OTHERS,
  PLACEHOLDERS,
  rowsOf,
  SCRIPT_WORDS,
  VARYING,
} from '../pipeline-commands.support.spec.js';
import { pipelineRig } from '../pipeline-rig.support.spec.js';

const RULES = 'store=team ~* &* +@all';
const COMMANDS = ALL_COMMANDS.filter((row) => !('container' in row) && !row.name.endsWith('|help'));
/** A storage command runs in the selected store. These others could reach further. */
const UNBOUND = COMMANDS.filter(({ route, ignoresEntries }) => route === 'gateway' || ignoresEntries === true);

/** The unbound commands that a confined user may run, by the reason why that is safe. */
const REVIEWED = {
  'It concerns only the connection, or its own arguments.': `
    ping echo hello auth quit reset select consistency traceparent explain asking readonly readwrite replconf time lolwut
    multi exec discard unwatch wait waitaof hc.awaitothers hc.awaitreplicas script|debug acl|whoami acl|cat acl|genpass
    client|id client|setname client|getname client|setinfo client|capa client|info client|no-evict client|no-touch
    client|reply client|trackinginfo client|caching client|getredir command command|count command|docs command|info
    command|list command|getkeys command|getkeysandflags module|list store|policies memory|purge memory|malloc-stats`,
  'It uses the selected store.': `
    watch sync migrate unlink-match memory|prefixes restore-to undo history-scan history-forget cluster|keyslot
    eval evalsha eval_ro evalsha_ro fcall fcall_ro ft.create ft.alter ft.dropindex ft.drop ft._list ft.aliasadd
    ft.aliasupdate ft.aliasdel ft.search ft.tagvals ft.info ft.aggregate ft.cursor ft.hybrid`,
  'It declares the stores that it names.': `
    hstats hfilter hget_filter hset_filter hc.storereport store|create store|alter store|drop store|info cluster|repair
    hc.backup|begin hc.backup|position hc.backup|changes hc.backup|fix hc.backup|cutover hc.backup|logs`,
  "It limits itself to the user's store and its clients.": `
    info config|get hotkeys store|list store|advice memory|stats cluster|repairs client|list client|kill client|unblock
    client|tracking script|show cluster|info cluster|health slowlog|get slowlog|len slowlog|reset`,
  'It needs an id or a digest that only the owner knows, or adds a script.':
    'hc.backup|renew hc.backup|end script|load script|exists',
  'Channel rules govern it, and notifications are filtered.': `
    subscribe unsubscribe psubscribe punsubscribe ssubscribe sunsubscribe publish spublish pubsub|channels pubsub|numsub
    pubsub|numpat pubsub|shardchannels pubsub|shardnumsub`,
  'It describes the processes or rights, and nothing of a store.': `
    role lastsave hc.lastcheckpoint acl|dryrun latency|latest latency|history latency|graph latency|doctor
    latency|histogram cluster|slots cluster|shards cluster|ring cluster|nodes cluster|myid cluster|myshardid
    cluster|replicas cluster|slaves cluster|moves cluster|leader cluster|epoch cluster|members`,
};

it('has reviewed every command that a confined user may run outside its store', () => {
  const permissions = Permissions.of(RULES.split(' ').reduce(withRule, NO_RIGHTS), new CommandTable(ALL_COMMANDS))!;
  const allowed = UNBOUND.filter((row) =>
    ['team', '0'].some((word) => {
      const request = requestOfWords([...row.name.split('|'), word].map(latin1Bytes));
      return permissions.denial(row, request, 'team') === undefined;
    }),
  );
  const reviewed = Object.values(REVIEWED).flatMap((names) => names.trim().split(/\s+/));
  expect(allowed.map(({ name }) => name).toSorted()).toEqual(reviewed.toSorted());
});

const SECRET_SCRIPT = 'return"SECRET"';

const TEMPLATES = [
  ...Object.values(FAMILIES).map(({ templates }) => templates),
  GENERIC,
  OTHERS,
  ...Object.values(VARYING),
]
  .flatMap(rowsOf)
  .concat(
    rowsOf({
      'xread xreadgroup': ['streams __changes__:other 0', 'group g c streams __changes__:default >'],
      'xrange xrevrange': ['__changes__:other - +', '__changes__:default + -'],
      psubscribe: ['*'],
      'client|tracking': ['on bcast'],
      'client|kill': ['user default', 'type normal'],
      'config|get': ['*'],
      'acl|setuser': ['ann allstores'],
      info: ['everything'],
      'script|show': [sha1Hex(latin1Bytes(SECRET_SCRIPT))],
      'store|drop': ['team keepusers'],
      'store|alter': [
        'team ttl 0',
        'team together a:',
        'team durable yes',
        'team changes values history 2h',
        'other changes keys',
        'other together a: dryrun',
      ],
      'slowlog|get': ['-1 withdetails'],
      hotkeys: ['store other', 'count 100'],
      replconf: ['capa eof rdb-only 1 ; sync'],
    }),
  );

/** The requests of the command's templates, and some that fill its arguments with the names of stores. */
function linesOf({ name, arity }): string[][][] {
  const words = name.split('|');
  const least = Math.abs(arity) - words.length;
  const filled = (arity < 0 ? [least, least + 1] : [least]).flatMap((count) =>
    ['default', 'other', 'team'].map((word) => `${word} `.repeat(count)),
  );
  const forms = TEMPLATES.filter((row) => row.name === name).flatMap((row) => row.forms);
  const wordOf = (word: string): string =>
    SCRIPT_WORDS[word] ??
    PLACEHOLDERS[word]?.[0] ??
    { '@': 'shared', $k: 'shared', $c: 'flushall', $t: '-1s' }[word] ??
    word;
  return [...new Set([...forms, ...filled])].map((form) =>
    `${words.join(' ')} ${form}`.split(';').map((line) => line.trim().split(' ').map(wordOf)),
  );
}

const STATES = ['its own exists', 'its own is missing', 'a node is down'];

it.each(STATES)('keeps every command away from the other stores if %s', (state) => {
  const hasOwn = state !== 'its own is missing';
  const isNodeDown = state === 'a node is down';
  const rig = pipelineRig(isNodeDown ? 'cluster' : 'standalone', 'history', false, { partitionCount: 4 });
  const { cluster, run, session } = rig;
  const replicas = `replicas ${isNodeDown ? 3 : 1}`;
  run(`store create other history 1h ${replicas}`, `acl setuser ann on >pw ${RULES}`, 'client setname SECRET');
  run('store create SECRET replicas 1', ['eval', "return redis.error_reply('SECRET error')", '0']);
  run(
    'acl setuser SECRET on',
    ['function', 'load', `${SCRIPT_WORDS.$library} -- SECRET`],
    `script load ${SECRET_SCRIPT}`,
  );
  cluster.gateways.get('g1')!['parts'].options.slowLogMicros = 0;
  cluster.advance(2000);
  for (const { host, buses } of cluster.storage.values()) host.notifyKeyspaceEvents('KEA', buses[1]);
  const inOthers = (...lines: string[]) =>
    ['default 0', 'default 1', 'other 0'].flatMap((place) => run(`select ${place}`, ...lines));
  inOthers('set shared SECRET', 'hset SECRET f SECRET', 'ft.create SECRET schema f text');
  const others = () => [
    inOthers('get shared', 'hgetall SECRET', 'dbsize', 'ft._list'),
    run('function list withcode', 'acl list', 'config get *', `script exists ${sha}`),
    cluster.gateways.get('g1')!.routing!.table.stores.filter(({ name }) => name !== 'team'),
  ];
  const [sha] = run(`script load ${SECRET_SCRIPT}`);
  if (isNodeDown) {
    cluster.cutOff('s3', true);
    cluster.advance(20_000);
    expect(run('cluster info')[0]).toContain('hypercache_refused_stores:SECRET');
  }
  const before = others();
  expect(JSON.stringify(before[0]).match(/SECRET/g)).toHaveLength(8);

  for (const reply of run('slowlog get 128', 'hotkeys')) expect(JSON.stringify(reply)).toContain('SECRET');

  const leaks: string[] = [];
  for (const row of COMMANDS) {
    for (const lines of linesOf(row)) {
      const exists = cluster.gateways.get('g1')!.routing!.table.stores.some(({ name }) => name === 'team');
      if (exists !== hasOwn)
        run(exists ? 'store drop team' : `store create team history 1h ${replicas}`, 'acl setuser ann on');
      const ann = cluster.client();
      ann.post('hello 3 auth ann pw', ...lines);
      cluster.advance(row.route === 'gateway' ? 20 : 0);
      // A listener would get this write's notification, invalidation or line of MONITOR.
      if (row.route === 'gateway') run('hset SECRET f SECRET');
      cluster.network.settle();
      const replies = ann.socket.take();
      expect(replies).not.toMatch(/^-WRONGPASS/);
      if (replies.includes('SECRET')) leaks.push(lines.join(' ; '));
      if (row.name === 'slowlog|reset') expect(run('slowlog len')[0]).toBeGreaterThan(10);
      cluster.gateways.get('g1')!.sockets.onClose(ann.session);
    }
  }
  expect(leaks).toEqual([]);
  expect(session.isClosed).toBe(false);
  expect(others()).toEqual(before);
});
