import { emptyList, SLOT_COUNT } from '#libs/foundation/kernel';

/** A longer list gives up its memory when it is emptied. */
const MAX_KEPT_KEYS = 256;

/** Sorts the keys of one request at a time into groups, each for a node or for a single partition. */
export class KeyGroups {
  count = 0;
  /** The indexes of each group's keys. The lists are reused. */
  readonly elements: number[][] = [];
  /** For a group of a single partition, that partition. */
  readonly ids: number[] = [];
  /** By id, the index of its group. It may be left over from an earlier request. */
  private readonly indexes = new Uint16Array(2 * SLOT_COUNT);

  clear(): void {
    while (this.count > 0) {
      const list = this.elements[--this.count];
      if (list.length > MAX_KEPT_KEYS) list.length = 0;
      else emptyList(list);
    }
  }

  addToNode(node: number, element: number): void {
    this.add(SLOT_COUNT + node, element);
  }

  addToPartition(partition: number, element: number): void {
    this.add(partition, element);
  }

  private add(id: number, element: number): void {
    const index = this.indexes[id];
    if (index < this.count && this.ids[index] === id) return void this.elements[index].push(element);
    this.indexes[id] = this.count;
    this.ids[this.count] = id;
    (this.elements[this.count++] ??= []).push(element);
  }
}
