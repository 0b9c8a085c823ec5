import type { IndexView } from '#libs/data/search';

export interface OpenIndex extends IndexView {
  /** The operation's partitions that have yet to be scanned. */
  readonly unscannedCount: number;
  /** `current` if the index has every change to the operation's partitions. `full` if it lacks the memory to get there. */
  readonly state: 'current' | 'behind' | 'full';
  /** Returns the time since this node last had a query or stored a document of the index. */
  idleMs(): number;
  noteUse(): void;
}

/** A storage node's search indexes, for one operation. */
export interface NodeSearch {
  /** Indexes recent changes for a bounded time. Returns undefined if the node has no such index, or another definition of it. */
  open(name: string, fingerprint: string): OpenIndex | undefined;
  /** Returns the ids of the prepared transactions that lock keys of the index. A client may know that they have committed. */
  preparedTransactions(name: string): readonly string[];
  monotonicMs(): number;
}
