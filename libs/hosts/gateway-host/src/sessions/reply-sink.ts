/**
 * Who takes the reply of an operation: a client connection, a gather of several replies, a span. `position` is what the
 * sink gave along with the operation. The range is valid during the call only.
 */
export interface ReplySink {
  /** True if the sink is a client connection with only one command in flight. */
  readonly awaitsOneReply?: boolean;
  onReply(position: number, buffer: Uint8Array, offset: number, length: number): void;
}

/** For commands whose client asked for no reply: drops it, and knows how many are still to come. */
export class UnwantedReplies implements ReplySink {
  awaited = 0;

  onReply(): void {
    this.awaited--;
  }
}
