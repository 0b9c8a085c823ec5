/** An event's position in a partition's log: the epoch of the primary that wrote it, and its sequence number from 1. */
export interface Position {
  readonly epoch: number;
  readonly sequence: number;
}

/** The position of an empty log. */
export const NOWHERE: Position = { epoch: 0, sequence: 0 };

/**
 * Sent in place of a position by an owner that sealed but whose log was damaged, so that it does not know which records
 * it had. On the wire it is a position at which no log can end. Compared by identity.
 */
export const FORGOTTEN: Position = { epoch: 0, sequence: 1 };

/** Returns a negative number if `a` is behind `b`. A later epoch is always ahead, however few records it has. */
export function comparePositions(a: Position, b: Position): number {
  return a.epoch - b.epoch || a.sequence - b.sequence;
}

/**
 * The ownership protocol's interface to a partition's event log. Results arrive later, as inputs to the node. In
 * turn, the log must:
 *
 * - accept a record only if {@link OwnershipNode.admits} allows it, and only directly after the record that its sender
 *   names (records that do not match are truncated, never skipped);
 * - acknowledge a record as soon as it is durable and {@link OwnershipNode.acknowledge} has returned `granted`, and
 *   never earlier;
 * - treat as committed what a majority of the configured owners has acknowledged, up to a record of the primary's own
 *   epoch (records of earlier epochs are committed by the records that follow them, as in §5.4.2 of the Raft paper);
 * - report every acknowledgement to {@link OwnershipNode.onAcknowledged}, with the time at which the acknowledged
 *   append was sent.
 */
export interface ShardLog {
  /**
   * Returns the position of the last durable record, which is never above the owner's sealed epoch.
   *
   * During a snapshot transfer the owner may lack records that it once acknowledged. It then returns a position such
   * that every log that reaches it contains all those records. If the log was damaged and no such position is known, it
   * returns {@link FORGOTTEN} until a new snapshot has been received. A whole log may return FORGOTTEN only if it is
   * empty. This node can then still lead.
   */
  lastPosition(partition: number): Position;
  /** Whether anything is waiting for records that this node wrote as primary to be committed. */
  isAwaited(partition: number): boolean;
  /**
   * Revokes the leases on reads that this node has granted to others as primary, if it ever does. Returns false until they have
   * ended. They must end by themselves before the primary's own lease does.
   */
  revokeReads?(partition: number): boolean;
  /**
   * Whether this node holds, or is about to hold, the partition. If not, it neither seals nor grants leases: the
   * requester may take it for an owner that had records, while this process may have replaced that owner with no data.
   */
  isHeld(partition: number): boolean;
  /** False during a snapshot transfer, when this node can neither lead with the log nor send it to a candidate. */
  isWhole(partition: number): boolean;
  /**
   * Makes this node's log equal to that of `from` up to `upTo`, makes it durable, and then calls `onTail`. `from` sends
   * records only while its sealed epoch is exactly this one. Otherwise, or if it lacks `upTo`, the fetch fails. Data
   * that arrives for an earlier attempt, or after this node has sealed a later epoch, does not change the log.
   */
  fetchTail(tail: TailRequest): void;
  /** Sends this node's records up to `upTo` to the candidate of this epoch, which this node has sealed. */
  sendTail(transfer: TailTransfer): void;
  /**
   * Appends `EpochStarted` to this node's log and replicates it, with all preceding records, to the owners. Calls
   * `onStarted` once it is committed. The `forgotten` owners need not receive it first, provided that the owners with
   * intact logs are also asked to seal every later epoch. The record must state `isMinority`: committed records may be
   * missing from this log.
   */
  appendEpochStarted(partition: number, epoch: number, forgotten: ReadonlySet<string>, isMinority: boolean): void;
}

export interface TailTransfer {
  readonly partition: number;
  readonly epoch: number;
  readonly to: string;
  readonly upTo: Position;
}

export interface TailRequest {
  readonly partition: number;
  readonly epoch: number;
  readonly from: string;
  readonly upTo: Position;
  /** Returned with the result, so that results of earlier requests can be ignored. */
  readonly attempt: number;
}
