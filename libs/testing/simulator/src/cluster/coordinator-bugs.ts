/**
 * Bugs planted in a coordinator before it starts. They reach private members by `object['name']`, which the compiler still
 * checks, so a refactoring cannot disable a bug unnoticed.
 */
import { decide, EMPTY_CLUSTER_STATE, encodeClusterTable, evolve } from '#libs/control/cluster';
import type { CoordinatorHost } from '#libs/hosts/coordinator-host';
import { subjectsOf } from '#libs/protocol/wire';
import { CLUSTER_NAME } from '../cluster-settings.js';

export function acknowledgesBeforeCommit(host: CoordinatorHost): void {
  host['parts'].stateManager.whenAgreed = (_, send) => send();
}

export function decidesAsFollower(host: CoordinatorHost): void {
  const { stateManager, publisher } = host['parts'];
  const { replicated } = stateManager;
  const apply = stateManager.apply.bind(stateManager);
  const change = host.change.bind(host);
  stateManager.apply = (command) => {
    if (stateManager['speculative'] !== undefined) return apply(command);
    const decision = decide(replicated.cluster, command);
    if (!decision.ok || decision.events.length === 0) return decision;
    for (const event of decision.events) replicated.cluster = evolve(replicated.cluster, event);
    publisher.onAgreed(replicated.cluster, true, false);
    return decision;
  };
  host.change = (request, onDone) => {
    if (stateManager['speculative'] !== undefined || replicated.cluster.table === undefined)
      return change(request, onDone);
    const { requestId, changes } = request;
    const outcome = stateManager.apply({ type: 'Change', requestId, changes });
    if (outcome.ok) onDone({ accepted: true, tableVersion: replicated.cluster.table.tableVersion });
  };
}

export function commitsMovesUnasked(host: CoordinatorHost): void {
  const { stateManager } = host['parts'];
  const apply = stateManager.apply.bind(stateManager);
  stateManager.apply = (command) => {
    const decision = apply(command);
    const { table } = stateManager.state;
    if (command.type !== 'StartMove' || !decision.ok || table === undefined) return decision;
    const { partition } = command;
    const { epoch, moveId, primary, movingTo } = table.partitions[partition];
    const [source, target] = [table.nodes[primary], table.nodes[movingTo]];
    const report = {
      clusterId: table.clusterId,
      partition,
      epoch,
      moveId,
      source: source.nodeId,
      incarnation: source.incarnation,
      target: target.nodeId,
      targetIncarnation: target.incarnation,
      ok: true,
      reason: '',
    };
    apply({ type: 'FinishMove', report });
    return decision;
  };
}

export function publishesUncommitted(host: CoordinatorHost): void {
  const { stateManager, ports } = host['parts'];
  const apply = stateManager.apply.bind(stateManager);
  const subject = subjectsOf(CLUSTER_NAME).table;
  stateManager.apply = (command) => {
    const decision = apply(command);
    const { table } = stateManager.state;
    const isChanged = decision.ok && decision.events.length > 0 && table !== undefined;
    if (isChanged) ports.bus.publish(subject, encodeClusterTable(table));
    return decision;
  };
}

export function appliesTwiceAfterRestart(host: CoordinatorHost, incarnation: number): void {
  const { replicated } = host['parts'].stateManager;
  const applyBatch = replicated['applyBatch'].bind(replicated);
  let isFirst = incarnation > 1;
  replicated['applyBatch'] = (batch) => {
    applyBatch(batch);
    // A cluster that is formed twice would stop at once.
    if (batch.events.some(({ type }) => type === 'ClusterFormed')) return;
    if (isFirst) applyBatch({ ...batch, baseEventIndex: replicated.cluster.eventIndex });
    isFirst = false;
  };
}

export function forgetsRequests(host: CoordinatorHost): void {
  const { stateManager } = host['parts'];
  const apply = stateManager.apply.bind(stateManager);
  stateManager.apply = (command) => {
    if (stateManager['speculative'] !== undefined)
      stateManager['speculative'] = { ...stateManager['speculative'], requests: EMPTY_CLUSTER_STATE.requests };
    return apply(command);
  };
}
