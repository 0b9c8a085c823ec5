/** The cluster events about histories. */
import { decodeEventNotice } from '#libs/control/cluster';
import { rangeOf } from '#libs/data/history';
import { MIB, type StorageBench } from '../storage-bench.support.spec.js';
import { HistoryRig } from './history-rig.support.spec.js';
import { HOUR, JoinedCluster } from './joined-cluster.support.spec.js';

const eventsOf = ({ network }: StorageBench) =>
  network
    .payloadsOf('hc.t.v1.ev.')
    .map(decodeEventNotice)
    .filter((notice) => notice?.name.startsWith('History'));

it('publishes a loss with its cause', () => {
  const rig = new HistoryRig({ maxHistoryBytes: MIB });
  const beforeMs = rig.nowMs;
  rig.run(Array.from({ length: 40 }, (_, i) => ['set', `key${i}`, 'x'.repeat(50_000)]));
  rig.bench.time.advance(5_000);
  const events = eventsOf(rig.bench).filter(({ fields }) => fields.cause === 'too-large');
  expect(events).toMatchObject([{ name: 'HistoryLost', fields: { nodeId: 's1', store: 'default', partitions: '2' } }]);
  expect(Number(events[0].fields.untilMs)).toBeGreaterThanOrEqual(beforeMs);
});

it('publishes damage, and then its repair', () => {
  const rig = new JoinedCluster();
  rig.fill();
  rig.wait(200);
  const store = rig.opened.get('s1')!.at(-1)!;
  store.read(rangeOf('mark'), { maxEntries: 1, maxBytes: MIB }, (_error, [{ key, value }]) =>
    store.apply([{ key, value: value.with(0, value[0] ^ 1) }], () => undefined),
  );
  rig.bench.network.settle();
  rig.bench.kill('s1');
  rig.start('s1');
  rig.own(['s1', 's2']);
  rig.wait(4_000);
  const events = eventsOf(rig.bench).map(({ name, fields }) => `${name} ${fields.nodeId} ${fields.cause}`);
  expect([...new Set(events)]).toEqual(['HistoryDamaged s1 damaged', 'HistoryRepaired s1 damaged']);
});

it('reports nothing for a join or a longer retention', () => {
  const rig = new JoinedCluster();
  rig.fill();
  rig.join();
  rig.keep(2 * HOUR);
  const healthy = { history_lost_shards: 0, history_damaged_shards: 0, history_repairs: 0, history_cut_ms: 0 };
  for (let ms = 0; ms < 3_000; ms += 100) {
    for (const { nodeStores, stores } of rig.bench.hosts.values())
      expect(nodeStores.entryHistory!.report(stores.get(0)!)).toMatchObject(healthy);
    rig.wait(100);
  }
  expect(eventsOf(rig.bench)).toEqual([]);
});
