// Blocking commands while messages are lost, nodes fail and partitions move.
import { BOUNDS } from '#libs/foundation/kernel';
import { manyKeys } from '../whole-stack.support.spec.js';
import { NIL, resp, rig } from './blocking-rig.support.spec.js';

const REPLICATED = 'REPLICAS 3 CONSISTENCY quorum';

/** Returns a client of g1 whose BLPOP has taken the element 1 of 1 2, and whose reply is lost. */
function withLostReply({ blocked, client, intercept, cluster }: ReturnType<typeof rig>, key = 'q') {
  const waiter = blocked('g1', `BLPOP ${key} 0`);
  const writer = client('g2');
  intercept('.re.g1.', 'drop');
  writer.call(`RPUSH ${key} 1 2`);
  cluster.advance(100);
  expect(waiter.take() + writer.call(`LRANGE ${key} 0 -1`)).toBe(resp(['2']));
  return { waiter, rest: () => writer.call(`LRANGE ${key} 0 -1`) };
}

describe('a pop in a pipeline', () => {
  describe.each(['.op.', '.re.g1.'])('through a failover that loses the messages to %s', (lost) => {
    it.each([
      { commands: ['RPUSH {q}b 1 2', 'BLPOP {q}b 0'], replies: `:2\r\n${resp(['{q}b', '1'])}`, left: ['2'] },
      { commands: ['RPUSHX {q}b 1', 'BLMOVE {q}a {q}b LEFT LEFT 0'], replies: `:0\r\n${resp('x')}`, left: ['x'] },
      { commands: ['RPUSH {q}b 1', 'BLPOP {q}c 0.01'], replies: `:1\r\n${NIL}`, left: ['1'] },
    ])('lets the write ahead of it run once and first: $commands', ({ commands, replies, left }) => {
      const { cluster, client, intercept, primaryOf } = rig({ isKept: true, partitionCount: 2 }, REPLICATED);
      const connection = client();
      connection.call('RPUSH {q}a x y');
      cluster.advance(50);
      connection.take();
      intercept(lost, 'drop');
      expect(connection.call(...commands)).toBe('');
      cluster.advance(50);
      cluster.cutOff(primaryOf('q'), true);
      cluster.network.release();
      cluster.advance(8000);
      expect(connection.take()).toBe(replies);
      expect(connection.call('LRANGE {q}b 0 -1')).toBe(resp(left));
    });
  });

  it('takes nothing that is pushed after its client has left, although an earlier command is slow', () => {
    const { cluster, client, intercept, primaryOf } = rig({}, REPLICATED);
    const slow = manyKeys(50).find((key) => primaryOf(key) !== primaryOf('q'));
    const [worker, producer] = [client(), client('g2')];
    intercept(`.re.g1.${primaryOf(slow)}.`, 'keep');
    worker.post(`SET ${slow} 1`, 'BLPOP q 0');
    cluster.advance(50);
    cluster.gateways.get('g1')!.sockets.onEnd(worker.session);
    cluster.advance(50);
    producer.post('RPUSH q job');
    cluster.advance(50);
    cluster.network.release();
    cluster.advance(3000);
    expect(producer.take() + producer.call('LRANGE q 0 -1')).toBe(`:1\r\n${resp(['job'])}`);
  });
});

