import { mock } from 'node:test';
import { waitFor } from '#libs/foundation/kernel';
import { fields } from '../history/undo.support.spec.js';
import { RelocatingCluster } from './relocation.support.spec.js';

const KEYS = Array.from({ length: 20 }, (_, i) => `q:${i}`);
const fill = (client) => client.run(['mset', ...KEYS.flatMap((key) => [key, '1']), 'other', '1']);
const UNCHANGED = /^-ERR the prefixes were not changed/;
const INCREMENT = "for i = 0, 19 do redis.call('incr', 'q:' .. i) end";

const SETUPS = [
  { name: 'three replicas', options: {}, gateway: 'g2' },
  { name: 'one replica', options: { store: { replicas: 1, timestamps: true }, isKept: false }, gateway: 'g2' },
  { name: 'standalone', options: { nodes: 1, isStandalone: true, store: { replicas: 1 } }, gateway: 'g1' },
];

describe.each(SETUPS)('a change of prefixes, $name', ({ options, gateway }) => {
  let cluster, client;
  const login = () => cluster.login('default', { gateway });
  beforeAll(() => {
    cluster = new RelocatingCluster(options);
    client = login();
  });
  beforeEach(() => {
    expect([client.run('flushall'), cluster.alter('notogether'), fill(client)]).toEqual(['OK', 'OK', 'OK']);
  });

  it('keeps values, expiries and consumer groups in both directions', () => {
    const elements = Array.from({ length: 8_000 }, (_, i) => `${i}`.padEnd(60, '.'));
    client.all(
      ['rpush', 'q:list', ...elements],
      'hset q:hash f v',
      'hexpire q:hash 900 fields 1 f',
      'expire q:1 900',
      'setrange q:long 5000000 x',
    );
    client.all('xadd q:s 1-1 f v', 'xgroup create q:s g 0', 'xreadgroup group g c streams q:s >', 'copy q:1 q:1 db 3');
    const state = () =>
      client.all(
        'dbsize',
        ['mget', ...KEYS],
        'pexpiretime q:1',
        'hpexpiretime q:hash fields 1 f',
        'xpending q:s g',
        'getrange q:long -2 -1',
        'select 3',
        'get q:1',
        'dbsize',
        'select 0',
      );
    const total = () => cluster.entryCounts.reduce((a, b) => a + b);
    cluster.advance(100);
    const [before, entries] = [state(), total()];
    for (const words of ['together q:', 'together ', 'together q:l q:1', 'notogether']) {
      expect([cluster.alter(words), state()]).toEqual(['OK', before]);
      expect(client.run('keys *')).toHaveLength(before[0]);
      expect(client.run(['rpush', 'q:list', words])).toBe(elements.push(words));
    }
    cluster.advance(1_500);
    expect(total()).toBe(entries);
    if (options.isKept !== false) for (const node of [...cluster.storage.keys()]) cluster.restart(node);
    expect([state(), client.run('lrange q:list 0 -1')]).toEqual([before, elements]);
  });

  it('holds the moving keys in order, and serves the others', () => {
    const [queued, script, counter] = [login(), login(), login()];
    queued.all('multi', ...KEYS.map((key) => `incr ${key}`));
    const reply = cluster.alterAround('together q:', () => {
      expect(login().run('incr other')).toBe(2);
      expect(login().run('scan 0 count 1000')[1]).toHaveLength(21);
      expect([
        client.call(['exists', ...KEYS], 'incr other'),
        queued.call('exec'),
        script.call(['eval', INCREMENT, '0']),
        counter.call('dbsize'),
      ]).toEqual(['', '', '', '']);
      cluster.advance(2_000);
    });
    cluster.advance(500);
    expect([reply, client.call(), script.reply(), counter.reply()]).toEqual(['OK', ':20\r\n:3\r\n', null, 21]);
    expect(client.run(['mget', ...KEYS])).toEqual(KEYS.map(() => '3'));
  });

  it.each([
    ['notogether', 'together q:'],
    ['together q:', 'notogether'],
  ])('keeps blocked clients from %s to %s', (from, to) => {
    cluster.alter(from);
    client.run('xadd q:s 1-1 f old');
    const waiters = ['blpop q:a q:b 0', 'blmove q:c q:d left left 0', 'xread block 0 streams q:s q:t $ $'].map(
      (command) => {
        const waiter = login();
        waiter.call(command);
        return waiter;
      },
    );
    cluster.alterAround(to, () => client.post('rpush q:b x', 'rpush q:c y', 'xadd q:s 2-1 f new'));
    cluster.advance(300);
    expect(waiters.map((waiter) => waiter.call())).toEqual([
      expect.stringContaining('q:b'),
      '$1\r\ny\r\n',
      expect.stringMatching(/^(?!.*old).*new/s),
    ]);
    client.call();
    expect(client.run('lrange q:d 0 -1')).toEqual(['y']);
  });

  it('refuses a misplaced or misspelled DRYRUN, instead of moving the keys', () => {
    for (const words of ['dryrun r:', 'DRY-RUN', '--dry-run', 'dry_run force', 'force r:'])
      expect(cluster.alter(`together q: ${words}`)).toMatch(/DRYRUN and FORCE come last/);
    expect(fields(client.run('store info default')).together).toEqual([]);
    expect(cluster.alter('together q: together dry-run')).toBe('OK');
  });

  it('refuses a user who may not read all keys, because counts by prefix reveal their names', () => {
    const limited = cluster.login('limited', { rules: '~other +@all' });
    for (const words of ['q: dryrun', 'q:'])
      expect(limited.run(`store alter default together ${words}`)).toMatch(/^-NOPERM/);
    expect(limited.run('store alter default notogether')).toBe('OK');
    expect(cluster.login('reader', { rules: '%R~* +store' }).run('store alter default together q:')).toBe('OK');
  });

  it('changes nothing in a dry run, or beside other options', () => {
    const plan = fields(cluster.alter('together q: dryrun'));
    expect(plan).toMatchObject({ ends_history: 0, needs_force: 0 });
    expect(plan.keys).toBeGreaterThan(10);
    expect(fields(cluster.alter('together together dryrun')).keys).toBe(0);
    for (const words of ['together q: ttl 5', 'ttl 5 dryrun'])
      expect(cluster.alter(words)).toMatch(/without any other option/);
    expect(fields(client.run('store info default')).together).toEqual([]);
  });
});

