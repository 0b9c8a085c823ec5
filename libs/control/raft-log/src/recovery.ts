/**
 * Reads a member's folder at startup. A batch that was being written when the process or the machine stopped is
 * truncated, because it was never acknowledged. If the log is damaged earlier, the intact part before the damage is
 * kept and the log's former end is recorded: the member has acknowledged the lost entries, and a leader must restore
 * them. Any other unreadable data is an error.
 */
import { DecodeError, UnsupportedVersionError } from '#libs/foundation/kernel';
import { inTurn, type Disk, type DiskStep } from '#libs/foundation/ports';
import {
  decodeConfiguration,
  ENTRY_TYPES,
  LOG_START,
  membersOf,
  NO_ID,
  reaches,
  type Entry,
  type HardState,
  type LogPosition,
  type Snapshot,
  type StoredLog,
} from '#libs/control/raft';
import { HARD_STATE_NAME, LOSS_NAME, segmentName, segmentsIn, snapshotName, snapshotsIn } from './file-names.js';
import { damaged, damagedAlone, RaftLogError, unsupported } from './raft-log-error.js';
import { Replay } from './replay.js';
import { decodeSegment, type SegmentContent } from './segment-format.js';
import { decodeHardState, decodeLoss, decodeSnapshot } from './state-records.js';

export interface SegmentInfo {
  readonly sequence: number;
  /** The highest index of all its batches. */
  lastIndex: number;
  bytes: number;
}

export interface RecoveredFolder {
  /** Undefined if nothing was ever stored here. */
  readonly log: StoredLog | undefined;
  readonly segments: readonly SegmentInfo[];
  /** Indexes of the snapshots that have a file. */
  readonly snapshots: readonly number[];
  /** The intact part of the last segment. The rest must be truncated. */
  readonly tail: Uint8Array;
  /** True if the snapshot has replaced the segments' entries, so the segments must be removed. */
  readonly isReplaced: boolean;
  /** The first damage in the log, after which nothing is used. Undefined if there is none. */
  readonly loss: Damage | undefined;
  /** The sequence numbers of the segments after the damage, which must be removed. */
  readonly lostSegments: readonly number[];
}

export interface Damage {
  readonly path: string;
  readonly problem: string;
}

export class Recovery {
  private readonly replay = new Replay();
  private readonly segments: SegmentInfo[] = [];
  private hardState: HardState | undefined;
  private snapshot: Snapshot | undefined;
  private tail = new Uint8Array(0);
  private problem: RaftLogError | undefined;
  private loss: Damage | undefined;
  private readonly lostSegments: number[] = [];
  /** The furthest position that the log is known to have reached. */
  private floor = LOG_START;
  private floorProblem: RaftLogError | undefined;
  /** Where the log ended before it was damaged. Undefined if the end is unreadable too. */
  private end: LogPosition | undefined = LOG_START;

  constructor(
    private readonly disk: Disk,
    private readonly folder: string,
  ) {}

  run(done: (error: RaftLogError | undefined, recovered?: RecoveredFolder) => void): void {
    this.disk.list(this.folder, (listError, names) => {
      if (listError !== undefined) return done(ioError(listError));
      const segments = segmentsIn(names);
      const snapshots = snapshotsIn(names);
      if (!names.includes(HARD_STATE_NAME)) {
        // The first snapshot is written before the first hard state.
        if (segments.length > 0 || snapshots.some((index) => index > 0))
          return done(damaged(this.path(HARD_STATE_NAME), 'it is missing'));
        const { tail, loss, lostSegments } = this;
        return done(undefined, {
          log: undefined,
          segments: [],
          snapshots,
          tail,
          isReplaced: false,
          loss,
          lostSegments,
        });
      }
      const newest = snapshots.at(-1);
      if (newest === undefined) return done(damaged(this.folder, 'there is no snapshot'));
      const steps = [
        this.reading(HARD_STATE_NAME, (bytes) => (this.hardState = decodeHardState(bytes))),
        ...(names.includes(LOSS_NAME) ? [this.reading(LOSS_NAME, (bytes) => (this.floor = decodeLoss(bytes)))] : []),
        this.reading(snapshotName(newest), (bytes) => (this.snapshot = decodeSnapshot(bytes))),
        ...segments.map((sequence, at) => this.readingSegment(sequence, at === segments.length - 1)),
      ];
      inTurn(steps, (error) => {
        if (this.problem !== undefined) done(this.problem);
        else if (error !== undefined) done(ioError(error));
        else this.finish(snapshots, done);
      });
    });
  }

