// Pipelines whose commands wait, one for each way to wait. The property test covers all commands.
import { SHARED_SCRIPTS } from '../../../../test/support/shared-scripts.js';
import { mock } from 'node:test';
import { pipelineRig } from './pipeline-rig.support.spec.js';
import { shaOf } from './scripts/script-rig.support.spec.js';
import { formed, manyKeys } from './whole-stack.support.spec.js';

afterEach(() => mock.restoreAll());

describe.each(['standalone', 'cluster'] as const)('a pipeline to a %s server', (mode) => {
  it.each(['', 'consistency quorum '])('runs nothing during %sRESTORE-TO', (wrapper) => {
    const { cluster, run } = pipelineRig(mode, 'history', true);
    run('set k old');
    cluster.advance(20);
    const time = Math.floor(cluster.network.time.wallMs());
    cluster.advance(20);
    const [, , read] = run('set k bad', `${wrapper}restore-to ${time} match k`, 'get k', 'set k new');
    expect([read, ...run('get k')]).toEqual(['old', 'new']);
  });

  it('finds a write in the history at once', () => {
    const { run } = pipelineRig(mode, 'history', true);
    run('set k v1');
    expect(run('set k v2', 'getat k -0s')[1]).toBe('v2');
    expect(run('set k v3', 'history k count 1')[1].flat()).toContain('v3');
    expect(run('set k v4', 'multi', 'getat k -0s', 'exec')[3]).toEqual(['v4']);
  });

  it.each([
    ['getat $k -0s', (value) => value],
    ['history $k count 1', (rows) => rows[0][rows[0].indexOf('value') + 1]],
    ['history-scan 0 match $k count 100', (page) => (page[1].length === 2 ? 'new' : 'old')],
  ])('finds a transaction across partitions in the history at once, with %s', (read, valueIn) => {
    const { cluster, run } = pipelineRig(mode, 'history', true);
    for (const key of manyKeys(6)) {
      run(`set ${key} old`);
      cluster.advance(20);
      const replies = run('multi', 'set other new', `set ${key} new`, 'exec', read.replace('$k', key));
      expect(valueIn(replies[4])).toBe('new');
    }
  });

  it('lets many clients read the history of a thousand keys each', () => {
    const { cluster, run, connectClient } = pipelineRig(mode, 'history');
    const keys = manyKeys(1_000);
    run(...keys.map((key) => `set ${key} ${key}`));
    const clients = Array.from({ length: mode === 'standalone' ? 6 : 1 }, connectClient);
    const shares = clients.map((_, i) => [...keys.slice(100 * i), ...keys.slice(0, 100 * i)]);
    cluster.pauseDisks();
    clients.forEach(({ post }, i) => post(...shares[i].map((key) => `getat ${key} -0s`)));
    cluster.advance(10);
    cluster.resumeDisks();
    expect(clients.map(({ finish }) => finish())).toEqual(shares);
  });

  it('scans before it deletes', () => {
    const { run } = pipelineRig(mode, 'plain', true);
    const keys = manyKeys(30);
    run(...keys.map((key) => `set ${key} v`));
    const [[cursor, found], deleted] = run('scan 0 match key:* count 10000', ['del', ...keys]);
    expect([cursor, found.toSorted(), deleted]).toEqual(['0', keys.toSorted(), 30]);
  });

  it('keeps a write behind a script that waits for the disk and does not declare its key', () => {
    const { cluster, run, post, finish, fill } = pipelineRig(mode, 'tiered');
    run(['set', '{t}cold', 'c'.repeat(30_000)]);
    fill();
    cluster.pauseDisks();
    post(['eval', "redis.call('get', KEYS[1]) redis.call('set', '{t}w', 'first')", '1', '{t}cold'], 'set {t}w second');
    cluster.advance(10);
    cluster.resumeDisks();
    expect([...finish(), ...run('get {t}w')]).toEqual([null, 'OK', 'second']);
  });

  it('publishes after an earlier write whose reply is suppressed', () => {
    const { cluster, post, finish } = pipelineRig(mode, 'plain');
    const subscriber = cluster.client();
    subscriber.call('subscribe changed');
    cluster.pauseDisks();
    post('client reply skip', 'set k v', 'publish changed k');
    cluster.advance(10);
    expect(subscriber.socket.take()).toBe('');
    cluster.resumeDisks();
    expect(finish()).toEqual([1]);
    expect(subscriber.socket.take()).toContain('changed');
  });

  it('runs to its end after the client has gone, up to a command that blocks', () => {
    const { cluster, run } = pipelineRig(mode, 'plain', true);
    const { session, post } = cluster.client();
    post('set a 1', 'time', 'set b 2', 'dbsize', 'set c 3', 'time', 'blpop list 0', 'set d 4');
    cluster.gateways.get('g1').sockets.onClose(session);
    cluster.advance(500);
    expect(session.isClosed).toBe(true);
    expect(run('mget a b c d', 'rpush list x', 'llen list')).toEqual([['1', '2', '3', null], 1, 1]);
  });

  it("keeps a script's message behind an earlier PUBLISH", () => {
    const { cluster, run } = pipelineRig(mode, 'plain', true);
    const subscriber = cluster.client();
    subscriber.call('subscribe c');
    cluster.advance(100);
    const [sha] = run(['script', 'load', "redis.call('set', KEYS[1], 1) redis.call('publish', 'c', 'second')"]);
    for (const key of manyKeys(8)) {
      run(`set ${key} v`, 'publish c first', `evalsha ${sha} 1 ${key}:other`);
      cluster.advance(50);
      expect(subscriber.socket.take()).toMatch(/first[^]*second/);
    }
  });

  it('continues behind a blocking read of a change feed, but not behind any other', () => {
    const { cluster, run, post, finish, connectClient } = pipelineRig(mode, 'plain', true);
    run('store alter default changes keys');
    post('xread block 0 streams __changes__:default $', 'dbsize', 'info keyspace', 'rename a b');
    cluster.advance(500);
    post('set k v');
    expect(JSON.stringify(finish()[0])).toContain('"key","k"');
    post('xread streams __changes__:default 0', 'set later v');
    expect(JSON.stringify(finish())).not.toContain('later');
    expect(connectClient().run('get later')).toEqual(['v']);
  });
});

