/** Decides from the storage nodes' replies whether the coordinators can be recovered, and with which state. */
import {
  type ClusterState,
  type ClusterTable,
  type Heartbeat,
  recoveredState,
  type SavedState,
  sharesOf,
  slotPrefixesOf,
} from '#libs/control/cluster';
import { SLOT_COUNT, slotOfKey, utf8Bytes } from '#libs/foundation/kernel';

/**
 * The old coordinators may have issued tables that only lost nodes or gateways have received. Versions and epochs skip
 * at least this far, so that none is used twice. Both have 32 bits, which leaves room for a thousand recoveries.
 */
const VERSION_GAP = 2 ** 20;
const EPOCH_GAP = 2 ** 16;
/** Storage nodes that last ran below this feature level have saved only the stores and settings. */
const WHOLE_TABLE_LEVEL = 5;

export interface RecoveryFacts {
  /** The replies by node id. */
  readonly states: ReadonlyMap<string, SavedState>;
  readonly lost: readonly string[];
  readonly gateways: readonly Pick<Heartbeat, 'nodeId' | 'incarnation' | 'tableVersion'>[];
  /** The configured cluster id, or an empty string. */
  readonly clusterId: string;
  /** Set once the storage nodes have saved it. */
  readonly fence?: number | undefined;
}

export interface RecoveryPlan {
  readonly clusterId: string;
  readonly fence: number;
  readonly state: ClusterState;
  /** Describes the plan to the operator. */
  readonly text: string;
}

/** Returns the plan, or the reason why there is none. */
export function planRecovery(facts: RecoveryFacts): RecoveryPlan | string {
  const { lost, gateways } = facts;
  const states = [...facts.states.values()];
  const tables = states.flatMap(({ table }) => table ?? []).toSorted((a, b) => b.tableVersion - a.tableVersion);
  if (tables.length === 0) return 'no running storage node belongs to a cluster: start them with their data folders';
  const [table] = tables;
  const obstacle = whyUnusable(tables, facts) ?? whyIncomplete(table, facts);
  if (obstacle !== undefined) return obstacle;
  const highestVersion = Math.max(table.tableVersion, ...states.map(({ fence }) => fence));
  const fence = facts.fence ?? (Math.ceil(highestVersion / VERSION_GAP) + 1) * VERSION_GAP;
  const epoch =
    EPOCH_GAP +
    Math.max(...states.map(({ sealedEpoch }) => sealedEpoch), ...table.partitions.map((each) => each.epoch));
  const restarted = table.nodes
    .filter(({ role }) => role === 'gateway')
    .filter((node) =>
      gateways.some(({ nodeId, incarnation }) => nodeId === node.nodeId && incarnation !== node.incarnation),
    )
    .map(({ nodeId }) => nodeId);
  const state = recoveredState(table, { fence, epoch, lost, restarted, switchAtMs: switchTime(table, facts) });
  return {
    clusterId: table.clusterId,
    fence,
    state,
    text: [...summary(table, epoch, facts), ...warnings(table, facts)].join('\n'),
  };
}

/**
 * A lost node may have received the switch of a pending relocation. If all others have confirmed the copy, the new homes
 * have every key, so the switch is completed, unless it would gather keys in a partition that has no owner left.
 */
function switchTime({ nodes, partitions, stores }: ClusterTable, { states, lost }: RecoveryFacts): number | undefined {
  const store = stores.find(({ placement }) => placement?.pending !== undefined);
  if (store === undefined || lost.length === 0) return undefined;
  const primaries = new Set(partitions.map(({ primary }) => nodes[primary]?.nodeId));
  const times = [...states].flatMap(([nodeId, { copiedAtMs }]) => (primaries.has(nodeId) ? [copiedAtMs ?? NaN] : []));
  const together = store.placement?.pending?.together ?? [];
  const prefixes = slotPrefixesOf({ ...store, together });
  const isHomeLost = (prefix: string): boolean => {
    const key = utf8Bytes(prefix);
    const { owners } =
      partitions[Math.floor((slotOfKey(key, 0, key.length, prefixes) * partitions.length) / SLOT_COUNT)];
    return owners.slice(0, store.replicas).every((owner) => lost.includes(nodes[owner].nodeId));
  };
  const atMs = Math.max(...times) + 1;
  return atMs > 0 && !together.some((prefix) => !store.together.includes(prefix) && isHomeLost(prefix))
    ? atMs
    : undefined;
}

