/**
 * Nodes to which moves have failed, as to one without memory for more. Each failure in a row has a node wait twice as long as the one
 * before, and after the second one other nodes get their copies first: the few moves that there may be at a time are not to be taken up by
 * those that lead to nothing.
 */
import type { ClusterEvent } from '#libs/control/cluster';
import { COORDINATOR_BOUNDS } from '../context/bounds.js';

/** `doubtful`: one move at a time, behind those to others. `waiting`: none for now. */
export type TargetStatus = 'sound' | 'doubtful' | 'waiting';

interface Failures {
  readonly count: number;
  readonly dueMs: number;
}

export class FailedTargets {
  /** By node id; as many as there are nodes. */
  private readonly failures = new Map<string, Failures>();

  constructor(private readonly retryMs: number) {}

  follow(events: readonly ClusterEvent[], nowMs: number): void {
    for (const event of events) {
      if (event.type === 'PartitionMoved') this.failures.delete(event.target);
      else if (event.type === 'NodeRestarted') this.failures.delete(event.node.nodeId);
      else if (event.type === 'NodeForgotten') this.failures.delete(event.nodeId);
      else if (event.type === 'RebalanceRequested') this.failures.clear();
      // One that comes with other events follows from those: nothing is known against the target.
      else if (event.type === 'MoveAborted' && events.length === 1) this.failed(event.target, nowMs);
    }
  }

  statusOf(nodeId: string, nowMs: number): TargetStatus {
    const known = this.failures.get(nodeId);
    if (known === undefined) return 'sound';
    if (nowMs < known.dueMs) return 'waiting';
    return known.count === 1 ? 'sound' : 'doubtful';
  }

  /** Moves that were under way together fail together, and count once. */
  private failed(nodeId: string, nowMs: number): void {
    const known = this.failures.get(nodeId);
    if (known !== undefined && nowMs < known.dueMs) return;
    const count = (known?.count ?? 0) + 1;
    const waitMs = Math.min(COORDINATOR_BOUNDS.longestMoveRetryMs, this.retryMs * 2 ** Math.min(count - 1, 20));
    this.failures.set(nodeId, { count, dueMs: nowMs + waitMs });
  }
}