it('keeps a write behind a script that its old primary did not know', () => {
  const compiled = new Set();
  const storageScripts = {
    run: (run, ...rest) => {
      if (!compiled.has(run.code.sha)) compiled.add(shaOf(Buffer.from(run.code.source).toString('latin1')));
      return SHARED_SCRIPTS.run(run, ...rest);
    },
  };
  const cluster = formed({ storageScripts });
  cluster.addGateway('g2');
  cluster.advance(2000);
  const { call, post, socket } = cluster.client();
  const script = "return redis.call('set', KEYS[1], 'script')";
  call(['script', 'load', script]);
  const routing = () => cluster.gateways.get('g1').routing;
  const partition = routing().partitionOf(0, Buffer.from('k'), 0, 1);
  const primary = routing().servingOf[partition];
  cluster.network.rule = ({ subject }) => (subject.includes('.re.g1.') ? 'keep' : 'deliver');
  call(['evalsha', shaOf(script), '1', 'k']);
  expect(cluster.network.kept).toHaveLength(1);
  cluster.client('g2').post(`cluster failover ${partition}`);
  for (let ms = 0; ms < 1_000 && [primary, -1].includes(routing().servingOf[partition]); ms += 10) cluster.advance(10);
  expect(routing().servingOf[partition]).not.toBe(primary);
  cluster.advance(200);
  post('set k plain');
  cluster.network.release();
  cluster.advance(1_000);
  expect([socket.take(), call('get k')]).toEqual(['+OK\r\n+OK\r\n', '$5\r\nplain\r\n']);
});

it('runs a script that was wrongly taken as confined, and overlaps it no more', () => {
  mock.method(SHARED_SCRIPTS, 'callsOf', () => []);
  const { run } = pipelineRig('cluster', 'plain', true);
  const [sha] = run(['script', 'load', "return redis.call('append', 'other', redis.call('append', KEYS[1], 'a'))"]);
  const call = ['evalsha', sha, '1', 'k'];
  expect(run(call, 'append k b')).toEqual([1, 2]);
  expect(run(call, 'append other !', 'get other')).toEqual([2, 3, '13!']);
});

it('resumes after a wait although many replies are queued behind a blocking read of a change feed', () => {
  const cluster = formed();
  cluster.addGateway('g2', { maxPipelinedCommands: 16 });
  cluster.advance(2000);
  const { call, socket } = cluster.client('g2');
  call('store alter default changes keys');
  call('xread block 0 streams __changes__:default $');
  cluster.advance(500);
  call(...new Array(10).fill('exists n'), 'time', 'set k v');
  cluster.advance(1_000);
  expect(socket.take()).toMatch(/\+OK\r\n$/);
});

it('asks for the statistics of several stores at once', () => {
  const cluster = formed();
  const { post, session } = cluster.client();
  cluster.network.rule = ({ subject }) => (subject.includes('.re.g1.') ? 'drop' : 'deliver');
  post(...new Array(6).fill('store info default'));
  cluster.advance(4_000);
  expect([session.totalCommands, session.unanswered]).toEqual([6, 0]);
});

it('waits for free slots instead of refusing commands that need several nodes', () => {
  const cluster = formed();
  cluster.addGateway('g2', { maxInFlightOperations: 64 });
  cluster.advance(2000);
  const replies = cluster.client('g2').call(...new Array(100).fill(['exists', ...manyKeys(20)]));
  expect(replies).toBe(':0\r\n'.repeat(100));
});
