/** A binary heap of vector slots, with the greatest distance on top. It keeps its arrays when it is emptied. */
export interface Neighbor {
  readonly slot: number;
  readonly distance: number;
}

export class SlotHeap {
  size = 0;
  private readonly slots: number[] = [];
  private readonly distances: number[] = [];

  get topDistance(): number {
    return this.distances[0];
  }

  push(slot: number, distance: number): void {
    const { slots, distances } = this;
    let at = this.size++;
    for (let parent = (at - 1) >> 1; at > 0 && distances[parent] < distance; at = parent, parent = (at - 1) >> 1) {
      slots[at] = slots[parent];
      distances[at] = distances[parent];
    }
    slots[at] = slot;
    distances[at] = distance;
  }

  pop(): number {
    const { slots, distances } = this;
    const top = slots[0];
    const last = --this.size;
    let at = 0;
    for (let child = 1; child < last; at = child, child = 2 * at + 1) {
      if (child + 1 < last && distances[child + 1] > distances[child]) child++;
      if (distances[child] <= distances[last]) break;
      slots[at] = slots[child];
      distances[at] = distances[child];
    }
    slots[at] = slots[last];
    distances[at] = distances[last];
    return top;
  }

  /** Empties the heap, and returns its slots, nearest first. */
  drain(): Neighbor[] {
    const neighbors: Neighbor[] = [];
    while (this.size > 0) neighbors.push({ distance: this.topDistance, slot: this.pop() });
    return neighbors.reverse();
  }
}
