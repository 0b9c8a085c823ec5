/** Asks whether members are alive: directly by pings, and through peers by probes. */
import {
  decodePingReply,
  decodeProbeReply,
  encodePingRequest,
  encodeProbeRequest,
  type PingReply,
  type ProbeReply,
  type ProbeRequest,
} from '#libs/control/cluster';
import { DecodeError } from '#libs/foundation/kernel';
import type { Bus, RequestOutcome } from '#libs/foundation/ports';
import { subjectsOf, type Subjects } from '#libs/protocol/wire';

export class Prober {
  private readonly subjects: Subjects;

  constructor(
    private readonly bus: Bus,
    cluster: string,
  ) {
    this.subjects = subjectsOf(cluster);
  }

  /** Pings a member's process; `onEnd` is called once, with false where it has not answered in time. */
  ping(request: ProbeRequest, onEnd: (heard: boolean) => void): void {
    this.greet(request, (reply) => onEnd(reply !== undefined));
  }

  /** The same, with what it has answered. */
  greet({ target, incarnation, timeoutMs }: ProbeRequest, onEnd: (reply: PingReply | undefined) => void): void {
    const request = encodePingRequest({ incarnation });
    this.bus.request(this.subjects.ping(target), request, timeoutMs, (outcome) => {
      const reply = decoded(outcome, decodePingReply);
      onEnd(reply?.incarnation === incarnation ? reply : undefined);
    });
  }

  /**
   * Looks for a process: `gone` where nobody listens under its node id, `unknown` where somebody does, and it has not answered in time. Members
   * listen once they are counted, so a process that wants the id of another one is not taken for that.
   */
  seek({ target, incarnation, timeoutMs }: ProbeRequest, onEnd: (found: 'alive' | 'gone' | 'unknown') => void): void {
    this.bus.request(this.subjects.ping(target), encodePingRequest({ incarnation }), timeoutMs, (outcome) => {
      if (decoded(outcome, decodePingReply)?.incarnation === incarnation) return onEnd('alive');
      onEnd(!outcome.ok && outcome.reason === 'no-responders' ? 'gone' : 'unknown');
    });
  }

  /**
   * Has `peer` ping the target; `onEnd` is called once, with nothing where the peer has not answered by `deadlineMs`
   * from now, which leaves time for the ways to and from the peer.
   */
  probe(peer: string, probe: ProbeRequest, deadlineMs: number, onEnd: (reply: ProbeReply | undefined) => void): void {
    this.bus.request(this.subjects.probe(peer), encodeProbeRequest(probe), deadlineMs, (outcome) =>
      onEnd(decoded(outcome, decodeProbeReply)),
    );
  }
}

function decoded<T>(outcome: RequestOutcome, decode: (bytes: Uint8Array) => T): T | undefined {
  if (!outcome.ok) return undefined;
  try {
    return decode(outcome.message.payload);
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    return undefined;
  }
}
