/**
 * Reads a log's folder: the newest readable checkpoint, then the log after it. It changes nothing, and returns the
 * steps that clean up the folder. After a crash at any of those steps, another recovery reaches the same result.
 */
import type { Disk } from '#libs/foundation/ports';
import { CheckpointLoader } from '../checkpoints/checkpoint-loader.js';
import { DurableScan } from '../reading/durable-scan.js';
import { EventLogError } from '../event-log-error.js';
import type { FileNames } from '../format/file-names.js';
import { type PassedCheckpoint, type ReadLog, type RecoveredLog, recoveredLog } from '../files/folder-order.js';
import { LogFolder, type FoundCheckpoint, type FoundLog } from '../files/log-folder.js';
import { later, laterTime, LOG_START, type LogPosition } from '../log-position.js';
import { LogReplay } from './log-replay.js';
import {
  verify,
  needsProof,
  NOTHING_BEHIND,
  segmentsFrom,
  type BehindStop,
  type ReplayEnd,
} from './recovery-judgement.js';
import type { OnDamage, RecoveryVisitor } from './recovery-visitor.js';
import { segmentsBefore } from '../segments/retained-segments.js';
import { SegmentTable } from '../segments/segment-table.js';

export type RecoveryCallback = (error: EventLogError | undefined, log: RecoveredLog) => void;

type ReplaySummary = Pick<ReadLog, 'batches' | 'latest' | 'durable' | 'path'>;

/** The state from which replay starts. */
export type Base = FoundCheckpoint | 'nothing';

const NOTHING_READ = { batches: 0, latest: { wallMs: 0, logical: 0 }, durable: LOG_START };

export class Recovery {
  private readonly passedOver: PassedCheckpoint[] = [];
  private found!: FoundLog;
  private logId = 0;
  private doneBytes = 0;
  private totalBytes = 0;

  constructor(
    private readonly disk: Disk,
    private readonly names: FileNames,
    private readonly newLogId: number,
    private readonly isRetaining: boolean,
    private readonly visitor: RecoveryVisitor,
    private readonly onDamage: OnDamage,
    private readonly done: RecoveryCallback,
  ) {}

  /** `chooseBases` returns the bases in the order in which to try them. */
  run(chooseBases: (found: FoundLog) => readonly Base[] = basesOf): void {
    new LogFolder(this.disk, this.names).inspect((error, found) => {
      if (error !== undefined) return this.refuse(error);
      this.found = found;
      const { manifest, segments, complete } = found;
      const heads = [...complete, ...segments].flatMap(({ head }) => (typeof head === 'string' ? [] : head.logId));
      this.logId = (typeof manifest === 'object' ? manifest.logId : heads[0]) ?? this.newLogId;
      const foreign = this.foreignFile();
      if (foreign !== undefined) return this.refuse(foreign);
      const read = (): void => this.tryNext(chooseBases(found));
      if (this.isBlank && this.visitor.onBlank !== undefined) this.visitor.onBlank(read);
      else read();
    });
  }

  private foreignFile(): EventLogError | undefined {
    const { names, logId, found } = this;
    const isForeign = ({ head }: { readonly head: { readonly logId: number } | string }): boolean =>
      typeof head !== 'string' && head.logId !== logId;
    const segment = found.segments.find(isForeign);
    const checkpoint = found.complete.find(isForeign);
    const path = segment ? names.segment(segment.number) : checkpoint && names.checkpoint(checkpoint.number);
    return path === undefined ? undefined : new EventLogError('foreign', path, 0, 'it belongs to another log');
  }

  /** Tries the bases in order until one is usable. */
  private tryNext([base, ...others]: readonly Base[]): void {
    if (base === undefined) return this.startOver();
    if (base === 'nothing') return this.tryNothing(others);
    const { number, head, fileBytes } = base;
    const { firstSegment } = head;
    const lacksLog = !this.hasSegment(firstSegment);
    if (lacksLog && this.onDamage === 'refuse') {
      this.passedOver.push({ number, error: this.missingBehind(base) });
      return this.tryNext(others);
    }
    this.begin(firstSegment, fileBytes);
    const { disk, names, visitor } = this;
    new CheckpointLoader(disk, names.checkpoint(number), base, visitor, this.advance).load((error) => {
      if (error === undefined) return lacksLog ? this.endAtCheckpoint(base) : this.replay(firstSegment, base);
      if (error.code !== 'damaged') return this.refuse(error);
      this.passedOver.push({ number, error });
      this.tryNext(others);
    });
  }

