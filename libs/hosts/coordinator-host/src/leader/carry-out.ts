import type { ChangeReply, ChangeRequest, ClusterChange } from '#libs/control/cluster';
import type { GroupMembers } from '../group/group-members.js';
import type { StateManager } from '../state/state-manager.js';

/** Carries out changes that somebody asked for, all or none, and says so once the group has agreed. */
export function carryOut(
  { requestId, changes }: ChangeRequest,
  stateManager: StateManager,
  coordinators: GroupMembers,
  lost: ReadonlySet<string>,
  onDone: (reply: ChangeReply) => void,
): void {
  if (stateManager.state.table === undefined) return onDone(unavailable('no cluster has been formed yet'));
  // What is repeated has been carried out: who was forgotten then may be back, and is not forgotten again.
  const refusal = stateManager.state.requests.has(requestId) ? undefined : refusalOf(changes, coordinators);
  if (refusal !== undefined) return onDone(refusal);
  const outcome = stateManager.apply({ type: 'Change', requestId, changes, coordinators: coordinators.names, lost });
  const { eventIndex, requests, table: changed } = stateManager.state;
  if (!outcome.ok) {
    const { reason, code = 'unavailable' } = outcome;
    return stateManager.whenAgreed(eventIndex, () => onDone({ accepted: false, code, reason }));
  }
  const tableVersion = requests.get(requestId) ?? changed?.tableVersion ?? 0;
  stateManager.whenAgreed(eventIndex, () => onDone({ accepted: true, tableVersion }));
}

/** What only the group of coordinators can say against changes: the table does not know who votes. */
function refusalOf(changes: readonly ClusterChange[], coordinators: GroupMembers): ChangeReply | undefined {
  const objection = coordinators.whyIndispensable(forgottenBy(changes)) ?? objectionTo(changes, coordinators);
  return objection === undefined ? undefined : { accepted: false, code: 'conflict', reason: objection };
}

function forgottenBy(changes: readonly ClusterChange[]): string[] {
  return changes.flatMap((change) => (change.type === 'ForgetNode' ? [change.nodeId] : []));
}

/** Coordinators that are up are forgotten only where somebody means it; of storage nodes and gateways the table decides. */
function objectionTo(changes: readonly ClusterChange[], coordinators: GroupMembers): string | undefined {
  for (const change of changes) {
    if (change.type !== 'ForgetNode' || change.force === true || !coordinators.isActive(change.nodeId)) continue;
    const { nodeId } = change;
    return (
      `the coordinator "${nodeId}" is up, and its process would end. Where it is to go for good: CLUSTER FORGET ${nodeId} FORCE ` +
      '(over REST ?force=true)'
    );
  }
  return undefined;
}

function unavailable(reason: string): ChangeReply {
  return { accepted: false, code: 'unavailable', reason };
}
