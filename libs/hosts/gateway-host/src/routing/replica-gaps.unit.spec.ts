/** Which gaps end the wait for a failover. */
import type { RoutingTable } from '#libs/control/cluster';
import { ReplicaGaps } from './replica-gaps.js';

const IDS = ['a', 'b', 'c'];

/** Each letter is one owner of the only partition: intact, down, or with a gap from memory or from its log. */
function routingOf(failover: string, owners: string, incarnation = 1): RoutingTable {
  return {
    table: {
      stores: [{ replicas: 3, failover }],
      partitions: [{ owners: [...owners].map((_, i) => i), outgoing: [], primary: 0 }],
    },
    nodes: IDS.map((nodeId) => ({ nodeId, incarnation })),
    reachable: [...owners].map((state) => (state === 'd' ? 0 : 1)),
    nodeIndexOf: (nodeId: string) => IDS.indexOf(nodeId),
  } as unknown as RoutingTable;
}

function report(gaps: ReplicaGaps, owners: string): ReplicaGaps {
  [...owners].forEach((state, i) => {
    const gap = 'ml'.includes(state) ? { lacksMemory: state === 'm', factors: Uint8Array.of(0b100) } : undefined;
    gaps.onHeartbeat({ nodeId: IDS[i], incarnation: 1, replication: { laggingCount: 0, lagging: [], gaps: gap } });
  });
  return gaps;
}

function gapsOf(failover: string, owners: string): ReplicaGaps {
  const gaps = new ReplicaGaps();
  gaps.onTable(routingOf(failover, owners));
  return report(gaps, owners);
}

describe('ReplicaGaps', () => {
  it.each([
    ['safe', 'dii', undefined],
    ['safe', 'mii', undefined],
    ['safe', 'mi', undefined],
    ['safe', 'm', undefined],
    ['safe', 'mmi', 'REPLICAS_LACK_MEMORY'],
    ['safe', 'ldi', 'REPLICAS_DAMAGED'],
    ['available', 'mmi', undefined],
    ['available', 'mmd', 'REPLICAS_LACK_MEMORY'],
    ['available', 'lll', 'REPLICAS_DAMAGED'],
  ])('with failover %s and the owners %s returns %s', (failover, owners, error) => {
    expect(gapsOf(failover, owners).errorOf(0)).toBe(error);
  });

  it('forgets a gap that is filled, or whose process is replaced', () => {
    const gaps = gapsOf('safe', 'mim');
    expect(gaps.outage()).toEqual({ error: 'REPLICAS_LACK_MEMORY', nodeIds: ['a', 'c'] });
    expect(report(gaps, 'mii').outage()).toBeUndefined();
    report(gaps, 'mmm').onTable(routingOf('safe', 'iii', 2));
    expect(report(gaps, 'mmm').outage()).toBeUndefined();
  });
});
