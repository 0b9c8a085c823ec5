import type { CommandRow } from '#libs/commands';
import type { TransactionItem } from '#libs/protocol/wire';
import type { CostOwner } from '../context/node-costs.js';
import type { InFlightRecords } from '../in-flight/in-flight-records.js';
import type { NodeLink } from '../in-flight/node-link.js';
import type { OperationRoutes } from '../in-flight/large-operations.js';
import type { ClientFlow } from '../sessions/client-flow.js';
import type { CommandSteps } from '../sessions/command-steps.js';
import type { GatewaySession } from '../sessions/gateway-session.js';
import type { HeldTicket, ReplySink } from '../sessions/reply-sink.js';

/** A rejected operation over several partitions. The splitter plans it again, one partition at a time. */
export interface RejectedPlan {
  readonly record: Uint8Array;
  readonly commandId: number;
  readonly sink: ReplySink;
  readonly position: number;
  readonly startedMs: number;
  readonly ordinal: number;
  readonly flow: ClientFlow | undefined;
  /** Those of a sub-request, in the order of its keys. */
  readonly tickets: readonly HeldTicket[];
}

/** A command that has run in steps or as a transaction. */
export interface EndedCommand {
  readonly steps: CommandSteps;
  /** Undefined if the costs that nodes report cannot be traced to the command. */
  readonly owner: CostOwner | undefined;
  readonly commandId: number;
  readonly storeId: number;
  /** Returns the arguments as the client sent them. Under overload, few slow commands are recorded. */
  readonly words: () => readonly Uint8Array[];
  /** Set for EXEC. Returns the items that have run, or undefined if only the request of its operation has them. */
  readonly items?: (() => readonly TransactionItem[] | undefined) | undefined;
  /** The encoded request context, if the command has one. */
  readonly trace: Uint8Array | undefined;
  /** The client's session, or a sink in front of it. */
  readonly client: object;
  /** The first word of an error reply, or empty. */
  readonly error: string;
}

export interface TimedCommand {
  readonly session: GatewaySession;
  readonly command: CommandRow;
  readonly startedMs: number;
}

/** Is notified of each operation that ends, with a reply or an error, after at least `thresholdMs`. */
export interface SlowOperations {
  readonly thresholdMs: number;
  /** Called while the operation still has its entry. `error` is the first word of an error reply, or empty. */
  onSlowOperation(router: RoutedOperations, entry: number, nowMs: number, error: string): void;
  onSlowCommand(command: EndedCommand, nowMs: number): void;
  /** Takes a slow command that ran as one transaction. Returns false if it must be reported, because it may be recorded. */
  onSlowTransaction(origin: TimedCommand, owner: CostOwner | undefined, nowMs: number): boolean;
  /** Takes all calls of a slow run together. Returns false if each must be reported, because it may be recorded. */
  onSlowRun(router: RoutedOperations, entry: number, nowMs: number): boolean;
}

export type RoutedOperations = Pick<OperationRoutes, 'operations' | 'routing'> & { readonly records: InFlightRecords };

export interface RouterEvents {
  readonly slow: SlowOperations;
  /** Whether a command changes nothing, so that it may be retried even if its outcome is unknown. */
  isRead(commandId: number): boolean;
  /** Returns `limits.max_pause_ms`. */
  maxPauseMs(): number;
  /** Returns the command with which a node was recently reported as busy. */
  busyCommandOf(nodeId: string): number | undefined;
  /** Called when there is something to flush at the end of the turn. */
  onDirty(): void;
  onMultiRejected(plan: RejectedPlan): void;
  /** Runs the command of an operation as a transaction. `onReply` also gets the partitions that it may have changed. */
  runSpanning(record: Uint8Array, onReply: (reply: Uint8Array, written: readonly number[]) => void): void;
  /** Called when a partition's operations are held. The host must call {@link OperationRouter.retry} until none are. */
  onHeld(): void;
  /** Throws DecodeError. */
  onRevocations(link: NodeLink, frame: Uint8Array): void;
  /** Called when a node reports a newer table than this gateway has. */
  onNewerTable(): void;
  /** Whether the gateway has no free memory for long replies. */
  isOutputFull(): boolean;
  /** Whether the gateway has enough memory for a huge reply to a client whose socket holds `ownBytes`. */
  admitsHugeReply(ownBytes: number): boolean;
  /** Called before a deferred write is sent again. Operations that were sent in the meantime have overtaken it. */
  onWriteResent(storeId: number, partitions: readonly number[]): void;
}
