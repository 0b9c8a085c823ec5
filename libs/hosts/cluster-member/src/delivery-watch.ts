/**
 * Finds the gateways that may have missed Pub/Sub messages of this member, and notifies them, so that they disconnect their
 * subscribers. Messages are not acknowledged, so an empty request follows them on the same connection. The bus keeps the
 * order, so a request that fails or is overtaken shows a loss, and one that is only late does not. See docs/internals/bus.md.
 */
import type { RoutingTable } from '#libs/control/cluster';
import { NO_BYTES } from '#libs/foundation/kernel';
import type { Bus } from '#libs/foundation/ports';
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
}

export interface DeliveryWatchParts {
  readonly nodeId: string;
  readonly data: Bus;
  readonly subjects: Subjects;
  readonly subscribers: Pick<AnnouncedSubscribers, 'remove'>;
  routing(): RoutingTable | undefined;
}

export class DeliveryWatch {
  /** The other gateways of the followed table. */
  private receivers: readonly Receiver[] = [];
  private followed: RoutingTable | undefined;
  private sends = 0;
  /** Every check names this process, so that the gateways notice its crash. */
  private ownHeaders: Readonly<Record<string, string>> | undefined;

  constructor(
    private readonly kind: MissedKind,
    private readonly parts: DeliveryWatchParts,
  ) {}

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
    if (this.followed === undefined || this.parts.data.status !== 'connected') return;
    this.followTable();
    for (const each of this.receivers)
      if (nowMs >= each.dueMs && (each.hasMissed || this.isUnconfirmed(each))) this.check(each, nowMs);
  }

  private isUnconfirmed({ checkedSends, issued, settled }: Receiver): boolean {
    return checkedSends < this.sends || settled < issued;
  }

  private check(receiver: Receiver, nowMs: number): void {
    const { data, subjects, subscribers } = this.parts;
    const { nodeId, incarnation } = receiver;
    const headers = { ...this.ownHeaders, ...(receiver.hasMissed && lossHeaders(this.kind, incarnation)) };
    const number = ++receiver.issued;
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
      .map(({ nodeId, incarnation }) => {
        const receiver = known.get(nodeId);
        if (receiver?.incarnation === incarnation) return receiver;
        return { nodeId, incarnation, checkedSends: this.sends, issued: 0, settled: 0, hasMissed: false, dueMs: 0 };
      });
  }
}
