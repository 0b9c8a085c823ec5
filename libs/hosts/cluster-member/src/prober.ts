/** Checks whether members are alive, directly with pings or indirectly with probes through a peer. */
import {
  decodePingReply,
  decodeProbeReply,
  encodePingRequest,
  encodeProbeRequest,
  type Ping,
  type PingReply,
  type ProbeReply,
  type ProbeRequest,
} from '#libs/control/cluster';
import { unlessMalformed } from '#libs/foundation/kernel';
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

  /** Pings a member's process. Calls `onEnd` once, with false if it did not reply in time. */
  ping(request: ProbeRequest, onEnd: (hasReplied: boolean) => void): void {
    this.greet(request, (reply) => onEnd(reply !== undefined));
  }

  /** Like {@link ping}, but passes the reply, or undefined if there was none. */
  greet(
    { target, incarnation, lagOf, timeoutMs }: ProbeRequest & Ping,
    onEnd: (reply: PingReply | undefined) => void,
  ): void {
    const request = encodePingRequest({ incarnation, lagOf });
    this.bus.request(this.subjects.ping(target), request, timeoutMs, (outcome) => {
      const reply = decoded(outcome, decodePingReply);
      onEnd(reply?.incarnation === incarnation ? reply : undefined);
    });
  }

  /**
   * Checks whether a process exists. `gone` means that nothing subscribes under its node id. `unknown` means that it
   * did not reply in time. Members subscribe only once the table lists them, so a process that is waiting for the id is
   * not mistaken for its holder.
   */
  seek({ target, incarnation, timeoutMs }: ProbeRequest, onEnd: (found: 'alive' | 'gone' | 'unknown') => void): void {
    this.bus.request(this.subjects.ping(target), encodePingRequest({ incarnation }), timeoutMs, (outcome) => {
      if (decoded(outcome, decodePingReply)?.incarnation === incarnation) return onEnd('alive');
      onEnd(!outcome.ok && outcome.reason === 'no-responders' ? 'gone' : 'unknown');
    });
  }

  /**
   * Asks `peer` to ping the target. Calls `onEnd` once, with undefined if the peer does not reply within `deadlineMs`.
   * That time must cover the ping and the round trip to the peer.
   */
  probe(peer: string, probe: ProbeRequest, deadlineMs: number, onEnd: (reply: ProbeReply | undefined) => void): void {
    this.bus.request(this.subjects.probe(peer), encodeProbeRequest(probe), deadlineMs, (outcome) =>
      onEnd(decoded(outcome, decodeProbeReply)),
    );
  }
}

function decoded<T>(outcome: RequestOutcome, decode: (bytes: Uint8Array) => T): T | undefined {
  return outcome.ok ? unlessMalformed(() => decode(outcome.message.payload)) : undefined;
}
