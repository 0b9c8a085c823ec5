/**
 * Partition placement: assigns replicas to storage nodes by weight and zone, using consistent hashing with bounded
 * loads, and reports how even the result is.
 */
export { analyse, movedReplicas } from './analyse.js';
export { HashRing, nodePositions, VIRTUAL_NODES_PER_WEIGHT, type RingNode, type RingOptions } from './hash-ring.js';
export { place, type Placement, type PlacementNode } from './place.js';
export { murmur3Positions, RING_HASH_NAMES, RING_HASHES, type RingHashName } from './position-hash.js';
export { rebalanceGoal, remainingReplicas } from './remaining-work.js';
export { plannedOwners, ringReport, type RingNodeReport, type RingReport } from './table-ring.js';
