/**
 * Plans the steps that move partitions to the placement computed by libs/control/ring. The goal is computed once per
 * set of storage nodes and replication factor, and its steps are returned when the nodes involved are up.
 *
 * A node that is down keeps its share of the goal, because it may return with its replicas. It loses the share once it
 * has been silent for long and other nodes can replace it. A draining node has no share, but keeps its replicas where
 * possible if it is only restarting ({@link StepFinder}).
 *
 * While a store is durable, a node without persistence gets no replicas. It keeps those that it has until enough other
 * nodes can hold them.
 */
import {
  NO_NODE,
  smallestFactor,
  wantedOwners,
  type ClusterState,
  type ClusterTable,
  type TableNode,
  type TablePartition,
} from '#libs/control/cluster';
import {
  analyse,
  place,
  plannedOwners,
  type Placement,
  type PlacementNode,
  type RingOptions,
} from '#libs/control/ring';
import type { TargetStatus } from './failed-targets.js';
import { StepFinder, type Departures, type OwnerLags, type Step } from './rebalance-steps.js';

/** The goal is recomputed if a node's load differs from its share by this fraction and by more than one partition. */
const TOLERATED_DEVIATION = 0.1;

const NO_DEPARTURES: Departures = { isDraining: () => false, isLost: () => false };

export interface StepTerms {
  /** The maximum numbers of moves, which copy data, and of changes, which do not. */
  readonly moves: number;
  readonly changes: number;
  /** If true, only steps that move partitions off draining nodes are returned. */
  readonly onlyDraining: boolean;
  /** Returns true if a node that is down has been silent long enough to be replaced. */
  isLost(nodeId: string): boolean;
  /** Returns the status of recent moves to a node. If omitted, all targets count as `sound`. */
  statusOf?(nodeId: string): TargetStatus;
}

export class Rebalancer {
  private goalOf = '';
  /** The planned owners, primary first, of each partition that is not yet placed as planned. */
  private goals: ReadonlyMap<number, readonly string[]> | undefined;
  /** The loads that were last examined and accepted. */
  private accepted = '';
  /** Set after a manual change of primaries. The resulting imbalance is accepted for now. */
  private acceptsNext = false;
  /** The inputs of the last call that found nothing to do. There is nothing to do until one of them changes. */
  private settled: Pick<ClusterState, 'table' | 'draining'> | undefined;
  /** The last table in which no primary role had to be handed back. */
  private withoutReturns: ClusterTable | undefined;

  constructor(
    private readonly replicaLags: OwnerLags,
    private readonly ring: RingOptions = {},
  ) {}

  /** Makes the next call recompute the goal, after an unplanned event or on request. */
  reset(): void {
    this.goals = undefined;
    this.settled = undefined;
    this.acceptsNext = false;
  }

  /** Keeps manually chosen primaries until {@link reset} is called, or until loads or nodes change. */
  accept(): void {
    this.acceptsNext = true;
  }

  /** Returns steps that hand the primary role back to an owner with more stores, regardless of the plan. */
  returns(table: ClusterTable, changes: number): readonly Step[] {
    if (table === this.withoutReturns) return [];
    const leaders = smallestFactor(table);
    if (table.partitions.every(({ owners, primary }) => owners.indexOf(primary) < leaders)) {
      this.withoutReturns = table;
      return [];
    }
    return new StepFinder(table, wantedOwners(table), NO_DEPARTURES, this.replicaLags).returns().slice(0, changes);
  }

  /** Returns steps that move the primary role off nodes that are unfit to lead. */
  stepsOffUnfitNodes(table: ClusterTable, changes: number, from = this.replicaLags.unfitNodes()): readonly Step[] {
    if (from.size === 0) return [];
    return new StepFinder(table, wantedOwners(table), NO_DEPARTURES, this.replicaLags)
      .stepsOffUnfitNodes(from)
      .slice(0, changes);
  }

  /** Steps that can begin now, the most urgent ones first, at most one per partition. */
  next(state: ClusterState, table: ClusterTable, terms: StepTerms): readonly Step[] {
    if (this.settled?.table === table && this.settled.draining === state.draining) return [];
    const replicaCount = wantedOwners(table);
    const nodes = this.participants(state, table, replicaCount, terms);
    // The smallest factor changes as stores are created and dropped, and it determines which owners can lead.
    const key = JSON.stringify([replicaCount, Math.min(replicaCount, smallestFactor(table)), nodes]);
    const isReached = this.goals?.size === 0 && key === this.goalOf;
    if (isReached && !this.isUnbalanced(table, nodes)) {
      // Nodes that are down may become replaceable later, without any change to the table.
      const mayBeLost = replicaCount > 1 && table.nodes.some(({ status }) => status === 'down' || status === 'left');
      this.settled = mayBeLost ? undefined : { table, draining: state.draining };
      return [];
    }
    if (isReached || this.goals === undefined || key !== this.goalOf)
      this.goals = this.placed(table, nodes, replicaCount);
    this.goalOf = key;
    const steps = this.steps(state, table, replicaCount, terms);
    // A goal can be blocked for as long as a node is absent. The other nodes should still get their share meanwhile.
    if (steps.length > 0 || isReached || !this.isUnbalanced(table, nodes)) return steps;
    this.goals = this.placed(table, nodes, replicaCount);
    return this.steps(state, table, replicaCount, terms);
  }

