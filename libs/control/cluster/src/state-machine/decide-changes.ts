/** Decides requested changes. The changes of one request are decided in order, and either all or none are accepted. */
import { utf8Bytes } from '#libs/foundation/kernel';
import type { Requester, ClusterChange } from '../messages/cluster-change.js';
import type { Decision, KnownOfNodes, Refusal } from './cluster-command.js';
import { type ClusterEvent, namesRequester } from './cluster-event.js';
import type { ClusterState } from './cluster-state.js';
import type { ClusterTable, TableStore } from '../table/cluster-table.js';
import { raiseOfGroups, refusedFactor, withRequestedFactor } from './decide-factors.js';
import { decideForgetMarker, inheritedErasure } from './decide-forget-markers.js';
import { decideNodeChange } from './decide-node-changes.js';
import { refusedAs as refused } from './decide-parts.js';
import { decideScriptChange } from './decide-script-changes.js';
import { decideUserChange } from './decide-user-changes.js';
import { evolveAll } from './evolve.js';
import { CLUSTER_LIMITS } from '../limits.js';
import { listedNames } from '../listed-names.js';
import { replicasObstacle } from '../table/replication.js';
import { requestedFactor } from '../stores/factor-raises.js';
import { feedTimesOf } from '../stores/feed-times.js';
import { withRetention } from '../stores/history-retention.js';
import { followingGroupStore } from '../stores/shared-failover.js';
import { laterStoreId, nextStoreId } from '../stores/store-ids.js';
import {
  alteredStore,
  DEFAULT_STORE_ID,
  DEFAULT_STORE_NAME,
  GROUP_STORE,
  isSameDefinition,
  type StoreChanges,
  type StoreDefinition,
} from '../stores/store-definition.js';
import { storeFaults } from '../stores/store-faults.js';
import { freePrefixesInAll, isSamePlacement, withPlacementRule } from '../stores/store-placement.js';
import { ownPrefixes } from '../stores/gathered-prefixes.js';
import { decideRelocation } from './decide-relocation.js';
import { decideIndexChange } from './decide-index-changes.js';

const NO_NODES: ReadonlySet<string> = new Set();
const SETTING_PATH = /^[a-z0-9_]+(\.[a-z0-9_]+)*$/;

interface KnownToLeader extends KnownOfNodes {
  readonly wallMs: number;
  readonly keptStoreId: number;
  readonly requester?: Requester | undefined;
}

export function decideChanges(
  before: ClusterState,
  table: ClusterTable,
  requestId: string,
  changes: readonly ClusterChange[],
  {
    coordinators = NO_NODES,
    lost = NO_NODES,
    unfitNodes = NO_NODES,
    wallMs = 0,
    keptStoreId = 0,
    requester,
  }: Partial<KnownToLeader> = {},
): Decision {
  if (requestId !== '' && before.requests.has(requestId)) return { ok: true, events: [] };
  if (changes.length > CLUSTER_LIMITS.maxChangesAtOnce) {
    return refused(
      'invalid',
      `${changes.length} changes at once; at most ${CLUSTER_LIMITS.maxChangesAtOnce} are taken`,
    );
  }
  const known = { coordinators, lost, unfitNodes, wallMs, keptStoreId };
  const events: ClusterEvent[] = [];
  let made: readonly ClusterEvent[] = [];
  let state = before;
  for (const change of changes) {
    // Each change sees the result of the previous one. The caller applies the events of the last change.
    state = evolveAll(state, made);
    const outcome = decideChange(state, state.table ?? table, requestId, change, known) ?? [];
    if ('ok' in outcome) return outcome;
    made = 'type' in outcome ? [outcome] : outcome;
    events.push(...made);
  }
  if (events.length > 0 && changes.some(mayChangeGroupStore)) {
    const store = followingGroupStore(evolveAll(state, made).table?.stores ?? []);
    if (store !== undefined) events.push({ type: 'StoreAltered', store, requestId });
  }
  if (requester === undefined) return { ok: true, events };
  return { ok: true, events: events.map((event) => (namesRequester(event) ? { ...event, requester } : event)) };
}