  private finish(
    snapshots: readonly number[],
    done: (error: RaftLogError | undefined, recovered?: RecoveredFolder) => void,
  ): void {
    const snapshot = this.snapshot as Snapshot;
    const replayed = this.replay.finish(snapshot);
    if (replayed === undefined) {
      this.lose(this.folder, `entries after snapshot ${snapshot.index} are missing`);
    }
    const { isReplaced, ...rest } = replayed ?? { entries: [], termBefore: snapshot.term, isReplaced: true };
    const { segments, tail, loss, lostSegments } = this;
    // Only votes depend on the floor, so a member that is alone can do without an unreadable one.
    const refusal = isAlone(snapshot, rest.entries)
      ? this.lossAlone(later(snapshot, rest.entries.at(-1) ?? snapshot))
      : this.floorProblem;
    if (refusal !== undefined) return done(refusal);
    const log = { snapshot, ...rest, ...this.termsAfter(loss) };
    done(undefined, { log, segments, snapshots, tail, isReplaced, loss, lostSegments });
  }

  private lossAlone(end: LogPosition): RaftLogError | undefined {
    const { loss, floor } = this;
    if (loss !== undefined) return damagedAlone(loss.path, loss.problem);
    if (reaches(end, floor)) return undefined;
    const problem = `the log ends at entry ${end.index}, but ${LOSS_NAME} shows that it had reached entry ${floor.index}`;
    return damagedAlone(this.folder, problem);
  }

  /**
   * After a loss the member moves to the next term. The current term's leader counts the lost entries as replicated and
   * would never send them again. A log that ends in the next term has everything that this member ever acknowledged,
   * wherever its own log ended.
   */
  private termsAfter(loss: Damage | undefined): Pick<StoredLog, 'hardState' | 'floor'> {
    const { floor, end } = this;
    const hardState = this.hardState as HardState;
    if (loss === undefined) return { hardState, floor };
    const term = hardState.term + 1;
    return { hardState: { term, vote: NO_ID }, floor: end === undefined ? { term, index: 0 } : later(floor, end) };
  }

  private reading(name: string, use: (bytes: Uint8Array) => void): DiskStep {
    return (next) => {
      if (this.problem !== undefined) return next(undefined);
      this.disk.readFile(this.path(name), (error, bytes) => {
        if (error === undefined) this.use(name, () => use(bytes));
        next(error);
      });
    };
  }

  private use(name: string, action: () => void): void {
    try {
      action();
    } catch (cause) {
      if (!(cause instanceof DecodeError)) throw cause;
      const path = this.path(name);
      if (cause instanceof UnsupportedVersionError) this.problem = unsupported(path, cause);
      else if (name === LOSS_NAME) this.floorProblem = damaged(path, cause.message);
      else this.problem = damaged(path, cause.message);
    }
  }

  private readingSegment(sequence: number, isLast: boolean): DiskStep {
    return this.reading(segmentName(sequence), (bytes) => {
      const content = decodeSegment(bytes, sequence);
      const { fault, batches } = content;
      if (fault?.isIntact === true) throw fault.error;
      // Segments after the damage follow lost entries, so only their end position is used.
      if (this.loss === undefined) this.replaySegment(bytes, sequence, isLast, content);
      else this.lostSegments.push(sequence);
      const last = fault?.lastAfter ?? batches.at(-1)?.at(-1);
      if (fault !== undefined && fault.lastAfter === undefined && !isLast) this.end = undefined;
      else if (last !== undefined) this.end = last;
    });
  }

  private replaySegment(
    bytes: Uint8Array,
    sequence: number,
    isLast: boolean,
    { batches, offsets, fault }: SegmentContent,
  ): void {
    const path = this.path(segmentName(sequence));
    let valid = fault?.offset ?? bytes.length;
    let lastIndex = 0;
    for (const [at, batch] of batches.entries()) {
      const problem = this.replay.add(batch);
      if (problem !== undefined) {
        this.lose(path, problem);
        valid = offsets[at];
        break;
      }
      lastIndex = Math.max(lastIndex, batch[batch.length - 1].index);
    }
    if (fault !== undefined && (!isLast || fault.lastAfter !== undefined)) {
      this.lose(path, `${fault.error.message} at byte ${fault.offset}`);
    }
    if (isLast || this.loss !== undefined) this.tail = bytes.slice(0, valid);
    this.segments.push({ sequence, lastIndex, bytes: valid });
  }

  private lose(path: string, problem: string): void {
    this.loss ??= { path, problem };
  }

  private path(name: string): string {
    return `${this.folder}/${name}`;
  }
}

export function ioError(cause: Error & { readonly path: string }): RaftLogError {
  return new RaftLogError('io', cause.path, `${cause.message}; nothing more is written, the node has to stop`, {
    cause,
  });
}

/** Returns true if the readable part of the log names no other member, which could have a copy. */
export function isAlone({ configuration }: Snapshot, entries: readonly Entry[]): boolean {
  const newest = entries.findLast(({ type }) => type === ENTRY_TYPES.CONFIGURATION);
  return membersOf(newest === undefined ? configuration : decodeConfiguration(newest.data)).length === 1;
}

function later(a: LogPosition, b: LogPosition): LogPosition {
  const { term, index } = reaches(a, b) ? a : b;
  return { term, index };
}
