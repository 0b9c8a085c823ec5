/**
 * Schedules the next candidate after a failed promotion. A partition's first failure is retried at once, because the
 * next candidate usually does not share the cause. After that the delay doubles each time, so that a partition whose
 * owners cannot agree costs almost nothing.
 */
import type { ClusterTable, PromotionFailed } from '#libs/control/cluster';
import { backoffMs } from '#libs/foundation/kernel';
import { COORDINATOR_BOUNDS } from '../context/bounds.js';

const { firstRetryMs, longestRetryMs, forgetFailuresMs, maxTriedOwners } = COORDINATOR_BOUNDS;

interface Failures {
  epoch: number;
  count: number;
  /** The node ids of the failed candidates, oldest first. */
  tried: readonly string[];
  lastSeenAtMs: number;
  dueMs: number;
  isPending: boolean;
}

export interface DueRetry {
  readonly partition: number;
  readonly epoch: number;
  readonly tried: readonly string[];
}

export class PromotionRetries {
  /** By partition, so bounded by the number of partitions. */
  private readonly failures = new Map<number, Failures>();

  /** A failure that is reported again before its retry is due counts once. */
  failed({ partition, epoch }: PromotionFailed, nodeId: string, nowMs: number): void {
    const known = this.failures.get(partition);
    if (known?.epoch === epoch && known.isPending) return;
    const isSeries = known !== undefined && nowMs - known.lastSeenAtMs < forgetFailuresMs;
    const count = isSeries ? known.count + 1 : 1;
    const tried = [...(isSeries ? known.tried : []).filter((other) => other !== nodeId), nodeId].slice(-maxTriedOwners);
    this.failures.set(partition, {
      epoch,
      count,
      tried,
      lastSeenAtMs: nowMs,
      dueMs: nowMs + delayMs(count),
      isPending: true,
    });
  }

  /** Resets the delays of a node's partitions, because their candidates may have failed for lack of that node. */
  onReturn({ nodes, partitions }: ClusterTable, nodeId: string, nowMs: number): void {
    for (const [partition, failures] of this.failures) {
      const { owners, outgoing } = partitions[partition];
      if (![...owners, ...outgoing].some((owner) => nodes[owner].nodeId === nodeId)) continue;
      failures.dueMs = nowMs;
      failures.count = 0;
    }
  }

  /** Returns each due retry once. */
  due(nowMs: number): readonly DueRetry[] {
    const due: DueRetry[] = [];
    for (const [partition, failures] of this.failures) {
      if (failures.isPending && nowMs >= failures.dueMs) {
        failures.isPending = false;
        due.push({ partition, epoch: failures.epoch, tried: failures.tried });
      } else if (!failures.isPending && nowMs - failures.lastSeenAtMs >= forgetFailuresMs) {
        this.failures.delete(partition);
      }
    }
    return due;
  }
}

function delayMs(count: number): number {
  return count === 1 ? 0 : backoffMs(count - 2, firstRetryMs, longestRetryMs);
}
