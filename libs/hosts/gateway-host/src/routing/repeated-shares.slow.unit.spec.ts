// Where MSET and DEL are split, they send each node one operation, and still take effect once in each partition.
import { FRAME_TYPES, OperationsReader } from '#libs/protocol/wire';
import { bulk, coordinatorRig, multi } from '../transactions/coordinator-rig.support.spec.js';
import { manyKeys } from '../whole-stack.support.spec.js';

const isBetweenNodes = ({ payload }) => payload[5] !== FRAME_TYPES.OPERATIONS && payload[5] !== FRAME_TYPES.REPLIES;

/** Commands are split at ONE. */
const SPLIT = { store: { consistency: 'one' } };

function start(options = {}) {
  const rig = coordinatorRig({ partitionCount: 16, store: { consistency: 'quorum' }, ...options });
  const { cluster } = rig;
  const node = rig.primaryOf('k');
  const onNode = manyKeys(200).filter((key) => rig.primaryOf(key) === node);
  /** Keys of one node, each in a partition of its own. */
  const [a, b, c] = new Map(onNode.map((key) => [rig.partitionOf(key), key])).values();
  const twin = onNode.find((key) => key !== a && rig.partitionOf(key) === rig.partitionOf(a));
  const [client, other] = [cluster.client(), cluster.client('g2')];
  const postDropping = (isLost, ...commands) => {
    cluster.network.rule = (message) => (isLost(message) ? 'drop' : 'deliver');
    client.post(...commands);
    cluster.advance(50);
    cluster.network.release();
  };
  const isReply = ({ subject, payload }) =>
    subject.includes(`.re.g1.${node}.`) && payload[5] !== FRAME_TYPES.REVOCATIONS;
  const afterKill = () => {
    rig.cutOff(node);
    cluster.advance(10_000);
    const { operations } = rig.gateways[0]['parts'].router;
    expect(operations.count).toBe(0);
    return client.socket.take();
  };
  return { rig, node, a, b, c, twin, client, other, postDropping, isReply, afterKill };
}

it('keys that are alone in their partitions share an operation', () => {
  const { rig, a, b, c, twin, client } = start(SPLIT);
  const counts = [];
  const reader = new OperationsReader();
  rig.cluster.network.rule = ({ payload }) => {
    if (payload[5] === FRAME_TYPES.OPERATIONS)
      for (reader.open(payload); reader.advance();) counts.push(1 + reader.routeCount);
    return 'deliver';
  };
  expect(client.call(`MSET ${a} 1 ${b} 2 ${twin} 3 ${c} 4`)).toBe('+OK\r\n');
  expect(counts).toEqual([1, 2]);
  expect(rig.valuesOf(a, b, twin, c)).toEqual(['1', '2', '3', '4']);
});

it('deferred shares wait for free slots', () => {
  const { rig, node, a, b, c, client } = start({ gateway: { maxInFlightOperations: 64 } });
  const { cluster } = rig;
  const far = rig.keys.find((key) => rig.primaryOf(key) !== node);
  const long = 'x'.repeat(8_192);
  client.call(`GET ${a}`, `SET ${a} ${long}`);
  cluster.advance(50);
  client.socket.take();
  cluster.network.rule = ({ subject }) => (subject.includes(`.re.g1.${rig.primaryOf(far)}.`) ? 'drop' : 'deliver');
  client.post(`GET ${a}`, ...Array(15).fill(`MSET ${a} 1 ${b} 1 ${c} 1`));
  cluster.client().post(...Array(45).fill(`GET ${far}`));
  cluster.advance(200);
  expect(client.socket.take().replace(long, 'long')).toBe(`$8192\r\nlong\r\n${'+OK\r\n'.repeat(15)}`);
});

