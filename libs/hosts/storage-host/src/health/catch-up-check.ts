/**
 * Finds out whether this node has caught up, so that another storage node can be stopped. Only a primary knows when a
 * replica has caught up. The primaries report that in their heartbeats, so the node asks the leading coordinator.
 */
import { isLive, NO_NODE } from '#libs/control/cluster';
import type { Prober } from '#libs/hosts/cluster-member';
import type { NodeState } from '../context/node-state.js';

const REPLY_TIMEOUT_MS = 1_000;

/** Receives the reason why the node has not caught up, or undefined if it has. */
type OnVerdict = (reason: string | undefined) => void;

/** Calls back once. */
export function checkCatchUp(state: NodeState, prober: Prober, onVerdict: OnVerdict): void {
  const { routing, nodeIndex, nodeId } = state;
  if (routing === undefined || nodeIndex === NO_NODE || !isLive(routing.nodes[nodeIndex].status))
    return onVerdict('the storage node is not up in the cluster table');
  const coordinators = routing.nodes.filter(({ role }) => role === 'coordinator');
  if (coordinators.length === 0) return onVerdict(verdictOf(undefined));
  let replies = 0;
  let isDecided = false;
  for (const { nodeId: target, incarnation } of coordinators) {
    prober.greet({ target, incarnation, lagOf: nodeId, timeoutMs: REPLY_TIMEOUT_MS }, (reply) => {
      if (isDecided) return;
      const partitions = reply?.lag?.isLeader === true ? reply.lag.partitions : undefined;
      isDecided = partitions !== undefined || ++replies === coordinators.length;
      if (isDecided) onVerdict(verdictOf(partitions));
    });
  }
}

/** `partitions` is the number in which the node lags, or undefined if no leader has replied. */
function verdictOf(partitions: number | undefined): string | undefined {
  if (partitions === undefined) return 'no leading coordinator confirms that the storage node has caught up';
  return partitions === 0 ? undefined : `the storage node has not caught up in ${partitions} of its partitions`;
}
