import { ReplyWriter } from '#libs/protocol/resp';
import type { Ticket } from '#libs/protocol/wire';
import type { CommandSteps } from './command-steps.js';
import type { SplitCommand } from './split-command.js';

/** The ticket of an operation whose reply the shard keeps, so that it can be sent again after an unknown outcome. */
export interface HeldTicket extends Ticket {
  readonly isRepeated: boolean;
  /** True once the kept reply may have expired. */
  isExpired(nowMs: number): boolean;
  /** Marks the operation's record as a repeat. Unless it may run, it only asks for its kept reply. */
  repeat(record: Uint8Array, mayRun: boolean): void;
  /** Call this once, when the operation has ended. */
  release(): void;
}

export const NO_TICKETS: readonly HeldTicket[] = [];

/**
 * The receiver of an operation's reply, such as a client connection, a gather or a span. `position` is the value that
 * was passed with the operation. The range is valid during the call only.
 */
export interface ReplySink {
  /** True if the sink is a client connection with only one command in flight. */
  readonly awaitsOneReply?: boolean;
  /** False if the next reply must not count as a call of the command, because another of its operations does. */
  readonly countsAsCall?: boolean;
  /** Set if the sink sends the command's operations one after another, and reports the end of the command itself. */
  readonly steps?: CommandSteps;
  /** Set if the sink combines the replies to the sub-requests of one command. */
  readonly split?: SplitCommand;
  /** True if the sink has its own retries or deadline, so that its operations do not wait for a failover. */
  readonly failsFast?: boolean;
  /** True if no client has asked for the operation, so that it counts neither as an error nor as slow. */
  readonly isOwn?: boolean;
  /** True for an attempt of a blocking command, which finds out by itself whether it has run. */
  readonly isAttempt?: boolean;
  /** True for a transaction request that changes nothing. */
  readonly isRead?: boolean;
  /** False for a transaction whose commands are left only in the request of its operation. */
  readonly hasItems?: boolean;
  readonly ticket?: HeldTicket | undefined;
  /** Called if the operation will be sent again. Later operations in other partitions may run before it. */
  onRejected?(): void;
  onReply(position: number, buffer: Uint8Array, offset: number, length: number): void;
}

/** `text` has no `-`. The writer replaces what would end the line. */
export function errorLine(text: string): Uint8Array {
  const writer = new ReplyWriter(0);
  writer.error(text);
  return writer.written();
}

export function replyError({ sink, position }: { sink: ReplySink; position: number }, text: string): void {
  const line = errorLine(text);
  sink.onReply(position, line, 0, line.length);
}

/** A client connection, which can also take the replies to consecutive commands at once. */
export interface RunSink extends ReplySink {
  /** The position of the first unanswered command. */
  readonly head: number;
  /** Takes the replies to the first `count` unanswered commands. None may be an error. */
  onNextReplies(count: number, buffer: Uint8Array, offset: number, length: number): void;
}

/** Drops the replies that a client has suppressed, and counts those that are still outstanding. */
export class UnwantedReplies implements ReplySink {
  awaited = 0;

  constructor(private readonly onDropped: () => void) {}

  onReply(): void {
    this.awaited--;
    this.onDropped();
  }
}
