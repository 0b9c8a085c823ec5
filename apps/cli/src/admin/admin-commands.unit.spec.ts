// The admin commands against scripted replies. test/cli/admin-commands.e2e.spec.ts runs them against real servers.
import { ConnectionError, ReplyError } from '#libs/tools/client';
import { readText } from '../../../../test/support/source-tree.js';
import { poll } from './admin-context.js';
import { runDoctor } from './doctor.js';
import { showEvents } from './events.js';
import { showMemory } from './memory.js';
import { drain, failover, undoDrain } from './node-operations.js';
import { showNodes } from './nodes.js';
import { Output } from './output.js';
import { RUNBOOKS } from './runbooks.js';
import { showStatus } from './status.js';
import { showStores } from './stores.js';
import { runTop } from './top.js';

const flat = (fields) => Object.entries(fields).flat();
const refusal = (text) => new ReplyError(text, text);
const WAIT = { waits: true, timeoutMs: 60_000 };

function rig({ isJson = false, terminal = {} } = {}) {
  const storage = (id, primary_of) => ({
    id,
    role: 'storage-node',
    state: 'up',
    zone: '',
    version: '1',
    incarnation: '1',
    partitions: 2,
    primaries: 1,
    primary_of,
    table_version: 5,
    primary_keys: 10,
    used_bytes: 1_024,
    limit_bytes: 2 ** 20,
    stores_limit_bytes: 2 ** 20,
  });
  const other = (id, role) => ({ id, role, state: 'up', zone: '', partitions: 0, primaries: 0 });
  const cluster = {
    members: {
      g1: other('g1', 'gateway'),
      s1: storage('s1', ['0']),
      s2: storage('s2', ['1']),
      c1: other('c1', 'coordinator'),
    },
    ring: {
      'table-version': 5,
      partitions: 2,
      unowned: 0,
      'under-replicated': 0,
      'changing-owners': 0,
      'moves-active': 0,
    },
    info: { copies_wanted: 2, copies_possible: 2 },
    leader: { id: 'c1' },
    store: {
      name: 'default',
      policy: 'noeviction',
      consistency: 'quorum',
      health: 'ok',
      items: 40,
      hits: 1,
      hit_ratio: '0.2500',
      ttl_prefixes: ['a:', 5],
    },
  };
  const replies = {
    'CLUSTER RING': () => flat(cluster.ring),
    'CLUSTER MEMBERS': () => Object.values(cluster.members).map(flat),
    'CLUSTER INFO': () =>
      Object.entries(cluster.info)
        .map(([name, value]) => `hypercache_${name}:${value}\r\n`)
        .join(''),
    'CLUSTER LEADER': () => flat(cluster.leader),
    'INFO keyspace': (more) =>
      '# Keyspace\r\ndb0:keys=15,expires=0\r\ndb3:keys=5,expires=0\r\n' +
      (more === 'stores' ? '\r\n# Stores\r\nstore_other:keys=7,expires=0\r\n' : ''),
    'INFO hypercache': () => `long_scripts:${cluster.longScripts ?? ''}\r\n`,
    HELLO: () => ['server', 'redis'],
    'HC.BACKUP ARCHIVE': () => null,
    'SELECT 0': () => 'OK',
    'SELECT 3': () => 'OK',
    'SELECT other': () => 'OK',
    'EXISTS hypercache:import:0': () => 0,
    'STORE ADVICE': () => [],
    'STORE LIST': () => [flat(cluster.store)],
    'STORE INFO': () => flat(cluster.store),
  };
  const printed = { stdout: '', stderr: '' };
  const stream = (name) => ({ ...terminal, write: (text) => (printed[name] += text) });
  const interrupt = new AbortController();
  const run = async (...words) => {
    const reply = replies[words.slice(0, 2).join(' ')](...words.slice(2));
    if (reply instanceof Error) throw reply;
    return reply;
  };
  const context = {
    gateway: { run },
    output: new Output(stream('stdout'), stream('stderr'), isJson),
    interrupt: interrupt.signal,
  };
  return { cluster, replies, printed, context, interrupt, json: () => JSON.parse(printed.stdout) };
}

