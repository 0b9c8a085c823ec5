/** Reads a log from a base that precedes a past moment. It runs none of recovery's cleanup steps, so the folder is not changed. */
import type { Disk } from '#libs/foundation/ports';
import type { EventLogError } from '../event-log-error.js';
import type { FoundLog } from '../files/log-folder.js';
import type { FileNames } from '../format/file-names.js';
import { type Base, Recovery } from './recovery.js';
import type { RecoveryReport, RecoveryVisitor } from './recovery-visitor.js';

export interface PastBase {
  /** The base reflects no batch after this time. It is after the moment if the log does not reach back so far. */
  readonly latestMs: number;
}

export interface PastVisitor extends RecoveryVisitor {
  /** Called before the records. If that base is damaged, an earlier one takes its place. */
  onBase?(base: PastBase): void;
}

/**
 * Starts from the newest checkpoint that had ended at `atMs`, or else from the oldest base. The visitor gets the whole log from there
 * on, because its batches are not in time order. Damage ends the replay, and is in the report.
 */
export function replayPast(
  disk: Disk,
  names: FileNames,
  { atMs, visitor }: { readonly atMs: number; readonly visitor: PastVisitor },
  done: (error: EventLogError | undefined, report?: RecoveryReport) => void,
): void {
  new Recovery(disk, names, 0, false, visitor, 'stop-there', (error, log) => done(error, log?.report)).run((found) => {
    const all = basesWithLog(found);
    const earlier = all.filter((base) => latestMsOf(base) <= atMs);
    const bases = earlier.length > 0 ? earlier : all.slice(-1);
    visitor.onBase?.({ latestMs: bases.length > 0 ? latestMsOf(bases[0]) : 0 });
    return bases;
  });
}

/** Returns the bases from which the segments lead to the present without a gap, newest first. */
function basesWithLog({ complete, segments }: FoundLog): readonly Base[] {
  const breaks = segments.filter(({ number }, i) => segments[i - 1]?.number !== number - 1);
  const first = breaks.at(-1)?.number ?? 1;
  const checkpoints = complete.filter(({ head }) => head.firstSegment >= first).toReversed();
  return first === 1 || checkpoints.length === 0 ? [...checkpoints, 'nothing'] : checkpoints;
}

function latestMsOf(base: Base): number {
  return base === 'nothing' ? 0 : base.footer.latest.wallMs;
}
