// What a gateway shows to programs that were configured for another Redis.
import { Cluster } from './whole-stack.support.spec.js';

function clientOf(options) {
  const cluster = new Cluster({ nodes: 1, partitionCount: 4 });
  cluster.addGateway('shown', options);
  cluster.advance(2_000);
  return cluster.client('shown');
}

it.each([
  ['cluster', 'standalone'],
  ['standalone', 'cluster'],
])('in the mode %s, all commands can show the mode %s', (mode, redisMode) => {
  const { call } = clientOf({ mode, redisMode });
  const isCluster = redisMode === 'cluster';
  expect(call('info')).toMatch(
    new RegExp(`redis_mode:${redisMode}[^]*connected_slaves:0[^]*cluster_enabled:${Number(isCluster)}`),
  );
  expect(call('hello')).toContain(redisMode);
  expect(call('config get cluster-enabled')).toContain(isCluster ? 'yes' : 'no');
  for (const each of ['info', 'myid', 'nodes', 'slots', 'shards'])
    expect(call(`cluster ${each}`).includes('support disabled')).toBe(!isCluster);
  expect(call('cluster health')).toContain(mode === 'cluster' ? 'cluster_state:ok' : 'support disabled');
  expect(call('wait 0 0')).toBe(':0\r\n');
});

describe('the mode that a gateway reports', () => {
  const modesOf = (call) => [
    /redis_mode:(\w+)/.exec(call('info server'))?.[1],
    /cluster_enabled:1/.test(call('info')) ? 'cluster' : 'standalone',
    /mode\r\n\$\d+\r\n(\w+)/.exec(call('hello'))?.[1],
    /redis_mode:(\w+)/.exec(call(['eval', "return redis.call('info', 'server')", '0']))?.[1],
  ];

  it.each(['3', 'web'])('is standalone while %s is selected', (selected) => {
    const { call } = clientOf({});
    expect(call('store create web', `select ${selected}`)).toBe('+OK\r\n+OK\r\n');
    expect(modesOf(call)).toEqual(new Array(4).fill('standalone'));
    expect(call('cluster info')).toContain('cluster_state:ok');
    expect(call('info', 'select 0')).toContain('cluster_enabled:0');
    expect(modesOf(call)).toEqual(new Array(4).fill('cluster'));
  });

  it.each([
    ['standalone', {}],
    ['cluster', { redisMode: 'cluster' }],
    ['cluster', { storageNodeId: 's1' }],
  ])('is %s for a confined user with the options %j', (mode, options) => {
    const cluster = new Cluster({ nodes: 1, partitionCount: 4 });
    cluster.addGateway('g1');
    cluster.addGateway('shown', options);
    cluster.advance(2_000);
    cluster.client().call('store create web');
    cluster.client().call('acl setuser ann on >pw store=web ~* +@all');
    cluster.advance(200);
    const { call } = cluster.client('shown');
    expect(call('hello 2 auth ann pw')).toContain(mode);
    expect(modesOf(call)).toEqual(new Array(4).fill(mode));
    expect(call('cluster nodes').includes('support disabled')).toBe(mode === 'standalone');
    expect(call('cluster slots', 'cluster shards', 'cluster info')).not.toContain('support disabled');
  });

  it('is standalone after the SELECT of a promised database', () => {
    expect(clientOf({ promisedDatabases: 64 }).call('select 20', 'info cluster')).toContain('cluster_enabled:0');
  });

  it('is always cluster at a cluster port', () => {
    const { call } = clientOf({ storageNodeId: 's1' });
    expect(call('select 3', 'info cluster')).toMatch(/^\+OK[^]*cluster_enabled:1/);
  });
});

describe('a promised database that does not exist', () => {
  const MISSING = /^-ERR DB index is out of range: database 20 .*CONFIG GET databases/;

  it.each(['select 0', 'select default', 'reset'])('keeps its client from all data until %s', (way) => {
    const { call } = clientOf({ promisedDatabases: 64 });
    call('set k kept');
    for (const line of [
      'select 20',
      'set k lost',
      'get k',
      'flushdb',
      'scan 0',
      'eval return 0',
      'watch k',
      'consistency one del k',
      'ft.search i *',
    ])
      expect(call(line)).toMatch(MISSING);
    expect([call('ping'), call('publish c m')]).toEqual(['+PONG\r\n', ':0\r\n']);
    expect(call('multi', 'del k', 'exec')).toContain('EXECABORT');
    call(way);
    expect(call('get k')).toContain('kept');
  });

  it('fails the transaction that selects it', () => {
    const { call } = clientOf({ promisedDatabases: 64 });
    expect(call('multi', 'select 20', 'set k v', 'exec', 'select 0', 'exists k')).toMatch(/EXECABORT[^]*:0\r\n$/);
  });

  it.each([undefined, 20])('is not one beyond the promise of %s', (promisedDatabases) => {
    expect(clientOf({ promisedDatabases }).call('select 20', 'set k v')).toBe(
      '-ERR DB index is out of range\r\n+OK\r\n',
    );
  });
});
