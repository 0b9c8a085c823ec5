import { analyse, movedReplicas } from './analyse.js';
import { place, type Placement, type PlacementNode } from './place.js';
import { expectBalanced, expectPrimariesBalanced, expectSpread, nodesOf } from './placement.support.spec.js';

const FACTORS = [1, 2, 3];
const COUNTS = Array.from({ length: 14 }, (_, i) => i + 1);

interface Case {
  readonly nodes: readonly PlacementNode[];
  readonly replicationFactor: number;
  readonly partitionCount: number;
}

/** Computes a placement and checks all its guarantees. */
function placeAndCheck({ nodes, replicationFactor, partitionCount }: Case, previous?: Placement): Placement {
  const placement = place({ partitionCount, nodes, replicationFactor, ...(previous && { previous }) });
  expectSpread(placement, nodes, replicationFactor);
  expectBalanced(placement, nodes);
  expectPrimariesBalanced(placement, nodes);
  return placement;
}

/** A join moves the new node's replicas, and a leave those of the leaving node. A quarter more is allowed. */
function expectFewMoves(before: Placement, after: Placement, node: string): void {
  const countIn = (placement: Placement): number => placement.filter((owners) => owners.includes(node)).length;
  const fewest = Math.abs(countIn(before) - countIn(after));
  expect(movedReplicas(before, after)).toBeGreaterThanOrEqual(fewest);
  expect(movedReplicas(before, after)).toBeLessThanOrEqual(fewest * 1.25);
}

/** One node joins, and another leaves. */
function joinAndLeave(scenario: Case, newcomer: PlacementNode): void {
  const before = placeAndCheck(scenario);
  const joined = placeAndCheck({ ...scenario, nodes: [...scenario.nodes, newcomer] }, before);
  if (scenario.nodes.length >= scenario.replicationFactor) expectFewMoves(before, joined, newcomer.id);
  const left = placeAndCheck({ ...scenario, nodes: [...scenario.nodes.slice(1), newcomer] }, joined);
  if (scenario.nodes.length >= scenario.replicationFactor) expectFewMoves(joined, left, scenario.nodes[0].id);
}

describe('placement of replicas', () => {
  it.each(COUNTS)('loads %i nodes evenly at 256 partitions, with few moves as one joins and one leaves', (count) => {
    for (const replicationFactor of FACTORS) {
      const newcomer = { id: 'new', weight: 1, zone: '' };
      joinAndLeave({ nodes: nodesOf(count), replicationFactor, partitionCount: 256 }, newcomer);
    }
  });

  it.each([3, 6, 9, 12])('does so with %i nodes in three zones', (count) => {
    for (const replicationFactor of FACTORS) {
      const scenario = { nodes: nodesOf(count, 1, 3), replicationFactor, partitionCount: 256 };
      // The new node is in the same zone as the leaving one, because other zones could not take over.
      joinAndLeave(scenario, { id: 'new', weight: 1, zone: 'zone-0' });
    }
  });

  it.each(FACTORS)('does so with 100 nodes at 2048 partitions, %i replicas each', (replicationFactor) => {
    const newcomer = { id: 'new', weight: 1, zone: '' };
    joinAndLeave({ nodes: nodesOf(100), replicationFactor, partitionCount: 2048 }, newcomer);
    const zoned = { id: 'new', weight: 1, zone: 'zone-0' };
    joinAndLeave({ nodes: nodesOf(100, 1, 5), replicationFactor, partitionCount: 2048 }, zoned);
  });

  it('gives separate zones priority over even loads', () => {
    const nodes = [...nodesOf(4).map((node) => ({ ...node, zone: 'a' })), { id: 'lone', weight: 1, zone: 'b' }];
    const placement = placeAndCheck({ nodes, replicationFactor: 2, partitionCount: 256 });
    expect(analyse(placement, nodes).nodes.map(({ partitions }) => partitions)).toEqual([64, 64, 64, 64, 256]);
  });

  it('puts an extra replica in some zones if there are fewer zones than replicas', () => {
    const nodes = nodesOf(6, 1, 2);
    for (const owners of placeAndCheck({ nodes, replicationFactor: 3, partitionCount: 256 })) {
      expect(new Set(owners.map((id) => nodes.find((node) => node.id === id)?.zone)).size).toBe(2);
    }
  });

  it('gives a node that outweighs all others one replica of each partition, and no more', () => {
    const nodes = [...nodesOf(3), { id: 'giant', weight: 50, zone: '' }];
    const placement = place({ partitionCount: 256, nodes, replicationFactor: 2 });
    expect(placement.every((owners) => owners.includes('giant') && new Set(owners).size === 2)).toBe(true);
    expectBalanced(placement, nodes);
  });

  it('empties a drained node, and lowers the number of replicas if too few nodes are left', () => {
    const nodes = nodesOf(3);
    const before = placeAndCheck({ nodes, replicationFactor: 3, partitionCount: 256 });
    const drained = [...nodes.slice(0, 2), { ...nodes[2], weight: 0 }];
    const after = placeAndCheck({ nodes: drained, replicationFactor: 3, partitionCount: 256 }, before);
    expect(movedReplicas(before, after)).toBe(0);
    expect(after.every((owners) => owners.length === 2)).toBe(true);
  });

  it('adds and removes replicas without moving the others', () => {
    const nodes = nodesOf(5);
    const scenario = (replicationFactor: number): Case => ({ nodes, replicationFactor, partitionCount: 256 });
    const single = placeAndCheck(scenario(1));
    const triple = placeAndCheck(scenario(3), single);
    expect(movedReplicas(single, triple)).toBe(512);
    const again = placeAndCheck(scenario(1), triple);
    expect(movedReplicas(triple, again)).toBe(0);
  });
});
