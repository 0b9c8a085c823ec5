import type { GroupPositions } from '#libs/durability/replication';

/**
 * Groups of which a start found no room for all in memory. The log alone has the rest, until another owner begins to copy the group
 * here, or this node gives it up.
 */
export class LeftOutGroups {
  /** With how often each had been copied here and given up by then. */
  private readonly groups: Map<number, number>;

  constructor(
    private readonly positions: GroupPositions,
    groups: Iterable<number>,
  ) {
    this.groups = new Map(Array.from(groups, (group) => [group, this.changesOf(group)]));
  }

  /** Whether the log still has something that a checkpoint would lack. */
  get isAny(): boolean {
    for (const [group, changes] of this.groups) {
      if (this.changesOf(group) === changes) return true;
      this.groups.delete(group);
    }
    return false;
  }

  private changesOf(group: number): number {
    return this.positions.snapshots[group] + this.positions.timesForgotten[group];
  }
}
