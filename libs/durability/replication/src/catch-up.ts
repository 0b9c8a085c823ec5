/**
 * Catches up a replica's groups: from the log if that reaches back far enough (a tail), and otherwise with a snapshot
 * of the entries. Both travel in the link's stream, so they are ordered with everything else that is sent.
 *
 * - A tail is read piece by piece. From the time a piece is requested, the group's new records are held back. When a
 *   piece reaches the held records, they are sent and the group is live. If too many would be held, they are dropped
 *   and read from the log too.
 * - A snapshot holds nothing back. Each chunk reflects the entries at the time it is sent, after the records that
 *   produced them, and later records follow. (A point-in-time snapshot would make the primary keep old values while it
 *   runs.) The host makes an exception for a large collection, which takes several chunks.
 */
import { assert } from '#libs/foundation/kernel';
import type { Position } from '#libs/durability/ownership';
import { BatchQueue } from './batch-queue.js';
import type { ReplicationBounds } from './bounds.js';
import { CopyPace } from './copy-pace.js';
import type { GroupPositions } from './group-positions.js';
import type { LinkGroups } from './link-groups.js';
import type { LinkStream } from './link-stream.js';
import type { CatchUpBudget, PrimaryHost, TailOutcome } from './primary-side.js';
import { RecordRanges } from './record-ranges.js';
import { RecordRuns } from './record-runs.js';
import { REPLICATE_KINDS } from './replicate-format.js';

interface Tail {
  readonly group: number;
  /** The replica's last record. */
  readonly from: Position;
  /** The last record that was read. */
  last: Position;
  request: number;
  isReading: boolean;
  /** Whether the last read returned nothing, because the latest records cannot be read from the log yet. */
  isStarved: boolean;
  /** Whether the replica has been sent the position that the tail follows. */
  hasBegun: boolean;
  readonly read: BatchQueue;
  readonly held: BatchQueue;
  /** The sequence from which all records are held, or Infinity if they are not. */
  heldFrom: number;
}

export class CatchUp {
  /** Whether the replica reports memory pressure. */
  isPressed = false;
  tailsBegun = 0;
  snapshotsBegun = 0;
  private readonly tails = new Map<number, Tail>();
  /** The groups with a snapshot transfer in progress. */
  readonly snapshots = new Set<number>();
  readonly pace: CopyPace;
  private readonly runs: RecordRuns;
  private readonly ranges = new RecordRanges();
  private heldBytes = 0;
  private requests = 0;

  constructor(
    private readonly stream: LinkStream,
    private readonly groups: LinkGroups,
    private readonly positions: GroupPositions,
    private readonly host: PrimaryHost,
    private readonly budget: CatchUpBudget,
    private readonly bounds: ReplicationBounds,
    private readonly retryMs: number,
  ) {
    this.runs = new RecordRuns(positions.partitionCount, bounds.frameRecordBytes);
    this.pace = new CopyPace(bounds.catchUpBytes);
  }

  /** Whether there is work that can be done immediately. */
  get canResume(): boolean {
    const { groups, tails, snapshots, bounds } = this;
    if (!this.mayResume) return false;
    if (snapshots.size > 0)
      for (const group of snapshots) if (this.mayCopy(group) && this.host.awaitsChunk?.(group) !== true) return true;
    if (this.nextSnapshot() !== undefined) return true;
    if (groups.behind.size > 0 && tails.size < bounds.maxTails) return true;
    for (const tail of tails.values()) if (!tail.isReading && !tail.isStarved) return true;
    return false;
  }

  /** Performs some catch-up work. The turn's own records must already be in the stream. */
  advance(wallMs: number, logical: number, nowMs: number): void {
    this.beginTails();
    for (const tail of this.tails.values()) if (!tail.isReading && this.mayResume) this.read(tail);
    this.beginSnapshots(nowMs);
    this.pace.onTurn(nowMs);
    for (const group of this.snapshots)
      if (this.mayResume && this.mayCopy(group)) this.sendSnapshotChunk(group, wallMs, logical, nowMs);
  }

  /** Holds back a run of this turn for a group whose tail is being read. */
  hold(turn: RecordRuns, run: number, wallMs: number, logical: number): void {
    const tail = this.tails.get(turn.groups[run]);
    if (tail === undefined || tail.heldFrom === Infinity) return;
    const length = turn.ends[run] - turn.offsets[run];
    if (this.heldBytes + length > this.bounds.maxHeldBytes) return this.dropHeld(tail);
    const before = tail.held.bytes;
    tail.held.add(turn.buffer, turn.offsets[run], length, wallMs, logical, turn.lasts[run]);
    this.heldBytes += tail.held.bytes - before;
  }

