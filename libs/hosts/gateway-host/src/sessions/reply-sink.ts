import type { CommandSteps } from './command-steps.js';

/**
 * Who takes the reply of an operation: a client connection, a gather of several replies, a span. `position` is what the
 * sink gave along with the operation. The range is valid during the call only.
 */
export interface ReplySink {
  /** True if the sink is a client connection with only one command in flight. */
  readonly awaitsOneReply?: boolean;
  /** False if the next reply must not count as a call of the command, because another of its operations does. */
  readonly countsAsCall?: boolean;
  /** Set if the sink sends the command's operations one after another, and reports the end of the command itself. */
  readonly steps?: CommandSteps;
  onReply(position: number, buffer: Uint8Array, offset: number, length: number): void;
}

/** For commands whose client asked for no reply: drops it, and knows how many are still to come. */
export class UnwantedReplies implements ReplySink {
  awaited = 0;

  onReply(): void {
    this.awaited--;
  }
}
