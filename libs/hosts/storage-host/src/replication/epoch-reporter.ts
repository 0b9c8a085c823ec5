/**
 * Reports to the coordinators the outcome of the epochs that this node is to lead: served with new owners, or failed to
 * begin. Each report is repeated until a table shows that it was received.
 *
 * Once an epoch is reported as served, the previous owners are removed, and their histories with them. So the report
 * waits until those histories have arrived here, as long as they make progress, and until a majority of the new owners
 * has synced what it took over. It is sent at once if a previous owner is down, because commits would wait for that owner.
 */
import {
  CLUSTER_LIMITS,
  encodeEpochReports,
  type PromotionFailure,
  PROMOTION_FAILURES,
  type RoutingTable,
} from '#libs/control/cluster';
import type { StopReason } from '#libs/durability/ownership';
import type { Bus } from '#libs/foundation/ports';
import type { NodeStores } from '../node/node-stores.js';

const REPEAT_MS = 500;
/** The longest wait without progress. The histories of a batch arrive in turn, so the progress of any one counts. */
const MAX_HISTORY_WAIT_MS = 10_000;

interface PendingReport {
  readonly epoch: number;
  /** Undefined if the epoch is served. */
  readonly failure: PromotionFailure | undefined;
  /** When the report became due. */
  readonly sinceMs: number;
}

export interface EpochReporterParts {
  readonly control: Bus;
  readonly subject: string;
  readonly nodeId: string;
  readonly incarnation: number;
  readonly stores: Pick<NodeStores, 'entryHistory'>;
  awaitsSyncs(partition: number): boolean;
}

export class EpochReporter {
  /** By partition. */
  private readonly pending = new Map<number, PendingReport>();
  private routing: RoutingTable | undefined;
  private hasNewReport = false;
  private sentAtMs = -Infinity;
  /** The progress of the histories at the last check, and when it last grew. */
  private progress = 0;
  private arrivedAtMs = -Infinity;

  constructor(private readonly parts: EpochReporterParts) {}

  get hasPending(): boolean {
    return this.pending.size > 0;
  }

  /** Call this with each table, before reporting anything about it. */
  follow(routing: RoutingTable): void {
    this.routing = routing;
    for (const [partition, { epoch, failure }] of this.pending) {
      const current = routing.table.partitions[partition];
      if (current.epoch !== epoch || (failure === undefined && current.outgoing.length === 0)) {
        this.pending.delete(partition);
      }
    }
  }

  served(partition: number, epoch: number, nowMs: number): void {
    const known = this.pending.get(partition);
    const sinceMs = known?.epoch === epoch ? known.sinceMs : nowMs;
    this.queue(partition, { epoch, failure: undefined, sinceMs });
  }

  /** Reported only if the epoch failed to begin. */
  stopped(partition: number, epoch: number, reason: StopReason): void {
    if (isFailure(reason)) this.queue(partition, { epoch, failure: reason, sinceMs: 0 });
  }

  /** Sends new reports at once, and repeats the others periodically. Call this often. */
  tick(nowMs: number): void {
    if (this.pending.size === 0 || (!this.hasNewReport && nowMs - this.sentAtMs < REPEAT_MS)) return;
    const progress = this.parts.stores.entryHistory?.arrivalProgress ?? 0;
    if (progress !== this.progress) [this.progress, this.arrivedAtMs] = [progress, nowMs];
    const due = [...this.pending].filter(([partition, report]) => !this.isEarly(partition, report, nowMs));
    if (due.length === 0) return;
    this.hasNewReport = [...this.pending.keys()].some((partition) => this.parts.awaitsSyncs(partition));
    this.sentAtMs = nowMs;
    for (let at = 0; at < due.length; at += CLUSTER_LIMITS.maxEpochReports) {
      this.send(due.slice(at, at + CLUSTER_LIMITS.maxEpochReports));
    }
  }

  private isEarly(partition: number, { failure, sinceMs }: PendingReport, nowMs: number): boolean {
    if (failure !== undefined || nowMs - Math.max(sinceMs, this.arrivedAtMs) >= MAX_HISTORY_WAIT_MS) return false;
    const { routing } = this;
    const outgoing = routing?.table.partitions[partition].outgoing ?? [];
    const areReachable = outgoing.every((node) => routing?.reachable[node] === 1);
    return areReachable && (this.isArriving(partition) || this.parts.awaitsSyncs(partition));
  }

  private isArriving(partition: number): boolean {
    return this.parts.stores.entryHistory?.isArriving(partition) === true;
  }

  private queue(partition: number, report: PendingReport): void {
    this.pending.set(partition, report);
    this.hasNewReport = true;
  }

  private send(pending: readonly (readonly [number, PendingReport])[]): void {
    const { control, subject, nodeId, incarnation } = this.parts;
    const reports = encodeEpochReports({
      clusterId: this.routing?.table.clusterId ?? '',
      nodeId,
      incarnation,
      served: pending.flatMap(([partition, { epoch, failure }]) =>
        failure === undefined ? [{ partition, epoch }] : [],
      ),
      failed: pending.flatMap(([partition, { epoch, failure: reason }]) =>
        reason === undefined ? [] : [{ partition, epoch, reason }],
      ),
    });
    // The reply is ignored: only a new table confirms the report.
    control.request(subject, reports, REPEAT_MS, () => undefined);
  }
}

function isFailure(reason: StopReason): reason is PromotionFailure {
  return (PROMOTION_FAILURES as readonly string[]).includes(reason);
}
