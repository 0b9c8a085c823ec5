import {
  NO_STATS,
  settledPartition,
  type ClusterTable,
  type Heartbeat,
  type ReplicationStatus,
} from '#libs/control/cluster';
import { ReplicaLags } from './replica-lags.js';

const NODES = ['a', 'b', 'c'].map((nodeId) => ({
  nodeId,
  role: 'storage-node' as const,
  incarnation: 1,
  softwareVersion: '',
  endpoints: { host: '', respPort: 0, httpPort: 0, adminPort: 0 },
  zone: '',
  weight: 1,
  status: 'up' as const,
}));

const table = (tableVersion: number, epochs: readonly number[], incarnation = 1): ClusterTable => ({
  featureLevel: 9,
  clusterId: 'c',
  clusterName: 'c',
  hashSeed: 1,
  tableVersion,
  nodes: NODES.map((node) => (node.nodeId === 'a' ? { ...node, incarnation } : node)),
  partitions: epochs.map((epoch) => settledPartition(epoch, [0, 1, 2])),
  stores: [],
  settings: [],
});

const heartbeat = (tableVersion: number, replication?: ReplicationStatus, incarnation = 1): Heartbeat => ({
  ...NODES[0],
  incarnation,
  featureLevel: 9,
  cluster: 'c',
  tableVersion,
  clusterId: 'c',
  state: 'ready',
  stats: NO_STATS,
  moves: [],
  capabilities: [],
  ...(replication === undefined ? {} : { replication }),
});

const HEALTHY: ReplicationStatus = { laggingCount: 0, lagging: [] };
const lacks = (...lagging: ReplicationStatus['lagging']): ReplicationStatus => ({
  laggingCount: lagging.length,
  lagging,
});

function replicaLags(...reports: Heartbeat[]): ReplicaLags {
  const found = new ReplicaLags();
  found.follow(table(7, [1, 4]));
  for (const report of reports) found.onHeartbeat(report, 0);
  return found;
}
const shown = (found: ReplicaLags, partition: number): string =>
  [0, 1, 2].map((owner) => (found.isInSync(partition, owner) ? 'y' : 'n')).join('');

describe('the replica lag tracker', () => {
  it('knows nothing until the primary reports, and treats unlisted partitions as in sync', () => {
    expect(replicaLags().isServed(0)).toBe(false);
    const found = replicaLags(heartbeat(7, lacks({ partition: 1, epoch: 4, owners: 0b100 })));
    expect([shown(found, 0), shown(found, 1)]).toEqual(['yyy', 'yyn']);
    expect(found.isServed(1)).toBe(true);
    expect(found.isInSync(0, 9)).toBe(false);
  });

  it('treats no owner as in sync with a primary that does not serve', () => {
    const found = replicaLags(heartbeat(7, lacks({ partition: 1, epoch: 4, owners: 0b001 })));
    expect(shown(found, 1)).toBe('nnn');
    expect(found.isServed(1)).toBe(false);
  });

  it('knows nothing about unlisted partitions if the list is incomplete', () => {
    const found = replicaLags(heartbeat(7, { laggingCount: 2, lagging: [{ partition: 1, epoch: 4, owners: 0b010 }] }));
    expect([shown(found, 0), shown(found, 1)]).toEqual(['nnn', 'yny']);
  });

  it('ignores heartbeats without a report, from another process, or with an older table', () => {
    for (const report of [heartbeat(7), heartbeat(7, HEALTHY, 2), heartbeat(6, HEALTHY)]) {
      expect(shown(replicaLags(report), 0)).toBe('nnn');
    }
  });

  it('starts over with each epoch of a partition', () => {
    const found = replicaLags(heartbeat(7, HEALTHY));
    found.follow(table(9, [1, 5]));
    expect([shown(found, 0), shown(found, 1)]).toEqual(['yyy', 'nnn']);
    found.onHeartbeat(heartbeat(9, lacks({ partition: 1, epoch: 4, owners: 0b010 })), 0);
    expect(shown(found, 1)).toBe('nnn');
    found.onHeartbeat(heartbeat(9, HEALTHY), 0);
    expect(shown(found, 1)).toBe('yyy');
    found.follow(table(10, [1, 5], 2));
    expect(shown(found, 0)).toBe('nnn');
  });

  it('marks a node that reports a wrong clock, unless half of all nodes do', () => {
    const found = replicaLags(heartbeat(7, { ...HEALTHY, clockErrorMs: -700 }));
    expect([...found.unfitNodes()]).toEqual(['a']);
    found.onHeartbeat({ ...heartbeat(7, { ...HEALTHY, clockErrorMs: 900 }), nodeId: 'b' }, 0);
    expect([...found.unfitNodes()]).toEqual([]);
    found.onHeartbeat(heartbeat(7, HEALTHY), 0);
    expect([...found.unfitNodes()]).toEqual(['b']);
  });

  it('marks a process as stopping once it reports that, until another process replaces it', () => {
    const found = replicaLags(heartbeat(7), { ...heartbeat(7), nodeId: 'b', state: 'draining' });
    expect(['a', 'b', 'unknown'].map((nodeId) => found.isStopping(nodeId))).toEqual([false, true, false]);
    found.onHeartbeat({ ...heartbeat(7), state: 'draining' }, 0);
    found.follow(table(8, [1, 4], 2));
    expect(found.isStopping('a')).toBe(false);
  });
});
