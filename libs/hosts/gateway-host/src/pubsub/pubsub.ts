/**
 * The pub/sub state of a gateway. A message is delivered to local subscribers immediately, and to other gateways over
 * the bus in one batch per turn. Messages are not stored.
 */
import type { SubscriptionKind } from '#libs/commands';
import { BOUNDS, ByteWriter, DecodeError, latin1Bytes, latin1Text } from '#libs/foundation/kernel';
import { drawIncarnation } from '#libs/hosts/cluster-member';
import type { Bus, BusMessage, Rng, Timers } from '#libs/foundation/ports';
import { globMatch } from '#libs/protocol/resp';
import {
  beginPublicationsFrame,
  finishPublicationsFrame,
  FRAME_TYPES,
  PublicationBatch,
  PublicationsReader,
  readFrameType,
  type Subjects,
} from '#libs/protocol/wire';
import type { GatewaySession } from '../sessions/gateway-session.js';
import type { GatewayOptions } from '../context/options.js';
import type { Turn } from '../context/turn.js';
import { BusInterest } from './bus-interest.js';
import { shardGroupOf, subjectsFor } from './channel-subjects.js';
import { ListenerIndex } from './listener-index.js';
import { MessageWriter, type Publication } from './message-writer.js';
import { SessionSubscriptions } from '../sessions/session-subscriptions.js';

/** The approximate memory of a subscription, excluding its name. */
const SUBSCRIPTION_BYTES = 200;

export interface PubSubParts {
  readonly data: Bus;
  readonly timers: Timers;
  readonly rng: Rng;
  readonly subjects: Subjects;
  readonly turn: Turn;
  /** In standalone mode there are no other gateways to publish to. */
  readonly mode: GatewayOptions['mode'];
  /** While this returns true, no message is exchanged over the bus. See {@link ClusterMember.isAstray}. */
  isAstray(): boolean;
  /** Runs an action that decodes a message, which may be malformed. */
  guard(action: () => void): void;
}

export class PubSub {
  readonly listeners: Readonly<Record<SubscriptionKind, ListenerIndex>> = {
    channels: new ListenerIndex(),
    patterns: new ListenerIndex(),
    shardChannels: new ListenerIndex(),
  };
  /** The number of messages written to clients. */
  delivered = 0;
  private readonly globs = new Map<string, Uint8Array>();
  private readonly interest: BusInterest;
  /** The outgoing batches, by subject. */
  private readonly batches = new Map<string, PublicationBatch>();
  private readonly reader = new PublicationsReader();
  private readonly writer = new MessageWriter();
  private readonly maxFrameBytes: number;
  private subscriptionBytes = 0;
  private incarnation: number | undefined;

  constructor(private readonly parts: PubSubParts) {
    const { data, timers, guard } = parts;
    this.maxFrameBytes = Math.min(data.maxPayloadBytes, BOUNDS.maxFrameBytes);
    const greet = (subject: string): boolean => data.publish(subject, emptyFrame(this.self));
    this.interest = new BusInterest(data, timers, greet, (message) => guard(() => this.receive(message)));
  }

  /** Identifies this gateway's own messages. It is drawn on first use, because most gateways have no subscribers. */
  private get self(): number {
    return (this.incarnation ??= drawIncarnation(this.parts.rng));
  }

  /** The number of messages that the bus rejected. Subscribers on other gateways missed them. */
  get dropped(): number {
    let dropped = 0;
    for (const batch of this.batches.values()) dropped += batch.dropped;
    return dropped;
  }

  /** The maximum combined length of a channel name and its message. */
  get maxPublicationBytes(): number {
    return PublicationBatch.maxBytes(this.maxFrameBytes);
  }

  refusal(session: GatewaySession, kind: SubscriptionKind, names: readonly string[]): string | undefined {
    const maxBytes = kind === 'patterns' ? BOUNDS.maxChannelPatternBytes : BOUNDS.maxChannelBytes;
    const what = kind === 'patterns' ? 'pattern' : 'channel';
    let bytes = 0;
    let unknown = 0;
    for (const name of names) {
      if (name.length > maxBytes) return `ERR ${what} exceeds ${maxBytes} bytes`;
      bytes += name.length + SUBSCRIPTION_BYTES;
      if (this.listeners[kind].listenersOf(name) === undefined) unknown++;
    }
    if ((session.subscriptions?.count ?? 0) + names.length > BOUNDS.maxClientSubscriptions) {
      return `ERR a client may listen to ${BOUNDS.maxClientSubscriptions} channels and patterns`;
    }
    if (kind === 'patterns' && this.listeners.patterns.size + unknown > BOUNDS.maxChannelPatterns) {
      return `ERR clients of a gateway may listen to ${BOUNDS.maxChannelPatterns} different patterns`;
    }
    const isFull = this.subscriptionBytes + bytes > BOUNDS.maxSubscriptionBytes;
    return isFull ? 'ERR the subscriptions of all clients take too much memory' : undefined;
  }

