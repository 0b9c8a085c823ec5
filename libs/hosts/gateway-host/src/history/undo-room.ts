/**
 * Counts the memory that UNDO WHOLE may still use in a store without eviction. No node can decide this: a transaction may
 * exceed the limit once it has begun, and a node sees only its own part of a group before it receives the rest as a replica.
 */
import type { RoutingTable } from '#libs/control/cluster';
import type { Member } from './undo-groups.js';

export class UndoRoom {
  /** By node id. A node that has reported no limit is missing. */
  private readonly bytes = new Map<string, number>();

  constructor(
    private readonly routing: () => RoutingTable | undefined,
    private readonly replicas: number,
  ) {}

  /** Takes the latest report of a partition's primary. */
  note(partition: number, roomBytes: number): void {
    const primary = this.ownersOf(partition).at(0);
    if (primary !== undefined) this.bytes.set(primary, roomBytes);
  }

  /** Returns false, and takes nothing, if the group does not fit on one of its nodes. */
  take(members: readonly Member[]): boolean {
    const growth = new Map<string, number>();
    for (const { partition, growthBytes } of members)
      for (const node of this.ownersOf(partition)) growth.set(node, (growth.get(node) ?? 0) + growthBytes);
    // Groups run in parallel, so none can count on the memory that another frees.
    const left = [...growth].map(
      ([node, bytes]) => [node, (this.bytes.get(node) ?? Infinity) - Math.max(0, bytes)] as const,
    );
    if (left.some(([, bytes]) => bytes < 0)) return false;
    for (const [node, bytes] of left) this.bytes.set(node, bytes);
    return true;
  }

  private ownersOf(partition: number): string[] {
    const routing = this.routing();
    if (routing === undefined) return [];
    return routing
      .ownersOf(partition)
      .slice(0, this.replicas)
      .map((node) => routing.nodes[node].nodeId);
  }
}
