/** Notices are the published form of cluster events: a name and a few short fields, enough to log, count and react. */
import { latin1Bytes, utf8Text } from '#libs/foundation/kernel';
import { type ClusterEvent, type ClusterEventName, namesRequester } from '../state-machine/cluster-event.js';
import type { TableStore } from '../table/cluster-table.js';
import { CLUSTER_LIMITS } from '../limits.js';
import { changedIndexes, changedSettings } from './store-differences.js';

/** The user and the address of the client that asked for the change. They are empty if that is not known. */
const REQUESTER_FIELDS = ['by', 'byAddress'] as const;

/** The fields of each event's notice. */
export const EVENT_FIELDS = {
  ClusterFormed: ['clusterId', 'nodes', 'partitions'],
  NodeJoined: ['nodeId', 'role', 'incarnation', 'host'],
  NodeRestarted: ['nodeId', 'role', 'incarnation', 'host'],
  NodeSuspected: ['nodeId'],
  NodeDown: ['nodeId'],
  NodeUp: ['nodeId'],
  NodeLeft: ['nodeId'],
  NodeForgotten: ['nodeId'],
  NodeChanged: ['nodeId', 'weight'],
  NodeDraining: ['nodeId'],
  NodeDrained: ['nodeId'],
  NodeUndrained: ['nodeId'],
  RebalanceRequested: [],
  RebalanceStopped: [],
  MoveStarted: ['partition', 'source', 'target'],
  PartitionMoved: ['partition', 'source', 'target'],
  MoveAborted: ['partition', 'source', 'target', 'reason'],
  OwnerRemoved: ['partition', 'nodeId'],
  PrimaryChanged: ['partition', 'primary', 'reason'],
  LeaderElected: ['nodeId', 'term'],
  FeatureLevelRaised: ['level'],
  EpochServed: ['partition', 'epoch'],
  StoreDefined: ['id', 'name', 'storeType', ...REQUESTER_FIELDS],
  StoreAltered: ['id', 'name', 'storeType', 'settings', 'indexes', ...REQUESTER_FIELDS],
  StoreDropped: ['id', 'name', ...REQUESTER_FIELDS],
  FactorSwitchBegun: ['epoch'],
  FactorSwitchAborted: ['epoch'],
  FactorsRaised: ['epoch'],
  SettingChanged: ['path', 'value'],
  SettingReset: ['path'],
  UserChanged: ['name', 'state', ...REQUESTER_FIELDS],
  UserRemoved: ['name', ...REQUESTER_FIELDS],
  LibraryLoaded: ['name'],
  LibraryDeleted: ['name'],
  ScriptsFlushed: [],
  CommandAudited: ['command', 'store', 'database', 'error', 'count', ...REQUESTER_FIELDS],
} as const satisfies Record<ClusterEventName, readonly string[]>;

/**
 * Notices that members publish without Raft. They have index 0, and coordinators do not retain them.
 * `observer` is the gateway that reports the event. See docs/reference/cluster-health.md.
 */
const NODE_NOTICE_FIELDS = {
  ConflictsSettled: ['partition', 'nodeId', 'adopted', 'theirs', 'ours', 'merged', 'refused'],
  ChangesLost: ['partition', 'nodeId', 'reason'],
  ClockSkewed: ['nodeId', 'aheadMs'],
  NodeRecovered: ['nodeId', 'keys', 'durationMs'],
  CheckpointCompleted: ['nodeId', 'count', 'bytes'],
  LogRotated: ['nodeId', 'count'],
  ReplicaSynced: ['nodeId', 'primary'],
  MemoryPressure: ['nodeId', 'store', 'usedBytes', 'limitBytes'],
  MemoryPressureEnded: ['nodeId', 'store'],
  HistoryDamaged: ['nodeId', 'store', 'cause', 'partitions'],
  HistoryRepaired: ['nodeId', 'store', 'cause', 'partitions'],
  HistoryLost: ['nodeId', 'store', 'cause', 'partitions', 'untilMs'],
  NodeDemoted: ['nodeId', 'reason'],
  NodeReinstated: ['nodeId'],
  HighLatency: ['nodeId', 'observer'],
  HighLatencyEnded: ['nodeId', 'observer'],
  ReplicaLagging: ['nodeId', 'observer'],
  ReplicaLagEnded: ['nodeId', 'observer'],
  DiskRefusing: ['nodeId', 'observer'],
  DiskRecovered: ['nodeId', 'observer'],
  CoordinatorMissing: ['nodeId', 'observer'],
  CoordinatorReturned: ['nodeId', 'observer'],
  ClusterSplit: ['observer', 'unreachable'],
  ClusterMerged: ['observer'],
} as const;

