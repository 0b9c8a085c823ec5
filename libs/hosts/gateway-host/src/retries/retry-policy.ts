/**
 * Decides whether an operation may be sent again, and keeps the state that this needs. An operation must take effect at most once,
 * and never after a later one of its connection on the same partition. See docs/internals/exactly-once.md.
 */

/** What is known about the operations of one connection. Only {@link RetryPolicy} uses the fields. */
export class ConnectionOrder {
  /** The ordinal of the latest answered operation. */
  answered = 0;
  /** The same by partition, after {@link RetryPolicy.trackByPartition}. */
  answeredIn: Float64Array | undefined = undefined;
  /** By partition, the ordinals of the latest operations whose outcome is unknown. */
  doubts: Map<number, Record<Doubt, number>> | undefined = undefined;
}

/** An operation with an unknown outcome has either failed, or is sent again with its ticket. */
type Doubt = 'abandoned' | 'repeated';

export interface Operation {
  /** Undefined if the operation is not part of a connection's pipeline. */
  readonly connection: ConnectionOrder | undefined;
  /** Increases with every operation of the gateway. */
  readonly ordinal: number;
  readonly partitions: readonly number[];
  readonly isRead: boolean;
  /** `expired`: the ticket is so old that its kept reply may be gone. */
  readonly ticket: 'none' | 'valid' | 'expired';
}

/** Why a sent operation's outcome is unknown, and what else is known. */
export interface Silence {
  /** `no-reply`: its time is over, or its reply was NOREPLICAS. `lost-reply`: the bus may have lost the reply. */
  readonly cause: 'no-reply' | 'lost-reply' | 'lost-node';
  /** Its shard can be expected to have a reachable primary within the operation's time. */
  readonly mayWait: boolean;
  /** Its node was busy with the same command, which could take down the next primary too. */
  readonly isSuspect: boolean;
  /** Its node has answered nothing of a later frame. */
  readonly isInLastFrame: boolean;
  /** Its connection has no other command in flight. */
  readonly isAlone: boolean;
  /** It is a read for which the later writes of its connection wait. */
  readonly holdsWrites: boolean;
}

/** The circumstances in which a held operation's turn has come. */
export interface Release {
  /** An earlier attempt with the same ticket may have run. */
  readonly isRepeated: boolean;
  /** It is a read that later operations may overtake. */
  readonly isUnordered: boolean;
  /** Operations wait for failovers. Otherwise, no state is kept for connections. */
  readonly pausesAreOn: boolean;
}

/**
 * - `send`: as it is.
 * - `send-unordered`: as a read that later operations may overtake.
 * - `repeat`: so that the primary returns the kept reply, and runs the operation only if it has not run and is not overtaken.
 * - `ask`: only for the kept reply.
 */
export type Decision = 'send' | 'send-unordered' | 'repeat' | 'ask' | 'fail';

export class RetryPolicy {
  /** By partition, the ordinal of the latest answered operation. */
  private readonly answered: Float64Array;
  /** By partition, the ordinal of the latest operation that may have run while earlier ones waited to be sent again. */
  private readonly passed: Float64Array;

  constructor(readonly partitionCount: number) {
    this.answered = new Float64Array(partitionCount);
    this.passed = new Float64Array(partitionCount);
  }

  /** Call this for each partition of each operation that a node has executed, while pauses are on. */
  onAnswered(connection: ConnectionOrder | undefined, partition: number, ordinal: number): void {
    if (ordinal > this.answered[partition]) this.answered[partition] = ordinal;
    if (connection === undefined) return;
    const { answeredIn } = connection;
    if (ordinal > connection.answered) connection.answered = ordinal;
    if (answeredIn !== undefined && ordinal > answeredIn[partition]) answeredIn[partition] = ordinal;
  }

  /**
   * Call this for a connection whose answers may come out of order. Otherwise a write that waits at its node, as for a revocation,
   * looks overtaken once its connection has an answer from another partition, and another connection one from the same.
   */
  trackByPartition(connection: ConnectionOrder): void {
    connection.answeredIn ??= new Float64Array(this.partitionCount).fill(connection.answered);
  }

