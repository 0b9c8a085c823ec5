import type { Entry } from './entry.js';
import type { HardState, Snapshot } from './log-storage.js';
import type { Message } from './messages.js';
import type { ReadState } from './reads.js';

/**
 * The work that the caller must do, in this order:
 *
 * 1. Write `hardState`, `snapshot` and `entries` (with an fsync if `mustSync`), and add them to the log storage.
 * 2. Send `messages`.
 * 3. Restore the state machine from `snapshot`.
 * 4. Apply `committed`.
 * 5. Serve the reads whose entry has been applied.
 * 6. Call `advance`.
 *
 * A node that cannot write must stop. That is safe, because nothing in this Ready has been acknowledged yet.
 */
export interface Ready {
  readonly hardState: HardState | undefined;
  /** A snapshot from the leader that replaces the whole log. */
  readonly snapshot: Snapshot | undefined;
  /** Entries that replace all stored entries from the first one's index onwards. */
  readonly entries: readonly Entry[];
  readonly messages: readonly Message[];
  /** Entries to apply, in order, each once per node instance. Only commands change the state machine. */
  readonly committed: readonly Entry[];
  readonly readStates: readonly ReadState[];
  /** The contexts of reads that this node can no longer serve because it lost leadership. */
  readonly abortedReads: readonly number[];
  /** Whether the hard state, snapshot or entries must be durable before the messages are sent. */
  readonly mustSync: boolean;
}