describe('a pop whose reply is lost', () => {
  it('gets its element from the next primary, and takes no second one', () => {
    const stack = rig({ isKept: true, partitionCount: 2 }, REPLICATED);
    const { waiter, rest } = withLostReply(stack);
    stack.cluster.cutOff(stack.primaryOf('q'), true);
    stack.cluster.network.release();
    stack.cluster.advance(6000);
    expect([waiter.take(), rest()]).toEqual([resp(['q', '1']), resp(['2'])]);
  });

  it.each([false, true])('gets its element after a restart (from a checkpoint: %s)', (isSaved) => {
    const stack = rig({ isKept: true, nodes: 1, partitionCount: 2 });
    const { waiter, rest } = withLostReply(stack);
    if (isSaved) stack.client('g2').post('SAVE');
    stack.cluster.advance(1200);
    stack.cluster.storage.get('s1')!.host.stop(() => undefined);
    stack.cluster.advance(100);
    stack.cluster.network.release();
    stack.cluster.addStorage('s1');
    stack.cluster.advance(4000);
    expect([waiter.take(), rest()]).toEqual([resp(['q', '1']), resp(['2'])]);
  });

  it('gets its element after the partition has moved', () => {
    const stack = rig({ nodes: 2, partitionCount: 2 });
    const { waiter, rest } = withLostReply(stack);
    const source = stack.primaryOf('q');
    stack.client('g2').post(`CLUSTER DRAIN ${source}`);
    stack.cluster.advance(1500);
    expect(stack.primaryOf('q')).not.toBe(source);
    stack.cluster.network.release();
    stack.cluster.advance(6000);
    expect([waiter.take(), rest()]).toEqual([resp(['q', '1']), resp(['2'])]);
  });

  it('gets an error if the reply was too large to keep, and takes no second element', () => {
    const { cluster, blocked, client, intercept } = rig({ nodes: 1 });
    const waiter = blocked('g1', 'BLPOP q 0');
    intercept('.re.g1.', 'drop');
    client('g2').call(['RPUSH', 'q', 'x'.repeat(BOUNDS.maxKeptReplyBytes), '2']);
    cluster.network.release();
    cluster.advance(6000);
    expect(waiter.take()).toMatch(/^-ERR the command was executed/);
    expect(client().call('LLEN q')).toBe(':1\r\n');
  });

  it('fails after a while, and its element is put back once the outcome is known', () => {
    const stack = rig({ nodes: 1 });
    const { waiter, rest } = withLostReply(stack);
    stack.cluster.advance(BOUNDS.maxUnknownPopWaitMs + 12_000);
    expect(waiter.take()).toMatch(/^-TIMEOUT/);
    stack.cluster.network.release();
    stack.cluster.advance(6000);
    expect(rest()).toBe(resp(['1', '2']));
  });

  it('is put back once for a client that has left, although that reply is lost too', () => {
    const stack = rig({ nodes: 1 });
    const { waiter, rest } = withLostReply(stack);
    waiter.close();
    let replies = 0;
    stack.cluster.network.rule = ({ subject }) => (subject.includes('.re.g1.') && ++replies === 2 ? 'drop' : 'deliver');
    stack.cluster.advance(12_000);
    expect([replies, rest()]).toEqual([3, resp(['1', '2'])]);
  });
});

