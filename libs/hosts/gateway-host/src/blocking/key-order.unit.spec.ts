// A blocking pop prefers its keys in the given order, also while a transaction fills several of them.
import { OLDEST_FEATURE_LEVEL } from '#libs/control/cluster';
import { standalone } from '../standalone.support.spec.js';
import { NIL, resp, rig } from './blocking-rig.support.spec.js';

const POPS = [
  ['BLPOP * 0', 'RPUSH * x'],
  ['BRPOP * 0', 'RPUSH * x'],
  ['BLMPOP 0 3 * LEFT', 'RPUSH * x'],
  ['BZPOPMIN * 0', 'ZADD * 1 x'],
  ['BZPOPMAX * 0', 'ZADD * 1 x'],
  ['BZMPOP 0 3 * MAX COUNT 2', 'ZADD * 1 x'],
];
/** More than the round trips that a pop needs to block. */
const ROUND_TRIPS = 4;
const keyOf = (reply: string): string => reply.split('\r\n')[2];
let shared: ReturnType<typeof rig>;
let alone: ReturnType<typeof standalone>;

beforeAll(() => {
  shared = rig();
  alone = standalone();
  expect(new Set(['high', 'mid', 'low'].map(shared.partitionOf)).size).toBe(3);
});
afterEach(() => {
  shared.cluster.network.release();
  expect(shared.registrations() + alone.storage.waiterCount).toBe(0);
  shared.client().call('FLUSHALL');
});

describe.each([
  ['across partitions', ['high', 'mid', 'low']],
  ['in one partition', ['{q}high', '{q}mid', '{q}low']],
])('a pop %s', (_, keys) => {
  const [high, mid, low] = keys;

  it.each(POPS)('%s takes the first key, whenever a transaction fills it and the last', (pop, push) => {
    const { network } = shared.cluster;
    const [worker, writer] = [shared.client(), shared.client('g2')];
    const hold = (): void => {
      network.rule = ({ subject }) => (/\.re\.g1\.|\.hint\./.test(subject) ? 'keep' : 'deliver');
    };
    for (let trips = 0; trips < ROUND_TRIPS; trips++) {
      hold();
      worker.call(pop.replace('*', keys.join(' ')));
      for (let i = 0; i < trips; i++) shared.deliverKept();
      writer.call('MULTI', push.replace('*', low), push.replace('*', high), 'EXEC');
      network.release();
      expect([trips, keyOf(worker.take())]).toEqual([trips, high]);
      expect(writer.call(`DEL ${keys.join(' ')}`)).toBe(':1\r\n');
    }
  });

  it('takes the first key although the hint for it is lost', () => {
    const worker = shared.blocked('g1', `BLPOP ${keys.join(' ')} 0`);
    const writer = shared.client('g2');
    shared.intercept('.hint.', 'drop');
    writer.call(`RPUSH ${mid} x`);
    shared.cluster.network.release();
    writer.call(`RPUSH ${low} x`);
    shared.cluster.advance(700);
    expect(worker.take()).toBe(resp([mid, 'x']));
  });

  it('takes an element of the first key that an older waiter leaves over', () => {
    const older = shared.blocked('g1', `BLPOP ${high} 0`);
    shared.intercept('.hint.g1', 'keep');
    shared.client().call(`RPUSH ${high} x x`, `RPUSH ${low} x`);
    expect(shared.client('g2').call(`BLPOP ${high} ${low} 0`)).toBe(resp([high, 'x']));
    shared.cluster.network.release();
    expect(older.take()).toBe(resp([high, 'x']));
  });

  it('takes a later key if the earlier ones are empty, and otherwise times out', () => {
    const worker = shared.client();
    const pop = `BLPOP ${keys.join(' ')} 0.1`;
    expect(worker.call(`RPUSH ${low} x`, pop, pop)).toBe(`:1\r\n${resp([low, 'x'])}`);
    shared.cluster.advance(200);
    expect(worker.take()).toBe(NIL);
  });

  it('puts elements back at their key and end for a client that has left', () => {
    const worker = shared.blocked('g1', `BLMPOP 0 3 ${keys.join(' ')} LEFT COUNT 2`);
    const writer = shared.client('g2');
    shared.intercept('.re.g1.', 'keep');
    writer.call(`RPUSH ${low} 1 2 3`);
    for (let i = 0; i < ROUND_TRIPS && writer.call(`LLEN ${low}`) === ':3\r\n'; i++) shared.deliverKept();
    expect(writer.call(`LLEN ${low}`)).toBe(':1\r\n');
    worker.close();
    shared.cluster.network.release();
    expect(writer.call(`LRANGE ${low} 0 -1`)).toBe(resp(['1', '2', '3']));
  });
});

it('a pop across partitions passes an earlier key that has got another type, and outlasts its timeout to probe it', () => {
  const worker = shared.blocked('g1', 'BLPOP high low 0.1');
  shared.intercept('.re.g1.', 'keep');
  shared.client('g2').call('SET high x', 'RPUSH low x');
  shared.cluster.advance(200);
  shared.cluster.network.release();
  expect(worker.take()).toBe(resp(['low', 'x']));
});

it.each(POPS)('%s on a standalone server sees all of its keys at once', (pop, push) => {
  const [worker, writer] = [alone.cluster.client(), alone.client];
  for (const isBlocked of [false, true]) {
    worker.post(pop.replace('*', 'high mid low'));
    if (isBlocked) alone.cluster.advance(1);
    writer.call('MULTI', push.replace('*', 'low'), push.replace('*', 'high'), 'EXEC');
    expect([keyOf(worker.socket.take()), writer.call('DEL high low')]).toEqual(['high', ':1\r\n']);
  }
});

it('a pop in one partition keeps its order when the keys are spread', () => {
  const { blocked, client, cluster } = rig({ nodes: 1 }, 'REPLICAS 1 TOGETHER q:');
  const [worker, writer] = [blocked('g1', 'BLPOP q:high q:low 0'), client('g2')];
  writer.post('STORE ALTER jobs NOTOGETHER');
  cluster.advance(2000);
  expect(writer.take()).toBe('+OK\r\n');
  writer.call('MULTI', 'RPUSH q:low x', 'RPUSH q:high x', 'EXEC');
  expect(worker.take()).toBe(resp(['q:high', 'x']));
});

it('a pop names one key in each attempt until the feature level rises, and still keeps its order', () => {
  const { blocked, client, registrations } = rig({ nodes: 1, storage: { featureLevel: OLDEST_FEATURE_LEVEL } });
  const worker = blocked('g1', 'BLPOP {q}high {q}low 0');
  expect(registrations()).toBe(2);
  client('g2').call('MULTI', 'RPUSH {q}low x', 'RPUSH {q}high x', 'EXEC');
  expect(worker.take()).toBe(resp(['{q}high', 'x']));
});
