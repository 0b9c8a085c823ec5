import type { OperationRoutes } from '../in-flight/large-operations.js';
import type { ClientFlow } from '../sessions/client-flow.js';
import type { CommandSteps } from '../sessions/command-steps.js';
import type { ReplySink } from '../sessions/reply-sink.js';

/** An operation over several partitions that was sent back: whoever planned it plans it again, partition by partition. */
export interface RejectedPlan {
  readonly record: Uint8Array;
  readonly commandId: number;
  readonly sink: ReplySink;
  readonly position: number;
  readonly startedMs: number;
  readonly ordinal: number;
  readonly flow: ClientFlow | undefined;
}

/** A command whose last step has ended. */
export interface SteppedCommand {
  readonly steps: CommandSteps;
  readonly commandId: number;
  readonly storeId: number;
  /** The arguments as the client sent them. */
  readonly words: readonly Uint8Array[];
  /** The encoded request context, if the command has one. */
  readonly trace: Uint8Array | undefined;
  /** The client's session, or a sink in front of it. */
  readonly client: object;
  /** The first word of an error reply, or empty. */
  readonly error: string;
  /** False if the client gets an error because no node replied. */
  readonly isAnswered: boolean;
}

/** Hears of each operation that ends, with a reply or an error, after at least `thresholdMs`. */
export interface SlowOperations {
  readonly thresholdMs: number;
  /** Called while the operation still has its slot. `error` is the first word of an error reply, or empty. */
  onSlowOperation(router: RoutedOperations, slot: number, nowMs: number, error: string): void;
  onSlowSteps(command: SteppedCommand, nowMs: number): void;
}

export type RoutedOperations = Pick<OperationRoutes, 'operations' | 'routing'>;

export interface RouterEvents {
  readonly slow: SlowOperations;
  /** Whether a command changes nothing, so that it may be repeated whatever became of it. */
  isRead(commandId: number): boolean;
  /** There is something to flush at the end of the turn. */
  onDirty(): void;
  onMultiRejected(plan: RejectedPlan): void;
  /** Operations of a partition wait: the router is to be asked to {@link OperationRouter.retry} until none does. */
  onHeld(): void;
  /** A node speaks of a newer table than this gateway has. */
  onNewerTable(): void;
  /** Whether the gateway has no room for long replies. */
  isOutputFull(): boolean;
  /** Whether the gateway has room for a huge reply to a client whose socket holds `ownBytes`. */
  admitsHugeReply(ownBytes: number): boolean;
  /** Called before a deferred write is sent again. Operations that were sent in the meantime have overtaken it. */
  onWriteResent(storeId: number, partitions: readonly number[]): void;
}
