// Queues whose prefixes the cluster gathers by itself.
import { GATEWAY_DEFAULTS } from '../context/options.js';
import { fields } from '../history/undo.support.spec.js';
import { RelocatingCluster } from './relocation.support.spec.js';

const enqueue = (name) => ['multi', `incr ${name}id`, `sadd ${name}names x`, `lpush ${name}wait job`, 'exec'];

function rig(options = {}) {
  const cluster = new RelocatingCluster(options);
  for (const gateway of cluster.gateways.values()) gateway.tune({ gathersQueues: GATEWAY_DEFAULTS.gathersQueues });
  const clients = [cluster.client('g1'), cluster.client('g2')];
  const info = () => fields(cluster.operator.run('store info default'));
  /** Sends the commands four times a second through each gateway, three times in a row. */
  const work = (seconds, commands) => {
    for (let step = 0; step < 4 * seconds; step++) {
      for (const client of clients) client.post(...commands, ...commands, ...commands);
      cluster.advance(250);
    }
    expect(clients.map(({ socket }) => socket.take()).join('')).not.toMatch(/^-/m);
  };
  const advice = () => cluster.operator.run('store advice').map((each) => fields(each).not_automatic);
  return { cluster, info, work, advice };
}

it('gathers a queue and then its siblings, apart from the prefixes of the operator', () => {
  const { cluster, info, work } = rig();
  expect(cluster.alter('together own:')).toBe('OK');
  cluster.advance(10_000);
  work(4, enqueue('shop:mail:'));
  expect(info()).toMatchObject({ together: ['own:', 'shop:mail:'], gathered: ['shop:mail:'], together_changes: 2 });
  expect(info().gathered_reason).toMatch(/^shop:mail: \d+ transactions/);
  expect(cluster.operator.run('llen shop:mail:wait')).toBe(96);
  const limited = cluster.login('limited', { rules: '~own:* +@all' });
  expect(String(limited.all('store info default', 'store list'))).not.toContain('shop');

  expect([cluster.alter('together own:'), cluster.alter('together own: ttl 900'), info().together_changes]).toEqual([
    'OK',
    'OK',
    2,
  ]);
  cluster.advance(10_000);
  work(4, enqueue('shop:pdf:'));
  expect([cluster.alter('notogether'), info().together]).toEqual(['OK', ['shop:']]);

  expect(cluster.alter('notogether shop:')).toBe('OK');
  cluster.advance(10_000);
  work(4, enqueue('shop:pdf:'));
  expect(info()).toMatchObject({ together: [], never_gathered: ['shop:'] });
});

it('leaves a gathered prefix to the operator who names it, and lets no change overwrite another', () => {
  const { cluster, info, work } = rig();
  work(4, enqueue('shop:'));
  expect([cluster.alter('together shop:'), info().gathered, info().together_changes]).toEqual(['OK', undefined, 1]);
  const other = cluster.login('default', { gateway: 'g2' });
  cluster.advance(1_000);
  other.post('store alter default notogether a:');
  cluster.operator.post('store alter default notogether b:');
  expect([other.reply(), cluster.operator.reply(), info().never_gathered]).toEqual(['OK', 'OK', ['a:', 'b:']]);
});

it('leaves a queue in a store with a history to the operator, so that deleted jobs can be restored', () => {
  const { cluster, info, work, advice } = rig({ store: { historyMs: 3_600_000 } });
  cluster.operator.run('set shop:job:1 data');
  const before = cluster.mark();
  cluster.operator.run('del shop:job:1');
  work(4, Array(4).fill(enqueue('shop:')).flat());
  expect([info().together, advice()]).toEqual([[], ['it would end the history of those keys, which needs FORCE']]);
  expect(cluster.operator.undo(`from ${before} match shop:job:*`)).toMatchObject({ set: 1, skipped: 0 });
  const { command } = fields(cluster.operator.run('store advice')[0]);
  expect(cluster.operator.all(command, `${command} FORCE`)).toEqual([expect.stringMatching(/history would end/), 'OK']);
});

it('waits for a backup and a restore', () => {
  const { cluster, info, work, advice } = rig();
  const tool = cluster.login('default', { gateway: 'g2' });
  const [cut] = tool.run('hc.backup begin');
  work(4, Array(4).fill(enqueue('shop:')).flat());
  expect(advice()).toEqual(['a backup is running']);
  tool.all(`hc.backup end ${cut}`, 'client setname hypercache-restore');
  expect([advice(), info().together]).toEqual([['a restore or an undo is running'], []]);
  tool.run('client setname done');
  work(4, enqueue('shop:'));
  expect(info().together).toEqual(['shop:']);
});

it('aborts after one second, and then waits longer before each further try', () => {
  const { cluster, info, work } = rig();
  const tries = new Set<number>();
  const ages = [0];
  cluster.network.rule = ({ subject, payload }) =>
    subject.includes('sync') && /\d$/.test(Buffer.from(payload).toString()) ? 'drop' : 'deliver';
  const gateway = cluster.gateways.get('g1');
  cluster.network.time.every(50, () => {
    const { ageMs } = gateway['parts'].relocations;
    if (ageMs > 0) tries.add(gateway.routing.table.stores[0].placement.pending.id);
    ages.push(ageMs);
  });
  for (let i = 0; i < 9; i++) {
    work(3, enqueue('shop:'));
    cluster.advance(4_000);
  }
  expect([tries.size, info().together]).toEqual([2, []]);
  expect(Math.max(...ages)).toBeLessThanOrEqual(1_100);
});

it('gathers Celery, but no sliding window, indexed cache or session', () => {
  const { info, work } = rig();
  const pairs = [
    ['zadd unacked_index 1 t', 'hset unacked t x'],
    ['zrem unacked_index t', 'hdel unacked t'],
    ['zremrangebyscore limit:window 0 1', 'zadd limit:window 2 x', 'incr limit:count', 'incr limit:total'],
    ['set cache:page x', 'zadd cache:index 1 page', 'set cache:body x'],
    ['rpush sess:Zk2x9QpL:log x', 'set sess:Zk2x9QpL:data x', 'set sess:Zk2x9QpL:lock x'],
  ];
  work(
    4,
    pairs.flatMap((commands) => ['multi', ...commands, 'exec']),
  );
  expect(info().together).toEqual(['unacked']);
});

it('can be turned off', () => {
  const { cluster, work, advice } = rig();
  for (const gateway of cluster.gateways.values()) gateway.tune({ gathersQueues: false });
  work(4, Array(4).fill(enqueue('shop:')).flat());
  expect(advice()).toEqual(['cluster.gather_queues is off']);
});