  subscribe(session: GatewaySession, kind: SubscriptionKind, name: string): void {
    const subscriptions = (session.subscriptions ??= new SessionSubscriptions());
    if (subscriptions[kind].has(name)) return;
    subscriptions[kind].add(name);
    this.subscriptionBytes += name.length + SUBSCRIPTION_BYTES;
    if (!this.listeners[kind].add(name, session)) return;
    if (kind === 'patterns') this.globs.set(name, latin1Bytes(name));
    for (const subject of subjectsFor(kind, name, this.parts.subjects)) this.interest.add(subject);
  }

  unsubscribe(session: GatewaySession, kind: SubscriptionKind, name: string): void {
    const { subscriptions } = session;
    if (subscriptions === undefined || !subscriptions[kind].delete(name)) return;
    if (subscriptions.count === 0) session.subscriptions = undefined;
    this.subscriptionBytes -= name.length + SUBSCRIPTION_BYTES;
    if (!this.listeners[kind].remove(name, session)) return;
    this.globs.delete(name);
    for (const subject of subjectsFor(kind, name, this.parts.subjects)) this.interest.remove(subject);
  }

  /** Removes all subscriptions of a client that has disconnected or sent RESET. */
  unsubscribeAll(session: GatewaySession): void {
    const { subscriptions } = session;
    if (subscriptions !== undefined)
      for (const [kind, name] of subscriptions.all()) this.unsubscribe(session, kind, name);
  }

  /** Calls back once the bus has confirmed all subscriptions, immediately if it already has. */
  whenListening(action: () => void): void {
    this.interest.whenConfirmed(action);
  }

  /** Publishes a message. Returns the number of receivers on this gateway. */
  publish(kind: 'channels' | 'shardChannels', publication: Publication): number {
    const receivers = this.deliver(kind, publication);
    if (this.parts.mode === 'standalone' || this.parts.isAstray()) return receivers;
    const { buffer, channelOffset, channelLength, messageOffset, messageLength } = publication;
    const { publications, shardPublications } = this.parts.subjects;
    const isShard = kind === 'shardChannels';
    const subject = isShard ? shardPublications(shardGroupOf(buffer, channelOffset, channelLength)) : publications;
    const frame = this.batchFor(subject).add(channelLength, messageLength);
    frame.bytes(buffer, channelOffset, channelLength);
    frame.bytes(buffer, messageOffset, messageLength);
    this.parts.turn.open();
    return receivers;
  }

  /** Sends the messages that were published during this turn. */
  flush(): void {
    for (const batch of this.batches.values()) batch.flush();
  }

  private batchFor(subject: string): PublicationBatch {
    const known = this.batches.get(subject);
    if (known !== undefined) return known;
    const { data } = this.parts;
    const batch = new PublicationBatch(this.self, this.maxFrameBytes, (frame) => data.publish(subject, frame));
    this.batches.set(subject, batch);
    return batch;
  }

  private receive({ subject, payload }: BusMessage): void {
    if (readFrameType(payload) !== FRAME_TYPES.PUBLICATIONS) return;
    const { reader, parts } = this;
    reader.open(payload);
    // Local subscribers have already received this gateway's own messages.
    if (reader.incarnation === this.self || parts.isAstray()) return;
    const isOfAll = subject === parts.subjects.publications || subject === parts.subjects.keyspaceEvents;
    while (reader.advance()) {
      if (reader.channelLength > BOUNDS.maxChannelBytes) throw new DecodeError('channel is too long');
      this.deliver(isOfAll ? 'channels' : 'shardChannels', reader);
    }
  }

  private deliver(kind: 'channels' | 'shardChannels', publication: Publication): number {
    const { writer, listeners, globs } = this;
    const { buffer, channelOffset, channelLength } = publication;
    let receivers = 0;
    if (listeners[kind].size > 0) {
      const named = listeners[kind].listenersOf(latin1Text(buffer, channelOffset, channelLength));
      writer.begin(publication, kind === 'channels' ? 'message' : 'smessage');
      if (named !== undefined) receivers += this.push(named);
    }
    if (kind === 'shardChannels') return receivers;
    for (const [pattern, glob] of globs) {
      if (!globMatch(glob, buffer, channelOffset, channelLength)) continue;
      writer.begin(publication, 'pmessage', pattern);
      receivers += this.push(listeners.patterns.listenersOf(pattern) ?? []);
    }
    return receivers;
  }

  private push(listeners: Iterable<GatewaySession>): number {
    let count = 0;
    for (const session of listeners) {
      const { buffer, length } = this.writer.encoded(session.protocol);
      session.push(buffer, length);
      count++;
    }
    this.delivered += count;
    return count;
  }
}

function emptyFrame(incarnation: number): Uint8Array {
  const writer = new ByteWriter();
  beginPublicationsFrame(writer, incarnation);
  return finishPublicationsFrame(writer);
}
