/**
 * Assigns partitions to nodes. Each node gets its share by weight, rounded down or up, and a partition's replicas are
 * spread over as many zones as possible. Within those rules, as little as possible moves:
 *
 * - Owners keep their partitions while they have capacity.
 * - An overloaded owner gives up the partitions that are farthest from it on the ring.
 * - A partition without an owner goes to the first node with capacity on its walk around the ring.
 * - Moves that another rounding of the shares or another choice of partitions avoids are undone.
 *
 * Source of the bounded walk: Mirrokni, Thorup, Zadimoghaddam, "Consistent Hashing with Bounded Loads" (2016). Plain
 * consistent hashing is not enough, because at 256 partitions its shares differ by tens of per cent.
 */
import { assert } from '#libs/foundation/kernel';
import { ReplicaPlacer } from './replica-placer.js';
import { HashRing, type RingOptions } from './hash-ring.js';
import { MoveTrimmer } from './move-trimmer.js';
import { positionsOf, sha256Positions } from './position-hash.js';
import { choosePrimaries } from './primaries.js';
import { Shares } from './shares.js';
import { zonesOf, type Zones } from './zones.js';

export interface PlacementNode {
  readonly id: string;
  /** A non-negative integer. A node of weight 0 gives up all its partitions, which is how a node is drained. */
  readonly weight: number;
  /** A partition's replicas are placed in different zones if possible. */
  readonly zone: string;
}

/** By partition: the ids of its owners, the primary first. */
export type Placement = readonly (readonly string[])[];

export interface PlacementInput extends RingOptions {
  readonly partitionCount: number;
  readonly nodes: readonly PlacementNode[];
  /** The current owners. May include nodes that are no longer in `nodes`. */
  readonly previous?: Placement;
  /** Owners per partition. Partitions get fewer if there are fewer nodes. */
  readonly replicationFactor: number;
}

/**
 * Computes a placement. The result is deterministic and independent of the order of the nodes. If all weights are 0,
 * nothing moves.
 */
export function place(input: PlacementInput): Placement {
  const nodes = input.nodes.toSorted((a, b) => (a.id < b.id ? -1 : 1));
  const previous = previousIndexes(input, nodes);
  const zones = zonesOf(nodes, input.replicationFactor);
  const owners = zones.replicas === 0 ? previous : ownersOf(input, nodes, zones, previous);
  return owners.map((indexes) => indexes.map((index) => nodes[index].id));
}

function ownersOf(
  input: PlacementInput,
  nodes: readonly PlacementNode[],
  zones: Zones,
  previous: readonly (readonly number[])[],
): readonly (readonly number[])[] {
  const { partitionCount, hash = sha256Positions } = input;
  const ring = new HashRing(nodes, input);
  const positions = positionsOf('partition', partitionCount, hash);
  const shares = new Shares(nodes, zones, partitionCount, partitionCount * zones.replicas);
  const owners = new ReplicaPlacer(ring, positions, zones, shares, previous).run();
  new MoveTrimmer(zones, shares, owners, previous).run();
  choosePrimaries(new Shares(nodes, zonesOf(nodes, 1), partitionCount, partitionCount), owners, previous);
  return owners;
}

function previousIndexes(input: PlacementInput, nodes: readonly PlacementNode[]): number[][] {
  const indexOf = new Map(nodes.map((node, index) => [node.id, index]));
  assert(indexOf.size === nodes.length, 'ids of nodes are distinct');
  return Array.from({ length: input.partitionCount }, (_, partition) => {
    const ids = new Set(input.previous?.[partition] ?? []);
    return [...ids].map((id) => indexOf.get(id) ?? -1).filter((index) => index >= 0);
  });
}
