/**
 * Decides that a node is struck off the table because somebody says that it will not come back. What it has then counts for nothing any
 * more: other owners take its partitions over, and what none of them has is lost. So it is refused where nobody would be left, and, as long
 * as the node may just be restarting, where too few owners are there to know what was acknowledged.
 */
import type { ClusterChange } from '../messages/cluster-change.js';
import type { KnownOfNodes, Refusal } from './cluster-command.js';
import type { ClusterEvent } from './cluster-event.js';
import { canAgree, isReachable, type ClusterTable } from '../table/cluster-table.js';
import { abortOf, nodeOf, refusedAs, unknownNode } from './decide-parts.js';
import { successors } from './decide-primaries.js';
import { safeFactors, settlesChange, storesGoneWith } from '../stores/store-replicas.js';

export function forgetNode(
  table: ClusterTable,
  requestId: string,
  { nodeId, force }: Extract<ClusterChange, { readonly type: 'ForgetNode' }>,
  { coordinators, lost }: KnownOfNodes,
): readonly ClusterEvent[] | Refusal {
  const forgotten: ClusterEvent = { type: 'NodeForgotten', nodeId, requestId };
  const node = nodeOf(table, nodeId);
  if (node === undefined) return coordinators.has(nodeId) ? [forgotten] : unknownNode(table, nodeId);
  // Of two coordinators one must be able to go while both are there: alone it would have no majority for it.
  if (isReachable(node.status) && node.role !== 'coordinator') {
    return refusedAs('conflict', `"${nodeId}" is ${node.status}: stop its process first`);
  }
  const index = table.nodes.indexOf(node);
  const owned = table.partitions.flatMap(({ owners }, partition) => (owners.includes(index) ? [partition] : []));
  const obstacle =
    whyNeeded(table, index, owned) ??
    (force === true ? undefined : whyAlone(table, index, owned)) ??
    whyChanging(table, owned) ??
    (lost.has(nodeId) ? undefined : whyUncertain(table, index));
  if (obstacle !== undefined) return refusedAs('conflict', obstacle);
  const heirs = successors(table, index);
  const removed = owned.flatMap((partition): ClusterEvent[] => {
    const heir = heirs.get(partition);
    return [
      ...abortOf(table, partition, 'an owner is forgotten'),
      ...(heir === undefined ? [] : [heir]),
      { type: 'OwnerRemoved', partition, nodeId },
    ];
  });
  return [...removed, forgotten];
}

/** Without its last owner a partition would be nobody's. */
function whyNeeded({ nodes, partitions }: ClusterTable, index: number, owned: readonly number[]): string | undefined {
  const { nodeId } = nodes[index];
  const alone = owned.filter((partition) => partitions[partition].owners.length === 1).length;
  if (alone === 0) return undefined;
  return (
    `"${nodeId}" has the only copy of ${alone} partitions, whose entries would be lost: start it again, and CLUSTER DRAIN ${nodeId} ` +
    'if it is to go. Where its data folder is lost, start it with an empty one and HC_PERSISTENCE_ACCEPT_LOSS=yes'
  );
}

/** Other owners go on with the partition, but have no copy of some store: only who means it gives that up. */
function whyAlone(table: ClusterTable, index: number, owned: readonly number[]): string | undefined {
  const names = new Set<string>();
  const holders = new Set<number>();
  let count = 0;
  for (const number of owned) {
    const partition = table.partitions[number];
    const gone = storesGoneWith(table, partition, index);
    if (gone.length > 0) count++;
    for (const { name, replicas } of gone) {
      names.add(`"${name}"`);
      for (const holder of partition.owners.slice(0, replicas)) holders.add(holder);
    }
  }
  if (count === 0) return undefined;
  const { nodeId } = table.nodes[index];
  const ids = [...holders].map((holder) => `"${table.nodes[holder].nodeId}"`).join(', ');
  const [have, them] = holders.size === 1 ? ['has the only copy', 'it'] : ['have the only copies', 'them'];
  return (
    `${ids} ${have} of what the store ${[...names].join(', ')} keeps in ${count} partitions: start ${them} again. Where that is lost ` +
    `or may be: CLUSTER FORGET ${nodeId} FORCE (over REST ?force=true)`
  );
}

/** Where the change waits for an owner that has a store alone, that may be this very node. */
function whyChanging(table: ClusterTable, owned: readonly number[]): string | undefined {
  const busy = owned.find((number) => {
    const { owners, outgoing, primary } = table.partitions[number];
    const isEnding = outgoing.length > 0 && settlesChange(table, table.partitions[number]);
    return isEnding && isReachable(table.nodes[primary].status) && canAgree(table, owners) && canAgree(table, outgoing);
  });
  return busy === undefined ? undefined : `partition ${busy} is changing its owners: ask again later`;
}

/**
 * Of a majority that has acknowledged something one node may go: what is left of it meets every new one. Until an epoch has begun with
 * the others no second one may, unless it will not come back.
 */
function whyUncertain(table: ClusterTable, index: number): string | undefined {
  if (safeFactors(table).length === 0) return undefined;
  const uncertain = table.partitions.filter(({ owners, outgoing }) => {
    return outgoing.includes(index) && !(canAgree(table, owners) && canAgree(table, outgoing));
  });
  if (uncertain.length === 0) return undefined;
  const { nodeId } = table.nodes[index];
  return (
    `too few owners of ${uncertain.length} partitions are up. Without "${nodeId}" too, what only those that are gone have acknowledged ` +
    `would be lost: start one of them again. Where none will come back: CLUSTER FORGET ${nodeId} once it has been silent for ` +
    'cluster.lost_after_ms'
  );
}
