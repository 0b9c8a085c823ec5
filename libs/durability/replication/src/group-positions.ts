/**
 * The log position of each of this node's groups, in arrays by group: the last record that the node wrote as a primary
 * or received as a replica, durable or not. A node's links, intakes and write path share one instance.
 */
import { comparePositions, type Position } from '#libs/durability/ownership';
import { EpochEnds } from './epoch-ends.js';
import { GROUPS_PER_PARTITION } from './group.js';

/** The floor epoch of a group whose log was damaged, so that it is unknown how much this node had acknowledged. */
const UNKNOWN_EPOCH = 0xffff_ffff;

export class GroupPositions {
  readonly groupCount: number;
  readonly epochs: Uint32Array;
  readonly sequences: Float64Array;
  /**
   * 1 if the group is incomplete, as during a snapshot transfer. It then holds only part of its data and counts as
   * empty, although it may have acknowledged many records.
   */
  readonly incomplete: Uint8Array;
  /**
   * The number of the group's latest snapshot transfer, running or finished. Earlier transfers must add no more data.
   */
  readonly snapshots: Uint32Array;
  /** 1 if the group has records that this process has recovered or received. Otherwise its log began in this process. */
  readonly inherited: Uint8Array;
  /** How many times this node has dropped the group. */
  readonly timesForgotten: Uint32Array;
  /**
   * The floors of incomplete groups: every log that reaches this position has everything that this node acknowledged.
   */
  private readonly floorEpochs: Uint32Array;
  private readonly floorSequences: Float64Array;
  private readonly ends = new EpochEnds();

  constructor(readonly partitionCount: number) {
    this.groupCount = partitionCount * GROUPS_PER_PARTITION;
    this.epochs = new Uint32Array(this.groupCount);
    this.sequences = new Float64Array(this.groupCount);
    this.incomplete = new Uint8Array(this.groupCount);
    this.snapshots = new Uint32Array(this.groupCount);
    this.inherited = new Uint8Array(this.groupCount);
    this.timesForgotten = new Uint32Array(this.groupCount);
    this.floorEpochs = new Uint32Array(this.groupCount);
    this.floorSequences = new Float64Array(this.groupCount);
  }

  set(group: number, epoch: number, sequence: number): void {
    this.epochs[group] = epoch;
    this.sequences[group] = sequence;
    this.inherited[group] = sequence > 0 ? 1 : 0;
  }

  /** Call this before setting the position of the group's first record of a new epoch. */
  endEpoch(group: number): void {
    const last = this.last(group);
    if (last.epoch > 0) this.ends.add(group, last);
  }

  /** Returns the last record of each epoch in the group's log that this process knows of, in ascending order. */
  vector(group: number): readonly Position[] {
    const last = this.last(group);
    return last.epoch === 0 ? [] : [...this.ends.of(group), last];
  }

  /** Marks the group as incomplete. A log that reaches the given position contains everything that the group held. */
  void(group: number, epoch: number, sequence: number): void {
    this.snapshots[group]++;
    this.incomplete[group] = 1;
    this.floorEpochs[group] = epoch;
    this.floorSequences[group] = sequence;
    this.ends.forget(group);
  }

  /**
   * Starts replacing the group's data with a snapshot as of `at`. None of the snapshot is acknowledged until it is
   * complete, so the {@link floor} does not rise. Otherwise candidates would wait for records that exist only on the
   * snapshot's source, which may never return.
   */
  beginSnapshot(group: number, at: Position): void {
    const before = this.floor(group);
    const { epoch, sequence } = comparePositions(before, at) < 0 ? before : at;
    this.set(group, at.epoch, at.sequence);
    this.void(group, epoch, sequence);
  }

  /**
   * Records that the end of the node's WAL is lost. The group is in some earlier state, and what it acknowledged since
   * is unknown. It counts as empty until it has received a snapshot.
   */
  lose(group: number): void {
    this.void(group, UNKNOWN_EPOCH, 0);
  }

  isLost(group: number): boolean {
    return this.incomplete[group] === 1 && this.floorEpochs[group] === UNKNOWN_EPOCH;
  }

  /** Accepts an incomplete group as complete, because no other node holds it. */
  accept(group: number): void {
    this.incomplete[group] = 0;
  }

  /** Returns the position that a log must reach to contain everything that this node acknowledged. */
  floor(group: number): Position {
    if (this.incomplete[group] === 0) return this.last(group);
    return { epoch: this.floorEpochs[group], sequence: this.floorSequences[group] };
  }

  /** Drops all groups of a partition that this node no longer holds. */
  forget(partition: number): void {
    const from = partition * GROUPS_PER_PARTITION;
    for (let group = from; group < from + GROUPS_PER_PARTITION; group++) this.forgetGroup(group);
  }

  /** Drops one group and leaves the other groups of its partition unchanged. Ends its snapshot transfer, if any. */
  forgetGroup(group: number): void {
    this.snapshots[group]++;
    this.timesForgotten[group]++;
    this.set(group, 0, 0);
    this.incomplete[group] = 0;
    this.ends.forget(group);
  }

  isAt(group: number, epoch: number, sequence: number): boolean {
    return this.epochs[group] === epoch && this.sequences[group] === sequence;
  }

  /** Returns the position of the group's last record, or (0, 0) if the group is incomplete. */
  last(group: number): Position {
    if (this.incomplete[group] !== 0) return { epoch: 0, sequence: 0 };
    return { epoch: this.epochs[group], sequence: this.sequences[group] };
  }
}
