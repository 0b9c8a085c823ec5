/**
 * Applies events to the cluster's state. This code makes no decisions and rejects nothing: an event that does not fit
 * the state is a bug and fails an assertion. Each event produces one new table version.
 */
import { assert, assertNever } from '#libs/foundation/kernel';
import type { ClusterEvent, ClusterFormed } from './cluster-event.js';
import type { ClusterState } from './cluster-state.js';
import {
  isLive,
  NO_NODE,
  settledPartition,
  type ClusterTable,
  type TableNode,
  type TableSetting,
} from '../table/cluster-table.js';
import { nodeOf } from './decide-parts.js';
import { unlessInterrupted, withFactorsRaised, withoutSwitch, withSwitchBegun } from './evolve-factors.js';
import {
  inOneCopy,
  ledBy,
  movedTo,
  movesTo,
  served,
  withoutMove,
  withoutNode,
  withoutOwner,
  withPartition,
  withProcess,
  type PartitionChange,
  type ReplacePartition,
} from './evolve-partitions.js';
import { CLUSTER_LIMITS } from '../limits.js';
import type { NodeStatus } from '../table/member.js';
import type { TableLibrary } from '../scripts/library.js';
import type { ClusterUser } from '../users/user.js';
import { OLD_LOG_LEVELS } from './old-log-levels.js';

/** An event about one partition. */
type PartitionEvent = Extract<ClusterEvent, { readonly partition: number }>;

export function evolve(state: ClusterState, event: ClusterEvent): ClusterState {
  return evolveAll(state, [event]);
}

/** Equivalent to calling {@link evolve} for each event in order, but much faster for many events. */
export function evolveAll(state: ClusterState, events: readonly ClusterEvent[]): ClusterState {
  const replace = inOneCopy();
  return events.reduce((current, event) => evolved(current, event, replace), state);
}

function evolved(state: ClusterState, event: ClusterEvent, replace: ReplacePartition): ClusterState {
  const table = event.type === 'ClusterFormed' ? formed(state, event) : nextTable(state, event, replace);
  const storeId = lastStoreId(state, event);
  const lacksStoreId = storeId !== (table.lastStoreId ?? 0) && table.featureLevel >= OLD_LOG_LEVELS.lastStoreId;
  return {
    eventIndex: state.eventIndex + 1,
    table: lacksStoreId ? { ...table, lastStoreId: storeId } : table,
    draining: draining(state.draining, event),
    superseded: superseded(state, event),
    lastStoreId: storeId,
    requests: requests(state, event, table.tableVersion),
  };
}

function nextTable(
  state: ClusterState,
  event: Exclude<ClusterEvent, ClusterFormed>,
  replace: ReplacePartition,
): ClusterTable {
  const before = tableOf(state);
  const after = unlessInterrupted(before, changed(before, state.draining, event, replace));
  return { ...after, tableVersion: nextVersion(before) };
}

function lastStoreId(state: ClusterState, event: ClusterEvent): number {
  if (event.type === 'StoreDefined') return event.store.id;
  return event.type === 'ClusterFormed' ? Math.max(0, ...event.stores.map(({ id }) => id)) : state.lastStoreId;
}

/** For a request with several events, the version of the last one is kept. */
function requests(state: ClusterState, event: ClusterEvent, tableVersion: number): ClusterState['requests'] {
  if (!('requestId' in event) || event.requestId === '') return state.requests;
  return state.requests.with(event.requestId, tableVersion);
}

/** A restart ends a drain, because the new process expects its share of partitions. */
function draining(before: ClusterState['draining'], event: ClusterEvent): ClusterState['draining'] {
  switch (event.type) {
    case 'NodeDraining':
    case 'NodeDrained':
      return new Map([...before, [event.nodeId, event.type === 'NodeDrained']]);
    case 'NodeUndrained':
    case 'NodeForgotten':
      return without(before, event.nodeId);
    case 'NodeRestarted':
      return without(before, event.node.nodeId);
    default:
      return before;
  }
}

function without<T>(before: ReadonlyMap<string, T>, nodeId: string): ReadonlyMap<string, T> {
  return before.has(nodeId) ? new Map([...before].filter(([other]) => other !== nodeId)) : before;
}

