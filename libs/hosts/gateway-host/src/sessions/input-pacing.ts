/** The state of flow control for a client's input. See docs/internals/flow-control.md. */

/** After the gateway has built this many reply bytes for a client, the client's next command waits for the next turn. */
export const TURN_REPLY_BYTES = 256 * 1024;

export class InputPacing {
  /** True once the client has closed its sending side. */
  hasEndedInput = false;
  /** True while the client's socket is not read. */
  isReadPaused = false;
  /** True while the client's commands run although it does not read its replies. See `OutputBudget`. */
  isOverdue = false;
  /** True while the client's replies are held back. More of them would be written once their buffer is full. */
  isOutputHeld = false;
  private localReplyBytes = 0;

  countLocalReply(bytes: number): void {
    this.localReplyBytes += bytes;
  }

  /** Returns true, and starts counting again, if the client has used up its share of the turn. */
  takeYield(): boolean {
    if (this.localReplyBytes < TURN_REPLY_BYTES) return false;
    this.localReplyBytes = 0;
    return true;
  }
}