it('later writes of its pipeline do not pass a share that waits for a lock', () => {
  const { rig, node, a, b, twin, client, other } = start();
  const far = rig.keys.find((key) => rig.primaryOf(key) !== node);
  const isLocked = rig.interceptOnce('commit', 'keep');
  other.post(...multi(`INCR ${b}`, `INCR ${far}`));
  rig.until(isLocked);
  client.post(`MSET ${a} 5 ${b} 5`, `SET ${twin} 6`);
  rig.cluster.advance(50);
  expect(rig.valuesOf(twin)).toEqual([null]);
  rig.release();
  rig.cluster.advance(1_000);
  expect(client.socket.take()).toBe('+OK\r\n+OK\r\n');
  expect(rig.valuesOf(a, b, twin)).toEqual(['5', '5', '6']);
});

describe('through a kill of the primary', () => {
  it('an MSET that has run does not overwrite a later write', () => {
    const { rig, a, b, c, other, postDropping, isReply, afterKill } = start(SPLIT);
    postDropping(isReply, `MSET ${a} 1 ${b} 1 ${c} 1`);
    expect(other.call(`INCR ${a}`, `INCR ${c}`)).toBe(':2\r\n:2\r\n');
    expect(afterKill()).toBe('+OK\r\n');
    expect(rig.valuesOf(a, b, c)).toEqual(['2', '1', '2']);
  });

  it('a DEL counts each key once, and a key that it missed survives a later write of its pipeline', () => {
    const { rig, a, b, c, other, postDropping, isReply, afterKill } = start(SPLIT);
    other.call(`MSET ${a} 1 ${c} 1`);
    postDropping(isReply, `DEL ${a} ${b} ${c}`, `MSET ${b} 2 ${c} 2`, `GET ${b}`);
    expect(other.call(`SET ${a} 3`)).toBe('+OK\r\n');
    expect(afterKill()).toBe(`:2\r\n+OK\r\n${bulk(2)}`);
    expect(rig.valuesOf(a, b, c)).toEqual(['3', '2', '2']);
  });

  it('a DEL gets its count although a later read of a key that it missed was answered first', () => {
    const { rig, a, b, other, postDropping, afterKill } = start();
    other.call(`SET ${a} 1`, `GET ${b}`);
    postDropping(isBetweenNodes, `DEL ${a} ${b}`, `GET ${b}`);
    expect(afterKill()).toBe(`:1\r\n${bulk(null)}`);
    expect(rig.valuesOf(a, b)).toEqual([null, null]);
  });

  it('an MGET behind pipelined writes gets its values although a later read was answered first', () => {
    const { a, b, c, other, postDropping, afterKill } = start();
    other.call(`SET ${b} 2`);
    postDropping(isBetweenNodes, `SET ${c} 3`, `SET ${a} 1`, `MGET ${a} ${b}`, `GET ${b}`);
    expect(afterKill()).toBe(`+OK\r\n+OK\r\n*2\r\n${bulk(1)}${bulk(2)}${bulk(2)}`);
  });

  it('a share that has not arrived runs, in its place in the pipeline', () => {
    const { rig, a, b, c, postDropping, afterKill } = start();
    const commands = [`SET ${a} 5`, `MSET ${a} 1 ${b} 1`, `INCR ${a}`, `DEL ${b} ${c}`];
    postDropping(({ payload }) => payload[5] === FRAME_TYPES.OPERATIONS, ...commands);
    expect(afterKill()).toBe('+OK\r\n+OK\r\n:2\r\n:1\r\n');
    expect(rig.valuesOf(a, b, c)).toEqual(['2', null, null]);
  });

  it('a share that was deferred behind a long read keeps its tickets', () => {
    const { rig, a, b, client, other, postDropping, isReply, afterKill } = start(SPLIT);
    const long = 'x'.repeat(8_192);
    client.call(`GET ${a}`, `SET ${a} ${long}`);
    rig.cluster.advance(50);
    client.socket.take();
    let replies = 0;
    postDropping((message) => isReply(message) && ++replies > 1, `GET ${a}`, `MSET ${b} 1 ${a} 1`);
    expect(other.call(`INCR ${a}`, `INCR ${b}`)).toBe(':2\r\n:2\r\n');
    expect(afterKill().replace(long, 'long')).toBe('$8192\r\nlong\r\n+OK\r\n');
    expect(rig.valuesOf(a, b)).toEqual(['2', '2']);
  });
});
