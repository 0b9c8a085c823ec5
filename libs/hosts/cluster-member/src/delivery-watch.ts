/**
 * Finds the gateways that may have missed Pub/Sub messages of this member, and notifies them, so that they disconnect their
 * subscribers. Messages are not acknowledged, so an empty request follows them on the same connection. The bus keeps the
 * order, so a request that fails or is overtaken shows a loss, and one that is only late does not. The first request
 * introduces the member, so that a gateway also notices its crash. See docs/internals/bus.md.
 */
import { isReachable, type RoutingTable } from '#libs/control/cluster';
import { NO_BYTES } from '#libs/foundation/kernel';
import type { Bus, Clock } from '#libs/foundation/ports';
import { lossHeaders, type MissedKind, senderHeaders, type Subjects } from '#libs/protocol/wire';
import type { AnnouncedSubscribers } from './announced-subscribers.js';

/** Shorter than the second after which NATS restores a broken route, so that a check falls into the gap. */
const CHECK_INTERVAL_MS = 500;
/** Longer than a gateway may be busy. It also bounds the checks in flight. */
const CHECK_TIMEOUT_MS = 45_000;

interface Receiver {
  readonly nodeId: string;
  readonly incarnation: number;
  /** The number of sends that precede the latest check. */
  checkedSends: number;
  /** The numbers of the latest check, and of the latest one whose outcome is known. */
  issued: number;
  settled: number;
  /** True until the next check reports the loss. */
  hasMissed: boolean;
  dueMs: number;
  /** `over` once a check has ended or the next one is due. A gateway that does not answer is not awaited any longer. */
  introduction: 'none' | 'sent' | 'over';
}

export interface DeliveryWatchParts {
  readonly nodeId: string;
  readonly data: Bus;
  readonly clock: Clock;
  readonly subjects: Subjects;
  readonly subscribers: Pick<AnnouncedSubscribers, 'remove'>;
  routing(): RoutingTable | undefined;
}

export class DeliveryWatch {
  /** Called when {@link introduce} is worth calling again. */
  onIntroduced: () => void = () => undefined;
  /** The other gateways of the followed table. */
  private receivers: readonly Receiver[] = [];
  private followed: RoutingTable | undefined;
  /** The reachable receivers whose introduction is not over. */
  private strangers: readonly Receiver[] = [];
  /** True from when {@link introduce} has returned false until {@link onIntroduced}. */
  private isAwaited = false;
  private sends = 0;
  /** Every check names this process, so that the gateways notice its crash. */
  private ownHeaders: Readonly<Record<string, string>> | undefined;

  constructor(
    private readonly kind: MissedKind,
    private readonly parts: DeliveryWatchParts,
  ) {}

  /**
   * Introduces this process to the gateways that do not know it as a sender. Until this returns true, they would not notice
   * its crash, so no message may be acknowledged or committed.
   */
  introduce(): boolean {
    this.followTable();
    if (this.strangers.length === 0) return true;
    for (const each of this.strangers)
      if (each.introduction === 'none') this.check(each, this.parts.clock.monotonicMs());
    this.isAwaited = true;
    return false;
  }

  /** Call this when messages have been passed to the bus. */
  onSent(): void {
    this.followTable();
    this.sends++;
  }

  /** Call this when messages have been dropped, for one gateway or for all. */
  onLost(gatewayId?: string): void {
    this.followTable();
    for (const each of this.receivers) if ((gatewayId ?? each.nodeId) === each.nodeId) each.hasMissed = true;
  }

  /** Everything that is unconfirmed may have been lost with the old connection. */
  onReconnect(): void {
    for (const each of this.receivers) {
      each.hasMissed ||= this.isUnconfirmed(each);
      each.settled = each.issued;
      each.dueMs = 0;
    }
  }

  /** Call this periodically. */
  sweep(nowMs: number): void {
    if (this.followed === undefined) return;
    this.followTable();
    for (const each of this.strangers)
      if (each.introduction === 'sent' && nowMs >= each.dueMs) this.endIntroduction(each);
    this.notify();
    if (this.parts.data.status !== 'connected') return;
    for (const each of this.receivers)
      if (nowMs >= each.dueMs && (each.hasMissed || this.isUnconfirmed(each))) this.check(each, nowMs);
  }

  private endIntroduction(receiver: Receiver): void {
    receiver.introduction = 'over';
    this.strangers = this.strangers.filter((each) => each !== receiver);
  }

  private notify(): void {
    if (!this.isAwaited || this.strangers.some(({ introduction }) => introduction === 'sent')) return;
    this.isAwaited = false;
    this.onIntroduced();
  }

  private isUnconfirmed({ checkedSends, issued, settled }: Receiver): boolean {
    return checkedSends < this.sends || settled < issued;
  }

  private check(receiver: Receiver, nowMs: number): void {
    const { data, subjects, subscribers } = this.parts;
    const { nodeId, incarnation } = receiver;
    const headers = { ...this.ownHeaders, ...(receiver.hasMissed && lossHeaders(this.kind, incarnation)) };
    const number = ++receiver.issued;
    if (receiver.introduction === 'none') receiver.introduction = 'sent';
    receiver.hasMissed = false;
    receiver.checkedSends = this.sends;
    receiver.dueMs = nowMs + CHECK_INTERVAL_MS;
    data.request(
      subjects.relayedMessages(nodeId),
      NO_BYTES,
      CHECK_TIMEOUT_MS,
      (outcome) => {
        if (number <= receiver.settled || !this.receivers.includes(receiver)) return;
        receiver.hasMissed ||= !outcome.ok || number > receiver.settled + 1;
        receiver.settled = number;
        // PUBLISH must not count subscribers that it cannot reach. Their gateway announces them again.
        if (!outcome.ok && outcome.reason === 'no-responders') subscribers.remove(nodeId);
        this.endIntroduction(receiver);
        this.notify();
      },
      headers,
    );
  }

  private followTable(): void {
    const routing = this.parts.routing();
    if (routing === undefined || routing === this.followed) return;
    this.followed = routing;
    const self = routing.nodes.find(({ nodeId }) => nodeId === this.parts.nodeId);
    this.ownHeaders = self && senderHeaders(this.kind, self.incarnation);
    const known = new Map(this.receivers.map((each) => [each.nodeId, each]));
    this.receivers = routing.nodes
      .filter(({ role, status, nodeId }) => role === 'gateway' && status !== 'left' && nodeId !== this.parts.nodeId)
      .map(({ nodeId, incarnation }): Receiver => {
        const receiver = known.get(nodeId);
        if (receiver?.incarnation === incarnation) return receiver;
        const checks = { checkedSends: this.sends, issued: 0, settled: 0, hasMissed: false, dueMs: 0 };
        return { nodeId, incarnation, ...checks, introduction: 'none' };
      });
    this.strangers = this.receivers.filter(
      ({ nodeId, introduction }) =>
        introduction !== 'over' && isReachable(routing.nodes[routing.nodeIndexOf(nodeId)].status),
    );
  }
}