function mayChangeGroupStore(change: ClusterChange): boolean {
  if (change.type === 'AlterStore') return change.name !== GROUP_STORE;
  return change.type === 'CreateStore' || change.type === 'DropStore';
}

/** Returns undefined if there is nothing to do. */
function decideChange(
  state: ClusterState,
  table: ClusterTable,
  requestId: string,
  change: ClusterChange,
  known: KnownToLeader,
): ClusterEvent | readonly ClusterEvent[] | Refusal | undefined {
  switch (change.type) {
    case 'CreateStore':
      return createStore(laterStoreId(state.lastStoreId, known.keptStoreId), table, requestId, change.definition);
    case 'AlterStore':
      return alterStore(table, requestId, change, known.wallMs);
    case 'DropStore':
      return dropStore(table, requestId, change.name, known.wallMs);
    case 'ChangeIndex':
      return decideIndexChange(table, requestId, change, known.wallMs);
    case 'Relocate':
      return decideRelocation(table, requestId, change);
    case 'ForgetHistory':
      return decideForgetMarker(table, requestId, change, known.wallMs);
    case 'ChangeSetting':
      return changeSetting(table, requestId, change.path, change.value);
    case 'ResetSetting': {
      const { path } = change;
      const isChanged = table.settings.some((setting) => setting.path === path);
      return isChanged ? { type: 'SettingReset', path, requestId } : undefined;
    }
    case 'AuditCommand':
      return { ...change, type: 'CommandAudited', requestId };
    case 'ChangeUser':
    case 'RemoveUser':
      return decideUserChange(table, requestId, change);
    case 'LoadLibraries':
    case 'DeleteLibrary':
    case 'FlushScripts':
      return decideScriptChange(table, requestId, change);
    default:
      return decideNodeChange(state, table, requestId, change, known);
  }
}

function createStore(
  lastStoreId: number,
  table: ClusterTable,
  requestId: string,
  definition: StoreDefinition,
): ClusterEvent | Refusal {
  if (find(table, definition.name) !== undefined) {
    return refused('exists', `there is a store "${definition.name}" already`);
  }
  if (table.stores.length >= CLUSTER_LIMITS.maxStores) {
    return refused('full', `there are ${CLUSTER_LIMITS.maxStores} stores already, and no more are allowed`);
  }
  const isDefault = definition.name === DEFAULT_STORE_NAME;
  const id = isDefault ? DEFAULT_STORE_ID : nextStoreId(table.stores, lastStoreId);
  const store = withPlacementRule({ ...definition, id }, table.featureLevel);
  return (
    refusedDefinition(table, store) ?? refusedPlacement(table, store) ?? { type: 'StoreDefined', store, requestId }
  );
}

function alterStore(
  table: ClusterTable,
  requestId: string,
  { name, changes: asked }: { readonly name: string; readonly changes: StoreChanges },
  wallMs: number,
): readonly ClusterEvent[] | Refusal | undefined {
  const current = find(table, name);
  if (current === undefined) return unknownStore(table, name);
  // The operator's list leaves out the gathered prefixes.
  const isOwnList = asked.together !== undefined && isSamePlacement(asked.together, ownPrefixes(current));
  const changes =
    isOwnList && asked.together.length < current.together.length ? { ...asked, together: current.together } : asked;
  const requested = { ...current, replicas: requestedFactor(current) };
  const altered = alteredStore(withRetention(requested, changes, wallMs), changes);
  if (isSameDefinition(requested, altered) && requested.isHistoryAmbiguous === altered.isHistoryAmbiguous)
    return undefined;
  if (current.engine !== altered.engine) {
    return refused('invalid', `engine "${altered.engine}": is fixed when a store is created`);
  }
  if (!isSamePlacement(current.together, altered.together)) {
    return refused('invalid', 'together: moves keys, so change it without any other option');
  }
  const refusal =
    refusedDefinition(table, altered, requested.replicas) ?? refusedFactor(table, current, altered.replicas);
  if (refusal !== undefined) return refusal;
  const start = feedTimesOf(current, altered, wallMs);
  const store = withRequestedFactor({ ...altered, ...start, replicas: current.replicas }, altered.replicas);
  return [{ type: 'StoreAltered', store, requestId }, ...raiseOfGroups(table, store, requestId)];
}

