/**
 * Decides which owner of a partition is its primary. Coordinators only choose a candidate, and its peers determine
 * whether it may serve (libs/durability/ownership). A bad choice therefore costs time, but never loses writes that a
 * majority has acknowledged. This is why replica lag need not be known here.
 */
import type { ClusterCommand, Decision, MayPromote } from './cluster-command.js';
import type { ClusterEvent, PrimaryChangeReason } from './cluster-event.js';
import type { ClusterState } from './cluster-state.js';
import { canAgree, isReachable, NO_NODE, type ClusterTable, type TablePartition } from '../table/cluster-table.js';
import { tooFewOf, whyBusy, whyMoving } from './decide-moves.js';
import { abortOf, accepted, nodeOf, NOTHING_TO_DO, refused, sharesOf } from './decide-parts.js';
import { evolveAll } from './evolve.js';
import { CLUSTER_LIMITS } from '../limits.js';
import type { EpochReports } from '../messages/requests.js';
import {
  canBegin,
  safeFactors,
  settlesChange,
  storeHiddenBy,
  storeOnlyAt,
  storesGoneWith,
  storesMissingAt,
} from '../stores/store-replicas.js';

type RetryPromotion = Extract<ClusterCommand, { type: 'RetryPromotion' }>;
type PrimaryChanged = Extract<ClusterEvent, { type: 'PrimaryChanged' }>;

const NO_NODES: ReadonlySet<string> = new Set();

/** Chooses primaries by each node's primary count relative to its weight. Each choice accounts for the earlier ones. */
class Choice {
  private readonly loads: number[];
  /** The number of stores without a replica at each position in the owner list. */
  private readonly missingAt: number[] = [];
  private readonly factors: readonly number[];

  constructor(
    private readonly table: ClusterTable,
    private readonly unfitNodes: ReadonlySet<string> = NO_NODES,
  ) {
    this.factors = safeFactors(table);
    this.loads = table.nodes.map(() => 0);
    for (const { primary } of table.partitions) if (primary !== NO_NODE) this.loads[primary]++;
  }

  /**
   * Returns the best owner that is up, other than `besides`. In order of priority, it prefers an owner that can start
   * without waiting, has more stores, is fit to lead, is not draining, and has the fewest primaries.
   */
  among(partition: TablePartition, besides: number = NO_NODE): number | undefined {
    return this.ordered(partition)
      .filter((owner) => owner !== besides)
      .at(0);
  }

  ordered(partition: TablePartition): readonly number[] {
    const { nodes } = this.table;
    const { owners } = partition;
    const waits = (owner: number): number => (this.canBegin(partition, owner) ? 0 : 1);
    const isUnfit = (owner: number): number => (this.unfitNodes.has(nodes[owner].nodeId) ? 1 : 0);
    const drains = (owner: number): number => (nodes[owner].status === 'draining' ? 1 : 0);
    const load = (owner: number): number => this.loads[owner] / nodes[owner].weight;
    const lacks = (owner: number): number => this.missing(owners.indexOf(owner));
    return owners
      .filter((owner) => nodes[owner].status === 'up' || nodes[owner].status === 'draining')
      .toSorted(
        (a, b) =>
          waits(a) - waits(b) ||
          lacks(a) - lacks(b) ||
          isUnfit(a) - isUnfit(b) ||
          drains(a) - drains(b) ||
          load(a) - load(b),
      );
  }

  /** Returns true if the owner need not wait for absent owners. */
  canBegin(partition: TablePartition, owner: number): boolean {
    return canBegin(this.table, partition, owner, this.factors);
  }

  take(owner: number): void {
    this.loads[owner]++;
  }

  private missing(place: number): number {
    return (this.missingAt[place] ??= storesMissingAt(this.table, place).length);
  }
}

export interface FailoverTerms {
  /** Defaults to the unreachable nodes. */
  readonly isGone?: (node: number) => boolean;
  readonly withoutLost?: boolean | undefined;
  readonly unfitNodes?: ReadonlySet<string> | undefined;
}

/**
 * Chooses new primaries for partitions whose primary is gone, spread evenly over the owners that are up. The moves of
 * these partitions have already been aborted, because their source is gone.
 */
