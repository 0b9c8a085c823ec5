import { HistoryRig, rewriteAt, text } from '../history-rig.support.spec.js';
import { JoinedCluster, KEYS } from '../joined-cluster.support.spec.js';
import { asLooseRows, asUnchecked } from '../old-histories.support.spec.js';
import { hasOldLayers } from './old-histories.js';

const historyAt = (bench, node: string) => bench.hosts.get(node).nodeStores.entryHistory;

function oldShardsAt(bench, node: string): number {
  const { historyIndex } = historyAt(bench, node);
  return historyIndex.stores.get(0).shards.filter((shard) => hasOldLayers(shard, historyIndex)).length;
}

function packAt(bench, node: string): void {
  rewriteAt(bench, node, ({ historyIndex }) => historyIndex.packAll());
}

describe.each([
  ['loose rows', asLooseRows],
  ['unchecked runs', asUnchecked],
])('a history with %s', (_, as) => {
  it('is not opened before the first table, and is converted after it', () => {
    const rig = new HistoryRig();
    rig.run(KEYS.map((key) => ['set', key, key]));
    rig.bench.time.advance(200);
    const atMs = rig.nowMs - 1;
    rig.clear('flushall');
    rig.bench.time.advance(200);
    packAt(rig.bench, 's1');
    rig.rewrite(as);
    const [killedMs, usedAtMs] = [rig.nowMs, [] as number[]];
    rig.fault = (operation) => void ((operation === 'open' || operation === 'remove') && usedAtMs.push(rig.nowMs));
    rig.kill(30_000);
    expect(usedAtMs[0] - killedMs).toBeGreaterThanOrEqual(30_000);
    rig.bench.time.advance(3_000);
    rig.kill();
    expect(oldShardsAt(rig.bench, 's1')).toBe(0);
    expect(rig.run(KEYS.map((key) => ['getat', key, `${atMs}`]))).toEqual(KEYS.map(text));
  });

  it('reaches a new owner before it is converted', () => {
    const rig = new JoinedCluster();
    rig.set('first');
    const firstMs = rig.nowMs;
    rig.wait(100);
    rig.flush();
    rig.wait(200);
    for (const node of ['s1', 's2']) {
      packAt(rig.bench, node);
      rewriteAt(rig.bench, node, as);
      rig.bench.kill(node);
      rig.start(node);
      historyAt(rig.bench, node).pruner.step = () => undefined;
    }
    rig.own(['s1', 's2']);
    rig.join();
    expect(['s1', 's2', 's3'].map((node) => oldShardsAt(rig.bench, node))).toEqual([2, 2, 0]);
    expect(rig.at(firstMs)).toEqual(KEYS.map((key) => text(`first of ${key}`)));
  });
});