describe('doctor', () => {
  const set = (id, fields) => (cluster) => Object.assign(cluster.members[id], fields);
  const info = (fields) => (cluster) => Object.assign(cluster.info, fields);
  const withScript = (fields) => (cluster) => info(fields)(Object.assign(cluster, { longScripts: 's1=spin%20ann' }));

  it('names the prefix to keep together, unless the server refuses to advise', async () => {
    const { replies, context, printed } = rig();
    const command = 'STORE ALTER default TOGETHER bull: TOGETHER shop:';
    const figures = { transactions: 900, crossing_transactions: 1000, keys: 7, bytes: 2048 };
    replies['STORE ADVICE'] = () => [flat({ store: 'default', prefixes: ['shop:'], ...figures, command })];
    expect(await runDoctor(context)).toBe(1);
    expect(printed.stdout).toMatch(new RegExp(`"shop:" together .*KiB in 7 keys.* 90.*\\n.*Run ${command}\\n`));
    replies['STORE ADVICE'] = () => refusal('NOPERM no access');
    expect(await runDoctor(context)).toBe(0);
  });

  it.each([
    [{}, /^Run STORE ALTER default CONSISTENCY quorum, unless ONE is intended.$/],
    [{ replica_staleness_ms: 500 }, /CONSISTENCY quorum.* Replica reads and near filters/],
    [{ filter_near_staleness_ms: 500 }, /CONSISTENCY quorum.* Replica reads and near filters/],
  ])('gives a store at ONE the command to change that, and does not fail: %j', async (fields, action) => {
    const { cluster, context, json } = rig({ isJson: true });
    Object.assign(cluster.store, { consistency: 'one', ...fields });
    expect(await runDoctor(context)).toBe(0);
    expect(json().findings).toMatchObject([{ code: 'store-at-one', action: expect.stringMatching(action) }]);
  });

  it.each([
    [{ policy: 'sieve' }, 900, ['STORE ALTER default POLICY noeviction']],
    [{ policy: 'session', idle_ttl_ms: 5 }, 900, ['STORE ALTER default POLICY noeviction IDLE 0']],
    [{ policy: 'lru', gathered: ['rq:'] }, 0, ['STORE ALTER default POLICY noeviction']],
    [{ policy: 'sieve' }, 0, []],
    [{ policy: 'sieve' }, 'TIMEOUT', []],
    [{ policy: 'noeviction', gathered: ['rq:'] }, 900, []],
  ])(
    'says how a job queue is kept in a store with %j, whose bytes under bull: are %s',
    async (fields, bytes, commands) => {
      const { cluster, replies, context, json } = rig({ isJson: true });
      Object.assign(cluster.store, fields);
      replies['SELECT default'] = () => 'OK';
      replies['MEMORY PREFIXES'] = (_, prefix) =>
        typeof bytes === 'string' ? refusal(bytes) : flat({ bytes: prefix === 'bull:' ? bytes : 1 });
      expect(await runDoctor(context)).toBe(0);
      expect(json().findings.map(({ action }) => /STORE ALTER[^,]*/.exec(action)?.[0])).toEqual(commands);
    },
  );

  it('says that a full node refuses writes', async () => {
    const { cluster, context, json } = rig({ isJson: true });
    cluster.members.s1.used_bytes = 2 ** 20;
    await runDoctor(context);
    expect(json().findings).toMatchObject([{ code: 'node-memory-full', problem: expect.stringContaining('refuse') }]);
  });

  it.each([
    [880_000, 940_000, []],
    [600_000, 940_000, ['archive-behind']],
    [0, 940_000, ['archive-behind']],
    [790_000, 800_000, ['archiver-dead']],
  ])('judges an archive that reaches %i and was reported at %i', async (restorable_ms, reported_at_ms, codes) => {
    const { replies, context, json } = rig({ isJson: true });
    replies['HC.BACKUP ARCHIVE'] = () =>
      flat({ restorable_ms, interval_ms: 60_000, reported_at_ms, now_ms: 1_000_000 });
    expect(await runDoctor(context)).toBe(codes.length);
    expect(json().findings.map(({ code }) => code)).toEqual(codes);
  });

  it('judges each destination of an archive', async () => {
    const { replies, context, json } = rig({ isJson: true });
    const good = { restorable_ms: 880_000, interval_ms: 60_000, reported_at_ms: 940_000, now_ms: 1_000_000 };
    const faults = {
      a: { cleanup_failures: 2 },
      b: { restorable_ms: 0 },
      c: { reported_at_ms: 1 },
      d: { cleanup_failures: 3 },
      e: { held_losses: 1 },
    };
    const destinations = Object.entries(faults).map(([destination, fault]) => flat({ destination, ...good, ...fault }));
    replies['HC.BACKUP ARCHIVE'] = () => [...flat(good), 'destinations', destinations];
    expect(await runDoctor(context)).toBe(1);
    expect(json().findings).toMatchObject([
      { code: 'archive-behind', problem: expect.stringContaining('archive b ') },
      { code: 'archiver-dead', action: expect.stringContaining('OFF "c"') },
      { code: 'archive-cleanup-failing' },
      { code: 'archive-holds-loss' },
    ]);
  });

  it.each([
    [300, []],
    [20_000, [{ code: 'keys-held', action: expect.stringContaining('g2') }]],
  ])('judges a change of prefixes that has taken %i ms', async (ageMs, findings) => {
    const { replies, context, json } = rig({ isJson: true });
    const store = replies['STORE INFO']();
    replies['STORE INFO'] = () => [...store, ...flat({ relocation_ms: ageMs, relocation_gateway: 'g2' })];
    await runDoctor(context);
    expect(json().findings).toMatchObject(findings);
  });

  it.each([
    ['a small prefix', { together: ['bull:'] }, 100, []],
    [
      'a prefix that nears the limit',
      { together: ['bull:', 'x:'] },
      350,
      Array(2).fill(['warning', /35.0% of what/, /default TOGETHER \w+: DRYRUN/]),
    ],
    ['a gathered one', { together: ['q:'], gathered: ['q:'] }, 350, [['warning', /"q:"/, /NOTOGETHER q: DRYRUN/]]],
    ['a store that is all together on all nodes', { together: [''] }, 0, []],
    [
      'such a store after a node has joined',
      { together: [''], nodes: 4 },
      0,
      [['warning', /only 3 of the 4/, /NOTOGETHER DRYRUN/]],
    ],
  ])('judges %s', async (_, fields, bytes, expected) => {
    const { replies, context, json } = rig({ isJson: true });
    const store = {
      name: 'default',
      policy: 'noeviction',
      health: 'ok',
      nodes: 3,
      replicas: 3,
      used_bytes: 1_200,
      limit_bytes: 3_000,
      ...fields,
    };
    Object.assign(replies, {
      'STORE INFO': () => flat(store),
      'SELECT default': () => 'OK',
      'MEMORY PREFIXES': () => flat({ bytes }),
    });
    await runDoctor(context);
    expect(json().findings).toMatchObject(
      expected.map(([severity, problem, action]) => ({
        severity,
        problem: expect.stringMatching(problem),
        action: expect.stringMatching(action),
      })),
    );
  });

  it('tells an unfinished import from a running one, in the databases that the user may read', async () => {
    const { replies, context, json } = rig({ isJson: true });
    replies['SELECT 0'] = () => refusal('NOPERM no access');
    replies['EXISTS hypercache:import:0'] = () => 1;
    replies['CLIENT LIST'] = (_, name) => (name === 'hypercache-import:default:3' ? 'id=1' : '');
    expect(await runDoctor(context)).toBe(1);
    expect(json().findings).toMatchObject([
      { code: 'import-unfinished', problem: expect.stringMatching(/store other.*1,700 years late/) },
      { code: 'import-running', severity: 'notice' },
    ]);
  });

  it.each([
    [[], 0, () => undefined],
    [[], 0, set('s1', { state: 'left', partitions: 0 })],
    [[], 0, set('g1', { state: 'left' })],
    [['storage-node-down'], 1, set('s1', { state: 'left' })],
    [
      ['node-flapping'],
      1,
      (cluster) => [set('s1', { state: 'down' })(cluster), info({ held_back_ms: 's1=900' })(cluster)],
    ],
    [['gateway-down'], 1, set('g1', { state: 'down' })],
    [
      ['no-quorum', 'coordinator-down'],
      1,
      (cluster) => [set('c1', { state: 'suspect' })(cluster), (cluster.leader = {})],
    ],
    [
      ['gateway-isolated'],
      1,
      (cluster) => [['c1', 's1', 's2'].map((id) => set(id, { state: 'suspect' })(cluster)), (cluster.leader = {})],
    ],
    [['data-unavailable'], 1, info({ refused_stores: 'default' })],
    [['nats-slow'], 1, (cluster) => ['g1', 's1'].map((id) => set(id, { slow_nats_server: 'n1:4222' })(cluster))],
    [['coordinator-disk-hung'], 1, set('c1', { raft_write_wait_ms: 4_000 })],
    [[], 0, set('c1', { raft_write_wait_ms: 50 })],
    [['disk-space-low'], 1, set('s2', { disk_free_bytes: 1e9, disk_capacity_bytes: 1e10, disk_full: 0 })],
    [['disk-full'], 1, set('c1', { disk_free_bytes: 0, disk_capacity_bytes: 1e10, disk_full: 1 })],
    [
      ['log-unwritable', 'checkpoint-failed', 'rdb-file-stale', 'clock-skew'],
      1,
      set('s2', { log_unwritable: 1, checkpoint_failed: 1, has_rdb_file: 1, clock_error_ms: -900 }),
    ],
    [
      ['node-slow', 'replica-lagging', 'members-absent'],
      1,
      info({ slow_nodes: 's1', lagging_replicas: 's2', absent_members: 1 }),
    ],
    [['stores-lost'], 1, (cluster) => ['s1', 's2'].map((id) => set(id, { knows_lost_stores: 1 })(cluster))],
    [['sync-overdue'], 1, set('s1', { sync_overdue: 1 })],
    [['node-demoted'], 1, info({ slow_nodes: 's1', sick_nodes: 's1=slow-disk', demoted_nodes: 's1' })],
    [['node-slow'], 1, info({ sick_nodes: 's1=slow-disk', demotion_obstacles: 's1=unreplicated' })],
    [['node-overworked'], 0, info({ sick_nodes: 's1=slow-processor', demotion_obstacles: 's1=load' })],
    [['node-busy', 'node-busy'], 0, info({ busy_nodes: 's1=sort,s2=script' })],
    [['long-script'], 1, withScript({ slow_nodes: 's1', lagging_replicas: 's1' })],
    [['node-slow', 'long-script'], 1, withScript({ sick_nodes: 's1=slow-disk' })],
    [['under-replicated'], 1, (cluster) => (cluster.ring['under-replicated'] = 2)],
    [
      ['store-full', 'requests-failing'],
      1,
      (cluster) => Object.assign(cluster.store, { health: 'full', statistics_error: 'TIMEOUT' }),
    ],
    [
      ['node-memory-full', 'node-draining', 'mixed-versions', 'persistence-off'],
      0,
      set('s1', { used_bytes: 2 ** 20, state: 'draining', version: '2', persistent: 0 }),
    ],
    [
      ['durable-store-not-persisted', 'persistence-off'],
      1,
      (cluster) => {
        cluster.store.durable = 1;
        set('s1', { persistent: 0 })(cluster);
        set('s2', { persistent: 0, partitions: 0 })(cluster);
      },
    ],
    [['rebalancing-stopped'], 0, info({ rebalance_stopped: 1 })],
    [['rebalancing'], 0, (cluster) => (cluster.ring['moves-active'] = 1)],
  ])('finds %j and exits with %d', async (codes, exitCode, change) => {
    const { cluster, context, json } = rig({ isJson: true });
    change(cluster);
    expect(await runDoctor(context)).toBe(exitCode);
    expect(json().findings.map(({ code }) => code)).toEqual(codes);
  });

  it.each([
    [refusal('WRONGPASS invalid'), 'login-failed', 4],
    [refusal('NOPERM no'), 'not-permitted', 4],
    [refusal('CLUSTERDOWN no table'), 'gateway-not-ready', 1],
    [new ConnectionError('self-signed certificate'), 'tls-failed', 3],
    [new ConnectionError('ECONNREFUSED'), 'gateway-unreachable', 3],
  ])('explains failure %#', async (error, code, exitCode) => {
    const { replies, context, json } = rig({ isJson: true });
    replies['STORE LIST'] = () => error;
    expect([await runDoctor(context), json().findings[0].code]).toEqual([exitCode, code]);
  });

  it.each([
    ['nats_bypasses_login:0\r\noverridden_users:\r\n', 0, /No problems/],
    ['default_bypasses_rules:1\r\n', 0, /limited rights protect nothing/],
    ['nats_bypasses_login:1\r\n', 1, /NATS does not/],
    [
      'overridden_users:a%2Cb=password+rules,c=state\r\n',
      1,
      /SETUSER a,b resetpass >PASSWORD .* RULES.*SETUSER c off/s,
    ],
    [refusal('NOPERM no'), 0, /No problems/],
  ])('judges access by the INFO reply %j', async (reply, exitCode, text) => {
    const { replies, context, printed } = rig();
    replies['INFO hypercache'] = () => reply;
    expect([await runDoctor(context), printed.stdout]).toEqual([exitCode, expect.stringMatching(text)]);
  });

  it.each(Object.values(RUNBOOKS))('refers to the existing section $path', ({ name, path }) => {
    expect(readText(path.split('#')[0])).toContain(`## ${name}\n`);
  });
});

