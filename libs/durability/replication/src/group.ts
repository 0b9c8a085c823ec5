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