  onTailRecords(
    group: number,
    request: number,
    records: Uint8Array,
    offset: number,
    length: number,
    wallMs: number,
    logical: number,
    nowMs: number,
  ): void {
    const tail = this.tails.get(group);
    if (tail === undefined || !tail.isReading || tail.request !== request) return;
    const { runs } = this;
    runs.begin(records);
    runs.addBatch(offset, length, wallMs, logical);
    for (let run = 0; run < runs.count; run++) {
      assert(
        runs.groups[run] === group && runs.firsts[run] === tail.last.sequence + 1,
        'a tail holds the records of its group without a gap',
      );
      this.addRun(tail, run, nowMs);
    }
  }

  onTailEnd(group: number, request: number, outcome: TailOutcome, nowMs: number): void {
    const tail = this.tails.get(group);
    if (tail === undefined || !tail.isReading || tail.request !== request) return;
    tail.isReading = false;
    if (outcome === 'divergent') this.host.onDivergent(group, tail.from);
    if (outcome !== 'read') {
      this.cancel(group);
      if (this.host.mayReplace(group, tail.from)) return this.groups.setOutdated(group);
      return this.groups.setPaused(group, nowMs + this.retryMs);
    }
    this.send(tail, tail.read, nowMs);
    if (tail.last.sequence + 1 >= tail.heldFrom) this.join(tail, nowMs);
  }

  /** Cancels any catch-up of the group. */
  cancel(group: number): void {
    const tail = this.tails.get(group);
    if (tail !== undefined) this.end(tail);
    if (this.snapshots.delete(group)) this.host.endSnapshot(group);
  }

  cancelAll(): void {
    for (const tail of this.tails.values()) this.end(tail);
    for (const group of this.snapshots) this.cancel(group);
  }

  /** Small runs are batched with others. Large runs are sent without another copy. */
  private addRun(tail: Tail, run: number, nowMs: number): void {
    const { runs, ranges, stream, bounds } = this;
    const { offsets, ends, lasts, epochs } = runs;
    const length = ends[run] - offsets[run];
    const isLarge = length >= bounds.frameRecordBytes / 2;
    if (isLarge || tail.read.bytes + length > bounds.frameRecordBytes) this.send(tail, tail.read, nowMs);
    tail.last = { epoch: epochs[run], sequence: lasts[run] };
    tail.isStarved = false;
    if (!isLarge) {
      return tail.read.add(runs.buffer, offsets[run], length, runs.wallMs[0], runs.logicals[0], lasts[run]);
    }
    if (!tail.hasBegun) this.begin(tail, nowMs);
    ranges.reset();
    ranges.add(offsets[run], ends[run]);
    stream.note(tail.group, lasts[run]);
    this.spend(tail.group, length);
    stream.addRecords(runs, 0, ranges, nowMs, true);
  }

  private get mayResume(): boolean {
    const { stream, bounds, budget } = this;
    if (this.isPressed || stream.isOverrun || stream.window.catchUpBytes >= bounds.catchUpBytes) return false;
    return budget.isOpen;
  }

  private mayCopy(group: number): boolean {
    return this.host.canWait?.(group) !== true || this.pace.allows(this.stream.window.catchUpFlightBytes);
  }

  /** Returns the group whose snapshot may begin now. One that can wait begins only when no other is in progress or due. */
  private nextSnapshot(): number | undefined {
    const { outdated } = this.groups;
    if (outdated.size === 0 || this.snapshots.size >= this.bounds.maxSnapshots) return undefined;
    let waiting: number | undefined;
    for (const group of outdated) {
      if (this.host.withholdsSnapshot?.(group) === true) continue;
      if (this.host.canWait?.(group) !== true) return group;
      waiting ??= group;
    }
    return this.snapshots.size === 0 ? waiting : undefined;
  }

  private beginTails(): void {
    for (const [group, from] of this.groups.behind) {
      if (this.tails.size >= this.bounds.maxTails || !this.mayResume) return;
      this.groups.setTail(group);
      this.tailsBegun++;
      this.tails.set(group, {
        group,
        from,
        last: from,
        request: 0,
        isReading: false,
        isStarved: false,
        hasBegun: false,
        read: new BatchQueue(),
        held: new BatchQueue(),
        heldFrom: Infinity,
      });
    }
  }

