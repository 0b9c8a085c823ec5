/** One partition with overflow shards. In the long run it has more than the 256 MiB that one shard can address. */
import { explorationSize } from '../../../../test/support/long-run.js';
import { type Cluster, formed } from './whole-stack.support.spec.js';

const COUNT = explorationSize({ short: 80_000, long: 300_000 });
const BATCH = 500;
const keyOf = (i: number): string => `{queue}${i}`;
const valueOf = (i: number): string => `${i}`.padEnd(990, '.');

function waitUntil(cluster: Cluster, condition: () => boolean): void {
  for (let ms = 0; ms < 120_000 && !condition(); ms += 200) cluster.advance(200);
  expect(condition()).toBe(true);
}

it.each([1, 2])(
  'reaches new owners by a move or a snapshot, with %i replicas',
  (replicas) => {
    const cluster = formed({ nodes: replicas, partitionCount: 4 });
    const client = cluster.client();
    client.post(`STORE CREATE jobs REPLICAS ${replicas}`);
    cluster.advance(3000);
    expect(client.call('SELECT jobs')).toBe('+OK\r\n+OK\r\n');
    for (let from = 0; from < COUNT; from += BATCH) {
      const pairs = Array.from({ length: BATCH }, (_, i) => [keyOf(from + i), valueOf(from + i)]).flat();
      expect(client.call(['MSET', ...pairs])).toBe('+OK\r\n');
    }
    const { storeId } = client.session;
    const entriesAt = (nodeId: string): number =>
      cluster.storage.get(nodeId)!.host.stores.get(storeId)?.engine.stats().entries ?? 0;
    const first = [...cluster.storage.keys()];
    expect(first.map(entriesAt)).toEqual(first.map(() => COUNT));

    const later = first.map((nodeId) => `new-${nodeId}`);
    for (const nodeId of later) cluster.addStorage(nodeId);
    cluster.advance(1000);
    for (const nodeId of first) cluster.client().post(`CLUSTER DRAIN ${nodeId}`);
    waitUntil(
      cluster,
      () => later.every((nodeId) => entriesAt(nodeId) === COUNT) && first.every((id) => entriesAt(id) === 0),
    );
    cluster.advance(3000);
    expect(client.call('DBSIZE')).toBe(`:${COUNT}\r\n`);
    for (let i = 0; i < COUNT; i += 997) expect(client.call(['GET', keyOf(i)])).toBe(`$990\r\n${valueOf(i)}\r\n`);
  },
  300_000,
);
