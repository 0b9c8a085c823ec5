/**
 * Where the logs of this node's groups end, as arrays by group: the last record that it wrote as a primary or took as a replica,
 * durable or not. One instance serves a node: its links, its intakes, and whoever executes its writes.
 */
import { comparePositions, type Position } from '#libs/durability/ownership';
import { EpochEnds } from './epoch-ends.js';
import { GROUPS_PER_PARTITION } from './group.js';

/** As the epoch that a log must reach: nobody knows how far this node had acknowledged, since its log was damaged. */
const UNKNOWN_EPOCH = 0xffff_ffff;

export class GroupPositions {
  readonly groupCount: number;
  readonly epochs: Uint32Array;
  readonly sequences: Float64Array;
  /**
   * 1 where a copy has begun and not ended: the group has what was copied so far, so it counts as having nothing, though it may
   * have acknowledged much.
   */
  readonly incomplete: Uint8Array;
  /** The number of the group's last copy, which is under way or over: whoever began an earlier one has nothing to add to it. */
  readonly snapshots: Uint32Array;
  /** How often this node has given the group up. */
  readonly timesForgotten: Uint32Array;
  /** Of incomplete groups: every log that reaches this position has all that was acknowledged here. */
  private readonly floorEpochs: Uint32Array;
  private readonly floorSequences: Float64Array;
  private readonly ends = new EpochEnds();

  constructor(readonly partitionCount: number) {
    this.groupCount = partitionCount * GROUPS_PER_PARTITION;
    this.epochs = new Uint32Array(this.groupCount);
    this.sequences = new Float64Array(this.groupCount);
    this.incomplete = new Uint8Array(this.groupCount);
    this.snapshots = new Uint32Array(this.groupCount);
    this.timesForgotten = new Uint32Array(this.groupCount);
    this.floorEpochs = new Uint32Array(this.groupCount);
    this.floorSequences = new Float64Array(this.groupCount);
  }

  set(group: number, epoch: number, sequence: number): void {
    this.epochs[group] = epoch;
    this.sequences[group] = sequence;
  }

  /** To be called before the group's first record of another epoch is entered. */
  endEpoch(group: number): void {
    const last = this.last(group);
    if (last.epoch > 0) this.ends.add(group, last);
  }

  /** The last record of each epoch in the group's log, as far as this process knows them; ascending. */
  vector(group: number): readonly Position[] {
    const last = this.last(group);
    return last.epoch === 0 ? [] : [...this.ends.of(group), last];
  }

  /** What the group has is void; a log that reaches this position has all of it. */
  void(group: number, epoch: number, sequence: number): void {
    this.snapshots[group]++;
    this.incomplete[group] = 1;
    this.floorEpochs[group] = epoch;
    this.floorSequences[group] = sequence;
    this.ends.forget(group);
  }

  /**
   * A copy as of this position takes the place of what the group has. Nothing of it is acknowledged before it is whole, so the floor does not
   * rise: candidates would else wait for records that only the copy's source has, which may never return.
   */
  beginSnapshot(group: number, at: Position): void {
    const before = this.floor(group);
    const { epoch, sequence } = comparePositions(before, at) < 0 ? before : at;
    this.set(group, at.epoch, at.sequence);
    this.void(group, epoch, sequence);
  }

  /**
   * The end of the node's log is lost: the group is as it was at some time, and what it acknowledged since is not known. It counts as
   * having nothing, until it has been copied.
   */
  lose(group: number): void {
    this.void(group, UNKNOWN_EPOCH, 0);
  }

  isLost(group: number): boolean {
    return this.incomplete[group] === 1 && this.floorEpochs[group] === UNKNOWN_EPOCH;
  }

  /** No other node has the group: what is here is all that there is. */
  accept(group: number): void {
    this.incomplete[group] = 0;
  }

  /** Whether any group is lost. */
  get hasLost(): boolean {
    return this.incomplete.some((isPart, group) => isPart === 1 && this.isLost(group));
  }

  /** What a log must reach to have all that was acknowledged here. */
  floor(group: number): Position {
    if (this.incomplete[group] === 0) return this.last(group);
    return { epoch: this.floorEpochs[group], sequence: this.floorSequences[group] };
  }

  /** This node has nothing of the partition any more. */
  forget(partition: number): void {
    const from = partition * GROUPS_PER_PARTITION;
    for (let group = from; group < from + GROUPS_PER_PARTITION; group++) this.forgetGroup(group);
  }

  /** It has others of the partition still. */
  forgetGroup(group: number): void {
    this.timesForgotten[group]++;
    this.epochs[group] = 0;
    this.sequences[group] = 0;
    this.incomplete[group] = 0;
    this.ends.forget(group);
  }

  isAt(group: number, epoch: number, sequence: number): boolean {
    return this.epochs[group] === epoch && this.sequences[group] === sequence;
  }

  /** What the group has as a whole; (0, 0) where it is incomplete. */
  last(group: number): Position {
    if (this.incomplete[group] !== 0) return { epoch: 0, sequence: 0 };
    return { epoch: this.epochs[group], sequence: this.sequences[group] };
  }
}