  private read(tail: Tail): void {
    const { group, last: after } = tail;
    if (tail.heldFrom === Infinity) tail.heldFrom = this.positions.sequences[group] + 1;
    tail.isReading = true;
    tail.isStarved = true;
    tail.request = ++this.requests;
    const { tailReadBytes, allTailsReadBytes } = this.bounds;
    const maxBytes = Math.min(tailReadBytes, Math.floor(allTailsReadBytes / this.tails.size));
    this.host.readTail({ group, after, maxBytes, request: tail.request });
  }

  /** The tail has reached the held records. Sends them and makes the group live. */
  private join(tail: Tail, nowMs: number): void {
    const { group, held } = tail;
    this.end(tail);
    if (!tail.hasBegun) this.begin(tail, nowMs);
    if (held.last > tail.last.sequence) this.send(tail, held, nowMs);
    this.groups.endTail(group);
  }

  /** Sends the replica the position at which to resume. Until then it accepts no records of the group. */
  private begin(tail: Tail, nowMs: number): void {
    const { stream, groups } = this;
    const { group, from } = tail;
    tail.hasBegun = true;
    groups.beginTail(group, stream.window.next);
    stream.writer.begin();
    stream.writer.groupCount(1);
    stream.writer.groupAt(group, groups.epochs[group], from.epoch, from.sequence);
    stream.note(group, from.sequence);
    stream.add(REPLICATE_KINDS.resume, nowMs, true);
  }

  private send(tail: Tail, batches: BatchQueue, nowMs: number): void {
    if (batches.bytes === 0) return;
    if (!tail.hasBegun) this.begin(tail, nowMs);
    const { stream } = this;
    batches.drain(this.bounds.frameRecordBytes, (bytes, offset, length, last) => {
      stream.writer.begin();
      stream.writer.encoded(bytes, offset, length);
      stream.note(tail.group, last);
      this.spendAndAdd(REPLICATE_KINDS.records, tail.group, nowMs);
    });
  }

  private dropHeld(tail: Tail): void {
    this.heldBytes -= tail.held.bytes;
    tail.held.reset();
    tail.heldFrom = Infinity;
  }

  private end(tail: Tail): void {
    this.heldBytes -= tail.held.bytes;
    this.tails.delete(tail.group);
  }

  private beginSnapshots(nowMs: number): void {
    const { groups, stream, positions, snapshots } = this;
    for (let group = this.nextSnapshot(); group !== undefined && this.mayResume; group = this.nextSnapshot()) {
      groups.setCopying(group, stream.window.next);
      snapshots.add(group);
      this.snapshotsBegun++;
      this.host.onForgotten(group);
      this.host.beginSnapshot(group);
      stream.writer.begin();
      stream.writer.groupAt(group, groups.epochs[group], positions.epochs[group], positions.sequences[group]);
      stream.add(REPLICATE_KINDS.copyBegin, nowMs, true);
    }
  }

  private sendSnapshotChunk(group: number, wallMs: number, logical: number, nowMs: number): void {
    const { stream } = this;
    const records = this.host.nextChunk(group);
    if (records === undefined) return this.endSnapshot(group, nowMs);
    if (records.length === 0) return;
    stream.writer.begin();
    stream.writer.group(group);
    stream.writer.batch(records, 0, records.length, wallMs, logical);
    this.spendAndAdd(REPLICATE_KINDS.copyRecords, group, nowMs);
  }

  private endSnapshot(group: number, nowMs: number): void {
    const { groups, stream, positions } = this;
    this.snapshots.delete(group);
    this.host.endSnapshot(group);
    groups.endSnapshot(group, stream.window.next);
    stream.writer.begin();
    stream.writer.groupAt(group, groups.epochs[group], positions.epochs[group], positions.sequences[group]);
    stream.note(group, positions.sequences[group]);
    stream.add(REPLICATE_KINDS.copyEnd, nowMs, true);
  }

  private spendAndAdd(kind: number, group: number, nowMs: number): void {
    this.spend(group, this.stream.writer.length);
    this.stream.add(kind, nowMs, true);
  }

  private spend(group: number, bytes: number): void {
    this.budget.spend(bytes);
    this.groups.caughtUpBytes[group] += bytes;
  }
}
