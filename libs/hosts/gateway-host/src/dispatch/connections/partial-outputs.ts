/**
 * The replies to a pipeline come from the gateway's own entries and from several nodes. Writing each part at once takes about
 * twice the system calls, here and at the client, so a busy gateway keeps the first parts until the rest has arrived. Replies
 * never wait for commands that the client sent later, because a connection that many callers share always has some in flight.
 */
import type { Clock, Timers } from '#libs/foundation/ports';
import type { GatewaySession } from '../../sessions/gateway-session.js';

/** A gateway that has new or waiting replies for fewer clients has time to write them. */
const MIN_BUSY_CLIENTS = 8;
/** A replicated write takes most of this time while all cores are in use. */
const MAX_WAIT_MS = 20;
/** More bytes are worth a system call of their own. */
const MAX_WAITING_BYTES = 16 * 1024;

export class PartialOutputs {
  /** When each waiting output is due, earliest first. */
  private readonly dueMs = new Map<GatewaySession, number>();
  private isTimerSet = false;

  constructor(
    private readonly clock: Clock,
    private readonly timers: Timers,
    private readonly onDue: (session: GatewaySession) => void,
  ) {}

  /** Returns true if the session's output is to wait. `clients` is the number of sessions that have replies now. */
  delays(session: GatewaySession, clients: number): boolean {
    const { dueMs } = this;
    if (!mayWait(session)) {
      if (dueMs.size > 0) dueMs.delete(session);
      return false;
    }
    if (dueMs.has(session)) return true;
    if (clients + dueMs.size < MIN_BUSY_CLIENTS) return false;
    dueMs.set(session, this.clock.monotonicMs() + MAX_WAIT_MS);
    if (!this.isTimerSet) this.setTimer(MAX_WAIT_MS);
    return true;
  }

  private setTimer(delayMs: number): void {
    this.isTimerSet = true;
    this.timers.after(delayMs, this.releaseDue);
  }

  private readonly releaseDue = (): void => {
    this.isTimerSet = false;
    const nowMs = this.clock.monotonicMs();
    for (const [session, dueMs] of this.dueMs) {
      if (dueMs > nowMs) return this.setTimer(Math.ceil(dueMs - nowMs));
      this.dueMs.delete(session);
      session.output.mayWait = false;
      this.onDue(session);
    }
  };
}

function mayWait(session: GatewaySession): boolean {
  const { flow, output } = session;
  if (flow.inFlight === 0 || !output.mayWait || output.length === 0 || output.length > MAX_WAITING_BYTES) return false;
  return session.unanswered > 0 && session.isBatchable && !session.schedule.isStalled;
}