  private steps(state: ClusterState, table: ClusterTable, replicaCount: number, terms: StepTerms): readonly Step[] {
    const isDraining = (nodeId: string): boolean => state.draining.has(nodeId);
    const { isLost, statusOf = () => 'sound' } = terms;
    const finder = new StepFinder(table, replicaCount, { isDraining, isLost }, this.replicaLags, statusOf);
    const left = new Map<number, readonly string[]>();
    const steps: Step[] = [];
    for (const [partition, goal] of this.goals ?? []) {
      const step = finder.towards(partition, goal);
      if (step !== 'done') left.set(partition, goal);
      if (typeof step === 'object' && !(terms.onlyDraining && step.urgency > 0)) steps.push(step);
    }
    this.goals = left;
    const ordered = steps.toSorted((a, b) => a.urgency - b.urgency);
    const moves = inTurn(table, ordered, statusOf).slice(0, terms.moves);
    const changes = ordered.filter(({ kind }) => kind !== 'move').slice(0, terms.changes);
    return [...moves, ...changes].toSorted((a, b) => a.urgency - b.urgency);
  }

  /** Returns the storage nodes that have or should have partitions. */
  private participants(
    state: ClusterState,
    table: ClusterTable,
    replicaCount: number,
    { isLost }: StepTerms,
  ): PlacementNode[] {
    const owners = new Set(table.partitions.flatMap((partition) => partition.owners));
    const present = table.nodes
      .filter((node, index) => node.role === 'storage-node' && (node.status !== 'left' || owners.has(index)))
      .filter(({ nodeId }) => !state.draining.has(nodeId))
      .filter(
        ({ nodeId, status }) => replicaCount === 1 || (status !== 'down' && status !== 'left') || !isLost(nodeId),
      );
    const fit = present.filter(({ nodeId }) => !this.replicaLags.isBarred(nodeId));
    const isNeeded = (node: TableNode): boolean => fit.length < replicaCount && owners.has(table.nodes.indexOf(node));
    return present
      .filter((node) => fit.includes(node) || isNeeded(node))
      .map(({ nodeId, weight, zone }) => ({ id: nodeId, weight, zone }));
  }

  /** If no node may own partitions, nothing moves. */
  private placed(
    table: ClusterTable,
    nodes: readonly PlacementNode[],
    replicaCount: number,
  ): ReadonlyMap<number, readonly string[]> {
    if (nodes.length === 0) return new Map();
    // A moving partition counts as its target's. Owners beyond the replication factor are ignored.
    const previous = plannedOwners(table, replicaCount);
    const partitionCount = table.partitions.length;
    const leaders = smallestFactor(table);
    const goal = place({ ...this.ring, partitionCount, nodes, previous, replicationFactor: replicaCount });
    return new Map(
      goal.flatMap((owners, partition) =>
        isSame(owners, previous[partition]) && isAsWanted(table.partitions[partition], replicaCount, leaders)
          ? []
          : [[partition, owners] as const],
      ),
    );
  }

  /**
   * Called when no step is available. Reports the same loads only once, because the placement may be unable to improve
   * them.
   */
  private isUnbalanced(table: ClusterTable, nodes: readonly PlacementNode[]): boolean {
    if (table.partitions.some(({ movingTo }) => movingTo !== NO_NODE)) return false;
    const { nodes: loads } = analyse(plannedOwners(table), nodes);
    const leaders = smallestFactor(table);
    const strays = table.partitions.filter((partition) => !isAsWanted(partition, Infinity, leaders)).length;
    const key = JSON.stringify([leaders, strays, ...loads.map(({ partitions, primaries }) => [partitions, primaries])]);
    if (key === this.accepted) return false;
    this.accepted = key;
    if (this.acceptsNext) {
      this.acceptsNext = false;
      return false;
    }
    const weights = nodes.reduce((sum, { weight }) => sum + weight, 0);
    const isUneven = loads.some(({ partitions, share, primaries }, index) => {
      const leads = (table.partitions.length * nodes[index].weight) / weights;
      return deviates(partitions, share) || deviates(primaries, leads);
    });
    return isUneven || strays > 0;
  }
}

/** Returns the moves in order. Those to doubtful targets come last, one at a time. */
function inTurn(
  { nodes, partitions }: ClusterTable,
  steps: readonly Step[],
  statusOf: (nodeId: string) => TargetStatus,
): readonly Step[] {
  const to = (targetStatus: TargetStatus): readonly Step[] =>
    steps.filter((step) => step.kind === 'move' && statusOf(step.target) === targetStatus);
  const doubtful = to('doubtful');
  const isTried =
    doubtful.length > 0 &&
    partitions.some(({ movingTo }) => movingTo !== NO_NODE && statusOf(nodes[movingTo].nodeId) !== 'sound');
  return [...to('sound'), ...(isTried ? [] : doubtful.slice(0, 1))];
}

function deviates(load: number, share: number): boolean {
  return Math.abs(load - share) > Math.max(1, TOLERATED_DEVIATION * share);
}

/** Returns true if the partition has no surplus owners and its primary has a replica of every store. */
function isAsWanted({ owners, primary }: TablePartition, replicaCount: number, leaders: number): boolean {
  return owners.length <= replicaCount && owners.indexOf(primary) < leaders;
}

/** Returns true if both have the same owners and the same primary, which comes first. */
function isSame(a: Placement[number], b: Placement[number]): boolean {
  return a.length === b.length && a[0] === b[0] && a.every((id) => b.includes(id));
}
