import { DEFAULT_STORE, StorageBench } from '../../storage-bench.support.spec.js';

const stream = { maxBytes: 0, maxAgeMs: 0, replicas: 1 };
const PARTITION = 2;

/** Two nodes and an unreplicated store whose changes go to JetStream. */
function withStream() {
  const bench = new StorageBench(4);
  const { jetStream } = bench;
  for (const node of ['s1', 's2']) bench.node(node, { changes: { publish: true, stream } });
  bench.stores = [{ ...DEFAULT_STORE, replicas: 1, changes: 'keys' }];
  bench.publishTable();
  bench.time.advance(1_000);
  const keys = Array.from({ length: 100 }, (_, n) => `key${n}`).filter((key) => bench.partitionOf(key) === PARTITION);
  const gateways = new Map(['s1', 's2'].map((node) => [node, bench.gateway(node)]));
  const write = (from: number, to: number): void => {
    const gateway = gateways.get(bench.partitions[PARTITION].owner);
    for (const key of keys.slice(from, to)) {
      expect(gateway?.call(['set', key, '1'])).toEqual(['+OK\r\n']);
      bench.time.advance(5);
    }
  };
  const move = (owner: string, epoch: number): void => {
    bench.plan(PARTITION, { movingTo: owner, moveId: epoch });
    bench.publishTable();
    bench.time.advance(100);
    bench.plan(PARTITION, { owner, epoch, movingTo: undefined });
    bench.publishTable();
  };
  return { bench, jetStream, keys, write, move };
}

it('publishes no value that was erased while JetStream was down', () => {
  const { bench, jetStream, keys } = withStream();
  const store = { ...DEFAULT_STORE, replicas: 1, changes: 'values' };
  const gateway = bench.gateway('s1', 100, 'writer');
  bench.stores = [store];
  bench.publishTable();
  bench.time.advance(100);
  jetStream.isAway = true;
  gateway.call(['set', keys[0], 'secret'], ['set', keys[1], 'visible']);
  bench.time.advance(1_000);
  bench.stores = [{ ...store, forgetMarkers: [{ database: 0, pattern: keys[0], atMs: bench.time.wallMs() }] }];
  bench.publishTable();
  jetStream.isAway = false;
  bench.time.advance(5_000);
  expect(jetStream.keys).toEqual(keys.slice(0, 2));
  expect(jetStream.texts.join()).toContain('visible');
  expect(jetStream.texts.join()).not.toContain('secret');
});

describe('JetStream, while unreplicated partitions move', () => {
  it('gets all changes in order, despite an outage', () => {
    const { bench, jetStream, keys, write, move } = withStream();
    write(0, 2);
    jetStream.isAway = true;
    write(2, 5);
    move('s2', 2);
    write(5, 7);
    move('s1', 3);
    write(7, 9);
    jetStream.isAway = false;
    bench.time.advance(5_000);
    expect(jetStream.keys).toEqual(keys.slice(0, 9));
  });

  it('continues once the earlier owner is permanently gone, but not while it may return', () => {
    const { bench, jetStream, keys, write, move } = withStream();
    jetStream.isAway = true;
    write(0, 2);
    move('s2', 2);
    write(2, 4);
    bench.setReachable('s1', false);
    bench.down.add('s1');
    bench.publishTable();
    jetStream.isAway = false;
    bench.time.advance(60_000);
    expect(jetStream.keys).toEqual([]);
    bench.hosts.delete('s1');
    bench.publishTable();
    bench.time.advance(5_000);
    expect(jetStream.keys).toEqual(keys.slice(2, 4));
  });
});
