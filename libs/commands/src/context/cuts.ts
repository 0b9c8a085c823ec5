/**
 * A storage node's part in the cuts of backups, for the current operation's partitions. A cut is the state of the stores
 * at one moment. See docs/internals/backup.md.
 *
 * A method that fails returns the text of an error reply.
 */
export interface Cuts {
  /** Registers a cut of the given stores, or of all stores if none is given. A confined user's cut has one store. */
  open(id: string, storeIds: readonly number[], isConfined: boolean): string | undefined;
  /** Holds all further operations of the node. Returns the names of the transactions that have been decided here. */
  pause(id: string): readonly string[] | string;
  /** Fixes the cut's state and ends the pause. `decided` has the names that all nodes have returned from {@link pause}. */
  take(id: string, decided: ReadonlySet<string>): string | undefined;
  /**
   * Takes a cut of one store, or of the given keys if there are any, in one step and without a pause. Each partition is at its own
   * position of the log, which is returned as `<partition> <epoch> <sequence>`. The cut includes expired entries.
   */
  fix(id: string, storeId: number, keys: readonly WantedKey[]): readonly string[] | string;
  /**
   * Returns where a store's logs were when the cut was taken: `<partition> <epoch> <run> <position> [<position> ...]`. The run
   * identifies this process. A position is `<epoch>:<sequence>`: first that of the cut, then the known ends of the log's epochs.
   * The reply is TRYAGAIN until all transactions of the cut have been applied.
   *
   * Details follow as `<name>=<number>`: the `keys` at the cut, whether the log is `inherited` from another process, and if the
   * partition has been flushed, `flush_age_ms` for a flush before the cut and `flushed_later` for one after it.
   */
  logs(id: string, storeId: number): readonly string[] | string;
  renew(id: string): void;
  /** Ends the cut at any stage, and frees its memory. */
  end(id: string): void;
  /**
   * Returns a chunk of the operation's shard, or null after the last one. An empty chunk means that the caller must ask
   * for the same index again. A chunk is kept until the next one is requested, so a read can be repeated.
   *
   * A selection in the shard's first read replaces the scan. The chunks can still have other keys that changed after the cut.
   */
  read(id: string, index: number, selection?: Uint8Array): Uint8Array | null | string;
}

export interface WantedKey {
  readonly partition: number;
  readonly database: number;
  readonly key: Uint8Array;
}

/** A cut that all primaries have taken. No node was paused for longer than `pauseMs`. */
export interface TakenCut {
  readonly id: string;
  readonly pauseMs: number;
}
