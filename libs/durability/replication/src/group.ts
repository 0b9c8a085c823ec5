/**
 * Replication groups. In each partition, the stores with the same replication factor share one event sequence and one
 * replicated log. A group's number is partition × 8 + (factor - 1), so that per-group state fits in typed arrays.
 */
import { REPLICATION_BOUNDS } from './bounds.js';

export const GROUPS_PER_PARTITION = REPLICATION_BOUNDS.maxFactor;

/** The group of records that are local to this node, or are not events in their own right. */
export const NO_GROUP = -1;

export function groupOf(partition: number, factor: number): number {
  return partition * GROUPS_PER_PARTITION + factor - 1;
}

export function partitionOf(group: number): number {
  return Math.floor(group / GROUPS_PER_PARTITION);
}

export function factorOf(group: number): number {
  return (group % GROUPS_PER_PARTITION) + 1;
}

/**
 * Returns the group's index in an array that every turn reads. Most clusters use one factor, so by its number each group
 * would have a cache line to itself. Here, the groups of one factor in 32 partitions are adjacent. The numbers cannot
 * change, because they are stored and sent.
 */
export function denseIndex(group: number): number {
  return (group & ~0xff) | ((group & 7) << 5) | ((group >> 3) & 31);
}

/** Returns the length of an array that is indexed by {@link denseIndex}. */
export function denseLength(groupCount: number): number {
  return (groupCount + 0xff) & ~0xff;
}
