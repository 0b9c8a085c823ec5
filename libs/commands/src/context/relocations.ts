/** Changing a store's prefixes. See docs/internals/relocation.md. */
import type { PrefixLists, TableStore } from '#libs/control/cluster';

export interface RelocationRequest {
  /** Returns the wanted prefixes, given the present ones. */
  readonly edit: (store: TableStore) => PrefixLists;
  readonly isDryRun: boolean;
  /** The operator's consent to a long pause, and to the end of the moved keys' history. */
  readonly isForced: boolean;
  /** True for a team. Only one change runs at a time and it delays backups, so a team's must be short and rare. */
  readonly isLimited?: boolean;
  /** True if the cluster gathers queues by itself. The limits are then tighter. */
  readonly isAutomatic?: boolean;
}

export interface RelocationPlan {
  readonly keys: number;
  readonly bytes: number;
  readonly pauseMs: number;
  readonly endsHistory: boolean;
  readonly needsForce: boolean;
}

/** A string is the text of an error. */
export type RelocationReply = readonly (number | Uint8Array)[] | string;

/** The steps in the operation's partition. */
export interface PartitionRelocation {
  /** Returns the next cursor or -1, the memory that the node has for copies, the keys that the copy would scan, the moving ones, and pairs of a new home and a size. */
  survey(together: readonly string[], cursor: number): RelocationReply;
  /** Returns 1 after the last piece, the node's latest time, the keys begun, and pairs of a new home and its records. */
  export(id: number, piece: number): RelocationReply;
  /** Returns the keys begun, and the node's latest time. */
  import(id: number, records: Uint8Array): RelocationReply;
}

/** The name of the connection of `hypercache restore`. No queue is gathered while a gateway has such a client. */
export const RESTORE_CLIENT_NAME = 'hypercache-restore';
