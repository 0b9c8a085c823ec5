/** Categories for filtering cluster events. A single join causes hundreds of partition events. */
import type { ClusterEventName } from '../state-machine/cluster-event.js';
import type { EventNoticeName } from './event-notice.js';

export const EVENT_KINDS = ['cluster', 'node', 'partition', 'store', 'setting', 'user', 'script', 'audit'] as const;
export type EventKind = (typeof EVENT_KINDS)[number];

/** The kinds that clients can cause without end, as a test suite does. */
export const CLIENT_EVENT_KINDS: readonly string[] = ['script', 'audit'] satisfies EventKind[];

const KIND_OF_EVENT: Readonly<Record<ClusterEventName, EventKind>> = {
  ClusterFormed: 'cluster',
  LeaderElected: 'cluster',
  FeatureLevelRaised: 'cluster',
  RebalanceRequested: 'cluster',
  RebalanceStopped: 'cluster',
  NodeJoined: 'node',
  NodeRestarted: 'node',
  NodeSuspected: 'node',
  NodeDown: 'node',
  NodeUp: 'node',
  NodeLeft: 'node',
  NodeForgotten: 'node',
  NodeChanged: 'node',
  NodeDraining: 'node',
  NodeDrained: 'node',
  NodeUndrained: 'node',
  MoveStarted: 'partition',
  PartitionMoved: 'partition',
  MoveAborted: 'partition',
  OwnerRemoved: 'partition',
  PrimaryChanged: 'partition',
  EpochServed: 'partition',
  StoreDefined: 'store',
  StoreAltered: 'store',
  StoreDropped: 'store',
  FactorSwitchBegun: 'store',
  FactorSwitchAborted: 'store',
  FactorsRaised: 'store',
  SettingChanged: 'setting',
  SettingReset: 'setting',
  UserChanged: 'user',
  UserRemoved: 'user',
  LibraryLoaded: 'script',
  LibraryDeleted: 'script',
  ScriptsFlushed: 'script',
  CommandAudited: 'audit',
};

/** Returns an event's category, or undefined for notices that nodes publish themselves, which are never listed. */
export function kindOfEvent(name: EventNoticeName): EventKind | undefined {
  return Object.hasOwn(KIND_OF_EVENT, name) ? KIND_OF_EVENT[name as ClusterEventName] : undefined;
}
