/**
 * Tracks nodes to which moves have failed, for example because they are out of memory. Each consecutive failure doubles
 * the node's retry delay. After the second failure, moves to other nodes go first, so that failing moves do not use up
 * the few concurrent move slots.
 */
import type { ClusterEvent } from '#libs/control/cluster';
import { backoffMs } from '#libs/foundation/kernel';
import { COORDINATOR_BOUNDS } from '../context/bounds.js';

/** A `doubtful` target gets one move at a time, after all other targets. A `waiting` target gets none for now. */
export type TargetStatus = 'sound' | 'doubtful' | 'waiting';

interface Failures {
  readonly count: number;
  readonly dueMs: number;
}

export class FailedTargets {
  /** By node id, so bounded by the number of nodes. */
  private readonly failures = new Map<string, Failures>();

  constructor(private readonly retryMs: number) {}

  follow(events: readonly ClusterEvent[], nowMs: number): void {
    for (const event of events) {
      if (event.type === 'PartitionMoved') this.failures.delete(event.target);
      else if (event.type === 'NodeRestarted') this.failures.delete(event.node.nodeId);
      else if (event.type === 'NodeForgotten') this.failures.delete(event.nodeId);
      else if (event.type === 'RebalanceRequested') this.failures.clear();
      // An abort that comes with other events was caused by them, and does not count against the target.
      else if (event.type === 'MoveAborted' && events.length === 1) this.failed(event.target, nowMs);
    }
  }

  statusOf(nodeId: string, nowMs: number): TargetStatus {
    const known = this.failures.get(nodeId);
    if (known === undefined) return 'sound';
    if (nowMs < known.dueMs) return 'waiting';
    return known.count === 1 ? 'sound' : 'doubtful';
  }

  /** Concurrent moves fail together, and count as one failure. */
  private failed(nodeId: string, nowMs: number): void {
    const known = this.failures.get(nodeId);
    if (known !== undefined && nowMs < known.dueMs) return;
    const count = (known?.count ?? 0) + 1;
    const waitMs = backoffMs(count - 1, this.retryMs, COORDINATOR_BOUNDS.longestMoveRetryMs);
    this.failures.set(nodeId, { count, dueMs: nowMs + waitMs });
  }
}
