/** Measures the delays that a storage node reports in its heartbeats: its own stalls, and the lag of its replicas. */
import type { DelayReport } from '#libs/control/cluster';
import type { ReplicaReport } from '../replication/replica-lags.js';

/** A tick that is later than this counts as a stall. */
const MIN_STALL_MS = 50;
/** Smaller lags are left out, so that the heartbeat of a healthy node stays small. */
const MIN_LAG_MS = 10;

export class DelayWatch {
  private stalledMs = 0;
  private tickedAtMs: number | undefined;
  private stalledAtMs = -Infinity;
  /** By replica, the largest lag since the last report. */
  private readonly lagsMs = new Map<string, number>();
  /** By replica, when a large value was last being sent to it. */
  private readonly transferredAtMs = new Map<string, number>();

  /** Call this every `intervalMs`. A replica is not blamed for this node's stalls, or for the transfer of a large value. */
  tick(nowMs: number, intervalMs: number, replicas: readonly ReplicaReport[]): void {
    const lateMs = nowMs - (this.tickedAtMs ?? nowMs) - intervalMs;
    this.tickedAtMs = nowMs;
    if (lateMs >= MIN_STALL_MS) {
      this.stalledMs += lateMs;
      this.stalledAtMs = nowMs;
    }
    for (const { nodeId, lagMs, isSendingParts } of replicas) {
      if (isSendingParts) this.transferredAtMs.set(nodeId, nowMs);
      else if (lagMs === 0) this.transferredAtMs.delete(nodeId);
      const excusedUntilMs = Math.max(this.stalledAtMs, this.transferredAtMs.get(nodeId) ?? -Infinity);
      const blamedMs = Math.min(lagMs, nowMs - excusedUntilMs);
      if (blamedMs >= (this.lagsMs.get(nodeId) ?? MIN_LAG_MS)) this.lagsMs.set(nodeId, blamedMs);
    }
  }

  takeReport(): DelayReport {
    const replicas = Array.from(this.lagsMs, ([nodeId, lagMs]) => ({ nodeId, lagMs }));
    this.lagsMs.clear();
    return { stalledMs: this.stalledMs, replicas };
  }
}
