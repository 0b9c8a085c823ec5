/** The disk tier deletes the values that only earlier checkpoints refer to, so recovery must not start from those. */
import { LeakyCluster } from './erasure.support.spec.js';

const TIERED = { replicas: 1, changes: 'off', engine: 'tiered', memoryLimitBytes: 2 ** 20 };
const VALUE = 'x'.repeat(8_000);

/** Changes a list on disk between two checkpoints, and then damages the second. */
function damaged(): LeakyCluster {
  const cluster = new LeakyCluster({ nodes: 1, isStandalone: true, store: TIERED });
  const { admin } = cluster;
  admin.run(['rpush', 'list', ...Array.from({ length: 1_000 }, (_, i) => `item${i}`)]);
  for (let i = 0; i < 300; i++) admin.run(['set', `key${i}`, VALUE]);
  expect(admin.all('save', 'rpush list last', 'save')).toEqual(['OK', 1_001, 'OK']);
  cluster.advance(1_000);
  cluster.stopStorage('s1');
  const disk = cluster.diskOf('s1');
  const path = 'events/checkpoint/0000000000000002.ckp';
  disk.readFile(path, (_error, bytes) => disk.writeFileAtomic(path, bytes.subarray(0, 1_000), () => undefined));
  cluster.advance(1);
  return cluster;
}

describe('a damaged checkpoint of a tiered store', () => {
  it('is replaced by the whole log instead of an earlier checkpoint', () => {
    const cluster = damaged();
    cluster.start('s1');
    expect(cluster.startErrors).toEqual([]);
    expect(cluster.admin.run('lrange list -2 -1')).toEqual(['item999', 'last']);
  });

  it('stops the start if the log no longer has its beginning', () => {
    const cluster = damaged();
    cluster.diskOf('s1').remove('events/log/0000000000000001.log', () => undefined);
    cluster.advance(1);
    cluster.start('s1');
    expect(cluster.startErrors).toEqual([expect.stringContaining('0000000000000002.ckp')]);
  });
});
