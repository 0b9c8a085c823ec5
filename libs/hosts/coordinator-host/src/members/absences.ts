/**
 * For how long members have been gone, of the time in which others could be heard. The monitor's silence begins anew with every reconnection,
 * pause and change of leader, as it must for those that are judged by it. What is to happen to somebody after hours would never happen then.
 */
import { isReachable, type ClusterTable } from '#libs/control/cluster';

export class Absences {
  /** Goes on only while somebody is heard: nobody's absence shows in an outage. */
  private observedMs = 0;
  private heardAtMs = -Infinity;
  /** By the id of those that are gone: how much had been observed when they went, or were heard last. */
  private readonly sinceMs = new Map<string, number>();

  /** `longestGapMs`: a longer time between two heartbeats, of whomever, counts as so much. */
  constructor(private readonly longestGapMs: number) {}

  /** A heartbeat of another process than this one. */
  heard(nodeId: string, nowMs: number): void {
    const gapMs = nowMs - this.heardAtMs;
    if (gapMs > 0) this.observedMs += Math.min(gapMs, this.longestGapMs);
    this.heardAtMs = nowMs;
    if (this.sinceMs.has(nodeId)) this.sinceMs.set(nodeId, this.observedMs);
  }

  follow({ nodes }: Pick<ClusterTable, 'nodes'>): void {
    const gone = new Set(nodes.filter(({ status }) => !isReachable(status)).map(({ nodeId }) => nodeId));
    for (const nodeId of this.sinceMs.keys()) if (!gone.has(nodeId)) this.sinceMs.delete(nodeId);
    for (const nodeId of gone) if (!this.sinceMs.has(nodeId)) this.sinceMs.set(nodeId, this.observedMs);
  }

  /** 0 for a member that is there. */
  absentMs(nodeId: string): number {
    return this.observedMs - (this.sinceMs.get(nodeId) ?? this.observedMs);
  }
}