function whyUnusable(tables: readonly ClusterTable[], { clusterId, states }: RecoveryFacts): string | undefined {
  const [newest] = tables;
  if (tables.some((table) => table.clusterId !== newest.clusterId)) {
    const ids = [...states].flatMap(([nodeId, { table }]) => (table ? [`${nodeId}: ${table.clusterId}`] : []));
    return `the storage nodes belong to different clusters (${ids.join(', ')}): stop those of the other cluster`;
  }
  if (clusterId !== '' && clusterId !== newest.clusterId) {
    return `the storage nodes belong to the cluster with id ${newest.clusterId}: start the coordinators with that cluster.id`;
  }
  if (newest.featureLevel >= WHOLE_TABLE_LEVEL) return undefined;
  return `the data folders are too old: at feature level ${newest.featureLevel} they do not hold the whole cluster table. See docs/operations/durability.md`;
}

function whyIncomplete(table: ClusterTable, { states, lost }: RecoveryFacts): string | undefined {
  const nodes = table.nodes.filter(({ role }) => role === 'storage-node');
  const isRead = (nodeId: string): boolean => states.get(nodeId)?.table !== undefined;
  for (const [nodeId, { problem }] of states) if (problem !== '') return `storage node "${nodeId}" failed: ${problem}`;
  for (const nodeId of lost) {
    if (!nodes.some((node) => node.nodeId === nodeId)) return `--lost: the cluster has no storage node "${nodeId}"`;
    if (isRead(nodeId)) return `--lost: "${nodeId}" is running with its data`;
  }
  const missing = nodes
    .filter(({ nodeId, status }) => sharesOf(table, nodeId) > 0 || (status !== 'left' && !states.has(nodeId)))
    .map(({ nodeId }) => nodeId)
    .filter((nodeId) => !isRead(nodeId) && !lost.includes(nodeId));
  if (missing.length === 0) return undefined;
  return `cannot read these storage nodes: ${missing.join(', ')}. Start them with their data folders, or name those that will not return with --lost`;
}

function summary(table: ClusterTable, epoch: number, { states, lost }: RecoveryFacts): string[] {
  const list = (names: readonly string[]): string => names.join(', ') || 'none';
  const namesOf = (items: readonly { readonly name: string }[] = []): string => list(items.map(({ name }) => name));
  const read = [...states].map(
    ([nodeId, state]) => `${nodeId} (${state.table ? `table ${state.table.tableVersion}` : 'empty'})`,
  );
  return [
    `Cluster:     ${table.clusterName} (${table.clusterId}), from table ${table.tableVersion}`,
    `Nodes read:  ${list(read.toSorted())}`,
    `Nodes lost:  ${list(lost)}`,
    `Stores:      ${namesOf(table.stores)}`,
    `Users:       ${namesOf(table.users)}`,
    `Settings:    ${list(table.settings.map(({ path }) => path))}`,
    `Functions:   ${namesOf(table.libraries)}`,
    `Partitions:  ${table.partitions.length} keep their owners and continue at epoch ${epoch}`,
  ];
}

function* warnings(table: ClusterTable, facts: RecoveryFacts): Iterable<string> {
  const { nodes, partitions, stores, tableVersion } = table;
  const { lost, gateways } = facts;
  const lacksMajority = (owners: readonly number[]): boolean =>
    2 * owners.filter((owner) => lost.includes(nodes[owner].nodeId)).length >= Math.max(1, owners.length);
  for (const factor of new Set(stores.map(({ replicas }) => replicas))) {
    const count = partitions.filter(({ owners }) => lacksMajority(owners.slice(0, factor))).length;
    const names = stores.filter(({ replicas }) => replicas === factor).map(({ name }) => name);
    if (count > 0)
      yield `Warning: in ${count} partitions, lost nodes hold half or more of the replicas of ${names.join(', ')}.`;
  }
  const relocating = stores.find(({ placement }) => placement?.pending !== undefined);
  if (switchTime(table, facts) !== undefined) yield `The change of the prefixes of ${relocating?.name} is completed.`;
  else if (relocating !== undefined && lost.length > 0)
    yield `Warning: the change of the prefixes of ${relocating.name} is abandoned. If a lost node had completed it, later writes to the moved keys are lost.`;
  const seen = Math.max(...gateways.map((gateway) => gateway.tableVersion));
  if (seen > tableVersion)
    yield `Warning: a gateway has table ${seen}. The changes after table ${tableVersion} are not recovered.`;
}
