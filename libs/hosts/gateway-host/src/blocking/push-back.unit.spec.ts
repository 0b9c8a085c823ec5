// A gateway pushes back what a pop has taken for a client that has left.
import { OLDEST_FEATURE_LEVEL } from '#libs/control/cluster';
import { manyKeys } from '../whole-stack.support.spec.js';
import { resp, rig } from './blocking-rig.support.spec.js';

/** Pops for a client that leaves before the reply arrives. `meanwhile` runs before the elements are pushed back. */
function abandon({ client, cluster, intercept }, pop: string, meanwhile: () => unknown, fate = 'keep'): void {
  const worker = client();
  intercept('.re.g1.', fate);
  expect(worker.call(pop)).toBe('');
  worker.close();
  meanwhile();
  cluster.network.release();
}

describe('elements that are pushed back', () => {
  let stack;
  let writer;

  beforeAll(() => {
    stack = rig({ nodes: 1 });
    writer = stack.client('g2');
  });
  afterEach(() => writer.call('FLUSHALL'));

  it.each([
    ['BLPOP q 0', 'RPUSH q x', 'keep'],
    ['BRPOP {q}a q 0', 'RPUSH q x', 'keep'],
    ['BLMPOP 0 1 q LEFT COUNT 2', 'RPUSH q x y', 'keep'],
    ['BZPOPMIN q 0', 'ZADD q 1 x', 'keep'],
    ['BZPOPMAX q 0', 'ZADD q 1 x', 'drop'],
    ['BZMPOP 0 1 q MIN COUNT 2', 'ZADD q 1 x 2 y', 'keep'],
  ])('restore the expiry of a key that %s has emptied', (pop, push, fate) => {
    writer.call(push, 'EXPIRE q 1000');
    const before = writer.call('PEXPIRETIME q', 'DUMP q');
    abandon(stack, pop, () => expect(writer.call('EXISTS q')).toBe(':0\r\n'), fate);
    if (fate === 'drop') stack.cluster.advance(6000);
    expect(writer.call('PEXPIRETIME q', 'DUMP q')).toBe(before);
  });

  it('expire if that time has passed', () => {
    writer.call('RPUSH q x', 'PEXPIRE q 50');
    abandon(stack, 'BLPOP q 0', () => stack.cluster.advance(100));
    expect(writer.call('EXISTS q')).toBe(':0\r\n');
  });

  it('leave the expiry of a key that has been created again', () => {
    writer.call('RPUSH q x', 'EXPIRE q 1000');
    abandon(stack, 'BLPOP q 0', () => writer.call('RPUSH q y'));
    expect(writer.call('TTL q', 'LRANGE q 0 -1')).toBe(`:-1\r\n${resp(['x', 'y'])}`);
  });

  it('do not show their expiry to a client that gets them, nor pass it to the next new key', () => {
    writer.call('RPUSH q x', 'EXPIRE q 1000');
    abandon(stack, 'BLPOP q 0', () => undefined);
    expect(writer.call('RPUSH new x', 'TTL new', 'BLPOP q 0')).toBe(`:1\r\n:-1\r\n${resp(['q', 'x'])}`);
  });
});

it('a node sends a pop its plain reply until the feature level rises', () => {
  const { client, cluster } = rig({ nodes: 1, storage: { featureLevel: OLDEST_FEATURE_LEVEL } });
  const worker = client();
  const expiry = worker.call('RPUSH q x', 'EXPIRE q 1000', 'PEXPIRETIME q').split(':')[3];
  const sent = cluster.network.published.length;
  expect(worker.call('BLPOP q 0')).toBe(resp(['q', 'x']));
  const frames = cluster.network.published.slice(sent).map(({ payload }) => Buffer.from(payload).toString('latin1'));
  expect(frames.join()).toContain(resp(['q', 'x']));
  expect(frames.join()).not.toContain(expiry);
});

describe('a full store', () => {
  const LONG = 'x'.repeat(8000);
  const KEYS = manyKeys(200);

  function abandonInFullStore(meanwhile: (writer) => unknown) {
    const stack = rig({ nodes: 1, partitionCount: 2 }, 'REPLICAS 1 MAXMEMORY 1mb POLICY noeviction');
    const writer = stack.client('g2');
    expect(writer.call(`RPUSH q ${LONG}`)).toBe(':1\r\n');
    abandon(stack, 'BLPOP q 0', () => {
      for (const key of KEYS) writer.call(`SET {f}${key} ${LONG}`);
      expect(writer.call(`RPUSH q ${LONG}`)).toMatch(/^-OOM/);
      meanwhile(writer);
    });
    return { cluster: stack.cluster, writer };
  }

  it('takes elements back', () => {
    expect(abandonInFullStore(() => undefined).writer.call('LLEN q')).toBe(':1\r\n');
  });

  it('that has used up its overdraft takes them back once it has room', () => {
    const { cluster, writer } = abandonInFullStore(({ call }) => {
      expect(KEYS.map((key) => call(`RENAME {f}${key} {f}${key}${LONG}`)).join()).toContain('-OOM');
    });
    expect(writer.call('LLEN q')).toBe(':0\r\n');
    for (const key of KEYS) writer.call(`DEL {f}${key} {f}${key}${LONG}`);
    cluster.advance(1000);
    expect(writer.call('LLEN q')).toBe(':1\r\n');
  });
});