describe('a change of prefixes under faults', () => {
  function filled(store = {}) {
    const cluster = new RelocatingCluster({ store: { consistency: 'quorum', ...store } });
    const client = cluster.login('default', { gateway: 'g2' });
    fill(client);
    return { cluster, client };
  }

  it.each(['s1', 'g1'])('aborts if %s is lost before the switch', (node) => {
    const { cluster, client } = filled();
    const reply = cluster.alterAround('together q:', () => {
      cluster.cutOff(node, true);
      expect(client.all(['del', ...KEYS.slice(10)], 'dbsize')).toEqual([10, 11]);
      if (node === 's1') expect(client.run('store alter default together q:')).toMatch(/s1 is down/);
      cluster.cutOff(node, false);
      cluster.advance(15_000);
    });
    expect(reply).toMatch(UNCHANGED);
    expect(cluster.entryCounts).toEqual([11, 11, 11]);
    expect([cluster.alter('together q:'), client.run(['exists', ...KEYS])]).toEqual(['OK', 10]);
  });

  it('reports the abort without waiting for a step that needs the lost node', () => {
    const { cluster, client } = filled();
    const { changes } = cluster.gateways.get('g1')['parts'];
    changes.request = (...call) => {
      delete changes.request;
      cluster.cutOff('s1', true);
      changes.request(...call);
    };
    cluster.operator.post('store alter default together q:');
    expect(cluster.operator.reply()).toMatch(/not changed: a member of the cluster has failed/);
    expect(client.run(['exists', ...KEYS])).toBe(20);
    cluster.cutOff('s1', false);
    cluster.advance(15_000);
    expect([cluster.alter('together q:'), client.run('dbsize')]).toEqual(['OK', 21]);
  });

  it('acknowledges no write of a gateway that has missed the switch in an old home', () => {
    const { cluster, client } = filled();
    cluster.controlBusOf('g2').setStatus('disconnected');
    expect(cluster.alter('together q:')).toBe('OK');
    const replies = KEYS.map((key) => client.run(`incr ${key}`));
    expect(replies).toContainEqual(expect.stringMatching(/^-TRYAGAIN/));
    client.post(['eval', INCREMENT, '0']);
    cluster.advance(100);
    cluster.controlBusOf('g2').setStatus('connected');
    expect(client.reply()).toBeNull();
    expect(cluster.operator.run(['mget', ...KEYS])).toEqual(replies.map((reply) => (reply === 2 ? '3' : '2')));
  });

  /** Runs `action` when the keys are copied, and the owners have yet to confirm that. */
  function duringCopy(cluster, action) {
    cluster.network.rule = ({ subject }) => (subject.includes('.sync:') ? 'keep' : 'deliver');
    cluster.operator.post('store alter default together q:');
    cluster.advance(100);
    action();
    cluster.network.release();
    cluster.network.rule = () => 'deliver';
    return cluster.operator.reply();
  }

  it('releases the keys and removes the copies if the only coordinator is lost during the copy', () => {
    const { cluster, client } = filled();
    const reply = duringCopy(cluster, () => cluster.cutOff('c1', true));
    expect(reply).toMatch(/not changed: the coordinators do not answer/);
    expect(client.all(['del', ...KEYS.slice(10)], 'dbsize')).toEqual([10, 11]);
    cluster.advance(1_000);
    expect(cluster.entryCounts).toEqual([11, 11, 11]);
    cluster.cutOff('c1', false);
    cluster.advance(15_000);
    expect([cluster.alter('together q:'), client.run('dbsize')]).toEqual(['OK', 11]);
  });

  it('keeps the keys frozen, and says that the outcome is unknown, once it has asked for the switch', () => {
    const { cluster, client } = filled();
    expect(cluster.alterAround('together q:', () => cluster.cutOff('c1', true))).toMatch(/outcome is unknown/);
    expect(client.call(['exists', ...KEYS])).toBe('');
    cluster.cutOff('c1', false);
    expect(client.reply()).toBe(20);
  });

  it('names the time limit if the copy is slow', () => {
    const { cluster } = filled();
    const { relocations } = cluster.gateways.get('g1')['parts'];
    relocations['confirm'] = () => waitFor(() => undefined);
    expect(cluster.alter('together q:')).toMatch(/not changed: the pause has exceeded its limit of 10000 ms/);
  });

  it('copies the keys that were written between the survey and the pause, without a scan', () => {
    const { cluster, client } = filled();
    const { changes } = cluster.gateways.get('g1')['parts'];
    let begin;
    changes.request = (...call) => ((begin = call), delete changes.request);
    cluster.operator.post('store alter default together q:');
    cluster.advance(100);
    client.all('del q:0', 'rename other q:renamed', 'multi', 'rpush q:a x', 'sadd q:b x', 'exec', 'copy q:1 q:1 db 2');
    const scans = [...cluster.storage.values()].map(({ host }) => mock.method(host.stores.get(0), 'scan').mock);
    const { request } = changes;
    let scanned;
    changes.request = (...call) => {
      if (call[0][0].action === 'switch') scanned = scans.reduce((sum, each) => sum + each.callCount(), 0);
      request.apply(changes, call);
    };
    changes.request(...begin);
    expect([cluster.operator.reply(), scanned]).toEqual(['OK', 0]);
    cluster.advance(1_500);
    expect(client.all('exists q:0 q:renamed q:a q:b', 'dbsize', 'select 2', 'get q:1')).toEqual([3, 22, 'OK', '1']);
  });

  it('evicts nothing for the copies in a full store', () => {
    const { cluster, client } = filled({ memoryLimitBytes: 4 * 2 ** 20 });
    const set = (prefix, count) => Array.from({ length: count }, (_, i) => ['set', `${prefix}${i}`, 'x'.repeat(4_000)]);
    cluster.client().call(...set('other:', 1_000));
    cluster.advance(1_000);
    cluster.client().call(...set('q:', 100));
    cluster.advance(2_000);
    const size = client.run('dbsize');
    expect([size < 1_000, cluster.alter('together q:')]).toEqual([true, 'OK']);
    cluster.advance(8_000);
    expect(client.run('dbsize')).toBeGreaterThanOrEqual(size - 5);
    expect([...cluster.storage.values()].map(({ host }) => host.stores.get(0).copyRoomBytes)).toEqual([0, 0, 0]);
  });

  it('lets no client fill the room for copies in a store without eviction', () => {
    const { cluster, client } = filled({ memoryLimitBytes: 4 * 2 ** 20, policy: 'noeviction' });
    const set = (prefix, count) =>
      cluster.client().call(...Array.from({ length: count }, (_, i) => ['set', `${prefix}${i}`, 'x'.repeat(4_000)]));
    set('q:', 400);
    for (const prefix of 'abc') set(prefix, 400);
    const size = client.run('dbsize');
    expect(cluster.alter('together q:')).toBe('OK');
    cluster.advance(1_000);
    set('later:', 400);
    expect(client.run('dbsize')).toBeLessThan(size + 50);
  });

  it('removes no old copy before all nodes have the switch, so that a recovery can choose either placement', () => {
    const { cluster } = filled();
    const reply = cluster.alterAround('together q:', () =>
      cluster.storage.get('s2').buses[0].setStatus('disconnected'),
    );
    const counts = cluster.entryCounts;
    cluster.advance(1_000);
    expect([reply, cluster.entryCounts]).toEqual(['OK', counts]);
    expect(cluster.storage.get('s2').host['parts'].relocationRequests.copiedAtMs).toBeGreaterThan(0);
    cluster.storage.get('s2').buses[0].setStatus('connected');
    cluster.advance(3_000);
    expect(cluster.entryCounts).toEqual([21, 21, 21]);
  });

  it('needs consent to end a history, and memory on the nodes for the copies', () => {
    const { cluster, client } = filled({ historyMs: 60_000, policy: 'noeviction', memoryLimitBytes: 8 * 2 ** 20 });
    expect(cluster.alter('together q:')).toMatch(/history would end; add FORCE/);
    expect(cluster.alter('together q: force')).toBe('OK');
    for (const key of KEYS) client.run(`setrange ${key} 280000 x`);
    expect(cluster.alter('notogether force')).toBe('OK');
    cluster.advance(1_500);
    for (const { host } of cluster.storage.values()) host.nodeStores.memory['budget'].setLimit(8 * 2 ** 20);
    expect(cluster.alter('together q: force')).toMatch(/do not fit/);
  });
});

it('ends a change of prefixes if its gateway stops before it has joined', () => {
  const cluster = new RelocatingCluster();
  const gateway = cluster.gateways.get('g1');
  gateway.routing.reachable[gateway.routing.nodeIndexOf('g1')] = 0;
  expect(cluster.operator.call('store alter default together q:')).toBe('');
  gateway.stop(() => undefined);
  expect(cluster.operator.reply()).toContain('shutting down');
});
