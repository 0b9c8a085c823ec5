/**
 * How old the entries are that this node has as a replica, by its own monotonic clock alone. It asks the primary how far the log is; once it
 * has that record itself, it has all that had happened when it asked. Clocks of other nodes do not matter, nor how long an answer took.
 */
import type { Position } from '#libs/durability/ownership';
import type { GroupPositions } from '#libs/durability/replication';

const NEVER = -Infinity;

export class ReplicaFreshness {
  /** By group: all that had happened by then is here. */
  private readonly asOfMs: Float64Array;
  /** How often this node had given the group up then: what it has had since is another copy. */
  private readonly forgottenBefore: Uint32Array;
  /** The record that is to come, and when it was asked for; NEVER where none is awaited. */
  private readonly askedMs: Float64Array;
  private readonly epochs: Uint32Array;
  private readonly sequences: Float64Array;

  constructor(private readonly positions: GroupPositions) {
    const { groupCount } = positions;
    this.asOfMs = new Float64Array(groupCount).fill(NEVER);
    this.forgottenBefore = new Uint32Array(groupCount);
    this.askedMs = new Float64Array(groupCount).fill(NEVER);
    this.epochs = new Uint32Array(groupCount);
    this.sequences = new Float64Array(groupCount);
  }

  /**
   * The primary had this record last when it answered a question of `askedMs`. While an earlier one is awaited that stays: a replica that is
   * always a little behind would otherwise reach none.
   */
  note(group: number, { epoch, sequence }: Position, askedMs: number): void {
    this.settle(group);
    if (this.askedMs[group] !== NEVER) return;
    this.askedMs[group] = askedMs;
    this.epochs[group] = epoch;
    this.sequences[group] = sequence;
    this.settle(group);
  }

  /** How long ago the group's entries were as they are here; Infinity where nobody knows. */
  ageMs(group: number, nowMs: number): number {
    const { positions } = this;
    this.settle(group);
    const isSameCopy = positions.timesForgotten[group] === this.forgottenBefore[group];
    return isSameCopy && positions.incomplete[group] === 0 ? nowMs - this.asOfMs[group] : Infinity;
  }

  private settle(group: number): void {
    if (this.askedMs[group] === NEVER || !this.hasReached(group)) return;
    this.asOfMs[group] = this.askedMs[group];
    this.forgottenBefore[group] = this.positions.timesForgotten[group];
    this.askedMs[group] = NEVER;
  }

  /** A later epoch begins behind all that its predecessor could still answer for. */
  private hasReached(group: number): boolean {
    const { epochs, sequences, incomplete } = this.positions;
    if (incomplete[group] !== 0) return false;
    const epoch = this.epochs[group];
    return epochs[group] > epoch || (epochs[group] === epoch && sequences[group] >= this.sequences[group]);
  }
}
