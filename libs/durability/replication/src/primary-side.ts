/**
 * The interfaces that a link needs from the primary's host. No method calls back into the link before it returns.
 * `OwnershipNode` of libs/durability/ownership satisfies {@link PrimaryOwnership} if it is indexed by group.
 */
import type { Position } from '#libs/durability/ownership';
import type { Frame } from '#libs/protocol/wire';

export interface PrimaryOwnership {
  /** A replica has acknowledged what was sent at `sentAtMs`, which counts as its promise for this epoch. */
  onAcknowledged(group: number, epoch: number, owner: string, sentAtMs: number, nowMs: number): void;
  /** A replica refuses the group because it has sealed a later epoch. */
  onRefused(group: number, sealedEpoch: number): void;
}

/** A request for a group's records after `after`, up to `maxBytes` but at least one. Joined records count as one. */
export interface TailRead {
  readonly group: number;
  readonly after: Position;
  readonly maxBytes: number;
  /** The request id, which is passed back with the results. */
  readonly request: number;
}

/**
 * The result of a tail read.
 *
 * - `read`: the records, possibly none, were passed to {@link ReplicationLink.onTailRecords}.
 * - `gone`: the log does not reach back that far.
 * - `divergent`: the replica's last record is not in this log.
 */
export type TailOutcome = 'read' | 'gone' | 'divergent';

/** Receives contiguous records of one group that share one timestamp, with all joined records. Do not keep any part of the buffer. */
export type TailVisitor = (
  records: Uint8Array,
  offset: number,
  length: number,
  wallMs: number,
  logical: number,
) => void;

/** The start of a group's records, as found by a lookup by time. */
export interface TailStart {
  /** The position just before the first of those records. */
  readonly after: Position;
  /** All of the group's records later than this time are available. 0 if all requested records are. */
  readonly wholeFromMs: number;
}

/** A {@link TailStart} from the WAL. `after` is undefined if the WAL has no record of the group since that time. */
export type LoggedStart = TailStart | { readonly after: undefined; readonly wholeFromMs: number };

export interface PrimaryHost {
  /** Sends a frame on the bus, in order. It may be lost. A frame that exceeds one message is sent in parts. */
  send(frame: Frame): void;
  /** Starts a tail read. The host calls `onTailRecords` any number of times, then `onTailEnd`, after this returns. */
  readTail(read: TailRead): void;
  /** Whether no snapshot of the group may begin yet. The link asks again in later turns. */
  withholdsSnapshot?(group: number): boolean;
  /** Starts a snapshot of the group, from its first entry. */
  beginSnapshot(group: number): void;
  /**
   * Returns the snapshot's next records, which reflect the current entries, or undefined at the end. They are valid
   * until the next call. Called only within `endTurn`, after the turn's own records have been sent, so that each chunk
   * is at least as recent as everything sent before it.
   */
  nextChunk(group: number): Uint8Array | undefined;
  /** Whether chunks are empty for now, because values are being read from disk. The host starts a turn when that ends. */
  awaitsChunk?(group: number): boolean;
  /** Whether the group's snapshot restores no missing replica, so that it gives way to clients and to other snapshots. */
  canWait?(group: number): boolean;
  /** The snapshot transfer has completed or was aborted. */
  endSnapshot(group: number): void;
  /** All records of the group up to this one are durable at the replica. */
  onAcknowledged(group: number, sequence: number): void;
  /** The replica restarts from a snapshot, so its earlier acknowledgements of the group no longer count. */
  onForgotten(group: number): void;
  /**
   * Whether a snapshot may replace the replica's data of the group, when its log cannot be continued from this one.
   * `last` is the replica's last record. If the result is false, the link tries again after a pause.
   */
  mayReplace(group: number, last: Position): boolean;
  /** The replica's last record of the group is not in this log. A snapshot follows if {@link mayReplace} allows. */
  onDivergent(group: number, last: Position): void;
}

/** The rate limit for catch-up traffic, shared by all links of a node. */
export interface CatchUpBudget {
  readonly isOpen: boolean;
  spend(bytes: number): void;
}

export const NO_BUDGET: CatchUpBudget = { isOpen: true, spend: () => undefined };
