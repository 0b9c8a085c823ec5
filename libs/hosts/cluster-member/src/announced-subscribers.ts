/**
 * The subscriber counts that gateways have announced to this member. Gateways use them for PUBLISH and PUBSUB, and
 * storage nodes for the same commands in scripts. See docs/internals/bus.md.
 */
import { isReachable, type RoutingTable } from '#libs/control/cluster';
import { BOUNDS, DecodeError } from '#libs/foundation/kernel';
import { asLongWork, type Bus, type BusMessage, type Clock, type LongWork, NO_LONG_WORK } from '#libs/foundation/ports';
import { decodeSubscribers, encodeSubscribersAck, type SubscriberAnnouncement } from '#libs/protocol/wire';
import type { DeadlineExtensions } from './deadline-extensions.js';
import { SubscriberCounts } from './subscriber-counts.js';

/** Removes the counts of a silent gateway when no coordinator can mark it as down. */
const LEASE_MS = 10_000;
const MAX_GATEWAYS = 1_024;
/** A gateway's names can exceed its own bound for a moment, because additions may arrive before removals. */
const MAX_BYTES_PER_GATEWAY = 2 * BOUNDS.maxSubscriptionBytes;

interface Announcer {
  /** The latest frame, without its counts. */
  latest: SubscriberAnnouncement;
  heardAtMs: number;
  bytes: number;
  readonly counts: SubscriberCounts;
}

export interface AnnouncedSubscribersParts {
  readonly data: Bus;
  readonly clock: Clock;
  /** Removing a gateway's counts takes long if it has hundreds of thousands. */
  readonly work?: LongWork;
  routing(): RoutingTable | undefined;
}

export class AnnouncedSubscribers {
  /** The sum over all gateways that share their counts. */
  readonly shared = new SubscriberCounts();
  private readonly announcers = new Map<string, Announcer>();

  constructor(private readonly parts: AnnouncedSubscribersParts) {}

  /** Returns the subscribers that the clients of a gateway can see. */
  seenFrom(gatewayId: string): SubscriberCounts {
    const announcer = this.announcers.get(gatewayId);
    return announcer?.latest.isShared === false ? announcer.counts : this.shared;
  }

  /** The gateways that have announced their counts. */
  get gatewayIds(): Iterable<string> {
    return this.announcers.keys();
  }

  /** Returns the subscribers of one gateway, or undefined if it has announced none. */
  at(gatewayId: string): SubscriberCounts | undefined {
    return this.announcers.get(gatewayId)?.counts;
  }

  /** Handles a SUBSCRIBERS request. Throws DecodeError. */
  onMessage({ payload, replyTo }: BusMessage): void {
    const announcement = decodeSubscribers(payload);
    const routing = this.parts.routing();
    // Another cluster can have the same name and node ids. Its member answers instead.
    if (replyTo === undefined || announcement.clusterId !== routing?.table.clusterId) return;
    const isAccepted = !isGone(announcement, routing) && this.accept(announcement);
    this.parts.data.publish(replyTo, encodeSubscribersAck(isAccepted));
  }

  /** Call this periodically. Removes the counts of gateways that have failed, stopped or restarted. */
  sweep(nowMs: number, extensions: DeadlineExtensions): void {
    if (this.announcers.size === 0) return;
    const routing = this.parts.routing();
    for (const [gatewayId, { latest, heardAtMs }] of this.announcers) {
      const hasLapsed = nowMs - heardAtMs > LEASE_MS + extensions.extensionFor([gatewayId], nowMs);
      if (routing === undefined || isGone(latest, routing) || hasLapsed) this.remove(gatewayId);
    }
  }

  private accept(announcement: SubscriberAnnouncement): boolean {
    const { gatewayId, sequence } = announcement;
    const announcer = sequence === 0 ? this.begin(announcement) : this.announcers.get(gatewayId);
    if (announcer === undefined || !continues(announcer.latest, announcement)) return false;
    announcer.latest = { ...announcement, counts: [] };
    announcer.heardAtMs = this.parts.clock.monotonicMs();
    this.apply(announcer, announcement);
    if (announcer.bytes <= MAX_BYTES_PER_GATEWAY) return true;
    this.remove(gatewayId);
    throw new DecodeError('a gateway has announced too many subscribed names');
  }

  private begin(announcement: SubscriberAnnouncement): Announcer | undefined {
    this.remove(announcement.gatewayId);
    if (this.announcers.size >= MAX_GATEWAYS) return undefined;
    const announcer = { latest: announcement, heardAtMs: 0, bytes: 0, counts: new SubscriberCounts() };
    this.announcers.set(announcement.gatewayId, announcer);
    return announcer;
  }

  private apply(announcer: Announcer, { counts, isShared }: SubscriberAnnouncement): void {
    for (const { kind, name, count } of counts) {
      const before = announcer.counts.of(kind).get(name) ?? 0;
      announcer.bytes += (Math.sign(count) - Math.sign(before)) * (name.length + BOUNDS.subscriptionOverheadBytes);
      announcer.counts.add(kind, name, count - before);
      if (isShared) this.shared.add(kind, name, count - before);
    }
  }

  /** Forgets a gateway's counts. Its next frame is refused, so it announces them again. */
  remove(gatewayId: string): void {
    const announcer = this.announcers.get(gatewayId);
    const { work = NO_LONG_WORK } = this.parts;
    if (announcer?.latest.isShared === true) asLongWork(work, 'expiry', () => this.shared.subtract(announcer.counts));
    this.announcers.delete(gatewayId);
  }
}

/** Whether a frame is the next one of the stream, or repeats the latest. Applying a frame twice has no further effect. */
function continues(latest: SubscriberAnnouncement, next: SubscriberAnnouncement): boolean {
  if (latest.incarnation !== next.incarnation || latest.stream !== next.stream) return false;
  return latest.isShared === next.isShared && [0, 1].includes(next.sequence - latest.sequence);
}

/** A table that is older than the sender's may not list the sender yet, so it proves nothing. */
function isGone(announcement: SubscriberAnnouncement, routing: RoutingTable): boolean {
  if (announcement.clusterId !== routing.table.clusterId) return true;
  if (routing.tableVersion < announcement.tableVersion) return false;
  const node = routing.nodes[routing.nodeIndexOf(announcement.gatewayId)];
  return node?.incarnation !== announcement.incarnation || !isReachable(node.status);
}
