/** Helpers shared by the functions that decide cluster commands. */
import { listedNames } from '../listed-names.js';
import type { RefusalCode } from '../messages/cluster-change.js';
import type { Decision, Refusal } from './cluster-command.js';
import type { ClusterEvent } from './cluster-event.js';
import { NO_NODE, type ClusterTable, type TableNode } from '../table/cluster-table.js';
import type { FolderReport } from '../messages/heartbeat.js';

export const NOTHING_TO_DO: Decision = { ok: true, events: [] };

export function accepted(...events: ClusterEvent[]): Decision {
  return { ok: true, events };
}

/** Refuses one of the coordinator's own commands. */
export function refused(reason: string): Refusal {
  return { ok: false, reason };
}

/** Refuses a requested change. */
export function refusedAs(code: RefusalCode, reason: string): Refusal {
  return { ok: false, reason, code };
}

export function nodeOf(table: ClusterTable, nodeId: string): TableNode | undefined {
  return table.nodes.find((node) => node.nodeId === nodeId);
}

/**
 * Whether a process that wants to take over a node id lacks data that the cluster relies on. An empty data folder is
 * acceptable if the process named in the table stored nothing: it had no persistence, or it used that same folder.
 */
export function lacksFolder(table: ClusterTable, nodeId: string, folder: FolderReport): boolean {
  const known = nodeOf(table, nodeId);
  if (known === undefined || known.isVolatile === true || folder.keptClusterId !== '') return false;
  return folder.predecessors?.includes(known.incarnation) !== true && sharesOf(table, nodeId) > 0;
}

/** Returns the message that explains why a process with an empty data folder may not replace a storage node. */
export function emptyFolderText(nodeId: string): string {
  return (
    `the cluster counts on what "${nodeId}" has stored, and this process has an empty data folder. ` +
    `Start it with that folder, or with another node id. Where the folder is lost: CLUSTER FORGET ${nodeId} once it is down, ` +
    'or, where it shares no store of failover safe with other nodes, start it with HC_PERSISTENCE_ACCEPT_LOSS=yes'
  );
}

/** Counts the partitions of which a node is the primary. */
export function primariesOf(table: ClusterTable, nodeId: string): number {
  const index = table.nodes.findIndex((node) => node.nodeId === nodeId);
  if (index === NO_NODE) return 0;
  return table.partitions.reduce((sum, { primary }) => sum + (primary === index ? 1 : 0), 0);
}

/** Counts the partitions of which a node is an owner, a move target or an outgoing owner. */
export function sharesOf(table: ClusterTable, nodeId: string): number {
  const index = table.nodes.findIndex((node) => node.nodeId === nodeId);
  if (index === NO_NODE) return 0;
  return table.partitions.filter(
    ({ owners, outgoing, movingTo }) => movingTo === index || owners.includes(index) || outgoing.includes(index),
  ).length;
}

/** The node ids of a partition's move. */
export interface MoveEnds {
  /** The primary, which sends the data. */
  readonly source: string;
  readonly target: string;
  /** The owner that the target replaces, or empty if there is none. */
  readonly replaces: string;
}

export function endsOf(table: ClusterTable, partition: number): MoveEnds {
  const { primary, movingTo, movingFrom } = table.partitions[partition];
  return {
    source: table.nodes[primary].nodeId,
    target: table.nodes[movingTo].nodeId,
    replaces: movingFrom === NO_NODE ? '' : table.nodes[movingFrom].nodeId,
  };
}

/** Returns the event that aborts a partition's move, or no event if it is not moving. */
export function abortOf(table: ClusterTable, partition: number, reason: string): ClusterEvent[] {
  if (table.partitions[partition].movingTo === NO_NODE) return [];
  const { source, target } = endsOf(table, partition);
  return [{ type: 'MoveAborted', partition, source, target, reason }];
}

/** Returns the events that abort all moves that match a filter. */
export function abortsWhere(
  table: ClusterTable,
  isAborted: (ends: MoveEnds) => boolean,
  reasonOf: (ends: MoveEnds) => string,
): ClusterEvent[] {
  return table.partitions.flatMap(({ movingTo }, partition): ClusterEvent[] => {
    if (movingTo === NO_NODE) return [];
    const ends = endsOf(table, partition);
    return isAborted(ends) ? abortOf(table, partition, reasonOf(ends)) : [];
  });
}

/** Returns the events that abort all moves from and to a node whose status has changed. */
export function abortsOf(table: ClusterTable, nodeId: string, what: string): ClusterEvent[] {
  return abortsWhere(
    table,
    ({ source, target }) => source === nodeId || target === nodeId,
    ({ target }) => `${target === nodeId ? 'target' : 'source'} ${what}`,
  );
}

export function unknownNode(table: ClusterTable, nodeId: string): Refusal {
  const ids = listedNames(table.nodes.map((node) => node.nodeId));
  return refusedAs('unknown-node', `there is no node ${JSON.stringify(nodeId.slice(0, 64))}; nodes: ${ids}`);
}