describe('blocked clients', () => {
  it('keep their order and their stream position through a failover', () => {
    const { cluster, blocked, client, primaryOf } = rig({ partitionCount: 2 }, REPLICATED);
    const waiters = ['g2', 'g1', 'g2', 'g1'].map((gateway) => blocked(gateway, 'BLPOP q 0'));
    client().call('XADD {q}s 1-1 f v');
    const reader = blocked('g1', 'XREAD BLOCK 0 STREAMS {q}s $');
    cluster.cutOff(primaryOf('q'), true);
    cluster.advance(6000);
    client().call('RPUSH q 0 1 2 3', 'XADD {q}s 2-1 f v');
    expect(waiters.map(({ take }) => take())).toEqual(waiters.map((_, i) => resp(['q', `${i}`])));
    expect(reader.take()).toBe(resp([['{q}s', [['2-1', ['f', 'v']]]]]));
  });

  it('follow their partitions to a new node', () => {
    const { cluster, blocked, client } = rig({ nodes: 1 });
    const keys = manyKeys(20);
    const waiters = keys.map((key) => blocked('g1', `BLPOP ${key} 0`));
    const added = cluster.addStorage('s2');
    cluster.advance(4000);
    expect(added.waiterCount).toBeGreaterThan(0);
    client('g2').call(...keys.map((key) => `RPUSH ${key} x`));
    expect(waiters.map(({ take }) => take())).toEqual(keys.map((key) => resp([key, 'x'])));
  });

  it('are hinted again, and a lost cancellation delays nobody', () => {
    const { cluster, blocked, client, intercept, registrations } = rig({ nodes: 1 });
    const [gone, waiter] = [blocked('g1', 'BLPOP q 0'), blocked('g2', 'BLPOP q 0')];
    intercept('.cancel.', 'drop');
    gone.close();
    cluster.advance(1);
    intercept('.hint.', 'drop');
    client().call('RPUSH q 1');
    cluster.network.release();
    cluster.advance(BOUNDS.hintTimeoutMs + 100);
    expect([waiter.take(), registrations()]).toEqual([resp(['q', '1']), 0]);
  });

  it('wait for one hint of a failed gateway, whose registrations then expire', () => {
    const { cluster, blocked, client, registrations } = rig({ nodes: 1 });
    for (let i = 0; i < 5; i++) blocked('g2', 'BLPOP q 0');
    const [waiter, patient] = [blocked('g1', 'BLPOP q 0'), blocked('g1', 'BLPOP a 0')];
    cluster.cutOff('g2', true);
    client().call('RPUSH q 1');
    cluster.advance(BOUNDS.hintTimeoutMs + 100);
    expect(waiter.take()).toBe(resp(['q', '1']));
    cluster.advance(BOUNDS.waiterLeaseMs);
    expect(registrations()).toBe(1);
    client().call('RPUSH a 2');
    expect(patient.take()).toBe(resp(['a', '2']));
  });

  it('use the keys that are available, and get an error for one that never was', () => {
    const { cluster, blocked, client, primaryOf } = rig({ nodes: 2, partitionCount: 2 });
    const other = manyKeys(20).find((key) => primaryOf(key) !== primaryOf('q'))!;
    cluster.cutOff(primaryOf('q'), true);
    cluster.advance(5000);
    const [both, one] = [blocked('g1', `BLPOP q ${other} 0`), blocked('g1', 'BLPOP q 0.3')];
    client().call(`RPUSH ${other} 1`);
    cluster.advance(400);
    expect(both.take()).toBe(resp([other, '1']));
    expect(one.take()).toMatch(/^-CLUSTERDOWN/);
  });

  it('outlast their timeout while a primary does not answer, and then get nil instead of an error', () => {
    const { cluster, blocked, intercept, primaryOf } = rig({ nodes: 2, partitionCount: 2 });
    const other = manyKeys(20).find((key) => primaryOf(key) !== primaryOf('q'))!;
    intercept(`.re.g1.${primaryOf('q')}.`, 'drop');
    const lines = [`BRPOP ${other} q {${other}}b {q}b 1`, `XREAD BLOCK 1000 STREAMS ${other} q 0 0`];
    const workers = lines.map((line) => blocked('g1', line));
    cluster.advance(5000);
    cluster.network.release();
    cluster.advance(5000);
    expect(workers.map(({ take }) => take())).toEqual([NIL, NIL]);
  });

  it('get an error when their store is dropped, and nil when the gateway stops', () => {
    const { cluster, blocked } = rig({ nodes: 1 }, 'REPLICAS 1');
    const dropped = blocked('g1', 'BLPOP q 0');
    const stopped = cluster.client('g2');
    stopped.call('BLPOP q 0');
    cluster.client().post('STORE DROP jobs');
    cluster.advance(500);
    expect(dropped.take()).toMatch(/^-ERR unknown store/);
    let isStopped = false;
    cluster.gateways.get('g2')!.stop(() => (isStopped = true));
    cluster.advance(100);
    expect(stopped.socket.take()).toBe(NIL);
    expect(isStopped).toBe(true);
  });

  it('are refused once their commands fill the memory of the gateway', () => {
    const { client } = rig({ nodes: 1 });
    const keys = Array.from({ length: BOUNDS.maxBlockedCommandBytes / BOUNDS.blockedKeyBytes }, () => 'k');
    expect(client().call(['BLPOP', ...keys, '0'])).toMatch(/^-BUSY/);
  });
});
