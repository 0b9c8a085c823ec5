/**
 * Decides the result of a command in a given state: a list of events or a rejection. The decision is pure. The caller
 * must make the events durable before it publishes them.
 */
import { assertNever } from '#libs/foundation/kernel';
import type { ClusterCommand, Decision } from './cluster-command.js';
import type { ClusterState } from './cluster-state.js';
import type { ClusterTable } from '../table/cluster-table.js';
import { decideChanges } from './decide-changes.js';
import { abortSwitch, beginSwitch, finishSwitch } from './decide-factors.js';
import { announce, declareDown, forget, leave, suspect } from './decide-members.js';
import { abortMove, finishMove, startMove } from './decide-moves.js';
import { drainNode } from './decide-node-changes.js';
import { andFailovers, failovers, handBack, removeOwner, reportServed, retryPromotion } from './decide-primaries.js';
import { accepted, nodeOf, refused } from './decide-parts.js';
import { OLDEST_FEATURE_LEVEL } from '../versions.js';

/** Returns the events for a command, or its rejection. For `unfitNodes`, see {@link KnownOfNodes}. */
export function decide(
  state: ClusterState,
  command: ClusterCommand,
  unfitNodes: ReadonlySet<string> = new Set(),
): Decision {
  const { table } = state;
  if (command.type === 'FormCluster')
    return table === undefined ? form(command) : refused('the cluster exists already');
  if (table === undefined) return refused('there is no cluster yet');
  switch (command.type) {
    case 'Announce':
      return andFailovers(state, announce(state, table, command, unfitNodes), command, unfitNodes);
    case 'Suspect':
      return suspect(table, command.nodeId);
    case 'DeclareDown':
      return andFailovers(state, declareDown(table, command.nodeId), command, unfitNodes);
    case 'Leave':
      return andFailovers(state, leave(table, command.nodeId, command.incarnation), command, unfitNodes);
    case 'FailOver':
      return accepted(...failovers(table, { withoutLost: command.withoutLost, unfitNodes }));
    case 'Forget':
      return forget(table, command.nodeId);
    case 'Drain':
      return drain(state, table, command.nodeId, command.incarnation);
    case 'StartMove':
      return startMove(table, command);
    case 'FinishMove':
      return finishMove(state, table, command.report);
    case 'AbortMove':
      return abortMove(table, command.partition, command.moveId, command.reason);
    case 'RemoveOwner':
      return removeOwner(table, command.partition, command.nodeId);
    case 'HandBack':
      return handBack(table, command.partition, command.epoch, command.primary);
    case 'RetryPromotion':
      return retryPromotion(table, command, unfitNodes);
    case 'TakeLead':
      return accepted({ ...command, type: 'LeaderElected' });
    case 'RaiseFeatureLevel':
      return command.level > table.featureLevel ? accepted({ ...command, type: 'FeatureLevelRaised' }) : accepted();
    case 'BeginFactorSwitch':
      return beginSwitch(table);
    case 'FinishFactorSwitch':
      return finishSwitch(table, command.epoch, command.atMs);
    case 'AbortFactorSwitch':
      return abortSwitch(table, command.epoch);
    case 'ReportServed':
      return reportServed(state, table, command.reports);
    case 'Change':
      return decideChanges(state, table, command.requestId, command.changes, { ...command, unfitNodes });
    default:
      return assertNever(command);
  }
}

/** Both events go into one log entry, so that no committed table lacks its feature level. */
function form({
  featureLevel: level = OLDEST_FEATURE_LEVEL,
  ...founding
}: Extract<ClusterCommand, { type: 'FormCluster' }>): Decision {
  return accepted({ ...founding, type: 'ClusterFormed' }, { type: 'FeatureLevelRaised', level });
}

/** A process that is about to stop may request a drain only for itself. */
function drain(state: ClusterState, table: ClusterTable, nodeId: string, incarnation: number): Decision {
  if (nodeOf(table, nodeId)?.incarnation !== incarnation) return refused(`the process is not "${nodeId}"`);
  const outcome = drainNode(state, table, '', nodeId);
  return 'ok' in outcome ? outcome : accepted(...outcome);
}
