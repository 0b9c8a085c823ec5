/**
 * The index of a VECTOR field. A vector can be found as soon as it is added: it is compared exactly until the graph has it.
 * Both inserting into the graph and removing from it are left to {@link VectorIndex.step}.
 */
import type { Budget } from '../bounds.js';
import type { Candidates, Document, Usage } from '../contents/document.js';
import type { VectorClause } from '../language/query.js';
import type { VectorOptions } from '../language/schema.js';
import { Graph } from './graph.js';
import { SlotHeap } from './slot-heap.js';
import { QUERY_SLOT, VectorSpace } from './vector-space.js';
import type { Vector } from './vector.js';

/** Up to this many candidates are always compared exactly. */
const EXACT_CANDIDATES = 1000;
/** From this share of the vectors on, reading them in the order of memory is faster than following the candidates. */
const DENSE_SHARE = 1 / 4;
const SLOT_HEAP_BYTES = 16;
const NODE_HEAP_BYTES = 128;
const LINK_HEAP_BYTES = 16;

export class VectorIndex {
  count = 0;
  readonly space: VectorSpace;
  private readonly graph: Graph | undefined;
  private readonly documents: (Document | undefined)[] = [undefined];
  /** The slots that wait to enter the graph, and the position of each in that list, or -1. */
  private readonly unlinked: number[] = [];
  private readonly unlinkedAt: number[] = [-1];
  /** The slots that wait to leave the graph. They are reused first, so they never outnumber the most vectors so far. */
  private readonly retired: number[] = [];

  constructor(
    private readonly options: VectorOptions,
    private readonly usage: Usage,
  ) {
    this.space = new VectorSpace(options);
    this.graph = options.algorithm === 'HNSW' ? new Graph(this.space, options) : undefined;
  }

  get backlog(): number {
    return this.unlinked.length + this.retired.length;
  }

  add(document: Document, vector: Vector): number {
    if (this.retired.length > 0) this.step();
    const slot = this.space.add(vector);
    this.documents[slot] = document;
    if (this.graph !== undefined) this.unlinkedAt[slot] = this.unlinked.push(slot) - 1;
    this.account(1);
    return slot;
  }

  remove(slot: number): void {
    this.documents[slot] = undefined;
    if (this.graph === undefined || this.dequeue(slot)) this.space.free(slot);
    else this.retired.push(slot);
    this.account(-1);
  }

  /** Makes one pending change to the graph. The backlog must not be empty. */
  step(): void {
    const slot = this.retired.pop() ?? this.unlinked[0];
    if (this.dequeue(slot)) return this.graph!.insert(slot);
    this.graph!.remove(slot);
    this.space.free(slot);
  }

  distance(vector: Vector, slot: number): number {
    this.space.setQuery(vector);
    return this.space.distance(QUERY_SLOT, slot);
  }

  /** Returns the `count` nearest documents that pass the test of `among`. */
  nearest(clause: VectorClause, count: number, among: Candidates, budget: Budget): Document[] {
    const { space, documents, graph } = this;
    const best = new SlotHeap();
    const accepts = (slot: number): boolean => {
      const isAccepted = documents[slot] !== undefined && among.test(documents[slot]);
      // The test may include a range around another vector.
      space.setQuery(clause.vector);
      return isAccepted;
    };
    const offer = (slot: number): void => {
      budget.spend(space.slotBytes >> 5);
      const distance = space.distance(QUERY_SLOT, slot);
      if ((best.size === count && distance >= best.topDistance) || !accepts(slot)) return;
      best.push(slot, distance);
      if (best.size > count) best.pop();
    };
    space.setQuery(clause.vector);
    const width = Math.max(count, clause.searchWidth);
    // The rarer the matches are, the more of the graph a search must visit to fill its beam.
    const graphCost = (width * this.options.links * this.count) / among.size + this.unlinked.length;
    const found =
      among.size > Math.max(EXACT_CANDIDATES, graphCost) ? graph?.search(width, { accepts, budget }) : undefined;
    if (found !== undefined && found.length >= count) {
      for (const { slot, distance } of found.slice(0, count)) best.push(slot, distance);
      for (const slot of this.unlinked) offer(slot);
    } else if (among.size >= this.count) {
      for (let slot = 1; slot < documents.length; slot++) if (documents[slot] !== undefined) offer(slot);
    } else if (among.size >= this.count * DENSE_SHARE) {
      for (let slot = 1; slot < documents.length; slot++) if (accepts(slot)) offer(slot);
    } else {
      among.each((document) => {
        const slot = document.values[clause.field.position];
        if (typeof slot === 'number') offer(slot);
      });
    }
    return best.drain().map(({ slot }) => documents[slot]!);
  }

  private dequeue(slot: number): boolean {
    const { unlinked, unlinkedAt } = this;
    const at = unlinkedAt[slot];
    if (at < 0) return false;
    const last = unlinked.pop()!;
    if (last !== slot) unlinked[(unlinkedAt[last] = at)] = last;
    unlinkedAt[slot] = -1;
    return true;
  }

  private account(sign: number): void {
    const graphBytes = this.graph === undefined ? 0 : NODE_HEAP_BYTES + LINK_HEAP_BYTES * this.options.links;
    this.count += sign;
    this.usage.vectorBytes += sign * this.space.slotBytes;
    this.usage.heapBytes += sign * (SLOT_HEAP_BYTES + graphBytes);
  }
}
