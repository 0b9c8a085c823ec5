/** Fetches the retained cluster events from a coordinator. The request is read-only and is not retried. */
import { decodeEventsReply, encodeEventsRequest, type EventsRequest } from '#libs/control/cluster';
import type { EventsOutcome } from '#libs/commands';
import { DecodeError } from '#libs/foundation/kernel';
import type { Bus, RequestOutcome } from '#libs/foundation/ports';

/** The limit on requests in progress at one gateway. Further requests are refused. */
export const MAX_PENDING_HISTORIES = 16;

export class ClusterHistory {
  private pending = 0;

  constructor(
    private readonly bus: Bus,
    private readonly subject: string,
    /** The timeout can change at run time. */
    private readonly timing: { readonly requestTimeoutMs: number },
    private readonly clusterId: () => string,
  ) {}

  get count(): number {
    return this.pending;
  }

  /** Calls back once, at the latest at the request deadline. */
  request(request: EventsRequest, onOutcome: (outcome: EventsOutcome) => void): void {
    if (this.pending >= MAX_PENDING_HISTORIES) {
      const reason = `${MAX_PENDING_HISTORIES} requests for events are under way at this gateway already`;
      return onOutcome({ ok: false, reason });
    }
    this.pending++;
    const bytes = encodeEventsRequest({ ...request, clusterId: this.clusterId() });
    this.bus.request(this.subject, bytes, this.timing.requestTimeoutMs, (outcome) => {
      this.pending--;
      onOutcome(read(outcome));
    });
  }
}

function read(outcome: RequestOutcome): EventsOutcome {
  if (!outcome.ok) {
    const isSilent = outcome.reason === 'timeout';
    const reason = isSilent
      ? 'no coordinator has answered in time; after a start they know of events once they have a quorum'
      : 'no coordinator is reachable';
    return { ok: false, reason: `${reason}; ask again` };
  }
  try {
    return { ok: true, ...decodeEventsReply(outcome.message.payload) };
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    return { ok: false, reason: `a coordinator’s answer cannot be read: ${error.message}` };
  }
}
