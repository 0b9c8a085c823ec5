import { SLOT_COUNT } from '#libs/foundation/kernel';

/** The distinct partitions of one request at a time, in the order of their first keys. */
export class DistinctPartitions {
  count = 0;
  readonly list = new Uint16Array(SLOT_COUNT);
  private readonly isListed = new Uint8Array(SLOT_COUNT);
  private readonly repeated = new Uint8Array(SLOT_COUNT);

  /** Whether a listed partition occurred more than once. */
  isRepeated(partition: number): boolean {
    return this.repeated[partition] === 1;
  }

  /** Takes the first `length` of the partitions, or of those at `indexes`. */
  collect(partitions: ArrayLike<number>, length: number, indexes?: readonly number[]): void {
    const { list, isListed, repeated } = this;
    let count = 0;
    for (let i = 0; i < length; i++) {
      const partition = partitions[indexes === undefined ? i : indexes[i]];
      if (isListed[partition] === 0) list[count++] = partition;
      repeated[partition] = isListed[partition];
      isListed[partition] = 1;
    }
    for (let i = 0; i < count; i++) isListed[list[i]] = 0;
    this.count = count;
  }
}
