/**
 * Removes unnecessary moves from a finished placement. The placer decides which shares are rounded up, and which surplus
 * replicas are dropped, before it knows where the zones let replicas go. Each wrong guess costs a move.
 *
 * A placement is a flow from partitions through their zones to nodes, in which a replica on a new node costs 1. A flow
 * has the minimum cost exactly if its residual graph has no cycle of negative cost. The trimmer finds such cycles with
 * the Bellman-Ford algorithm and shifts one replica along each edge (cycle canceling). Every cycle saves at least one
 * move, and keeps each node within its rounded share and each zone within its limit.
 */
import type { Shares } from './shares.js';
import type { Zones } from './zones.js';

/**
 * The most pairs of a partition and a node that all passes of one placement examine together. A very large placement
 * that reaches this bound is valid, but may keep some unnecessary moves.
 */
const MAX_EXAMINED_PAIRS = 1 << 22;
const NONE = -1;

/**
 * The graph's vertices are numbered in this order: the nodes, one vertex that passes a rounded-up share from one node to
 * another, and for each partition its own vertex followed by one for each zone.
 */
export class MoveTrimmer {
  private readonly nodeCount: number;
  private readonly verticesPerPartition: number;
  private readonly loads: Int32Array;
  /** By vertex: the cost of the cheapest known path that ends there, and the vertex before it on that path. */
  private readonly costs: Int32Array;
  private readonly parents: Int32Array;
  /** By zone: the replicas of the partition that is being examined. */
  private readonly inZone: Uint16Array;
  private hasImproved = false;

  constructor(
    private readonly zones: Zones,
    private readonly shares: Shares,
    /** By partition. Changed in place. */
    private readonly owners: number[][],
    private readonly previous: readonly (readonly number[])[],
  ) {
    this.nodeCount = zones.zoneOf.length;
    this.verticesPerPartition = 1 + zones.caps.length;
    this.loads = new Int32Array(this.nodeCount);
    for (const nodes of owners) for (const node of nodes) this.loads[node]++;
    this.costs = new Int32Array(this.vertexOf(owners.length));
    this.parents = new Int32Array(this.costs.length).fill(NONE);
    this.inZone = new Uint16Array(zones.caps.length);
  }

  run(): void {
    const pairsPerPass = this.owners.length * this.nodeCount;
    for (let left = MAX_EXAMINED_PAIRS; left >= pairsPerPass && this.pass(); left -= pairsPerPass) {
      const node = this.nodeOnCycle();
      if (node !== NONE) this.cancelCycle(node);
    }
  }

  /** Relaxes every edge once. Returns false if no path became cheaper, which proves that the moves are minimal. */
  private pass(): boolean {
    const { loads, shares, nodeCount: rounding } = this;
    this.hasImproved = false;
    for (let partition = 0; partition < this.owners.length; partition++) this.relaxPartition(partition);
    loads.forEach((load, node) => {
      if (load < shares.ceiling(node)) this.relax(node, rounding, 0);
      if (load > shares.floors[node]) this.relax(rounding, node, 0);
    });
    return this.hasImproved;
  }

  /** An owner can pass its replica to another node of its zone, or to a node of a zone that is below its limit. */
  private relaxPartition(partition: number): void {
    const { zoneOf, caps } = this.zones;
    const { inZone } = this;
    const owners = this.owners[partition];
    const previous = this.previous[partition];
    const vertex = this.vertexOf(partition);
    inZone.fill(0);
    for (const owner of owners) {
      const zoneVertex = vertex + 1 + zoneOf[owner];
      inZone[zoneOf[owner]]++;
      this.relax(owner, zoneVertex, previous.includes(owner) ? 0 : -1);
      this.relax(zoneVertex, vertex, 0);
    }
    for (let node = 0; node < this.nodeCount; node++) {
      if (owners.includes(node)) continue;
      const zone = zoneOf[node];
      if (inZone[zone] < caps[zone]) this.relax(vertex, vertex + 1 + zone, 0);
      this.relax(vertex + 1 + zone, node, previous.includes(node) ? 0 : 1);
    }
  }

  private relax(from: number, to: number, cost: number): void {
    if (this.costs[from] + cost >= this.costs[to]) return;
    this.costs[to] = this.costs[from] + cost;
    this.parents[to] = from;
    this.hasImproved = true;
  }

  /** Returns a node on a cycle of {@link parents}, or NONE. Such a cycle always has a negative cost and includes a node. */
  private nodeOnCycle(): number {
    const reachedFrom = new Int32Array(this.nodeCount).fill(NONE);
    for (let start = 0; start < this.nodeCount; start++) {
      for (let vertex = start; vertex !== NONE; vertex = this.parents[vertex]) {
        if (vertex >= this.nodeCount) continue;
        if (reachedFrom[vertex] === start) return vertex;
        if (reachedFrom[vertex] !== NONE) break;
        reachedFrom[vertex] = start;
      }
    }
    return NONE;
  }

  /** Shifts replicas along the cycle, and restarts the search. */
  private cancelCycle(start: number): void {
    const { nodeCount } = this;
    let to = start;
    do {
      const from = this.parents[to];
      if (from < nodeCount && to > nodeCount) this.take(this.partitionAt(to), from);
      if (from > nodeCount && to < nodeCount) this.give(this.partitionAt(from), to);
      to = from;
    } while (to !== start);
    this.costs.fill(0);
    this.parents.fill(NONE);
  }

  private take(partition: number, node: number): void {
    this.owners[partition] = this.owners[partition].filter((owner) => owner !== node);
    this.loads[node]--;
  }

  /** Owners that stay come first, in their previous order. */
  private give(partition: number, node: number): void {
    const previous = this.previous[partition];
    const rank = (owner: number): number => (previous.includes(owner) ? previous.indexOf(owner) : previous.length);
    this.owners[partition] = [...this.owners[partition], node].toSorted((a, b) => rank(a) - rank(b));
    this.loads[node]++;
  }

  private vertexOf(partition: number): number {
    return this.nodeCount + 1 + partition * this.verticesPerPartition;
  }

  private partitionAt(vertex: number): number {
    return Math.floor((vertex - this.nodeCount - 1) / this.verticesPerPartition);
  }
}
