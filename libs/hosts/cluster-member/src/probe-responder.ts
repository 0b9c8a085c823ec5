/** Replies to pings, and pings other members on request (SWIM's indirect probes). Every member runs one. */
import {
  decodePingRequest,
  decodeProbeRequest,
  encodePingReply,
  encodeProbeReply,
  type NodeLag,
} from '#libs/control/cluster';
import { unlessMalformed } from '#libs/foundation/kernel';
import type { Bus, BusSubscription, Clock } from '#libs/foundation/ports';
import { subjectsOf } from '#libs/protocol/wire';
import { CLUSTER_MEMBER_BOUNDS } from './bounds.js';
import { Prober } from './prober.js';

/** The identity of the process that replies to pings. */
export interface ProbedSelf {
  readonly cluster: string;
  readonly nodeId: string;
  readonly incarnation: number;
  /** Only storage nodes provide it. See {@link PingReply.turnMs}. */
  turnMs?(): number;
  /** Only coordinators provide it. */
  lagOf?(nodeId: string): NodeLag;
}

export class ProbeResponder {
  /** Totals since the process started. `dropped` counts the probe requests beyond the concurrency limit. */
  readonly counters = { pings: 0, probes: 0, dropped: 0, malformed: 0 };
  private readonly prober: Prober;
  private subscriptions: BusSubscription[] = [];
  private activeProbes = 0;

  constructor(
    private readonly bus: Bus,
    private readonly clock: Clock,
    private readonly self: ProbedSelf,
  ) {
    this.prober = new Prober(bus, self.cluster);
  }

  start(): void {
    const { cluster, nodeId } = this.self;
    const subjects = subjectsOf(cluster);
    this.subscriptions = [
      this.serve(subjects.ping(nodeId), (payload, replyTo) => this.pong(payload, replyTo)),
      this.serve(subjects.probe(nodeId), (payload, replyTo) => this.probe(payload, replyTo)),
    ];
  }

  /** Stops replying, also to the probes in progress. */
  stop(): void {
    for (const subscription of this.subscriptions.splice(0)) subscription.unsubscribe();
  }

  /**
   * Ignores a ping for another incarnation, so that a restarted node does not make its previous process appear alive.
   */
  private pong(payload: Uint8Array, replyTo: string): void {
    const { incarnation, lagOf } = decodePingRequest(payload);
    if (incarnation !== this.self.incarnation) return;
    this.counters.pings++;
    const turnMs = this.self.turnMs?.() ?? 0;
    const lag = lagOf === undefined ? undefined : this.self.lagOf?.(lagOf);
    this.bus.publish(replyTo, encodePingReply({ incarnation, wallMs: Math.floor(this.clock.wallMs()), turnMs, lag }));
  }

  private probe(payload: Uint8Array, replyTo: string): void {
    const request = decodeProbeRequest(payload);
    if (this.activeProbes >= CLUSTER_MEMBER_BOUNDS.maxProbes) {
      this.counters.dropped++;
      return;
    }
    this.activeProbes++;
    this.counters.probes++;
    const startMs = this.clock.monotonicMs();
    this.prober.ping(request, (heard) => {
      this.activeProbes--;
      if (this.subscriptions.length === 0) return;
      this.bus.publish(replyTo, encodeProbeReply({ heard, millis: this.clock.monotonicMs() - startMs }));
    });
  }

  private serve(subject: string, answer: (payload: Uint8Array, replyTo: string) => void): BusSubscription {
    const onMalformed = (): void => void this.counters.malformed++;
    return this.bus.subscribe(subject, ({ payload, replyTo, noResponders }) => {
      if (replyTo !== undefined && !noResponders) unlessMalformed(() => answer(payload, replyTo), onMalformed);
    });
  }
}
