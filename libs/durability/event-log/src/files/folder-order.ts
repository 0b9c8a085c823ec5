/**
 * Plans the cleanup of a log's folder after it has been read. Invalid data is removed, valid data is made durable, the
 * manifest records that, and only then are obsolete files removed. Cleanup needs disk space, so it runs before the
 * first segment is created, and the log can be read without it.
 */
import type { Disk, DiskCallback, DiskStep } from '#libs/foundation/ports';
import { EVENT_LOG_BOUNDS } from '../bounds.js';
import type { CheckpointInfo } from '../checkpoints/checkpoint-manager.js';
import type { ReplayBase } from '../checkpoints/earlier-checkpoints.js';
import { EventLogError } from '../event-log-error.js';
import { damagedName, type FileNames } from '../format/file-names.js';
import type { FoundCheckpoint, FoundLog } from './log-folder.js';
import { isBefore, type LogPosition, type LogTime } from '../log-position.js';
import { encodeManifest } from '../format/manifest-format.js';
import type { ReplayEnd } from '../recovery/recovery-judgement.js';
import type { RecoveryReport } from '../recovery/recovery-visitor.js';
import { ResumableSteps } from './resumable-steps.js';
import type { SegmentInfo, SegmentTable } from '../segments/segment-table.js';
import { removing, renamingAside, settling, type SettlingPlan } from '../recovery/settling.js';

/** An unusable checkpoint and the reason. */
export interface PassedCheckpoint {
  readonly number: number;
  readonly error: EventLogError;
}

/** The result of reading a log, including where its valid part ends. */
export interface ReadLog {
  readonly found: FoundLog;
  readonly logId: number;
  readonly isBlank: boolean;
  /** The valid segments. */
  readonly table: SegmentTable;
  readonly checkpoint: FoundCheckpoint | undefined;
  readonly end: ReplayEnd;
  /** The file in which reading ended. */
  readonly path: string;
  readonly batches: number;
  readonly latest: LogTime;
  /** The position up to which the log is known to be durable. */
  readonly durable: LogPosition;
  /** The checkpoints that were tried and found unusable. */
  readonly passedOver: readonly PassedCheckpoint[];
  readonly isRetaining: boolean;
  /** Older segments that are retained. */
  readonly retained: readonly SegmentInfo[];
}

export interface RecoveredLog {
  readonly report: RecoveryReport;
  readonly logId: number;
  readonly table: SegmentTable;
  readonly checkpoint: CheckpointInfo;
  /** The earlier checkpoints whose log is retained, oldest first. */
  readonly earlier: readonly ReplayBase[];
  /** The highest checkpoint number ever used. */
  readonly lastCheckpoint: number;
  /** The cleanup steps. They must finish before anything is written or treated as durable. */
  readonly order: ResumableSteps;
}

export function recoveredLog(disk: Disk, names: FileNames, read: ReadLog): RecoveredLog {
  const { logId, table, checkpoint, found } = read;
  const plan = planOf(read, names);
  const info = {
    number: checkpoint?.number ?? 0,
    firstSegment: table.first,
    bytes: checkpoint?.fileBytes ?? 0,
    latestMs: checkpoint?.footer.latest.wallMs ?? Infinity,
    endedAtMs: checkpoint?.footer.latest.wallMs ?? 0,
  };
  const manifest = {
    logId,
    checkpoint: info.number,
    firstSegment: info.firstSegment,
    durable: table.end,
    isClosed: false,
  };
  const earlier = earlierCheckpoints(read);
  const hasFirst = found.segments.some(({ number }) => number === info.firstSegment);
  const order = new ResumableSteps([
    ...settling(disk, plan),
    (next) => ensureSegment(disk, names.segment(info.firstSegment), hasFirst, plan, next),
    (next) => disk.writeFileAtomic(names.manifest, encodeManifest(manifest), next),
    ...tidying(disk, names, read, earlier),
  ]);
  const report = reportOf(read, plan, names);
  table.prepend(read.retained);
  return { report, logId, table, checkpoint: info, earlier, lastCheckpoint: found.lastCheckpoint, order };
}

function earlierCheckpoints(read: ReadLog): readonly ReplayBase[] {
  const { found, checkpoint, table, retained, passedOver, isRetaining } = read;
  if (checkpoint === undefined || !isRetaining) return [];
  const oldestSegment = retained[0]?.number ?? table.first;
  const checkpoints = found.complete
    .filter(({ number }) => number < checkpoint.number && !passedOver.some((each) => each.number === number))
    .map(({ number, head: { firstSegment }, fileBytes: bytes, footer }) => {
      return { number, firstSegment, bytes, endedAtMs: footer.latest.wallMs };
    });
  const start = { number: 0, firstSegment: 1, bytes: 0, endedAtMs: 0 };
  return [start, ...checkpoints].filter(({ firstSegment }) => firstSegment >= oldestSegment);
}

function isDamage({ kind }: ReplayEnd): boolean {
  return kind === 'damaged' || kind === 'missing';
}

/** Whether the data after the end is set aside for inspection. */
function isKept(end: ReplayEnd): boolean {
  return isDamage(end) || end.leavesBatches;
}

function planOf(read: ReadLog, names: FileNames): SettlingPlan {
  return { ...leftOut(read, names), rewrite: filesToRewrite(read, names) };
}

/**
 * The name of the segment after the end is kept, because a checkpoint may depend on it. The writer replaces the file.
 */
