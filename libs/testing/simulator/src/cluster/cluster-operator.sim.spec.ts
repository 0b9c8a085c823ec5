import { DEFAULT_CLUSTER, gatewayName } from '../cluster-settings.js';
import { SimCluster } from '../sim-cluster.js';
import { ClusterOperator } from './cluster-operator.js';

describe('the simulated operator', () => {
  it('wipes one of three coordinators only after the damaged log of another has been repaired', () => {
    const cluster = new SimCluster({
      seed: 1,
      settings: { ...DEFAULT_CLUSTER, coordinators: 3, storageNodes: 1, lateStorageNodes: 0, gateways: 1 },
    });
    const operator = new ClusterOperator(cluster);
    cluster.startAll();
    expect(cluster.runUntil(() => cluster.isReady)).toBe(true);
    // Extend the log, so that the damage falls after the entries that add the voters.
    for (let change = 0; change < 10; change++) {
      operator.ask(gatewayName(0), { type: 'ToggleStore', name: 'extra' });
      cluster.queue.runFor(100);
    }
    const leader = cluster.leader!;
    const [damaged, intact] = cluster.of('coordinator').filter((machine) => machine !== leader);

    // While paused, the leader keeps its role, and no coordinator can repair the damaged log.
    for (const machine of [leader, intact]) machine.process?.pause(1_000);
    operator.rot(damaged.name, 0.95);
    expect(cluster.runUntil(() => !operator.isBusy, 500)).toBe(true);
    expect(damaged.coordinator?.raft?.isIncomplete).toBe(true);
    expect(damaged.coordinator?.raft?.status.configuration.voters).toHaveLength(3);
    operator.wipe(leader.name);
    expect(leader.incarnations).toBe(1);

    expect(cluster.runUntil(() => damaged.coordinator?.raft?.isIncomplete === false)).toBe(true);
    cluster.queue.runFor(500);
    operator.wipe(leader.name);
    expect(leader.incarnations).toBe(2);
    expect(cluster.runUntil(() => operator.replaced === 1)).toBe(true);
  });
});
