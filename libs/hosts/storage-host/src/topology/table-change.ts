import {
  canBegin,
  type ClusterTable,
  isPlannedChange,
  isReachable,
  lastRaise,
  NO_NODE,
  type RoutingTable,
  safeFactors,
} from '#libs/control/cluster';
import type { MoveSource } from '../migration/move-source.js';
import type { MoveTarget } from '../migration/move-target.js';
import type { NodeStores } from '../node/node-stores.js';
import { PARTITION_STATES, type PartitionOwnership } from '../context/partition-ownership.js';
import { isHandover, isShared } from '../replication/group-roles.js';
import type { NodeReplication } from '../replication/node-replication.js';

/** The parts of a node that a cluster table changes. */
export interface NodeParts {
  readonly ownership: PartitionOwnership;
  readonly stores: NodeStores;
  readonly source: MoveSource;
  readonly target: MoveTarget;
  /** Undefined if the cluster has no replication, so that every partition always has one owner. */
  readonly replication: NodeReplication | undefined;
}

/**
 * Applies a new cluster table to a storage node: creates and drops stores, and takes over, seals for a move, reopens or
 * drops partitions. `self` is this process's index in the table, or NO_NODE if it is not listed. For partitions with
 * several owners, the node becomes a replica here, and the owners agree on the primary. Partitions that are unchanged
 * since the last table are skipped. Returns the others.
 */
export function applyTable(routing: RoutingTable, self: number, parts: NodeParts): readonly number[] {
  const { ownership, stores, target } = parts;
  const { applied } = ownership;
  const unchanged = applied !== undefined && isPlannedChange(applied, routing.table) ? applied.partitions : [];
  for (const partition of ownership.released)
    if (!canDropLater(routing, self, partition)) dropReleased(partition, parts);
  ownership.applied = routing.table;
  applyStores(routing.table, stores);
  guardDurableStores(routing, self, stores);
  ownership.lastPlace = 0;
  const changed: number[] = [];
  for (let partition = 0; partition < routing.partitionCount; partition++) {
    ownership.epochs[partition] = routing.epochOf[partition];
    const owners = routing.ownersOf(partition);
    const place = Math.max(0, owners.indexOf(self));
    ownership.places[partition] = place;
    if (routing.primaryOf[partition] === self && place > 0) {
      ownership.lastPlace = Math.max(ownership.lastPlace, place);
      ownership.firstPlaces[partition] = firstPlaceToLead(routing.table, partition);
    }
    if (unchanged[partition] === routing.table.partitions[partition] && isAtRest(ownership, partition)) continue;
    changed.push(partition);
    if (self === NO_NODE) {
      if (ownership.states[partition] !== PARTITION_STATES.restored) release(partition, false, parts);
    } else if (routing.primaryOf[partition] === self && !isShared(routing, partition))
      decideAlone(routing, partition, parts);
    else if (isOwnerOf(routing, self, partition)) follow(partition, parts);
    else if (ownership.states[partition] === PARTITION_STATES.replica && canDropLater(routing, self, partition)) {
      ownership.states[partition] = PARTITION_STATES.none;
      ownership.released.add(partition);
    } else
      release(
        partition,
        routing.movingTo[partition] === self || target.isAheadOf(routing.tableVersion, partition),
        parts,
      );
    applyRole(routing, self, partition, parts);
  }
  stores.memory.balance();
  return changed;
}

/** Whether other nodes hold the partition, and this node is not to get it. */
function canDropLater(routing: RoutingTable, self: number, partition: number): boolean {
  if (self === NO_NODE || !isShared(routing, partition) || routing.table.switchEpoch !== undefined) return false;
  return routing.movingTo[partition] !== self && !isOwnerOf(routing, self, partition);
}

/** Drops the data of one of {@link PartitionOwnership.released}, unless a handover has replaced it. */
export function dropReleased(partition: number, { ownership, target }: NodeParts): void {
  ownership.released.delete(partition);
  if (ownership.states[partition] === PARTITION_STATES.none) target.clearShard(partition);
}

/**
 * Whether an unchanged table entry can be skipped: no transfer is arriving or must be dropped, and nothing waits for
 * the owners.
 */
function isAtRest({ states }: PartitionOwnership, partition: number): boolean {
  const state = states[partition];
  return state === PARTITION_STATES.serving || state === PARTITION_STATES.replica || state === PARTITION_STATES.none;
}

/**
 * Updates this node's role in a partition. A primary serves only with its owners' agreement, which may have changed.
 */
export function settleRole(routing: RoutingTable, self: number, partition: number, parts: NodeParts): void {
  const { ownership, replication } = parts;
  const { states } = ownership;
  const { serving, starting, replica, sealed } = PARTITION_STATES;
  if (!ownership.isOwner(partition)) return;
  const isPrimary = self !== NO_NODE && routing.primaryOf[partition] === self;
  if (!isPrimary) states[partition] = replica;
  else if (parts.stores.isSwitching || replication?.isServing(partition) === false) states[partition] = starting;
  else if (states[partition] !== sealed) states[partition] = serving;
  applyRole(routing, self, partition, parts);
}