export function failovers(
  table: ClusterTable,
  { isGone = (node) => !isReachable(table.nodes[node].status), withoutLost = false, unfitNodes }: FailoverTerms = {},
): PrimaryChanged[] {
  if (!table.nodes.some((_, node) => isGone(node))) return [];
  if (table.partitions.every(({ primary, owners }) => owners.length < 2 || !isGone(primary))) return [];
  const choice = new Choice(table, unfitNodes);
  const events: PrimaryChanged[] = [];
  for (const [number, partition] of table.partitions.entries()) {
    if (events.length >= CLUSTER_LIMITS.maxFailoversAtOnce) break;
    if (partition.owners.length < 2 || !isGone(partition.primary)) continue;
    const candidate = choice.among(partition, partition.primary);
    if (candidate === undefined || (withoutLost && !choice.canBegin(partition, candidate))) continue;
    choice.take(candidate);
    events.push(changed(table, number, candidate, 'failover'));
  }
  return events;
}

/**
 * Chooses new primaries for the partitions of a node that is being forgotten: an owner that is up, or else one that may
 * come back.
 */
export function successors(table: ClusterTable, node: number): ReadonlyMap<number, ClusterEvent> {
  const choice = new Choice(table);
  const events = new Map<number, ClusterEvent>();
  for (const [number, partition] of table.partitions.entries()) {
    if (partition.primary !== node) continue;
    const heir = choice.among(partition, node) ?? partition.owners.find((owner) => owner !== node);
    if (heir === undefined) continue;
    choice.take(heir);
    events.set(number, changed(table, number, heir, 'failover'));
  }
  return events;
}

/** Appends the resulting failovers to a decision, if promotion is permitted. */
export function andFailovers(
  state: ClusterState,
  decision: Decision,
  { promotes = false }: MayPromote,
  unfitNodes: ReadonlySet<string>,
): Decision {
  if (!promotes || !decision.ok || decision.events.length === 0) return decision;
  const { table } = evolveAll(state, decision.events);
  return table === undefined ? decision : accepted(...decision.events, ...failovers(table, { unfitNodes }));
}

/** Also allowed during an owner change, which may need this very owner as the primary in order to complete. */
export function handBack(table: ClusterTable, partition: number, epoch: number, primaryId: string): Decision {
  const obstacle = whyMoving(table, partition);
  if (obstacle !== undefined) return refused(obstacle);
  if (table.partitions[partition].epoch !== epoch) return NOTHING_TO_DO;
  return transfer(table, partition, primaryId, 'handback', '');
}

/**
 * Transfers the primary role of a partition that is not moving to an owner that is up. Refuses if a store would become
 * unreachable.
 */
export function transfer(
  table: ClusterTable,
  partition: number,
  primaryId: string,
  reason: PrimaryChangeReason,
  requestId: string,
): Decision {
  const { owners, primary } = table.partitions[partition];
  const owner = owners.find((index) => table.nodes[index].nodeId === primaryId);
  if (owner === undefined) return refused(`"${primaryId}" does not own partition ${partition}`);
  if (owner === primary) return NOTHING_TO_DO;
  const { status } = table.nodes[owner];
  if (status !== 'up' && status !== 'draining') return refused(`"${primaryId}" is ${status}`);
  if (!canAgree(table, owners)) return refused(tooFewOf(partition));
  const hidden = hiddenAt(table, partition, owner);
  if (hidden !== undefined) return refused(`"${primaryId}" has no copy of store "${hidden}" in partition ${partition}`);
  return accepted(changed(table, partition, owner, reason, requestId));
}

/** Returns the name of a store that would become unreachable with this owner as the primary. */
export function hiddenAt(table: ClusterTable, partition: number, owner: number): string | undefined {
  const current = table.partitions[partition];
  if (!isReachable(table.nodes[current.primary].status)) return undefined;
  return storeHiddenBy(table, current, current.primary, owner)?.name;
}

/** Returns the default successor of a partition's primary, or undefined if no other owner is up. */
export function nextPrimary(table: ClusterTable, partition: number): string | undefined {
  const current = table.partitions[partition];
  const owner = new Choice(table).among(current, current.primary);
  return owner === undefined ? undefined : table.nodes[owner].nodeId;
}

