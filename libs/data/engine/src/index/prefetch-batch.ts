/** The keys of upcoming operations, for StoreEngine.prefetch: a struct of arrays that is refilled for each batch. */

/**
 * Keys per batch. A CPU core handles about twenty cache misses at a time, so larger batches gain nothing. The data that
 * a batch loads (three or four 64-byte lines per key) stays in the L1 cache until it is used.
 */
export const PREFETCH_KEYS = 64;

export class PrefetchBatch {
  count = 0;
  readonly partitions = new Uint16Array(PREFETCH_KEYS);
  readonly databases = new Uint8Array(PREFETCH_KEYS);
  /** The keys' locations in the single buffer that holds all of them. */
  readonly keyOffsets = new Uint32Array(PREFETCH_KEYS);
  readonly keyLengths = new Uint32Array(PREFETCH_KEYS);

  clear(): void {
    this.count = 0;
  }

  get isFull(): boolean {
    return this.count === PREFETCH_KEYS;
  }

  /** Adds a key to a batch that is not full. */
  add(partition: number, database: number, keyOffset: number, keyLength: number): void {
    const { count } = this;
    this.partitions[count] = partition;
    this.databases[count] = database;
    this.keyOffsets[count] = keyOffset;
    this.keyLengths[count] = keyLength;
    this.count = count + 1;
  }
}
