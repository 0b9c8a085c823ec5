/** When an archiver takes its next point, and when it begins a full backup. */
import { baseOf, type Point } from './point.js';

/** A full backup begins when the last one reaches one of these bounds, which limit the work of a restore. */
const FULL_AFTER = { ms: 24 * 3_600_000, points: 2_000, timesItsSize: 2, minBytes: 64 * 1024 * 1024 } as const;
/** The share of an interval that a point spends on the partitions of a full backup. */
export const RENEWAL_SHARE = 1 / 4;
/** After a slow point, the archiver rests as long as the point took, but no longer than this. */
const MAX_REST_MS = 60_000;

export interface Schedule {
  readonly everyMs: number;
  readonly keepMs: number;
}

/** Whether some partitions of the latest full backup have yet to be read. */
export function isRenewing(point: Point): boolean {
  return baseOf(point) < point.full.number;
}

/** Whether a full backup begins after this point. Only stored points count, so an idle cluster never begins one. */
export function isFullDue(point: Point, { keepMs }: Schedule): boolean {
  const { number, atMs, full } = point;
  if (isRenewing(point) || full.laterBytes === 0) return false;
  return (
    atMs - full.atMs >= Math.min(FULL_AFTER.ms, keepMs) ||
    number - full.number >= FULL_AFTER.points ||
    full.laterBytes >= Math.max(FULL_AFTER.minBytes, FULL_AFTER.timesItsSize * full.bytes)
  );
}

/** The wait after a point. It lengthens the interval once points take more than half of it. */
export function restMs(tookMs: number, { everyMs }: Schedule): number {
  return Math.max(everyMs - tookMs, Math.min(tookMs, MAX_REST_MS));
}
