/**
 * What is to change so that the partitions lie as libs/control/ring places them. The goal is placed once per set of storage nodes and
 * factor; then its steps are handed out as the nodes concerned are up. A node that is down keeps its share of the goal, since
 * it may come back with its copies, until it has been silent for long and others can take its places. One that drains has none, but
 * keeps the places that it can where it only restarts ({@link StepFinder}).
 */
import {
  NO_NODE,
  smallestFactor,
  wantedOwners,
  type ClusterState,
  type ClusterTable,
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

/** The goal is placed again where a node has so much more or less than its share, and more than one partition. */
const TOLERATED_DEVIATION = 0.1;

const NO_DEPARTURES: Departures = { isDraining: () => false, isLost: () => false };

export interface StepTerms {
  /** At most so many moves, which carry data, and changes that carry none. */
  readonly moves: number;
  readonly changes: number;
  /** Nothing but what gets partitions off draining nodes. */
  readonly onlyDraining: boolean;
  /** Whether a node that is down has been silent for so long that others are to take its places. */
  isLost(nodeId: string): boolean;
  /** How moves to a node have gone lately; well where it is left out. */
  statusOf?(nodeId: string): TargetStatus;
}

export class Rebalancer {
  private goalOf = '';
  /** By partition, those that do not lie as they should: their owners to be, the primary first. */
  private goals: ReadonlyMap<number, readonly string[]> | undefined;
  /** Loads that were looked at and left as they are. */
  private accepted = '';
  /** Somebody has chosen other primaries: what is uneven after that stays so for now. */
  private acceptsNext = false;
  /** What was asked about when nothing was left to do: until one of both changes, nothing is. */
  private settled: Pick<ClusterState, 'table' | 'draining'> | undefined;

  constructor(
    private readonly replicaLags: OwnerLags,
    private readonly ring: RingOptions = {},
  ) {}

  /** The goal is placed again at the next question: something did not go as planned, or somebody asks for it. */
  reset(): void {
    this.goals = undefined;
    this.settled = undefined;
    this.acceptsNext = false;
  }

  /** Primaries stay where somebody has put them, until {@link reset} or until loads or nodes change. */
  accept(): void {
    this.acceptsNext = true;
  }

  /** Primaries that are to go back to an owner with more stores, whatever else is planned. */
  returns(table: ClusterTable, changes: number): readonly Step[] {
    const leaders = smallestFactor(table);
    if (table.partitions.every(({ owners, primary }) => owners.indexOf(primary) < leaders)) return [];
    return new StepFinder(table, wantedOwners(table), NO_DEPARTURES, this.replicaLags).returns().slice(0, changes);
  }

  /** Primaries that another owner is to take over from a node that is unfit to lead. */
  reliefs(table: ClusterTable, changes: number, from = this.replicaLags.unfitNodes()): readonly Step[] {
    if (from.size === 0) return [];
    return new StepFinder(table, wantedOwners(table), NO_DEPARTURES, this.replicaLags).reliefs(from).slice(0, changes);
  }

  /** Steps that can begin now, the most urgent ones first, at most one per partition. */
  next(state: ClusterState, table: ClusterTable, terms: StepTerms): readonly Step[] {
    if (this.settled?.table === table && this.settled.draining === state.draining) return [];
    const replicaCount = wantedOwners(table);
    const nodes = this.participants(state, table, replicaCount, terms);
    // Stores come and go: with the smallest factor it changes who can lead.
    const key = JSON.stringify([replicaCount, Math.min(replicaCount, smallestFactor(table)), nodes]);
    const isReached = this.goals?.size === 0 && key === this.goalOf;
    if (isReached && !this.isLopsided(table, nodes)) {
      // Others may take the places of those that are down once these have been silent for long.
      const mayBeLost = replicaCount > 1 && table.nodes.some(({ status }) => status === 'down' || status === 'left');
      this.settled = mayBeLost ? undefined : { table, draining: state.draining };
      return [];
    }
    if (isReached || this.goals === undefined || key !== this.goalOf)
      this.goals = this.placed(table, nodes, replicaCount);
    this.goalOf = key;
    const steps = this.steps(state, table, replicaCount, terms);
    // Goals may wait for as long as a node is away: meanwhile others are to get their share all the same.
    if (steps.length > 0 || isReached || !this.isLopsided(table, nodes)) return steps;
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

  /** Storage nodes that have, or are to have, partitions. */
  private participants(
    state: ClusterState,
    table: ClusterTable,
    replicaCount: number,
    { isLost }: StepTerms,
  ): PlacementNode[] {
    const owners = new Set(table.partitions.flatMap((partition) => partition.owners));
    return table.nodes
      .filter((node, index) => node.role === 'storage-node' && (node.status !== 'left' || owners.has(index)))
      .filter(({ nodeId }) => !state.draining.has(nodeId))
      .filter(({ nodeId, status }) => replicaCount === 1 || (status !== 'down' && status !== 'left') || !isLost(nodeId))
      .map(({ nodeId, weight, zone }) => ({ id: nodeId, weight, zone }));
  }

  /** Where nobody may own anything, everything stays. */
  private placed(
    table: ClusterTable,
    nodes: readonly PlacementNode[],
    replicaCount: number,
  ): ReadonlyMap<number, readonly string[]> {
    if (nodes.length === 0) return new Map();
    // A partition that moves already counts as its target's, and owners beyond the factor as none.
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

  /** Asked where all steps have been taken; loads that the placement itself cannot make any better are not asked about again. */
  private isLopsided(table: ClusterTable, nodes: readonly PlacementNode[]): boolean {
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

/** Moves, those to doubtful targets last, and of these one at a time. */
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

/** No more owners than wanted, and led by one that has a copy of every store. */
function isAsWanted({ owners, primary }: TablePartition, replicaCount: number, leaders: number): boolean {
  return owners.length <= replicaCount && owners.indexOf(primary) < leaders;
}

/** The same owners and the same primary, which comes first. */
function isSame(a: Placement[number], b: Placement[number]): boolean {
  return a.length === b.length && a[0] === b[0] && a.every((id) => b.includes(id));
}