function dropStore(
  table: ClusterTable,
  requestId: string,
  name: string,
  wallMs: number,
): readonly ClusterEvent[] | Refusal {
  if (name === DEFAULT_STORE_NAME) return refused('invalid', `the store "${DEFAULT_STORE_NAME}" cannot be dropped`);
  const store = find(table, name);
  if (store === undefined) return unknownStore(table, name);
  return [
    { type: 'StoreDropped', id: store.id, name: store.name, requestId },
    ...inheritedErasure(table, requestId, store, wallMs),
  ];
}

function changeSetting(
  table: ClusterTable,
  requestId: string,
  path: string,
  value: string,
): ClusterEvent | Refusal | undefined {
  const { maxSettings, maxSettingPathLength, maxSettingValueBytes } = CLUSTER_LIMITS;
  const known = table.settings.find((setting) => setting.path === path);
  if (known?.value === value) return undefined;
  if (path.length > maxSettingPathLength || !SETTING_PATH.test(path)) {
    return refused('invalid', `setting ${JSON.stringify(path.slice(0, maxSettingPathLength))}: not a setting's path`);
  }
  if (utf8Bytes(value).length > maxSettingValueBytes) {
    return refused('invalid', `setting ${path}: the value has more than ${maxSettingValueBytes} bytes`);
  }
  if (known === undefined && table.settings.length >= maxSettings) {
    return refused('full', `${maxSettings} settings have been changed already, and no more are allowed`);
  }
  return { type: 'SettingChanged', path, value, requestId };
}

/** An unchanged replication factor is accepted even if it exceeds what the cluster supports. */
function refusedDefinition(table: ClusterTable, store: TableStore, replicasBefore = 1): Refusal | undefined {
  const faults = storeFaults(store);
  if (faults.length > 0) return refused('invalid', faults.join('; '));
  const obstacle = store.replicas > replicasBefore ? replicasObstacle(table, store.replicas) : undefined;
  if (obstacle !== undefined) return refused('invalid', obstacle);
  const others = table.stores.filter(({ id }) => id !== store.id);
  const prefixes = [...others, store].reduce((sum, { ttlPrefixes }) => sum + ttlPrefixes.length, 0);
  const { maxTtlPrefixesInAll } = CLUSTER_LIMITS;
  if (prefixes <= maxTtlPrefixesInAll) return undefined;
  return refused('full', `${prefixes} TTL prefixes over all stores; at most ${maxTtlPrefixesInAll} are allowed`);
}

function refusedPlacement({ stores, featureLevel }: ClusterTable, store: TableStore): Refusal | undefined {
  const free = freePrefixesInAll([...stores, store], featureLevel);
  const { maxTogetherPrefixesInAll } = CLUSTER_LIMITS;
  if (free >= 0) return undefined;
  return refused(
    'full',
    `${maxTogetherPrefixesInAll - free} TOGETHER prefixes over all stores; at most ${maxTogetherPrefixesInAll} are allowed`,
  );
}

function find(table: ClusterTable, name: string): TableStore | undefined {
  return table.stores.find((store) => store.name === name);
}

function unknownStore(table: ClusterTable, name: string): Refusal {
  const names = listedNames(table.stores.map((store) => store.name));
  return refused('unknown', `there is no store ${JSON.stringify(name.slice(0, 64))}; stores: ${names}`);
}
