/** The figures that a confined user sees are those of its store and its clients. */
import { ALL_COMMANDS } from '#libs/commands';
import { standalone } from '../standalone.support.spec.js';
import { formed } from '../whole-stack.support.spec.js';

const DEPLOYMENTS = {
  standalone: () => standalone().cluster,
  cluster: () => formed({ nodes: 2, partitionCount: 4, isKept: true }),
};
const KEYS = Array.from({ length: 8 }, (_, i) => `k${i}`);
const IN_SCRIPT = ['eval', "return redis.call('info', 'everything')", '0'];

const fieldsOf = (info: string): Record<string, string> =>
  Object.fromEntries([...info.matchAll(/^([\w|.-]+):(.*)/gm)].map(([, field, value]) => [field, value]));

function setUp(deployment: string, ownStore = 'idle') {
  const cluster = DEPLOYMENTS[deployment]();
  const admin = cluster.client();
  const change = (...lines: string[]): void => {
    for (const line of lines) {
      admin.post(line);
      cluster.advance(200);
      expect(admin.socket.take()).toBe('+OK\r\n');
    }
  };
  change('store create idle', 'store create busy maxmemory 1mb policy lru');
  change(`acl setuser ann on >pw store=${ownStore} ~* &* +@all`, 'acl setuser bob on >pw store=busy ~* &* +@all');
  const logIn = (user: string) => {
    const client = cluster.client();
    expect(client.call(`auth ${user} pw`)).toBe('+OK\r\n');
    return client;
  };
  return { cluster, admin, change, logIn };
}

function work(logIn: ReturnType<typeof setUp>['logIn']): void {
  const { call } = logIn('bob');
  for (let i = 0; i < 48; i++) call(['set', `large${i}`, 'x'.repeat(40_000)]);
  call('set k v', 'get k', 'get missing', 'incr k', 'get', 'select default', 'set short v px 100', 'watch k');
  call(['eval', 'return 1', '0'], 'hello 3', 'client tracking on', 'get k');
  logIn('bob').call('subscribe news', 'psubscribe n*', 'ssubscribe shard');
  logIn('bob').post('blpop queue 0');
}

describe.each(Object.keys(DEPLOYMENTS))('INFO for a confined user (%s)', (deployment) => {
  it.each(['idle', 'default'])('has no field that another team changes, in the store %s', (store) => {
    const [quiet, busy] = [false, true].map((isBusy) => {
      const { cluster, admin, logIn } = setUp(deployment, store);
      const ann = logIn('ann');
      ann.call('set own v', 'get own');
      cluster.advance(3000);
      if (isBusy) work(logIn);
      cluster.advance(1500);
      const replies = [ann.call('info everything'), ann.call(IN_SCRIPT)];
      expect(ann.call('latency histogram')).toBe('*0\r\n');
      return { own: replies.map(fieldsOf), all: fieldsOf(admin.call('info everything')) };
    });
    // The rates cover the user's own INFO, in a window whose length depends on when the gateway has woken up.
    const small = (limit: number) => ({ asymmetricMatch: (rate: string) => Number(rate) <= limit });
    const rates = { instantaneous_ops_per_sec: small(2), instantaneous_input_kbps: small(0.1) };
    const output = [small(0), small(2)];
    expect(busy.own).toEqual(quiet.own.map((own, i) => ({ ...own, ...rates, instantaneous_output_kbps: output[i] })));
    expect(busy.own).toMatchObject(new Array(2).fill({ keyspace_hits: '1', connected_clients: '1' }));
    expect(busy.all['storage_memory_used']).not.toBe(quiet.all['storage_memory_used']);
    const changed = Object.keys(busy.own[0]).filter((field) => busy.all[field] !== quiet.all[field]);
    expect(changed).toEqual(
      expect.arrayContaining(
        `connected_clients blocked_clients tracking_clients pubsub_clients watching_clients total_connections_received
        total_commands_processed instantaneous_ops_per_sec total_net_input_bytes total_net_output_bytes expired_keys
        evicted_keys keyspace_hits keyspace_misses pubsub_channels pubsub_patterns pubsubshard_channels
        total_error_replies cmdstat_get`.split(/\s+/),
      ),
    );
  });

  it('counts its own work, until the statistics are reset', () => {
    const { cluster, admin, logIn } = setUp(deployment);
    const bob = logIn('bob');
    cluster.advance(1000);
    work(logIn);
    cluster.advance(1500);
    const own = fieldsOf(bob.call('info everything'));
    const all = fieldsOf(admin.call('info everything'));
    const same =
      `blocked_clients tracking_clients pubsub_clients watching_clients expired_keys evicted_keys keyspace_hits
      keyspace_misses pubsub_channels pubsub_patterns pubsubshard_channels total_error_replies`.split(/\s+/);
    for (const field of same) expect([field, own[field], Number(own[field]) > 0]).toEqual([field, all[field], true]);
    expect(own).toMatchObject({
      connected_clients: '4',
      total_connections_received: '4',
      total_commands_processed: '63',
    });
    expect(own['cmdstat_get']).toMatch(/^calls=3,.*rejected_calls=1,failed_calls=0$/);
    expect(own['cmdstat_incr']).toMatch(/^calls=1,.*rejected_calls=0,failed_calls=1$/);
    expect(Number(own['total_net_input_bytes'])).toBeGreaterThan(48 * 40_000);
    expect(Number(own['total_net_output_bytes'])).toBeGreaterThan(48 * 5);
    expect(Number(own['instantaneous_ops_per_sec'])).toBeGreaterThan(10);
    admin.call('config resetstat');
    expect(fieldsOf(bob.call(IN_SCRIPT))).toMatchObject({ evicted_keys: '0', total_commands_processed: '1' });
  });
});

it('gives a confined user the calls, errors and times of its commands, whichever way they take', () => {
  const { cluster, admin, logIn } = setUp('cluster');
  const ann = logIn('ann');
  const lines = [
    ['get k0', 'get k0', 'get k0'],
    [`mset ${KEYS.join(' v ')} v`, `mget ${KEYS.join(' ')}`, `sunion ${KEYS.join(' ')}`],
    ['scan 0 count 100', 'dbsize', 'blpop k0 1', 'incr k0'],
    ['multi', 'lpush k0 v', 'exec'],
    [['eval', "return redis.call('nothing')", '0']],
  ];
  for (const pipeline of lines) {
    ann.post(...pipeline);
    cluster.advance(100);
  }
  ann.socket.take();
  const [own, all] = [ann, admin].map(({ call }) => fieldsOf(call('info commandstats')));
  for (const name of 'get mset mget sunion scan dbsize blpop incr multi lpush exec eval'.split(' '))
    expect([name, own[`cmdstat_${name}`]]).toEqual([name, all[`cmdstat_${name}`] ?? 'calls']);
});

it('shows a missing store as empty, and counts its clients under a shared label', () => {
  const { cluster, change, logIn } = setUp('standalone');
  const { traffic } = cluster.gateways.get('g1').statistics;
  const get = ALL_COMMANDS.find(({ name }) => name === 'get')!.id;
  const ann = logIn('ann');
  ann.call('get k');
  expect(Object.fromEntries(traffic.connections())).toMatchObject({ idle: 1 });
  change('store drop idle keepusers');
  expect([...traffic.connections().keys()]).toEqual(['', '(other)']);
  ann.call('get k');
  expect(traffic.totals('errors').get('(other)')[get]).toBe(1);
  expect(fieldsOf(ann.call('info everything'))).toMatchObject({ keyspace_misses: '0', total_commands_processed: '0' });
});
