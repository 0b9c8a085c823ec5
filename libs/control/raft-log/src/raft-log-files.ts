/**
 * Stores the hard state, snapshots and log of one Raft member in one folder. A Ready is durable once `write` calls
 * back. After the first disk failure nothing more is written, because an fsync that succeeds after a failed one proves
 * nothing (Rebello et al., "Can Applications Recover from fsync Failures?", 2020). A lack of space is no failure once
 * {@link RaftLogFiles.spaceWait} is enabled.
 */
import { assert } from '#libs/foundation/kernel';
import {
  inTurn,
  type Disk,
  type DiskCallback,
  type DiskError,
  type DiskFile,
  type DiskStep,
} from '#libs/foundation/ports';
import {
  type Configuration,
  type Entry,
  LOG_START,
  type LogPosition,
  reaches,
  type Ready,
  type Snapshot,
  type StoredLog,
} from '#libs/control/raft';
import { RAFT_LOG_BOUNDS } from './bounds.js';
import { HARD_STATE_NAME, LOSS_NAME, segmentName, snapshotName } from './file-names.js';
import { HardStateFile } from './hard-state-file.js';
import { RaftLogError } from './raft-log-error.js';
import { ioError, Recovery, type RecoveredFolder, type SegmentInfo } from './recovery.js';
import { encodeBatch, encodeSegmentHeader, SEGMENT_HEADER_BYTES } from './segment-format.js';
import { SpaceWait } from './space-wait.js';
import { encodeLoss, encodeSnapshot } from './state-records.js';

export type RaftLogCallback<T = void> = (error: RaftLogError | undefined, value: T) => void;

interface Job {
  readonly steps: () => readonly DiskStep[];
  readonly done: RaftLogCallback;
}

export class RaftLogFiles {
  readonly spaceWait = new SpaceWait();
  private readonly jobs: Job[] = [];
  private readonly hardState: HardStateFile;
  private failure: RaftLogError | undefined;
  /** In ascending order. If `active` is set, it is the last segment's open file. */
  private segments: SegmentInfo[] = [];
  private snapshots: number[] = [];
  private active: DiskFile | undefined;
  /** The highest sequence number that was removed. Sequence numbers are never reused. */
  private lastRemoved = 0;
  private isClosing = false;
  private damage: string | undefined;
  private floor = LOG_START;
  private isRaisingFloor = false;

  constructor(
    private readonly disk: Disk,
    private readonly folder: string,
    private readonly segmentBytes: number = RAFT_LOG_BOUNDS.segmentBytes,
  ) {
    assert(segmentBytes > SEGMENT_HEADER_BYTES, `segments of ${segmentBytes} bytes have no room for a batch`);
    this.hardState = new HardStateFile(disk, this.path(HARD_STATE_NAME), this.spaceWait);
  }

  /**
   * Loads the stored log and makes it durable again. The result is undefined for an empty folder. Call this once,
   * before any other method.
   */
  load(done: RaftLogCallback<StoredLog | undefined>): void {
    new Recovery(this.disk, this.folder).run((error, recovered) => {
      if (error !== undefined || recovered === undefined) return refuse(done, error as RaftLogError);
      this.segments = [...recovered.segments];
      this.snapshots = [...recovered.snapshots];
      const { log, loss } = recovered;
      if (log === undefined) return done(undefined, undefined);
      this.floor = log.floor;
      if (loss !== undefined) this.damage = `${loss.path} is damaged: ${loss.problem}`;
      const answer: RaftLogCallback = (failed) => (failed === undefined ? done(undefined, log) : refuse(done, failed));
      this.enqueue(
        () => [...this.notingLoss(recovered), this.hardState.replacing(log.hardState), ...this.settling(recovered)],
        answer,
      );
    });
  }

  /** Describes the corruption at which `load` truncated the log. Undefined if there was none. */
  get loss(): string | undefined {
    return this.damage;
  }

  /**
   * Writes a member's first files: term 0 and an empty snapshot. `configuration` holds the founding members, or no
   * members for a node that joins later.
   */
  create(configuration: Configuration, done: RaftLogCallback): void {
    const snapshot = { index: 0, term: 0, configuration, data: new Uint8Array(0) };
    this.enqueue(() => [this.writingSnapshot(snapshot), this.hardState.replacing({ term: 0, vote: 0 })], done);
  }