export const NOTICE_FIELDS = { ...EVENT_FIELDS, ...NODE_NOTICE_FIELDS };

/** The fields that notices of earlier releases lack. They are then empty. */
export const LATER_FIELDS: Partial<Record<EventNoticeName, readonly string[]>> = {
  StoreDefined: REQUESTER_FIELDS,
  StoreAltered: ['settings', 'indexes', ...REQUESTER_FIELDS],
  StoreDropped: REQUESTER_FIELDS,
  UserChanged: REQUESTER_FIELDS,
  UserRemoved: REQUESTER_FIELDS,
};

export type EventNoticeName = keyof typeof NOTICE_FIELDS;

export type EventFields<Name extends EventNoticeName> = Readonly<Record<(typeof NOTICE_FIELDS)[Name][number], string>>;

export interface EventNotice<Name extends EventNoticeName = EventNoticeName> {
  /** Increases by one with each cluster event; 0 for notices that nodes publish themselves. */
  readonly index: number;
  /** Wall-clock milliseconds since the Unix epoch. */
  readonly atMs: number;
  readonly name: Name;
  readonly fields: EventFields<Name>;
}

/** A notice of any event. `name` determines its fields. */
export type AnyEventNotice = { [Name in EventNoticeName]: EventNotice<Name> }[EventNoticeName];

export function isEventNoticeName(name: string): name is EventNoticeName {
  return Object.hasOwn(NOTICE_FIELDS, name);
}

type FieldValues = Readonly<Record<string, unknown>>;

/** `before` is the store that a StoreAltered event replaces. */
export function noticeOf(event: ClusterEvent, index: number, atMs: number, before?: TableStore): AnyEventNotice {
  const values: FieldValues = { ...event, ...derivedFields(event, before), ...requesterFields(event) };
  const fields = Object.fromEntries(EVENT_FIELDS[event.type].map((field) => [field, String(values[field])]));
  return { index, atMs, name: event.type, fields } as AnyEventNotice;
}

function requesterFields(event: ClusterEvent): FieldValues {
  if (!namesRequester(event)) return {};
  const { user = '', address = '' } = event.requester ?? {};
  return { by: utf8Text(latin1Bytes(user)), byAddress: address };
}

/** Returns as much of a text as fits in a field. */
function fitted(text: string): string {
  const { maxReasonLength } = CLUSTER_LIMITS;
  return text.length <= maxReasonLength ? text : `${text.slice(0, maxReasonLength - 2)} …`;
}

/** Returns the fields that the event itself does not have under their names. */
function derivedFields(event: ClusterEvent, before: TableStore | undefined): FieldValues {
  switch (event.type) {
    case 'ClusterFormed':
      return { nodes: fitted(event.nodes.map(({ nodeId }) => nodeId).join(' ')), partitions: event.owners.length };
    case 'NodeJoined':
    case 'NodeRestarted':
      return { ...event.node, host: event.node.endpoints.host };
    case 'StoreDefined':
      return { ...event.store, storeType: event.store.type };
    case 'StoreAltered':
      return {
        ...event.store,
        storeType: event.store.type,
        settings: fitted(changedSettings(before ?? event.store, event.store).join(', ')),
        indexes: fitted(changedIndexes(before ?? event.store, event.store).join(', ')),
      };
    case 'UserChanged':
      return { name: event.user.name, state: event.user.isEnabled ? 'on' : 'off' };
    case 'LibraryLoaded':
      return { name: event.library.name };
    default:
      return {};
  }
}
