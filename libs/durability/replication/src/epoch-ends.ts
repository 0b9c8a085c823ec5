/**
 * Where the epochs before the present one have ended in the logs of this node's groups: with the group's last position that is a
 * version vector, {epoch → last sequence}, since an epoch has one writer. What it says nothing of may have been or not.
 */
import type { Position } from '#libs/durability/ownership';

/** Of each group; the oldest go first. */
const MAX_ENDS = 16;
const NONE: readonly Position[] = [];

export class EpochEnds {
  private readonly byGroup = new Map<number, readonly Position[]>();

  /** The group's next record is of a later epoch. */
  add(group: number, last: Position): void {
    this.byGroup.set(group, [...this.of(group), last].slice(-MAX_ENDS));
  }

  /** Ascending. */
  of(group: number): readonly Position[] {
    return this.byGroup.get(group) ?? NONE;
  }

  forget(group: number): void {
    this.byGroup.delete(group);
  }
}
