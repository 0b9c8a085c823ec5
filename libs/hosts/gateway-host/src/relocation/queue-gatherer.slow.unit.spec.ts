// Queues and small sets of keys whose prefixes the cluster gathers by itself.
import { DEFLATE_CODEC } from '#libs/testing/test-ports';
import { compressible } from '../../../../../test/support/values.js';
import { GATEWAY_DEFAULTS } from '../context/options.js';
import { fields } from '../history/undo.support.spec.js';
import { RelocatingCluster } from './relocation.support.spec.js';

const enqueue = (name) => ['multi', `incr ${name}id`, `sadd ${name}names x`, `lpush ${name}wait job`, 'exec'];

/** Each job has a new key, so only a consumer makes this worth gathering. */
const addJob = (name, id) => ['multi', `hset ${name}${id} data x`, `incr ${name}id`, `lpush ${name}wait ${id}`, 'exec'];

/** The keys are those of BullMQ's producer. */
const addBullJob = (name, id) => [
  ...addJob(name, id).slice(0, -1),
  `hget ${name}meta paused`,
  `xadd ${name}events * event added`,
  'exec',
];

function rig(options = {}) {
  const cluster = new RelocatingCluster(options);
  for (const gateway of cluster.gateways.values()) gateway.tune({ gathersQueues: GATEWAY_DEFAULTS.gathersQueues });
  const clients = [cluster.client('g1'), cluster.client('g2')];
  const info = () => fields(cluster.operator.run('store info default'));
  let sent = 1_000;
  /** Sends the commands four times a second through each gateway, three times in a row. A function gets a new id each time. */
  const work = (seconds, commands) => {
    for (let step = 0; step < 4 * seconds; step++) {
      for (const [gateway, client] of clients.entries())
        client.post(...[1, 2, 3].flatMap(() => (Array.isArray(commands) ? commands : commands(sent++, gateway))));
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

it('gathers the queues of known programs while no worker runs', () => {
  const { info, work } = rig();
  work(4, (id) => [
    ...addBullJob('shop:mail:', id),
    ...['multi', 'sadd rq:queues rq:queue:low', `hset rq:job:${id} data x`, `rpush rq:queue:low ${id}`, 'exec'],
    ...['multi', 'sadd queues low', `lpush queue:low ${id}`, 'exec'],
    ...['multi', `psetex arq:job:${id} 900000 x`, `zadd arq:queue 1 ${id}`, 'exec'],
    ...['multi', 'incr order:id', 'hincrby order:meta total 1', `hset order:${id} data x`, 'exec'],
  ]);
  expect(info().together).toEqual(['arq:', 'queue', 'rq:', 'shop:mail:']);
});

describe('in a store with a history', () => {
  const withHistory = () => rig({ store: { historyMs: 3_600_000 } });

  it('gathers a known queue at its first job, and keeps the history of other keys and of later jobs', () => {
    const { cluster, info } = withHistory();
    const { operator } = cluster;
    operator.all('set shop:price 1', 'hset shop:mail:meta version 1');
    const before = cluster.mark();
    cluster.advance(61_000);
    operator.all('set shop:price 2', ...addBullJob('shop:mail:', 1));
    cluster.advance(3_000);
    expect([info().gathered, operator.run(`getat shop:price ${before}`)]).toEqual([['shop:mail:'], '1']);
    operator.all(...addBullJob('shop:mail:', 2));
    const added = cluster.mark();
    expect(operator.run('del shop:mail:1 shop:mail:2')).toBe(2);
    expect(operator.undo(`from ${added} match shop:mail:*`)).toMatchObject({ set: 2, skipped: 0 });
  });

  it('leaves a queue alone if any of its keys has an older history', () => {
    const { cluster, info, work, advice } = withHistory();
    const names = ['found:', 'gone:', 'tag:', 'base:'];
    cluster.operator.all('store alter default history off', 'set found:1 x', 'store alter default history 1h');
    cluster.advance(3_000);
    cluster.operator.all('set gone:1 x', 'del gone:1', 'set x{tag:1} x', 'select 3', 'set base:1 x', 'select 0');
    cluster.advance(61_000);
    work(4, (id) => [...names, 'new:'].flatMap((name) => addBullJob(name, id)));
    expect(info().together).toEqual(['new:']);
    work(3, (id) => [1, 2, 3, 4, 5].flatMap(() => addBullJob('gone:', id)));
    cluster.advance(10_000);
    expect(advice()).toEqual(['it would end the history of those keys, which needs FORCE']);
  });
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

it('gathers in a growing store that compression keeps at its first pressure level, but not in a full one', () => {
  const limitBytes = 2 ** 20;
  const gatheredAfter = (codec) => {
    const { cluster, info, work } = rig({ store: { memoryLimitBytes: limitBytes, policy: 'noeviction' }, codec });
    const set = (id) => ['set', `page:${id}`, compressible(id, 1, 4_000)];
    const { engine } = cluster.storage.get('s1').host.stores.get(0);
    for (let id = 0; engine.usedBytes + engine.savedBytes < 0.92 * limitBytes; id++) cluster.operator.run(set(id));
    work(4, (id) => [...enqueue('shop:'), ...(codec ? [set(id)] : [])]);
    return info().together;
  };
  expect([gatheredAfter(DEFLATE_CODEC), gatheredAfter(undefined)]).toEqual([['shop:'], []]);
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

it('gathers Celery, but no sliding window, indexed cache, cache with a capped list or session', () => {
  const { info, work } = rig();
  const pairs = (id) => [
    ['zadd unacked_index 1 t', 'hset unacked t x'],
    ['zrem unacked_index t', 'hdel unacked t'],
    ['zremrangebyscore limit:window 0 1', 'zadd limit:window 2 x', `incr limit:count:${id}`, 'incr limit:total'],
    [`set cache:page:${id} x`, `zadd cache:index 1 ${id}`, `set cache:body:${id} x`],
    [`set page:${id} x`, `lpush page:recent ${id}`, 'ltrim page:recent 0 9'],
    ['rpush sess:Zk2x9QpL:log x', 'set sess:Zk2x9QpL:data x', 'set sess:Zk2x9QpL:lock x'],
  ];
  work(4, (id) => [...pairs(id).flatMap((commands) => ['multi', ...commands, 'exec']), 'lpop page:jobs']);
  expect(info().together).toEqual(['unacked']);
});

it('gathers a queue only once it has a consumer, which may use another gateway or a script', () => {
  const { info, work } = rig();
  const produce = (id) => ['mail:', 'print:', 'unread:'].flatMap((name) => addJob(name, id));
  const consume = ['blpop urgent mail:wait 1', ['eval', "return redis.call('RPOP', KEYS[1])", '1', 'print:wait']];
  work(4, (id, gateway) => (gateway === 0 ? produce(id) : []));
  expect(info().together).toEqual([]);
  work(8, (id, gateway) => (gateway === 0 ? produce(id) : consume));
  expect(info().together.toSorted()).toEqual(['mail:', 'print:']);
});

it('gathers the few keys that scripts keep using, but not those of plain commands', () => {
  const { info, work } = rig();
  const limit =
    "redis.call('HINCRBY', KEYS[1], 'running', 1) redis.call('ZADD', KEYS[2], 1, 'c') redis.call('HLEN', KEYS[3])";
  // As in message_bus, the last of the declared keys is a channel.
  const publish =
    "local id = redis.call('INCR', KEYS[1]) redis.call('ZADD', KEYS[2], id, id) redis.call('ZADD', KEYS[3], id, id) redis.call('PUBLISH', KEYS[4], id)";
  work(4, (id) => [
    ['eval', limit, '3', 'b_api_settings', 'b_api_client_running', 'b_api_job_weights'],
    [
      'eval',
      publish,
      '4',
      '__mb_global_id_n',
      '__mb_global_backlog_n',
      `__mb_backlog_n_/topic/${id % 2}`,
      '_message_bus_0',
    ],
    'mset pair:left 1 pair:right 2 pair:top 3',
    'mget pair:left pair:right pair:top',
    'del pair:left pair:right pair:top',
  ]);
  expect(info().together.toSorted()).toEqual(['__mb_', 'b_api_']);
});

it('reaches a ninth queue behind eight that are too large', () => {
  const { cluster, info, work } = rig();
  const large = [...'stuvwxyz'].map((name) => `${name}:`);
  for (const gateway of cluster.gateways.values()) {
    const { relocations } = gateway['parts'];
    const run = relocations.run.bind(relocations);
    relocations.run = function* (procedure, request) {
      const plan = yield* run(procedure, request);
      return large.includes(request.edit(procedure.store).together.at(-1)) ? { ...plan, pauseMs: 900 } : plan;
    };
  }
  const job = (name) => [
    'multi',
    `lpush ${name}wait x`,
    `incr ${name}id`,
    `sadd ${name}names x`,
    `rpop ${name}wait`,
    'exec',
  ];
  work(1, large.flatMap(job));
  work(6, [...large, 'mail:'].flatMap(job));
  expect(info().together).toEqual(['mail:']);
});

it('can be turned off', () => {
  const { cluster, work, advice } = rig();
  for (const gateway of cluster.gateways.values()) gateway.tune({ gathersQueues: false });
  work(4, Array(4).fill(enqueue('shop:')).flat());
  expect(advice()).toEqual(['cluster.gather_queues is off']);
});