  private missingBehind({ number, head }: FoundCheckpoint): EventLogError {
    return new EventLogError('missing', this.names.segment(head.firstSegment), 0, `checkpoint ${number} needs it`);
  }

  /** The checkpoint's first segment is missing, so only the checkpoint's contents are recovered. */
  private endAtCheckpoint(checkpoint: FoundCheckpoint): void {
    const { firstSegment } = checkpoint.head;
    const { path, problem } = this.missingBehind(checkpoint);
    const end: ReplayEnd = {
      kind: 'missing',
      at: { segment: firstSegment, bytes: 0 },
      problem,
      leavesBatches: false,
    };
    const { latest } = checkpoint.footer;
    const read = { batches: 0, latest, durable: this.knownDurable(), path };
    this.order(new SegmentTable(firstSegment - 1, latest.wallMs), checkpoint, end, read);
  }

  private tryNothing(others: readonly Base[]): void {
    const first = this.firstWithoutCheckpoint;
    if (!this.isBlank && !this.hasSegment(first)) return this.tryNext(others);
    this.begin(first, 0);
    this.replay(first, undefined);
  }

  private get firstWithoutCheckpoint(): number {
    const { manifest } = this.found;
    return typeof manifest === 'object' && manifest.checkpoint === 0 ? manifest.firstSegment : 1;
  }

  /** No base is usable. Fails, or starts an empty log after all existing segments. */
  private startOver(): void {
    const first = this.firstWithoutCheckpoint;
    const problem = this.passedOver[0]?.error ?? this.missingFileError(first);
    if (this.onDamage === 'refuse') return this.refuse(problem);
    const last = Math.max(first, this.found.segments.at(-1)?.number ?? 0);
    this.begin(last + 1, 0);
    const end: ReplayEnd = { kind: 'damaged', at: LOG_START, problem: problem.problem, leavesBatches: false };
    this.order(new SegmentTable(last, Infinity), undefined, end, { ...NOTHING_READ, path: problem.path });
  }

  private missingFileError(first: number): EventLogError {
    const { names, found } = this;
    const { manifest, incomplete, segments } = found;
    const number = typeof manifest === 'object' ? manifest.checkpoint : 0;
    const torn = incomplete.find((checkpoint) => checkpoint.number === number);
    if (torn !== undefined) return new EventLogError('damaged', names.checkpoint(number), 0, torn.problem);
    if (number > 0) return new EventLogError('missing', names.checkpoint(number), 0, 'the manifest names it');
    const oldest = segments[0]?.number;
    const what = oldest === undefined ? 'there are no segments' : `the oldest segment is number ${oldest}`;
    return new EventLogError('missing', names.segment(first), 0, `${what}, and no checkpoint has what was before`);
  }

  private hasSegment(number: number): boolean {
    return this.found.segments.some((segment) => segment.number === number);
  }

  /** Whether nothing was ever stored in the folder. */
  private get isBlank(): boolean {
    const { manifest, segments, lastCheckpoint } = this.found;
    return manifest === 'missing' && lastCheckpoint === 0 && segments.every(({ fileBytes }) => fileBytes === 0);
  }

  private begin(first: number, checkpointBytes: number): void {
    this.doneBytes = 0;
    this.totalBytes = checkpointBytes;
    for (const { number, fileBytes } of this.found.segments) if (number >= first) this.totalBytes += fileBytes;
    this.visitor.onStart();
  }

  private readonly advance = (bytes: number): void => {
    this.doneBytes += bytes;
    this.visitor.onProgress(this.doneBytes, this.totalBytes);
  };

