/**
 * What a link asks of the primary's host. Nothing of it calls the link back before it has returned.
 * `OwnershipNode` of libs/durability/ownership fits {@link PrimaryOwnership} where it counts by group.
 */
import type { Position } from '#libs/durability/ownership';
import type { Frame } from '#libs/protocol/wire';

export interface PrimaryOwnership {
  /** A replica has promised something by acknowledging what was sent at `sentAtMs`. */
  onAcknowledged(group: number, epoch: number, owner: string, sentAtMs: number, nowMs: number): void;
  /** A replica takes nothing of the group, since it has sealed a later epoch. */
  onRefused(group: number, sealedEpoch: number): void;
}

/** Records of the group from the one behind `after` on, as many as `maxBytes` hold, and one at least. */
export interface TailRead {
  readonly group: number;
  readonly after: Position;
  readonly maxBytes: number;
  /** Comes back with the answer. */
  readonly request: number;
}

/**
 * How a read of the log ended: with what {@link ReplicationLink.onTailRecords} was given, maybe nothing; or the log does not
 * reach back so far; or the replica's last record is none of this log's.
 */
export type TailOutcome = 'read' | 'gone' | 'divergent';

/** Gets records of one group, without a gap, which happened at one time. Nothing of the buffer may be kept. */
export type TailVisitor = (
  records: Uint8Array,
  offset: number,
  length: number,
  wallMs: number,
  logical: number,
) => void;

/** Where the records of a group begin that are asked for by time. */
export interface TailStart {
  /** The record before them. */
  readonly after: Position;
  /** Everything of the group that happened later is there; 0 for all that was asked for. */
  readonly wholeFromMs: number;
}

/** The same as the log on disk knows it: it may have no record of the group, since that time. */
export type LoggedStart = TailStart | { readonly after: undefined; readonly wholeFromMs: number };

export interface PrimaryHost {
  /** Puts a frame on the bus, in order; it may get lost. Frames above one message go in parts. */
  send(frame: Frame): void;
  /** Answered by any number of `onTailRecords` and one `onTailEnd`, never before this has returned. */
  readTail(read: TailRead): void;
  /** The group's entries are to be copied, from the first on. */
  beginSnapshot(group: number): void;
  /**
   * The next records of the copy, as the entries are now, valid until the next call; undefined when all were given. Asked
   * within `endTurn` alone, when the turn's own records have left: so that each chunk is as later than all that was sent before.
   */
  nextChunk(group: number): Uint8Array | undefined;
  /** The copy is complete, or given up. */
  endSnapshot(group: number): void;
  /** All records of the group up to this one are durable at the replica. */
  onAcknowledged(group: number, sequence: number): void;
  /** The replica begins anew with a copy: what it acknowledged of the group does not count any more. */
  onForgotten(group: number): void;
  /**
   * Whether a copy may replace what the replica has of the group, since its log does not lead to this one's; `last`: its last record. Where
   * not, it is asked about again after a pause.
   */
  mayReplace(group: number, last: Position): boolean;
  /** The replica's last record of the group is none of this log's; a copy follows. */
  onDivergent(group: number, last: Position): void;
}

/** How much catching up may send, over all links of a node. */
export interface CatchUpBudget {
  readonly isOpen: boolean;
  spend(bytes: number): void;
}

export const NO_BUDGET: CatchUpBudget = { isOpen: true, spend: () => undefined };