function tableOf(state: ClusterState): ClusterTable {
  assert(state.table !== undefined, 'a cluster is formed before anything happens to it');
  return state.table;
}

function nextVersion({ tableVersion }: ClusterTable): number {
  return tableVersion + 1;
}

function formed(state: ClusterState, event: ClusterFormed): ClusterTable {
  assert(state.table === undefined, 'a cluster is formed once');
  return {
    featureLevel: OLD_LOG_LEVELS.formed,
    clusterId: event.clusterId,
    clusterName: event.clusterName,
    hashSeed: event.hashSeed,
    tableVersion: 1,
    nodes: event.nodes,
    partitions: event.owners.map((owners) => settledPartition(1, owners)),
    stores: event.stores,
    settings: [],
  };
}

function changed(
  table: ClusterTable,
  isDraining: ClusterState['draining'],
  event: Exclude<ClusterEvent, ClusterFormed>,
  replace: ReplacePartition,
): ClusterTable {
  switch (event.type) {
    case 'NodeJoined':
      return asLive({ ...table, nodes: [...table.nodes, event.node] }, event.node.nodeId);
    case 'NodeRestarted':
      return asLive(withProcess(table, indexOf(table, event.node.nodeId), event.node), event.node.nodeId);
    case 'NodeChanged':
      return withNode(table, event.nodeId, { weight: event.weight });
    case 'NodeSuspected':
      return withNode(table, event.nodeId, { status: 'suspect' });
    case 'NodeDown':
      return withNode(table, event.nodeId, { status: 'down' });
    case 'NodeUp':
      return isDraining.has(event.nodeId)
        ? withNode(table, event.nodeId, { status: 'draining' })
        : asLive(table, event.nodeId);
    case 'NodeDraining':
      return withLiveStatus(table, event.nodeId, 'draining');
    case 'NodeUndrained':
      return statusOf(table, event.nodeId) === 'draining' ? asLive(table, event.nodeId) : table;
    case 'NodeDrained':
    case 'LeaderElected':
    case 'CommandAudited':
      return table;
    case 'RebalanceStopped':
      return { ...table, rebalanceStopped: true };
    case 'RebalanceRequested': {
      const { rebalanceStopped: _, ...rest } = table;
      return rest;
    }
    case 'FeatureLevelRaised':
      return { ...table, featureLevel: event.level };
    case 'NodeLeft':
      return withNode(table, event.nodeId, { status: 'left' });
    case 'NodeForgotten':
      return nodeOf(table, event.nodeId) !== undefined ? withoutNode(table, indexOf(table, event.nodeId)) : table;
    case 'MoveStarted':
    case 'PartitionMoved':
    case 'MoveAborted':
    case 'OwnerRemoved':
    case 'PrimaryChanged':
    case 'EpochServed': {
      const next = withPartition(table, event.partition, changeOfPartition(table, event), replace);
      return event.type === 'PartitionMoved' ? takenOver(next, event.target) : next;
    }
    case 'StoreDefined':
      return { ...table, stores: [...table.stores, event.store] };
    case 'StoreAltered':
      return { ...table, stores: table.stores.map((store) => (store.id === event.store.id ? event.store : store)) };
    case 'StoreDropped':
      return { ...table, stores: table.stores.filter((store) => store.id !== event.id) };
    case 'FactorSwitchBegun':
      return withSwitchBegun(table, event.epoch);
    case 'FactorSwitchAborted':
      return withoutSwitch(table);
    case 'FactorsRaised':
      return withFactorsRaised(table, event.atMs);
    case 'SettingChanged':
      return { ...table, settings: withSetting(table, event.path, event.value) };
    case 'SettingReset':
      return { ...table, settings: withSetting(table, event.path, undefined) };
    case 'UserChanged':
      return withUser(table, event.user.name, event.user);
    case 'UserRemoved':
      return withUser(table, event.name);
    case 'LibraryLoaded':
      return withLibrary(table, event.library.name, event.library);
    case 'LibraryDeleted':
      return withLibrary(table, event.name);
    case 'ScriptsFlushed':
      return { ...table, scriptGeneration: (table.scriptGeneration ?? 0) + 1 };
    default:
      return assertNever(event);
  }
}

