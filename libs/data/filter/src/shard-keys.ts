/** The source from which a filter reads a shard's keys when it builds a table. */

/** Receives the two 32-bit lanes of a key's hash. */
export type KeyVisitor = (hash: number, low: number) => void;

export interface ShardKeys {
  /** Returns the number of entries in a shard, including expired ones. */
  count(partition: number): number;

  /**
   * Visits, in ascending order, the hashes of entries whose hash prefix (the engine's `prefixOf`) is at least
   * `fromPrefix`. Visits at least `maxKeys` entries unless the shard ends, and always all entries that share a prefix.
   * Returns the prefix at which to resume, or -1 at the end. The visitor must not modify the shard.
   */
  scan(partition: number, fromPrefix: number, maxKeys: number, visit: KeyVisitor): number;
}
