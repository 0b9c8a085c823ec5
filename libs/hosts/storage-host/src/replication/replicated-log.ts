/**
 * What this node takes as a replica, on its way to what keeps it: the log of the node, and the backlog, from which other owners are
 * brought up to date should this one lead next. It goes there at once, before the events of this node's own turn.
 */
import { EventBatch } from '#libs/data/events';
import { factorOf, partitionOf, type Backlog } from '#libs/durability/replication';
import type { Durability } from '../persistence/durability.js';
import { HybridClock } from '../persistence/hybrid-clock.js';
import type { TurnClock } from '../persistence/turn-clock.js';

export class ReplicatedLog {
  /** Markers are no events of a turn. */
  private readonly marker = new EventBatch();
  /** Of what others have decided. */
  private readonly latest = new HybridClock();

  constructor(
    private readonly durability: Durability,
    private readonly backlog: Backlog,
    private readonly clock: TurnClock,
    /** The latest time of another node that this one's clock follows. */
    private readonly latestMs: () => number,
  ) {}

  /** This node is to lead a group: what it writes from now on is later than all that it has taken, whatever its clock says. */
  lead(): void {
    this.clock.witness(this.latest.wallMs, this.latest.logical);
  }

  add(records: Uint8Array, offset: number, length: number, wallMs: number, logical: number): void {
    this.clock.hear(wallMs, logical, this.latestMs());
    this.latest.witness(wallMs, logical);
    this.durability.take(records, offset, length, wallMs, logical);
    this.backlog.append(records, offset, length, wallMs, logical);
  }

  /** What the node has of the group is void until a copy has ended; a log that reaches this position has all of it. */
  snapshotBegun(group: number, epoch: number, sequence: number): void {
    this.backlog.forget(group);
    this.marker.snapshotBegun(factorOf(group), partitionOf(group), epoch, sequence);
    this.mark();
  }

  snapshotEnded(group: number, epoch: number, sequence: number): void {
    // Change feeds assume that the snapshot replaces no record later than its time. An empty snapshot carries no
    // timestamp, and the clock stands still on an idle node, so advance it. Sequence 0 replaces no records.
    if (sequence > 0) this.clock.witness(this.clock.nowMs(), 0);
    // What came while entries were being copied is there already.
    if (this.backlog.lastOf(group) !== sequence) this.backlog.begin(group, epoch, sequence, this.clock.wallMs);
    this.backlog.noteSnapshot(group, this.clock.wallMs);
    this.marker.snapshotEnded(factorOf(group), partitionOf(group), epoch, sequence);
    this.mark();
  }

  /** See {@link Durability.whenDurable}. */
  whenDurable(done: () => void): void {
    this.durability.whenDurable(done);
  }

  private mark(): void {
    const { marker } = this;
    this.durability.take(marker.writer.buffer, 0, marker.length, this.clock.wallMs, 0);
    marker.reset();
  }
}
