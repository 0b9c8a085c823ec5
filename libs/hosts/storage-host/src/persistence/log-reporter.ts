/**
 * Reports this node's log position to the coordinators. The first write after a quiet period is reported before it is
 * acknowledged, and further writes at a limited rate. Nothing waits for a report.
 */
import { encodeLogReports, isLaterReport, type LogReport } from '#libs/control/cluster';
import type { Bus, Clock } from '#libs/foundation/ports';
import type { FolderGeneration } from './folder-generation.js';
import type { NodeLog } from './node-log.js';

/** The minimum interval between reports of new positions. The loss of writes that are not reported yet goes unnoticed. */
const REPORT_INTERVAL_MS = 100;
/** An unchanged report is repeated at this interval, in case it was lost. */
const REPEAT_INTERVAL_MS = 1_000;

export interface LogReporterParts {
  readonly bus: Bus;
  readonly clock: Clock;
  readonly subject: string;
  readonly nodeId: string;
  readonly bootId: number;
  readonly log: NodeLog;
  readonly generation: FolderGeneration;
}

export class LogReporter {
  private clusterId: string | undefined;
  private last: LogReport | undefined;
  private advancedAtMs = -Infinity;
  private sentAtMs = -Infinity;

  constructor(private readonly parts: LogReporterParts) {}

  /** Call this once the cluster has admitted this process. */
  start(clusterId: string): void {
    this.clusterId = clusterId;
  }

  /** Call this when the log has advanced, and several times a second. */
  report(): void {
    const { clusterId, last } = this;
    if (clusterId === undefined) return;
    const { bus, clock, subject, nodeId, bootId, log, generation } = this.parts;
    const nowMs = clock.monotonicMs();
    if (nowMs < this.advancedAtMs + REPORT_INTERVAL_MS) return;
    const progress = log.events?.progress;
    const report = progress === undefined ? last : { nodeId, bootId, generation: generation.saved, ...progress };
    if (report === undefined) return;
    if (last === undefined || isLaterReport(report, last)) this.advancedAtMs = nowMs;
    else if (nowMs < this.sentAtMs + REPEAT_INTERVAL_MS) return;
    this.last = report;
    this.sentAtMs = nowMs;
    bus.publish(subject, encodeLogReports({ clusterId, reports: [report] }));
  }
}