  /** Call this for an operation that may have run while its partition was held, or whose node is lost. */
  onPassed(partition: number, ordinal: number): void {
    if (ordinal > this.passed[partition]) this.passed[partition] = ordinal;
  }

  onDoubt({ connection, ordinal, partitions, isRead }: Operation, doubt: Doubt): void {
    // A read that has failed has shown nothing to its client.
    const affectsConnection = connection !== undefined && !(doubt === 'abandoned' && isRead);
    for (const partition of partitions) {
      this.onPassed(partition, ordinal);
      if (!affectsConnection) continue;
      const doubts = (connection.doubts ??= new Map()).get(partition) ?? { abandoned: 0, repeated: 0 };
      connection.doubts.set(partition, { ...doubts, [doubt]: Math.max(doubts[doubt], ordinal) });
    }
  }

  /** Whether a later operation of any connection may have run while this one waited. */
  isPassed({ ordinal, partitions }: Operation): boolean {
    return partitions.some((partition) => this.passed[partition] > ordinal);
  }

  /** Decides about a sent operation that may have run. Unless it fails, it is held, and {@link onRelease} decides again. */
  onSilence(operation: Operation, silence: Silence): Decision {
    const { cause, mayWait, isSuspect } = silence;
    const hasTicket = operation.ticket !== 'none';
    // After a lost reply, the node still runs the later writes, so a read is safe only if there are none.
    const isSafeRead = operation.isRead && (cause !== 'lost-reply' || silence.holdsWrites);
    if (mayWait && !isSuspect && (hasTicket || isSafeRead)) {
      const isOvertaken = operation.partitions.some((partition) => {
        const hasLaterOutcome = Math.max(this.answered[partition], this.passed[partition]) > operation.ordinal;
        return (
          hasLaterOutcome &&
          (this.hasLaterEnd(operation, partition) || (!hasTicket && hasLaterRepeat(operation, partition)))
        );
      });
      if (hasTicket) return isOvertaken ? 'ask' : 'repeat';
      if (!isOvertaken) return 'send';
    }
    if (!operation.isRead) return 'fail';
    if (cause === 'lost-node' && silence.isInLastFrame && !isSuspect) return 'send';
    return cause === 'lost-reply' && silence.isAlone ? 'send-unordered' : 'fail';
  }

  /** Decides about a held operation, which has one partition. */
  onRelease(operation: Operation, { isRepeated, isUnordered, pausesAreOn }: Release): Decision {
    const { ticket } = operation;
    const [partition] = operation.partitions;
    if (isRepeated && ticket === 'expired') return 'fail';
    if (isUnordered || !this.isPassed(operation)) return 'send';
    if (!pausesAreOn) return 'fail';
    if (this.hasLaterEnd(operation, partition)) return isRepeated ? 'ask' : 'fail';
    if (!hasLaterRepeat(operation, partition)) return 'send';
    // Only the primary knows whether the later operation has run, and only a ticket can ask it.
    return ticket === 'valid' ? 'repeat' : 'fail';
  }

  /** Whether a later operation of the connection may have run on the partition, and will not be sent again. */
  private hasLaterEnd({ connection, ordinal }: Operation, partition: number): boolean {
    if (connection === undefined) return false;
    // The connection's replies beyond the partition's latest came from other partitions.
    const answered = Math.min(connection.answeredIn?.[partition] ?? connection.answered, this.answered[partition]);
    return Math.max(answered, connection.doubts?.get(partition)?.abandoned ?? 0) > ordinal;
  }
}

/** Whether a later operation of the connection may have run on the partition, and is sent again. Without a connection, any may be one. */
function hasLaterRepeat({ connection, ordinal }: Operation, partition: number): boolean {
  return connection === undefined || (connection.doubts?.get(partition)?.repeated ?? 0) > ordinal;
}
