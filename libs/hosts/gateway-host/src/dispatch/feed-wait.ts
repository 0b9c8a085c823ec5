/** Shows a blocking read of change feeds in INFO and CLIENT LIST, and lets CLIENT UNBLOCK end it. */
import type { ClientWait } from '#libs/commands';
import type { ReplyWriter } from '#libs/protocol/resp';
import type { GatewaySession } from '../sessions/gateway-session.js';

type Answer<Outcome> = (reply: ReplyWriter, outcome: Outcome) => void;

export class FeedWait implements ClientWait {
  readonly isWaiting = true;
  /** The read polls this, and ends when it returns true. */
  readonly isOver = (): boolean => this.isInterrupted || this.session.isClosed;
  private isInterrupted = false;
  private error: string | undefined;

  constructor(
    private readonly session: GatewaySession,
    blocks: boolean,
  ) {
    if (blocks) session.wait ??= this;
  }

  interrupt(error?: string): boolean {
    if (this.isInterrupted) return false;
    this.isInterrupted = true;
    this.error = error;
    return true;
  }

  /** Wraps the function that writes the read's reply. */
  ending<Outcome>(answer: Answer<Outcome>): Answer<Outcome> {
    return (reply, outcome) => {
      if (this.session.wait === this) this.session.wait = undefined;
      if (this.error === undefined) answer(reply, outcome);
      else reply.error(this.error);
    };
  }
}