describe('status, nodes and stores', () => {
  it('print tables, with text from the server escaped', async () => {
    const { cluster, context, printed } = rig();
    cluster.members.s2.state = 'down';
    cluster.members.s1.zone = 'a\u001b[2J';
    cluster.info.refused_stores = 'x\u009b';
    expect([await showStatus(context), await showNodes(context), await showStores(context)]).toEqual([1, 0, 0]);
    expect(printed.stdout).toMatch(
      /^Health +critical\n.*Storage nodes +1 of 2 up\n.*Keys +20\nMemory +2.0KiB of 2.0MiB, summed over 2 nodes on 1 host\n/s,
    );
    expect(printed.stdout).toMatch(/^c1 +coordinator\* .*\ns1 +storage-node +up +- +a\\u001b\[2J /m);
    expect(printed.stderr).toContain('The key count may be partial');
    expect(printed.stdout).toMatch(/^default .* 20 .* 25.0% /m);
    expect(printed.stdout.replaceAll('\n', '')).not.toMatch(/\p{Cc}/u);
  });

  it('give the limits of the stores, if those are below the limits of the nodes', async () => {
    const { cluster, context, printed } = rig();
    for (const host of ['s1', 's2']) Object.assign(cluster.members[host], { host, stores_limit_bytes: 4_096 });
    await showStatus(context);
    expect(printed.stdout).toMatch(/^Memory +2.0KiB of 8.0KiB, summed over 2 nodes on 2 hosts$/m);
  });

  it.each([
    [8 * 2 ** 20, '8.0MiB'],
    [0, '-'],
  ])("give a store's limit of %d bytes per node beside the total", async (bytes, text) => {
    const { cluster, context, printed } = rig();
    Object.assign(cluster.store, { memory_limit_bytes: bytes, limit_bytes: 24 * 2 ** 20 });
    await showStores(context);
    const [titles, cells] = printed.stdout.split('\n').map((line) => line.split(/ {2,}/));
    expect(['TOTAL LIMIT', 'LIMIT PER NODE'].map((title) => cells[titles.indexOf(title)])).toEqual(['24.0MiB', text]);
  });

  it('give numbers and maps in JSON, and fail without statistics', async () => {
    const { cluster, context, json } = rig({ isJson: true });
    cluster.store.statistics_error = 'TIMEOUT';
    expect(await showStores(context)).toBe(1);
    expect(json().stores).toMatchObject([{ hit_ratio: 0.25, ttl_prefixes: { 'a:': 5 } }]);
  });

  it('refuse a server before release 0.8.0', async () => {
    const { cluster, replies, context, json } = rig({ isJson: true });
    for (const member of Object.values(cluster.members)) member.version = '0.7.0';
    expect([await runDoctor(context), json().findings[0].code]).toEqual([3, 'server-too-old']);
    await expect(showStatus(context)).rejects.toThrow('runs HyperCache 0.7.0, and this command needs HyperCache 0.8.0');
    for (const member of Object.values(cluster.members)) member.version = '0.10.0';
    expect(await showNodes(context)).toBe(0);
    replies['CLUSTER MEMBERS'] = () => refusal("ERR unknown subcommand 'MEMBERS'");
    await expect(showNodes(context)).rejects.toThrow('is not HyperCache 0.8.0 or later');
  });
});

describe('memory', () => {
  const OPTIONS = { store: 'other', prefix: 'a:', separator: ':', database: undefined, count: 2 };
  const figures = (bytes, keys, sampled_keys) => ({
    bytes,
    disk_bytes: 0,
    keys,
    sampled_keys,
    no_expiry_share: '0.25',
  });
  const report = flat({
    ...figures(4 * 2 ** 20, 1_000, 100),
    prefixes: [
      flat({ prefix: 'a:\u001b:', database: 0, ...figures(2 * 2 ** 20, 900, 90), types: ['hash', 800, 'set', 100] }),
      flat({ prefix: 'a:', database: 3, ...figures(2 ** 20, 1, 1), types: ['string', 1] }),
    ],
    large_key_count: 1,
    large_keys: [flat({ key: 'a:big', database: 3, type: 'string', bytes: 2 ** 20, disk_bytes: 0 })],
  });

  it('prints the prefixes, the size of the sample and the large keys', async () => {
    const { replies, context, printed } = rig();
    replies['MEMORY PREFIXES'] = (...words) => (words.join(' ') === 'PREFIX a: SEPARATOR : COUNT 2' ? report : []);
    expect(await showMemory(context, OPTIONS)).toBe(0);
    expect(printed.stdout.replaceAll(/ +/g, ' ').split('\n')).toEqual([
      'Store other, prefix "a:": 4.0MiB in 1000 keys without replicas, estimated from 100 (10.0%)',
      '',
      'PREFIX DB MEMORY SHARE KEYS NO EXPIRY TYPES',
      'a:\\u001b: 0 2.0MiB 50.0% ~900 25.0% hash, set',
      '(no further prefix) 3 1.0MiB 25.0% 1 25.0% string',
      'Other prefixes take 1.0MiB (25.0%).',
      '',
      '1 key of at least 1 MiB:',
      'KEY DB MEMORY TYPE',
      'a:big 3 1.0MiB string',
      '',
    ]);
  });

  it('does not call an estimated collection measured', async () => {
    const { replies, context, printed } = rig();
    replies['MEMORY PREFIXES'] = () =>
      flat({ ...figures(2 ** 30, 1, 1), estimated_collections: 1, prefixes: [], large_key_count: 0, large_keys: [] });
    await showMemory(context, OPTIONS);
    expect(printed.stdout).toContain('in 1 key without replicas, 1 large collection estimated\n');
  });

  it('gives numbers and maps in JSON', async () => {
    const { replies, context, json } = rig({ isJson: true });
    replies['MEMORY PREFIXES'] = () => report;
    await showMemory(context, OPTIONS);
    expect(json()).toMatchObject({ store: 'other', no_expiry_share: 0.25, prefixes: [{ types: { set: 100 } }, {}] });
  });
});

describe('doctor and top for a confined user', () => {
  function teamRig(options?) {
    const made = rig(options);
    const { cluster, replies } = made;
    Object.assign(cluster.store, { name: 'shop', replicas: 2, misses: 0, sets: 0, deletes: 0, evicted: 0 });
    replies['HELLO'] = () => ['store', 'shop'];
    replies['CLUSTER HEALTH'] = replies['CLUSTER INFO'];
    // A request for anything else fails the test.
    for (const name of ['INFO', 'MEMBERS', 'RING', 'LEADER']) delete replies[`CLUSTER ${name}`];
    delete replies['HC.BACKUP ARCHIVE'];
    return made;
  }

  it.each([
    [{}, {}, 0, []],
    [{ health: 'full' }, {}, 1, ['store-full']],
    [{ consistency: 'one' }, {}, 0, ['store-at-one']],
    [{ history_warning: 'the retention is short' }, {}, 1, ['history-retention-doubtful']],
    [{}, { refused_stores: 'shop' }, 1, ['data-unavailable']],
    [{}, { copies_possible: 1 }, 1, ['under-replicated']],
    [{}, { partitions_under_replicated: 1 }, 1, ['under-replicated']],
    [{}, { copies_wanted: 5, partitions_under_replicated: 1 }, 0, []],
    [{}, { health: 'degraded' }, 0, ['cluster-degraded']],
    [{ health: 'full' }, { busy_nodes: 's1=script' }, 0, ['node-busy']],
  ])('judges a store with %j in a cluster with %j', async (store, info, exitCode, codes) => {
    const { cluster, context, json } = teamRig({ isJson: true });
    Object.assign(cluster.store, store);
    Object.assign(cluster.info, info);
    expect(await runDoctor(context)).toBe(exitCode);
    expect(json().findings.map(({ code }) => code)).toEqual(codes);
    for (const { code, action } of json().findings)
      expect(action.includes('operator')).toBe(code !== 'history-retention-doubtful');
  });

  it('reports that the store does not exist', async () => {
    const { replies, context, json } = teamRig({ isJson: true });
    replies['STORE LIST'] = () => [];
    expect(await runDoctor(context)).toBe(1);
    expect(json().findings).toMatchObject([{ code: 'store-missing' }]);
  });

  it('shows the rates of the store, and none across a reset of its counters', async () => {
    const { cluster, replies, context, printed } = teamRig();
    const counters = [
      { hits: 10, misses: 10 },
      { hits: 13, misses: 11 },
      { hits: 0, misses: 0 },
    ];
    replies['STORE INFO'] = () =>
      flat({ ...cluster.store, used_bytes: 1_024, limit_bytes: 2_048, ...counters.shift() });
    replies['HOTKEYS COUNT'] = () => [flat({ key: 'cart:1' })];
    expect(await runTop(context, { intervalMs: 1, maxFrames: 2 })).toBe(0);
    expect(printed.stdout).toMatch(
      /store shop {2}reads and writes\/s [\d.]+ {2}hits 75.0%\nkeys 20 {2}memory 1.0KiB of 2.0KiB/,
    );
    expect(printed.stdout).toMatch(/cart:1.*reads and writes\/s - {2}hits -/s);
  });
});

describe('top', () => {
  it('shows the rates of the last interval, and redraws within the size of a terminal', async () => {
    const { cluster, replies, context, printed } = rig({ terminal: { isTTY: true, columns: 70, rows: 14 } });
    const histograms = [
      [8, 1_000],
      [8, 1_001, 2_048, 1_100],
    ];
    replies['LATENCY HISTOGRAM'] = () => flat({ get: flat({ histogram_usec: histograms.shift() }) });
    replies['HOTKEYS COUNT'] = () => {
      const { hits = 0, misses = 0 } = cluster.members.s1;
      Object.assign(cluster.members.s1, { hits: hits + 3, misses: misses + 1 });
      return [flat({ key: 'k'.repeat(200) }), flat({ key: 'beyond the last row' })];
    };
    Object.assign(cluster.members.s1, { hits: 0, misses: 500 });
    expect(await runTop(context, { intervalMs: 1, maxFrames: 1 })).toBe(0);
    const lines = printed.stdout.split('\u001b[K\n');
    expect(lines[1]).toMatch(/p50 2.0ms {2}p99 2.0ms {2}hits 75.0%$/);
    expect([lines.length, lines[0].startsWith('\u001b[H'), lines.at(-1)]).toEqual([14, true, '\u001b[J']);
    expect(Math.max(...lines.map(({ length }) => length))).toBeLessThan(70);
  });
});

describe('events', () => {
  it('follows without repeating an event, and reports a gap', async () => {
    const { replies, context, printed, interrupt } = rig();
    const pages = [
      [1, 9, [4]],
      [12, 14, [12]],
      [12, 14, [14]],
      [1, 3, []],
    ] as const;
    const asked: string[] = [];
    replies['CLUSTER EVENTS'] = (_, since) => {
      const [first_index, last_index, indexes] = pages[asked.push(since) - 1];
      if (asked.length === pages.length) interrupt.abort();
      const events = indexes.map((index) => flat({ index, time_ms: 0, name: 'Changed', fields: ['text', 'a b'] }));
      return flat({ first_index, last_index, events });
    };
    expect(await showEvents(context, { since: undefined, count: 1, types: undefined, follows: true })).toBe(0);
    expect(asked).toEqual(['0', '5', '13', '15']);
    expect(printed.stdout).toBe(
      [4, 12, 14].map((index) => `1970-01-01T00:00:00.000Z ${index} Changed text="a b"\n`).join(''),
    );
    expect(printed.stderr).toBe('Events 5 to 11 are no longer retained.\n');
  });
});

describe('status during a rebalance', () => {
  const moving = { 'moves-active': 32, 'moves-pending': 96, 'rebalance-done-percent': 50 };

  it('adds a line with the share that is done', async () => {
    const { cluster, context, printed } = rig();
    await showStatus(context);
    expect(printed.stdout).not.toContain('Rebalance');
    Object.assign(cluster.ring, moving);
    expect(await showStatus(context)).toBe(0);
    expect(printed.stdout).toContain(', 32 moving\nRebalance      50 % done\n');
  });

  it.each([
    [moving, 50],
    [{}, null],
  ])('has the share in JSON', async (ring, percent) => {
    const { cluster, context, json } = rig({ isJson: true });
    Object.assign(cluster.ring, ring);
    await showStatus(context);
    expect(json().rebalance_done_percent).toBe(percent);
  });
});

describe('polling', () => {
  it('retries a transient failure up to its limit, and no other failure', async () => {
    const { context, printed } = rig();
    const failing = (error) => () => Promise.reject(error);
    await expect(
      poll(context, { intervalMs: 1, outageLimitMs: 5 }, failing(new ConnectionError('gone'))),
    ).rejects.toThrow('gone');
    await expect(poll(context, { intervalMs: 1, outageLimitMs: Infinity }, failing(refusal('NOPERM')))).rejects.toThrow(
      'NOPERM',
    );
    expect(printed.stderr).toBe('gone; retrying\n');
  });
});

describe('drain and failover', () => {
  function changing(command, change) {
    const bench = rig();
    bench.replies[command] = () => void change(bench.cluster.members, bench.cluster);
    return bench;
  }
  const drained = { state: 'draining', partitions: 0, primaries: 0 };

  it('finish once the node owns nothing', async () => {
    const { context, printed } = changing('CLUSTER DRAIN', ({ s1 }) => Object.assign(s1, drained));
    expect(await drain(context, 's1', WAIT)).toBe(0);
    expect(printed).toEqual({
      stdout: 's1 is drained and can be stopped.\n',
      stderr: expect.stringContaining('only 1 storage node'),
    });
  });

  it('warn of too few remaining nodes also while those are suspected', async () => {
    const { context, cluster, printed } = changing('CLUSTER DRAIN', () => undefined);
    cluster.members.s2.state = 'suspect';
    await drain(context, 's1', { ...WAIT, waits: false });
    expect(printed.stderr).toContain('only 1 storage node will remain');
  });

  it.each([
    ['2 of 2 partitions left', ({ s1 }) => (s1.state = 'draining')],
    [
      'left on s1; rebalance 0 % done',
      ({ s1 }, { ring }) => [(s1.state = 'draining'), (ring['rebalance-done-percent'] = 0)],
    ],
    ['new primaries', ({ s1 }, { ring }) => [Object.assign(s1, drained), (ring['changing-owners'] = 1)]],
    ['new primaries', ({ s1, s2 }) => [Object.assign(s1, drained), (s2.unserved_partitions = 1)]],
    ['new primaries', ({ s1 }, { ring }) => [Object.assign(s1, drained), ring['table-version']++]],
  ])('time out while waiting for %s', async (text, change) => {
    const waiting = drain(changing('CLUSTER DRAIN', change).context, 's1', { waits: true, timeoutMs: 0 });
    await expect(waiting).rejects.toMatchObject({ kind: 'timeout', message: expect.stringContaining(text) });
  });

  it('fail if the node stops early, and return at once with --no-wait', async () => {
    const { context } = changing('CLUSTER DRAIN', ({ s1 }) => (s1.state = 'down'));
    await expect(drain(context, 's1', WAIT)).rejects.toThrow('s1 stopped with 2 partitions left');
    expect(await undoDrain(context, 's1', { ...WAIT, waits: false })).toBe(0);
  });

  it('move primaries, and never take an unknown node for a partition', async () => {
    const { context, printed } = changing('CLUSTER FAILOVER', ({ s1, s2 }) => {
      Object.assign(s1, { primaries: 0, primary_of: [] });
      Object.assign(s2, { primaries: 2, primary_of: ['0', '1'] });
    });
    await expect(failover(context, { node: '0' }, WAIT)).rejects.toThrow(
      'there is no storage node "0"; there are s1, s2',
    );
    await failover(context, { partition: 0, to: undefined }, WAIT);
    await failover(context, { node: 's1' }, WAIT);
    expect(printed.stdout).toMatch(/^s2 is the primary of partition 0.\ns1 is no longer a primary/);
  });
});