function changeOfPartition(table: ClusterTable, event: PartitionEvent): PartitionChange {
  switch (event.type) {
    case 'MoveStarted': {
      const replaces = event.replaces === '' ? NO_NODE : indexOf(table, event.replaces);
      return movesTo(indexOf(table, event.target), replaces, nextVersion(table));
    }
    case 'PartitionMoved':
      return movedTo(indexOf(table, event.target));
    case 'MoveAborted':
      return withoutMove;
    case 'OwnerRemoved':
      return withoutOwner(indexOf(table, event.nodeId));
    case 'PrimaryChanged':
      return ledBy(indexOf(table, event.primary));
    case 'EpochServed':
      return served;
    default:
      return assertNever(event);
  }
}

function withSetting(table: ClusterTable, path: string, value: string | undefined): readonly TableSetting[] {
  return replaced(table.settings, (setting) => setting.path, path, value === undefined ? undefined : { path, value });
}

function withUser({ users: before = [], ...rest }: ClusterTable, name: string, user?: ClusterUser): ClusterTable {
  const users = replaced(before, (each) => each.name, name, user);
  return users.length === 0 ? rest : { ...rest, users };
}

function withLibrary(
  { libraries: before = [], ...rest }: ClusterTable,
  name: string,
  library?: TableLibrary,
): ClusterTable {
  const libraries = replaced(before, (each) => each.name, name, library);
  return libraries.length === 0 ? rest : { ...rest, libraries };
}

/** Replaces or removes the item with this key, and keeps the items ordered by key. */
function replaced<T>(items: readonly T[], keyOf: (item: T) => string, key: string, item?: T): readonly T[] {
  const others = items.filter((each) => keyOf(each) !== key);
  return item === undefined ? others : [...others, item].toSorted((a, b) => (keyOf(a) < keyOf(b) ? -1 : 1));
}

function withNode(
  table: ClusterTable,
  nodeId: string,
  change: Partial<Pick<TableNode, 'status' | 'weight'>>,
): ClusterTable {
  const index = indexOf(table, nodeId);
  return { ...table, nodes: table.nodes.with(index, { ...table.nodes[index], ...change }) };
}

function statusOf(table: ClusterTable, nodeId: string): NodeStatus {
  return table.nodes[indexOf(table, nodeId)].status;
}

/** Sets a status that applies only to live nodes. A silent node keeps its status. */
function withLiveStatus(table: ClusterTable, nodeId: string, status: NodeStatus): ClusterTable {
  return isLive(statusOf(table, nodeId)) ? withNode(table, nodeId, { status }) : table;
}

/** Sets the status `up`, or `joining` for a storage node that owns nothing. */
function asLive(table: ClusterTable, nodeId: string): ClusterTable {
  const index = indexOf(table, nodeId);
  const isEmpty =
    table.nodes[index].role === 'storage-node' && !table.partitions.some(({ owners }) => owners.includes(index));
  return withNode(table, nodeId, { status: isEmpty ? 'joining' : 'up' });
}

/** Marks a joining node as up once it has its first partition. */
function takenOver(table: ClusterTable, nodeId: string): ClusterTable {
  return statusOf(table, nodeId) === 'joining' ? withNode(table, nodeId, { status: 'up' }) : table;
}

function superseded(state: ClusterState, event: ClusterEvent): ClusterState['superseded'] {
  if (event.type === 'NodeForgotten') return without(state.superseded, event.nodeId);
  if (event.type !== 'NodeRestarted') return state.superseded;
  const { nodeId } = event.node;
  const table = tableOf(state);
  const replaced = table.nodes[indexOf(table, nodeId)].incarnation;
  const earlier = state.superseded.get(nodeId) ?? [];
  return new Map(state.superseded).set(nodeId, [...earlier, replaced].slice(-CLUSTER_LIMITS.maxSuperseded));
}

function indexOf(table: ClusterTable, nodeId: string): number {
  const index = table.nodes.findIndex((node) => node.nodeId === nodeId);
  assert(index !== NO_NODE, `node ${nodeId} is in the table`);
  return index;
}