  /** Writes a Ready durably, in this order: hard state, snapshot, entries. */
  write(ready: Pick<Ready, 'hardState' | 'snapshot' | 'entries'>, done: RaftLogCallback): void {
    const { hardState, snapshot, entries } = ready;
    this.enqueue(() => {
      const steps: DiskStep[] = [];
      if (hardState !== undefined) steps.push(this.hardState.writing(hardState));
      if (snapshot !== undefined) {
        steps.push(this.writingSnapshot(snapshot));
        steps.push(this.removingAllSegments());
      }
      if (entries.length > 0) steps.push((next) => this.append(entries, next));
      return steps;
    }, done);
  }

  /** Writes this node's own snapshot durably, then removes the segments that have no entry after `compactTo`. */
  saveSnapshot(snapshot: Snapshot, compactTo: number, done: RaftLogCallback): void {
    assert(compactTo <= snapshot.index, `entry ${compactTo} is not covered by snapshot ${snapshot.index}`);
    this.enqueue(() => [this.writingSnapshot(snapshot), this.removingSegmentsTo(compactTo)], done);
  }

  /**
   * Records an entry that is durable and committed, so that a log that is cut before it does not pass for one with a torn
   * last batch. The log does not depend on this write. If it is skipped or fails, a later call makes up for it.
   */
  raiseFloor(position: LogPosition): void {
    if (this.isRaisingFloor || reaches(this.floor, position)) return;
    this.isRaisingFloor = true;
    const write: DiskStep = (next) =>
      this.disk.writeFileAtomic(this.path(LOSS_NAME), encodeLoss(position), (error) => {
        if (error === undefined) this.floor = position;
        next(undefined);
      });
    this.enqueue(
      () => [write],
      () => (this.isRaisingFloor = false),
    );
  }

  /** Closes the files after all earlier calls finish, even if the disk has failed. */
  close(done: RaftLogCallback): void {
    this.enqueue(
      () => [],
      (error) => {
        const { active } = this;
        this.active = undefined;
        const closeBoth: DiskCallback = (activeError) =>
          this.hardState.close((stateError) => {
            const closeError = activeError ?? stateError;
            done(error ?? (closeError === undefined ? undefined : ioError(closeError)));
          });
        if (active === undefined) closeBoth(undefined);
        else active.close(closeBoth);
      },
    );
    this.isClosing = true;
  }

  private enqueue(steps: () => readonly DiskStep[], done: RaftLogCallback): void {
    assert(!this.isClosing, 'the log is closed');
    assert(this.jobs.length < RAFT_LOG_BOUNDS.maxQueuedWrites, 'more writes wait for the disk than a node may ask for');
    this.jobs.push({ steps, done });
    if (this.jobs.length === 1) this.runNext();
  }

  private runNext(): void {
    const job = this.jobs[0];
    if (job === undefined) return;
    if (this.failure !== undefined) return this.finish(job, this.failure);
    inTurn(job.steps(), (error) => this.finish(job, error === undefined ? undefined : ioError(error)));
  }

  private finish(job: Job, error: RaftLogError | undefined): void {
    this.failure ??= error;
    this.jobs.shift();
    // If no job is waiting, one that `done` enqueues starts by itself.
    const isNextWaiting = this.jobs.length > 0;
    job.done(error);
    if (isNextWaiting) this.runNext();
  }

  /** Older snapshots are removed once the new one is durable. */
  private writingSnapshot(snapshot: Snapshot): DiskStep {
    return (next) => {
      const [path, bytes] = [this.path(snapshotName(snapshot.index)), encodeSnapshot(snapshot)];
      const write = this.spaceWait.retrying((written) => this.disk.writeFileAtomic(path, bytes, written));
      write((error) => {
        if (error !== undefined) return next(error);
        const old = this.snapshots.filter((index) => index !== snapshot.index);
        this.snapshots = [snapshot.index];
        const steps = old.map((index) => this.removing(snapshotName(index)));
        inTurn(steps, next);
      });
    };
  }

  /** Removes the oldest first, so that a crash leaves a suffix of the log. The active segment is kept. */
  private removingSegmentsTo(index: number): DiskStep {
    return (next) => {
      const kept = this.segments.findIndex(({ lastIndex }, at) => lastIndex > index || at === this.segments.length - 1);
      const old = this.segments.splice(0, Math.max(kept, 0));
      const steps = old.map(({ sequence }) => this.removing(segmentName(sequence)));
      inTurn(steps, next);
    };
  }

