/**
 * Keeps one other member informed of this gateway's subscriber counts. A stream first lists all names, and then those
 * whose counts have changed. One frame is in flight at a time, so changes are merged while the receiver is slow.
 */
import type { SubscriptionKind } from '#libs/commands';
import type { RequestOutcome } from '#libs/foundation/ports';
import {
  decodeSubscribersAck,
  encodeSubscribers,
  SUBSCRIBER_COUNT_BYTES,
  SUBSCRIPTION_KINDS,
  type SubscriberAnnouncement,
  type SubscriberCount,
} from '#libs/protocol/wire';
import type { GatewayBase } from '../context/gateway-base.js';
import { type Listeners, nameCount } from './listener-index.js';

/** A frame takes no further count at this size. With the longest name, it still fits the smallest bus message. */
const FRAME_BYTES = 48 * 1024;
const ACK_TIMEOUT_MS = 500;
/** The delay before a failed frame is repeated. */
const RETRY_MS = 250;
/** An empty frame at this interval renews the receiver's lease, and reveals that the receiver has lost the counts. */
const RENEW_MS = 1_000;
/** A stream begins again if its unsent changes exceed the number of subscribed names by this many. */
const MAX_EXCESS_CHANGES = 10_000;

export type AnnouncementHeader = Omit<SubscriberAnnouncement, 'stream' | 'sequence' | 'counts'>;

export interface AnnouncementStreamParts extends GatewayBase {
  readonly subject: string;
  readonly listeners: Listeners;
  header(): AnnouncementHeader;
  nextStreamId(): number;
  /** The number of changes to the gateway's subscriptions so far. */
  version(): number;
  /** Called when {@link AnnouncementStream.isBehind} may have changed. */
  onProgress(): void;
}

interface SentFrame {
  readonly bytes: Uint8Array;
  readonly sequence: number;
  /** The version that the receiver knows once it has applied this frame, or 0 if more frames are needed. */
  readonly version: number;
}

export class AnnouncementStream {
  private readonly changed: Readonly<Record<SubscriptionKind, Set<string>>> = {
    channels: new Set(),
    patterns: new Set(),
    shardChannels: new Set(),
  };
  /** The part of the initial list that has not been sent. It follows the live index. */
  private unlisted: Iterator<SubscriberCount> | undefined;
  private streamId = 0;
  private nextSequence = 0;
  private unconfirmed: SentFrame | undefined;
  private confirmedVersion = 0;
  private isInFlight = false;
  /** True from a failure until the receiver has caught up. */
  private isLate = false;
  private retryAtMs = 0;
  private renewAtMs = 0;
  private isClosed = false;

  constructor(private readonly parts: AnnouncementStreamParts) {}

  /** Whether the receiver has yet to confirm this version, and is expected to do so soon. */
  isBehind(version: number): boolean {
    return this.confirmedVersion < version && !this.isLate;
  }

  onChange(kind: SubscriptionKind, name: string): void {
    if (this.nextSequence === 0) return;
    this.changed[kind].add(name);
    if (this.changeCount > nameCount(this.parts.listeners) + MAX_EXCESS_CHANGES) this.restart();
  }

  /** Sends a frame if one is due. */
  step(nowMs: number): void {
    if (this.isInFlight || nowMs < this.retryAtMs) return;
    const { data, subject, listeners, version } = this.parts;
    const isRenewalDue = nowMs >= this.renewAtMs && nameCount(listeners) > 0;
    if (this.unconfirmed === undefined && this.confirmedVersion === version() && !isRenewalDue) return;
    const frame = (this.unconfirmed ??= this.nextFrame());
    this.isInFlight = true;
    this.renewAtMs = nowMs + RENEW_MS;
    data.request(subject, frame.bytes, ACK_TIMEOUT_MS, (outcome) => this.onOutcome(frame, outcome));
  }

  close(): void {
    this.isClosed = true;
  }

  private get changeCount(): number {
    const { channels, patterns, shardChannels } = this.changed;
    return channels.size + patterns.size + shardChannels.size;
  }

  private restart(): void {
    for (const kind of SUBSCRIPTION_KINDS) this.changed[kind].clear();
    this.unlisted = this.unconfirmed = undefined;
    this.nextSequence = this.confirmedVersion = 0;
  }

  private nextFrame(): SentFrame {
    const { parts } = this;
    const sequence = this.nextSequence++;
    if (sequence === 0) {
      this.streamId = parts.nextStreamId();
      this.unlisted = allCounts(parts.listeners);
    }
    const counts: SubscriberCount[] = [];
    let bytes = 0;
    for (const count of this.unsentCounts()) {
      counts.push(count);
      bytes += SUBSCRIBER_COUNT_BYTES + count.name.length;
      if (bytes >= FRAME_BYTES) break;
    }
    const announcement = { ...parts.header(), stream: this.streamId, sequence, counts };
    return { bytes: encodeSubscribers(announcement), sequence, version: bytes < FRAME_BYTES ? parts.version() : 0 };
  }

  /** Removes each count that it yields. */
  private *unsentCounts(): Generator<SubscriberCount> {
    for (const kind of SUBSCRIPTION_KINDS) {
      for (const name of this.changed[kind]) {
        this.changed[kind].delete(name);
        yield { kind, name, count: this.parts.listeners[kind].countOf(name) };
      }
    }
    while (this.unlisted !== undefined) {
      const next = this.unlisted.next();
      if (next.done === true) this.unlisted = undefined;
      else yield next.value;
    }
  }

  private onOutcome(frame: SentFrame, outcome: RequestOutcome): void {
    if (this.isClosed) return;
    const { clock, guard, onProgress } = this.parts;
    const nowMs = clock.monotonicMs();
    let isAccepted: boolean | undefined;
    if (outcome.ok) guard(() => (isAccepted = decodeSubscribersAck(outcome.message.payload)));
    this.isInFlight = false;
    if (isAccepted === undefined || (!isAccepted && frame.sequence === 0)) {
      this.isLate = true;
      this.retryAtMs = nowMs + RETRY_MS;
    }
    if (frame === this.unconfirmed && isAccepted === true) this.confirm(frame);
    else if (isAccepted === false) this.restart();
    this.step(nowMs);
    onProgress();
  }

  private confirm({ version }: SentFrame): void {
    this.unconfirmed = undefined;
    if (version === 0) return;
    this.confirmedVersion = version;
    this.isLate = false;
  }
}

function* allCounts(listeners: Listeners): Generator<SubscriberCount> {
  for (const kind of SUBSCRIPTION_KINDS) {
    for (const name of listeners[kind].names()) yield { kind, name, count: listeners[kind].countOf(name) };
  }
}