function leftOut({ found, end }: ReadLog, names: FileNames): Omit<SettlingPlan, 'rewrite'> {
  const behind = end.kind === 'whole' ? [] : found.segments.filter(({ number }) => number > end.at.segment);
  const left = behind
    .filter(({ fileBytes }) => fileBytes > 0)
    .map(({ number }) => names.segment(number))
    .reverse();
  if (!isKept(end)) return { remove: [...found.settling, ...left], copyAside: [], renameAside: [] };
  const copyAside = found.segments
    .filter(({ number, fileBytes }) => number === end.at.segment && fileBytes > end.at.bytes)
    .map(({ number, fileBytes }) => ({ path: names.segment(number), offset: end.at.bytes, end: fileBytes }));
  const tooMany = found.setAside.length + copyAside.length + left.length - EVENT_LOG_BOUNDS.maxFilesAside;
  const oldest = found.setAside.slice(0, Math.max(0, tooMany));
  return { remove: [...found.settling, ...oldest], copyAside, renameAside: left };
}

/** Returns the valid files that are not known to be durable, or that extend past their valid end. */
function filesToRewrite({ found, table, checkpoint, durable }: ReadLog, names: FileNames): SettlingPlan['rewrite'] {
  const bytesOf = (number: number): number =>
    found.segments.find((segment) => segment.number === number)?.fileBytes ?? 0;
  const rewrite: { path: string; bytes: number }[] = [];
  // The checkpoint is complete, but only the manifest proves that it was synced.
  const isNamed = typeof found.manifest === 'object' && found.manifest.checkpoint === checkpoint?.number;
  if (checkpoint !== undefined && !isNamed) {
    rewrite.push({ path: names.checkpoint(checkpoint.number), bytes: checkpoint.fileBytes });
  }
  for (let number = table.first; number <= table.lastNumber; number++) {
    const bytes = table.find(number)?.bytes ?? 0;
    const isInDoubt = isBefore(durable, { segment: number, bytes });
    // No successor records the valid length of the last segment.
    const isTooLong = number === table.lastNumber && bytesOf(number) > bytes;
    if (isInDoubt || isTooLong) rewrite.push({ path: names.segment(number), bytes });
  }
  return rewrite;
}

/** The manifest names only a segment that exists, so a segment that is missing later is known to be lost. */
function ensureSegment(disk: Disk, path: string, wasThere: boolean, plan: SettlingPlan, next: DiskCallback): void {
  if (wasThere && !plan.renameAside.includes(path) && !plan.remove.includes(path)) next(undefined);
  else disk.writeFileAtomic(path, new Uint8Array(0), next);
}

/** Returns the unusable checkpoints that the manifest named or might have named. */
function unusableCheckpoints({ found, passedOver }: ReadLog, names: FileNames): readonly PassedCheckpoint[] {
  const { manifest, incomplete } = found;
  const mayBeNamed = (number: number): boolean => typeof manifest !== 'object' || manifest.checkpoint === number;
  const named = incomplete.filter(({ number }) => mayBeNamed(number));
  return [
    ...passedOver,
    ...named.map(({ number, problem }) => {
      return { number, error: new EventLogError('damaged', names.checkpoint(number), 0, problem) };
    }),
  ];
}

/** Sets unusable checkpoints aside and removes all obsolete files. */
function tidying(disk: Disk, names: FileNames, read: ReadLog, earlier: readonly ReplayBase[]): readonly DiskStep[] {
  const { found, checkpoint, table, retained } = read;
  const { complete, incomplete, segments } = found;
  const aside = unusableCheckpoints(read, names).map(({ number }) => number);
  const others = [...complete, ...incomplete].map(({ number }) => number);
  const kept = [checkpoint?.number, ...earlier.map(({ number }) => number), ...aside];
  const old = others.filter((number) => !kept.includes(number));
  const firstSegment = retained[0]?.number ?? table.first;
  const removals = [
    ...old.map((number) => names.checkpoint(number)),
    ...segments.filter(({ number }) => number < firstSegment).map(({ number }) => names.segment(number)),
  ];
  const renames = aside.map((number) => renamingAside(disk, names.checkpoint(number)));
  return [...renames, ...removals.map((path) => removing(disk, path))];
}

function reportOf(read: ReadLog, plan: SettlingPlan, names: FileNames): RecoveryReport {
  const { found, logId, isBlank, table, checkpoint, end, path, batches, latest } = read;
  const { manifest } = found;
  const setAside = [...plan.copyAside.map((copy) => copy.path), ...plan.renameAside].map(damagedName);
  const cut = { path, offset: end.at.bytes, problem: end.problem, bytes: bytesBehind(end, found), setAside };
  const wasClosed = typeof manifest === 'object' && manifest.isClosed && end.kind === 'whole';
  return {
    isNew: isBlank,
    logId,
    checkpoint: checkpoint?.number ?? 0,
    checkpointBytes: checkpoint?.fileBytes ?? 0,
    logBytes: table.totalBytes,
    batches,
    end: table.end,
    latest,
    endedCleanly: isBlank || (wasClosed && !isBefore(manifest.durable, table.end)),
    manifest: typeof manifest === 'object' ? 'read' : manifest,
    passedOver: unusableCheckpoints(read, names).map(({ number, error }) => {
      return { problem: error.fault, setAside: damagedName(names.checkpoint(number)) };
    }),
    cut: end.kind === 'cut' ? cut : undefined,
    lost: isDamage(end) ? cut : undefined,
  };
}

function bytesBehind({ at }: ReplayEnd, { segments }: FoundLog): number {
  let bytes = 0;
  for (const { number, fileBytes } of segments) {
    if (number > at.segment) bytes += fileBytes;
    else if (number === at.segment) bytes += Math.max(0, fileBytes - at.bytes);
  }
  return bytes;
}
