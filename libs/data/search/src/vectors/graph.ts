/**
 * A hierarchical navigable small world graph (HNSW) over the slots of a vector space.
 *
 * Links have no back references. Removing a node reconnects its neighbors, but other nodes may keep a link to its slot. Such
 * a link is skipped while the slot has no node on that level, and is an ordinary, if long, link once the slot is reused.
 */
import type { Budget } from '../bounds.js';
import type { VectorOptions } from '../language/schema.js';
import { type Neighbor, SlotHeap } from './slot-heap.js';
import { QUERY_SLOT, type VectorSpace } from './vector-space.js';

const MAX_LEVELS = 16;
const SEED = 0x2545f491;
const MAX_VISIT = 0xffff;

interface Filter {
  readonly accepts: (slot: number) => boolean;
  readonly budget: Budget;
}

export class Graph {
  /** By level, the links of each slot on it. */
  private readonly levels: Map<number, number[]>[] = [];
  /** By slot, the number of levels that it is on, and the last search that visited it. */
  private heights = new Uint8Array(0);
  private visits = new Uint16Array(0);
  private visit = 0;
  private random = SEED;
  /** Holds negated distances, so that the nearest slot is on top. */
  private readonly frontier = new SlotHeap();
  private readonly found = new SlotHeap();

  constructor(
    private readonly space: VectorSpace,
    private readonly options: VectorOptions,
  ) {}

  insert(slot: number): void {
    const { levels, options } = this;
    if (slot >= this.heights.length) this.grow(2 * slot);
    const height = this.drawHeight();
    let entry = levels.length === 0 ? slot : this.descend(slot, height);
    const chosen: number[][] = [];
    for (let level = Math.min(height, levels.length) - 1; level >= 0; level--) {
      const nearest = this.explore(slot, entry, level, Math.max(options.buildWidth, options.links));
      entry = nearest[0].slot;
      chosen[level] = this.diverse(nearest, options.links);
    }
    this.heights[slot] = height;
    for (let level = 0; level < height; level++) {
      const links = chosen[level] ?? [];
      (levels[level] ??= new Map()).set(slot, links);
      for (const other of links) this.link(other, slot, level);
    }
  }

  remove(slot: number): void {
    const { levels, heights } = this;
    const height = heights[slot];
    heights[slot] = 0;
    for (let level = 0; level < height; level++) {
      const neighbors = levels[level].get(slot)!.filter((other) => heights[other] > level);
      levels[level].delete(slot);
      for (const neighbor of neighbors) this.reconnect(neighbor, neighbors, level);
    }
    while (levels.at(-1)?.size === 0) levels.pop();
  }

  /** Returns up to `width` accepted slots near the space's query, nearest first. */
  search(width: number, filter: Filter): Neighbor[] {
    return this.levels.length === 0 ? [] : this.explore(QUERY_SLOT, this.descend(QUERY_SLOT, 1), 0, width, filter);
  }

  /** Walks towards the target on the levels from the top down to `lowest`. */
  private descend(target: number, lowest: number): number {
    let [entry] = this.levels.at(-1)!.keys();
    for (let level = this.levels.length - 1; level >= lowest; level--)
      entry = this.explore(target, entry, level, 1)[0].slot;
    return entry;
  }

  /** A beam search on one level. It passes through slots that the filter rejects. */
  private explore(target: number, entry: number, level: number, width: number, filter?: Filter): Neighbor[] {
    const { space, frontier, found, visits, heights } = this;
    if (this.visit === MAX_VISIT) visits.fill((this.visit = 0));
    const visit = ++this.visit;
    frontier.size = found.size = 0;
    for (let links = [entry]; ; links = this.levels[level].get(frontier.pop())!) {
      filter?.budget.spend(links.length * (space.slotBytes >> 5));
      for (const slot of links) {
        if (visits[slot] === visit || heights[slot] <= level) continue;
        visits[slot] = visit;
        const distance = space.distance(target, slot);
        if (found.size === width && distance >= found.topDistance) continue;
        frontier.push(slot, -distance);
        if (filter !== undefined && !filter.accepts(slot)) continue;
        found.push(slot, distance);
        if (found.size > width) found.pop();
      }
      if (frontier.size === 0 || (found.size === width && -frontier.topDistance > found.topDistance))
        return found.drain();
    }
  }

  /** Skips a candidate that a chosen one is as near to, so that the links lead in different directions, even among equal vectors. */
  private diverse(candidates: readonly Neighbor[], count: number): number[] {
    const { space } = this;
    const chosen: Neighbor[] = [];
    for (const candidate of candidates) {
      const isCovered = chosen.some(({ slot, distance }) => {
        const between = space.distance(candidate.slot, slot);
        return between < candidate.distance || (between === candidate.distance && between === distance);
      });
      if (!isCovered && chosen.push(candidate) === count) break;
    }
    return chosen.map(({ slot }) => slot);
  }

  private link(from: number, to: number, level: number): void {
    const links = this.levels[level].get(from)!;
    const most = level === 0 ? 2 * this.options.links : this.options.links;
    if (links.includes(to) || links.push(to) <= most) return;
    const live = links.filter((slot) => this.heights[slot] > level);
    this.levels[level].set(from, live.length <= most ? live : this.diverse(this.byDistance(from, live), most));
  }

  /** Links a neighbor of a removed node with the nearest other neighbor that it has no link to yet. */
  private reconnect(slot: number, neighbors: readonly number[], level: number): void {
    const links = this.levels[level].get(slot)!.filter((other) => this.heights[other] > level);
    this.levels[level].set(slot, links);
    const [nearest] = this.byDistance(
      slot,
      neighbors.filter((other) => other !== slot && !links.includes(other)),
    );
    if (nearest === undefined) return;
    this.link(slot, nearest.slot, level);
    this.link(nearest.slot, slot, level);
  }

  private byDistance(from: number, slots: readonly number[]): Neighbor[] {
    return slots
      .map((slot) => ({ slot, distance: this.space.distance(from, slot) }))
      .sort((a, b) => a.distance - b.distance);
  }

  /** One in `links` nodes of a level is also on the next. The generator is xorshift32. */
  private drawHeight(): number {
    for (let height = 1; ; height++) {
      this.random ^= this.random << 13;
      this.random ^= this.random >>> 17;
      this.random ^= this.random << 5;
      if (height === MAX_LEVELS || (this.random >>> 8) % this.options.links !== 0) return height;
    }
  }

  private grow(slotCount: number): void {
    const heights = new Uint8Array(slotCount);
    heights.set(this.heights);
    this.heights = heights;
    this.visits = new Uint16Array(slotCount);
  }
}