  /**
   * Removes the newest first, so that the segments left by a crash are still recognized as replaced by the snapshot.
   */
  private removingAllSegments(): DiskStep {
    return (next) => {
      const old = this.segments.splice(0).reverse();
      const steps = old.map(({ sequence }) => this.removing(segmentName(sequence)));
      if (this.active !== undefined) steps.unshift(this.closing(this.active));
      this.active = undefined;
      this.lastRemoved = Math.max(this.lastRemoved, old[0]?.sequence ?? 0);
      inTurn(steps, next);
    };
  }

  private removing(name: string): DiskStep {
    return (next) => this.disk.remove(this.path(name), next);
  }

  private closing(file: DiskFile): DiskStep {
    return (next) => file.close(next);
  }

  private append(entries: readonly Entry[], next: DiskCallback): void {
    const segment = this.segments.at(-1);
    if (segment === undefined || this.active === undefined || segment.bytes >= this.segmentBytes) {
      return this.beginSegment((error) => {
        if (error === undefined) this.append(entries, next);
        else next(error);
      });
    }
    const batch = encodeBatch(segment.sequence, entries);
    assert(batch.length <= RAFT_LOG_BOUNDS.maxBatchBytes, `a batch of ${batch.length} bytes is too large`);
    const { active } = this;
    const append = this.spaceWait.appending(active, segment.bytes, batch);
    segment.bytes += batch.length;
    segment.lastIndex = Math.max(segment.lastIndex, entries[entries.length - 1].index);
    inTurn([append, (synced) => active.sync(synced)], next);
  }

  private beginSegment(next: DiskCallback): void {
    const sequence = Math.max(this.segments.at(-1)?.sequence ?? 0, this.lastRemoved) + 1;
    const header = encodeSegmentHeader(sequence);
    const old = this.active;
    inTurn(
      [
        ...(old === undefined ? [] : [this.closing(old)]),
        this.spaceWait.retrying(this.opening(sequence)),
        (written) => this.spaceWait.appending(this.active as DiskFile, 0, header)(written),
        (noted) => {
          this.segments.push({ sequence, lastIndex: 0, bytes: header.length });
          noted(undefined);
        },
      ],
      next,
    );
  }

  private opening(sequence: number): DiskStep {
    return (next) => {
      this.disk.open(this.path(segmentName(sequence)), { create: true }, (error: DiskError | undefined, file) => {
        if (error === undefined) this.active = file;
        next(error);
      });
    };
  }

  /** Records the loss before the log is truncated. Otherwise the member would assume that it never had more entries. */
  private notingLoss({ log, loss }: RecoveredFolder): readonly DiskStep[] {
    if (loss === undefined || log === undefined) return [];
    return [(next) => this.disk.writeFileAtomic(this.path(LOSS_NAME), encodeLoss(log.floor), next)];
  }

  /**
   * Rewrites the last segment, without its torn end, as a new file. Data that an earlier process did not sync is
   * readable now, but a power failure could lose it. A plain fsync is not enough, because after a failed fsync a later
   * one may succeed without writing the data. Earlier segments were synced before the last one was started.
   */
  private settling({ segments, isReplaced, tail, lostSegments }: RecoveredFolder): readonly DiskStep[] {
    this.lastRemoved = lostSegments.at(-1) ?? 0;
    const removals = lostSegments.map((sequence) => this.removing(segmentName(sequence))).reverse();
    if (isReplaced) return [...removals, this.removingAllSegments()];
    const segment = segments.at(-1);
    if (segment === undefined) return removals;
    const bytes = tail.length === 0 ? encodeSegmentHeader(segment.sequence) : tail;
    segment.bytes = bytes.length;
    return [
      ...removals,
      (next) => this.disk.writeFileAtomic(this.path(segmentName(segment.sequence)), bytes, next),
      this.opening(segment.sequence),
    ];
  }

  private path(name: string): string {
    return `${this.folder}/${name}`;
  }
}

/** Calls back with an error and no value, like the disk's callbacks. */
function refuse<T>(done: RaftLogCallback<T>, error: RaftLogError): void {
  (done as (error: RaftLogError) => void)(error);
}
