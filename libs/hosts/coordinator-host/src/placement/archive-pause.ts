/**
 * Every new epoch ends the cut of a backup, so an archive would get no point for as long as a rebalance lasts. The
 * archiver's report can therefore ask for a pause. The rebalance then runs for at least as long as it has paused.
 */
import { archiveReportsOf, type TableSetting } from '#libs/control/cluster';
import { COORDINATOR_BOUNDS } from '../context/bounds.js';
import type { LimitedLog } from '../context/limited-log.js';

export class ArchivePause {
  private startMs: number | undefined;
  private nextAtMs = -Infinity;
  /** A report starts at most one pause, and none if it precedes this leader, because its archiver may have died. */
  private usedReportMs: number | undefined;

  constructor(private readonly log: Pick<LimitedLog, 'log'>) {}

  /** Call this on every tick. */
  isOn(settings: readonly TableSetting[] | undefined, nowMs: number): boolean {
    const asking = archiveReportsOf(settings).filter(({ asksForPause }) => asksForPause);
    const asksForPause = asking.length > 0;
    const reportedAtMs = Math.max(0, ...asking.map((report) => report.reportedAtMs));
    this.usedReportMs ??= reportedAtMs;
    if (this.startMs === undefined) {
      if (!asksForPause || reportedAtMs <= this.usedReportMs || nowMs < this.nextAtMs) return false;
      this.startMs = nowMs;
      this.log.log('INFO', 'COORDINATOR', 'moves that are not urgent wait for the next point of the archive');
    }
    this.usedReportMs = Math.max(this.usedReportMs, reportedAtMs);
    const pausedMs = nowMs - this.startMs;
    if (asksForPause && pausedMs < COORDINATOR_BOUNDS.archivePauseMs) return true;
    this.startMs = undefined;
    this.nextAtMs = nowMs + pausedMs;
    return false;
  }
}