/** Passes the partition's state on to the stores, which determines what this node may do with their entries. */
function applyRole(routing: RoutingTable, self: number, partition: number, { ownership, stores }: NodeParts): void {
  const isPrimary = self !== NO_NODE && routing.primaryOf[partition] === self;
  for (const store of stores.byId.values()) {
    const hasReplica = ownership.places[partition] < store.factor;
    store.heldPartitions[partition] = hasReplica && ownership.isOwner(partition) ? 1 : 0;
    store.setRole(partition, ownership.decides(partition, store.factor), isPrimary && hasReplica);
  }
}

/**
 * Creates, redefines and drops stores. Scans of a dropped store that are in progress may continue; see
 * dropped-stores.ts.
 */
export function applyStores(table: ClusterTable, nodeStores: NodeStores): void {
  const stores = nodeStores.byId;
  nodeStores.isSwitching = table.switchEpoch !== undefined;
  nodeStores.raisedEpoch = lastRaise(table)?.epoch ?? 0;
  nodeStores.zones.follow(table);
  const defined = new Set(table.stores.map((store) => store.id));
  for (const [id, store] of stores) if (!defined.has(id)) nodeStores.remove(store);
  for (const definition of table.stores) {
    const known = stores.get(definition.id);
    if (known === undefined) nodeStores.add(definition, table.hashSeed);
    else nodeStores.redefine(known, definition);
  }
}

/** Whether this node is one of several current or outgoing owners, or is to become one without a handover. */
function isOwnerOf(routing: RoutingTable, self: number, partition: number): boolean {
  const { owners, outgoing, movingTo } = routing.table.partitions[partition];
  if (movingTo === self) return !isHandover(routing, partition);
  return isShared(routing, partition) && (owners.includes(self) || outgoing.includes(self));
}

/** The sole owner serves at once. */
function decideAlone(
  routing: RoutingTable,
  partition: number,
  { ownership, stores, source, target, replication }: NodeParts,
): void {
  const { states } = ownership;
  const epoch = routing.epochOf[partition];
  const state = states[partition];
  const { serving, sealed, receiving, restored, none } = PARTITION_STATES;
  const hasReplica = state === receiving ? target.isComplete(partition) : state !== none;
  if (!hasReplica) target.clearShard(partition);
  target.forget(partition);
  if (state !== sealed) states[partition] = serving;
  // A later table that has not arrived yet may have assigned the partition to another node.
  if (replication?.leadAlone(partition, epoch) === false) {
    states[partition] = PARTITION_STATES.starting;
    return;
  }
  for (const group of stores.groupsIn(partition)) {
    if (stores.positions.epochs[group] !== epoch || state === none || state === restored)
      stores.startEpoch(group, epoch);
  }
  sealOrOpen(partition, routing, ownership, source);
}

/** Accepts the partition's records from now on. {@link settleRole} decides whether this node leads it. */
function follow(partition: number, { ownership, source, target }: NodeParts): void {
  const { states } = ownership;
  if (states[partition] === PARTITION_STATES.receiving && !target.isComplete(partition)) target.clearShard(partition);
  target.forget(partition);
  source.end(partition);
  if (states[partition] !== PARTITION_STATES.serving) states[partition] = PARTITION_STATES.replica;
}

function release(partition: number, keepsReplica: boolean, { ownership, source, target }: NodeParts): void {
  const { states } = ownership;
  const state = states[partition];
  if (state === PARTITION_STATES.none || (state === PARTITION_STATES.receiving && keepsReplica)) return;
  target.clearShard(partition);
  target.forget(partition);
  source.end(partition);
  states[partition] = PARTITION_STATES.none;
}

function sealOrOpen(partition: number, routing: RoutingTable, ownership: PartitionOwnership, source: MoveSource): void {
  const { states } = ownership;
  const next = routing.movingTo[partition];
  if (next === NO_NODE || !isHandover(routing, partition)) {
    states[partition] = PARTITION_STATES.serving;
    source.end(partition);
    return;
  }
  const moveId = routing.moveIdOf(partition);
  if (source.isInProgress(partition, moveId)) return;
  states[partition] = PARTITION_STATES.serving;
  source.end(partition);
  source.begin(partition, routing.epochOf[partition], moveId, routing.nodes[next].nodeId);
}

/** A durable store accepts writes only if every partition that this node leads has a second replica of it. */
function guardDurableStores({ table }: RoutingTable, self: number, stores: NodeStores): void {
  const leadsAlone = table.partitions.some(({ primary, owners }) => primary === self && owners.length === 1);
  for (const store of stores.byId.values()) store.refusesWrites = store.isDurable && (leadsAlone || store.factor === 1);
}

/** Returns the position of the first owner that is reachable and need not wait for absent ones, or -1. */
function firstPlaceToLead(table: ClusterTable, partition: number): number {
  const current = table.partitions[partition];
  const factors = safeFactors(table);
  return current.owners.findIndex(
    (owner) => isReachable(table.nodes[owner].status) && canBegin(table, current, owner, factors),
  );
}