  private replay(first: number, checkpoint: FoundCheckpoint | undefined): void {
    const { disk, names, visitor, found } = this;
    const { manifest } = found;
    const segments = segmentsFrom(first, found.segments);
    const table = new SegmentTable(first - 1, checkpoint?.footer.latest.wallMs ?? (first === 1 ? 0 : Infinity));
    const replay = new LogReplay(disk, names, visitor, table, checkpoint?.number ?? 0, this.advance);
    replay.run(segments, (error) => {
      if (error !== undefined) return this.refuse(error);
      const known = this.knownDurable();
      const { stop } = replay;
      const checked = (behind: BehindStop): void => {
        const end = table.lastBytes > 0 ? table.end : { segment: first, bytes: 0 };
        const isSuperseded = typeof manifest === 'object' && manifest.checkpoint > (checkpoint?.number ?? 0);
        this.checked(verify(stop, end, known, behind, isSuperseded), table, checkpoint, replay);
      };
      if (stop === undefined || !needsProof(stop, known)) return checked(NOTHING_BEHIND);
      const scan = new DurableScan(disk, names, this.logId, stop.at);
      const behind = segments.filter(({ number }) => number >= stop.at.segment);
      scan.run(behind, (scanError) => {
        if (scanError === undefined) checked(scan.search);
        else this.refuse(scanError);
      });
    });
  }

  /**
   * Returns the durable position according to the manifest and the checkpoint that it names, or any that it may have
   * named.
   */
  private knownDurable(): LogPosition {
    const { manifest, complete } = this.found;
    const isRead = typeof manifest === 'object';
    const counting = isRead ? complete.filter(({ number }) => number === manifest.checkpoint) : complete;
    const known = isRead ? manifest.durable : LOG_START;
    return counting.reduce((furthest, { footer }) => later(furthest, footer.replayTo), known);
  }

  private checked(
    end: ReplayEnd,
    table: SegmentTable,
    checkpoint: FoundCheckpoint | undefined,
    { batches, latest, durable }: LogReplay,
  ): void {
    const path = this.names.segment(end.at.segment);
    const isDamage = end.kind === 'damaged' || end.kind === 'missing';
    if (isDamage && this.onDamage === 'refuse') {
      return this.refuse(
        new EventLogError(end.kind === 'missing' ? 'missing' : 'damaged', path, end.at.bytes, end.problem),
      );
    }
    const known = later(this.knownDurable(), durable);
    const upTo = laterTime(latest, checkpoint?.footer.latest ?? latest);
    this.order(table, checkpoint, end, { batches, latest: upTo, durable: known, path });
  }

  private order(
    table: SegmentTable,
    checkpoint: FoundCheckpoint | undefined,
    end: ReplayEnd,
    summary: ReplaySummary,
  ): void {
    const { disk, names, found, logId, passedOver, isBlank, isRetaining } = this;
    if (this.visitor.onEnd?.() === false)
      return this.refuse(new EventLogError('declined', names.logFolder, 0, 'its records were not accepted'));
    const retained = isRetaining ? segmentsBefore(table, found.segments, summary.durable) : [];
    const read = { ...summary, found, logId, isBlank, table, checkpoint, end, passedOver, isRetaining, retained };
    this.done(undefined, recoveredLog(disk, names, read));
  }

  private refuse(error: EventLogError): void {
    (this.done as (error: EventLogError) => void)(error);
  }
}

/**
 * Returns the bases in the order in which to try them. The one that the manifest names comes first, because a newer
 * checkpoint may be complete but not durable. The others follow, newest first.
 */
export function basesOf({ manifest, complete }: FoundLog): readonly Base[] {
  const newestFirst = complete.toReversed();
  if (typeof manifest !== 'object') return [...newestFirst, 'nothing'];
  if (manifest.checkpoint === 0) return ['nothing', ...newestFirst];
  const isNamed = ({ number }: FoundCheckpoint): boolean => number === manifest.checkpoint;
  return [...newestFirst.filter(isNamed), ...newestFirst.filter((found) => !isNamed(found)), 'nothing'];
}

/** As {@link basesOf}, without the checkpoints before the one that the manifest names, or else before the newest. */
export function basesWithoutEarlier(found: FoundLog): readonly Base[] {
  const { manifest, complete } = found;
  const current = typeof manifest === 'object' ? manifest.checkpoint : (complete.at(-1)?.number ?? 0);
  return basesOf(found).filter((base) => base === 'nothing' || base.number >= current);
}