/** The same candidate gets a new epoch if no other owner is up. */
export function retryPromotion(
  table: ClusterTable,
  { partition, epoch, tried, withoutLost = false }: RetryPromotion,
  unfitNodes: ReadonlySet<string>,
): Decision {
  const current = table.partitions.at(partition);
  if (current === undefined || current.epoch !== epoch) return NOTHING_TO_DO;
  const choice = new Choice(table, unfitNodes);
  const [candidate] = choice
    .ordered(current)
    .filter((owner) => !withoutLost || choice.canBegin(current, owner))
    .map((owner) => ({ owner, triedAt: tried.indexOf(table.nodes[owner].nodeId) }))
    .toSorted((a, b) => a.triedAt - b.triedAt);
  if (candidate === undefined) return refused(`no owner of partition ${partition} is up`);
  const aborts = abortOf(table, partition, 'source cannot begin its epoch');
  return accepted(...aborts, changed(table, partition, candidate.owner, 'failover'));
}

/** If the owner is the primary, another owner is promoted first. */
export function removeOwner(table: ClusterTable, partition: number, nodeId: string): Decision {
  const obstacle = whyBusy(table, partition);
  if (obstacle !== undefined) return refused(obstacle);
  const current = table.partitions[partition];
  const { owners, primary } = current;
  const owner = owners.find((each) => table.nodes[each].nodeId === nodeId);
  if (owner === undefined) return NOTHING_TO_DO;
  const store = storeOnlyAt(table, current, owner) ?? storesGoneWith(table, current, owner).at(0);
  if (store !== undefined)
    return refused(`"${nodeId}" has the only copy of store "${store.name}" in partition ${partition}`);
  const others = owners.filter((owner) => table.nodes[owner].nodeId !== nodeId);
  if (!canAgree(table, owners) || !canAgree(table, others)) return refused(tooFewOf(partition));
  const removed: ClusterEvent = { type: 'OwnerRemoved', partition, nodeId };
  if (table.nodes[primary].nodeId !== nodeId) return accepted(removed);
  const successor = nextPrimary(table, partition);
  if (successor === undefined) return refused(`no other owner of partition ${partition} is up`);
  const change = transfer(table, partition, successor, 'handback', '');
  return change.ok ? accepted(...change.events, removed) : change;
}

/** Entries that do not match the table are ignored, because they are duplicates or late. */
export function reportServed(state: ClusterState, table: ClusterTable, reports: EpochReports): Decision {
  const { clusterId, nodeId, incarnation, served } = reports;
  if (clusterId !== table.clusterId) return refused('the report is from another cluster');
  const node = nodeOf(table, nodeId);
  if (node?.incarnation !== incarnation) return refused(`the report is not from the process that is "${nodeId}"`);
  const done = new Set<number>();
  for (const { partition, epoch } of served) {
    const current = table.partitions.at(partition);
    if (current === undefined || current.epoch !== epoch || current.outgoing.length === 0) continue;
    if (table.nodes[current.primary] === node && settlesChange(table, current)) done.add(partition);
  }
  const events = [...done].map((partition): ClusterEvent => {
    return { type: 'EpochServed', partition, epoch: table.partitions[partition].epoch };
  });
  return accepted(...events, ...drainedBy(state, table, events));
}

/** Returns events for the draining nodes that no longer own anything. */
function drainedBy(state: ClusterState, table: ClusterTable, events: readonly ClusterEvent[]): ClusterEvent[] {
  const waiting = [...state.draining].filter(([nodeId, isDrained]) => !isDrained && sharesOf(table, nodeId) > 0);
  if (events.length === 0 || waiting.length === 0) return [];
  const after = evolveAll(state, events).table ?? table;
  return waiting.flatMap(([nodeId]) =>
    sharesOf(after, nodeId) === 0 ? [{ type: 'NodeDrained', nodeId } as const] : [],
  );
}

function changed(
  table: ClusterTable,
  partition: number,
  owner: number,
  reason: PrimaryChangeReason,
  requestId = '',
): PrimaryChanged {
  return { type: 'PrimaryChanged', partition, primary: table.nodes[owner].nodeId, reason, requestId };
}
