/**
 * The pub/sub state of a gateway. A message is delivered to local subscribers immediately, and to other gateways over
 * the bus in one batch per turn. Messages are not stored, so a subscriber that may have missed one is disconnected.
 */
import type { SubscriptionKind } from '#libs/commands';
import { BOUNDS, ByteWriter, DecodeError, errorText, latin1Text, NO_BYTES } from '#libs/foundation/kernel';
import { AnnouncedSubscribers, DeliveryWatch, drawIncarnation } from '#libs/hosts/cluster-member';
import {
  asLongWork,
  type BusMessage,
  type BusStatus,
  parseTraceparent,
  SPANS,
  startAsync,
} from '#libs/foundation/ports';
import { isReachable, limitingStore } from '#libs/control/cluster';
import { channelKindOf } from '#libs/hosts/script-host';
import {
  channelPrefixLength,
  channelPrefixOf,
  isPrivateChannel,
  matchingPatterns,
  RequestScanner,
} from '#libs/protocol/resp';
import {
  beginPublicationsFrame,
  decodeDelivery,
  decodePartAck,
  encodePartAck,
  finishPublicationsFrame,
  FRAME_TYPES,
  type MissedKind,
  PublicationBatch,
  PublicationsReader,
  readFrameType,
  reportedLoss,
  reportedSender,
} from '#libs/protocol/wire';
import type { GatewayBase } from '../context/gateway-base.js';
import type { GatewaySession } from '../sessions/gateway-session.js';
import type { ClusterPort } from '../cluster-port/cluster-port.js';
import type { LocalTraces } from '../tracing/local-traces.js';
import { isAffected } from './affected-subscribers.js';
import { BusInterest } from './bus-interest.js';
import { shardGroupOf, subjectsFor } from './channel-subjects.js';
import { crossingOf } from './invalidation-channels.js';
import { isNotificationFor, mayReceive, notificationOf, renamed } from './key-notifications.js';
import { KnownSenders } from './known-senders.js';
import { createListeners } from './listener-index.js';
import { MessageOrder } from './message-order.js';
import { MessageWriter, type Publication, publicationOf } from './message-writer.js';
import { MovedChannels } from './moved-channels.js';
import { PublicationAssemblies } from './publication-assemblies.js';
import { FRAME_OVERHEAD_BYTES, PublicationSender } from './publication-sender.js';
import { SubscriberAnnouncer } from './subscriber-announcer.js';
import { SubscriberView } from './subscriber-view.js';
import { Subscribed, subscriptionRefusal } from './subscription-limits.js';
import { SessionSubscriptions } from '../sessions/session-subscriptions.js';

export interface PubSubParts extends GatewayBase {
  readonly localTraces: LocalTraces;
  /** A cluster port reports only its own subscribers, and only the keyspace events of its partitions. */
  readonly port?: ClusterPort | undefined;
  sessions(): Iterable<GatewaySession>;
  close(session: GatewaySession): void;
  hasOverflowed(session: GatewaySession): boolean;
}

const SKIPPED_PATTERNS =
  'a channel was too costly to compare with their patterns; use shorter channels, or fewer patterns with text after a *';

/** Whether a subscriber receives a message, through this pattern if it has one. */
type Admits = (session: GatewaySession, pattern: string | undefined) => boolean;

export class PubSub {
  readonly listeners = createListeners();
  readonly announcer: SubscriberAnnouncer;
  /** The counts of the other gateways. */
  readonly announced: AnnouncedSubscribers;
  readonly view: SubscriberView;
  readonly order: MessageOrder;
  private readonly watch: DeliveryWatch;
  private readonly knownSenders = new KnownSenders();
  /** The number of messages written to clients. */
  delivered = 0;
  /** By node, the version of the last table in which it was down. What it has sent under that table or an earlier one is stale. */
  private readonly downUntil = new Map<string, number>();
  private readonly subscribed = new Subscribed(this.listeners.patterns);
  private readonly globs = this.subscribed.globs;
  /** By store, for as long as its confined users have subscriptions. */
  private readonly shares = new Map<string, Subscribed>();
  /** The subscribers whose patterns were skipped in this turn. They are closed at its end, when none is running a command. */
  private readonly skipped: GatewaySession[] = [];
  private readonly moved = new MovedChannels(this.listeners.shardChannels, (session, channel) =>
    this.unsubscribe(session, 'shardChannels', channel),
  );
  private readonly interest: BusInterest;
  /** By subject. */
  private readonly senders = new Map<string, PublicationSender>();
  private readonly senderIds = new Set<number>();
  private readonly assemblies: PublicationAssemblies;
  private readonly reader = new PublicationsReader();
  private readonly scanner = new RequestScanner();
  private readonly writer = new MessageWriter();
  private readonly maxFrameBytes: number;
  private privateSubscriptions = 0;
  private incarnation: number | undefined;

  constructor(private readonly parts: PubSubParts) {
    const { data, timers, guard } = parts;
    this.announcer = new SubscriberAnnouncer(parts, this.listeners);
    this.announced = new AnnouncedSubscribers({ ...parts, work: parts.member.work });
    this.watch = new DeliveryWatch('messages', { ...parts, nodeId: parts.options.nodeId, subscribers: this.announced });
    this.order = new MessageOrder({ ...parts, watch: this.watch, whenSent: (done) => this.whenAllSent(done) });
    this.view = new SubscriberView(
      this.listeners,
      this.announced,
      () => parts.port === undefined && parts.hasClusterScope(),
    );
    this.maxFrameBytes = Math.min(data.maxPayloadBytes, BOUNDS.maxFrameBytes);
    const maxAssembledBytes = parts.options.maxValueBytes + BOUNDS.maxChannelBytes + FRAME_OVERHEAD_BYTES;
    this.assemblies = new PublicationAssemblies(timers, maxAssembledBytes);
    this.assemblies.onOverflow = () => this.closeSubscribers('messages');
    const sendProbe = (subject: string): boolean => data.publish(subject, emptyFrame(this.self));
    this.interest = new BusInterest(data, timers, sendProbe, (message) => guard(() => this.receive(message)));
  }

  /** Identifies this gateway's own messages. It is drawn on first use, because most gateways have no subscribers. */
  private get self(): number {
    return (this.incarnation ??= drawIncarnation(this.parts.rng));
  }

  /** The number of messages that were lost between this gateway and others. */
  get dropped(): number {
    let dropped = this.assemblies.discarded;
    for (const sender of this.senders.values()) dropped += sender.dropped;
    return dropped;
  }

  /** Returns whether a message goes to other gateways in parts. */
  needsParts({ channelLength, messageLength }: Publication): boolean {
    return channelLength + messageLength > PublicationBatch.maxBytes(this.maxFrameBytes) && this.isShared;
  }

  /** Returns the error for a message that cannot be published now. */
  publishRefusal(publication: Publication): string | undefined {
    if (this.parts.data.status !== 'connected' && this.isShared) return errorText('CLUSTER_DOWN');
    if (!this.needsParts(publication)) return undefined;
    if (this.parts.routing() === undefined) return errorText('CLUSTER_DOWN');
    let queuedBytes = 0;
    for (const sender of this.senders.values()) queuedBytes += sender.queuedBytes;
    const isFull = queuedBytes > 0 && queuedBytes + publication.messageLength > BOUNDS.maxLargePublicationBytes;
    return isFull ? errorText('BUSY') : undefined;
  }

  refusal(session: GatewaySession, kind: SubscriptionKind, names: readonly string[]): string | undefined {
    const store = session.subscriptions === undefined ? this.limitingStoreOf(session) : session.subscriptions.store;
    const own = store === undefined ? undefined : (this.shares.get(store) ?? new Subscribed());
    return subscriptionRefusal({ all: this.subscribed, own }, session, kind, names);
  }

  private limitingStoreOf({ ownStore }: GatewaySession): string | undefined {
    return limitingStore(ownStore, this.parts.routing()?.table);
  }

  private countInShare(
    session: GatewaySession,
    store: string,
    kind: SubscriptionKind,
    name: string,
    change: 1 | -1,
  ): void {
    const share = this.shares.get(store) ?? new Subscribed();
    share.count(name, change, kind === 'patterns' && share.patterns[change > 0 ? 'add' : 'remove'](name, session));
    if (share.bytes > 0) this.shares.set(store, share);
    else this.shares.delete(store);
  }

  subscribe(session: GatewaySession, kind: SubscriptionKind, name: string): void {
    const subscriptions = (session.subscriptions ??= new SessionSubscriptions(
      session.permissions?.channelPrefix ?? '',
      this.limitingStoreOf(session),
    ));
    if (subscriptions[kind].has(name)) return;
    subscriptions[kind].add(name);
    const internal = subscriptions.prefix + name;
    if (subscriptions.store !== undefined) this.countInShare(session, subscriptions.store, kind, internal, 1);
    if (subscriptions.prefix !== '') this.privateSubscriptions++;
    const isFirst = this.listeners[kind].add(internal, session);
    this.subscribed.count(internal, 1, isFirst && kind === 'patterns');
    this.announcer.onChange(kind, internal);
    if (!isFirst) return;
    for (const subject of subjectsFor(kind, name, this.parts.subjects)) this.interest.add(subject);
  }

  unsubscribe(session: GatewaySession, kind: SubscriptionKind, name: string): void {
    const { subscriptions } = session;
    if (subscriptions === undefined || !subscriptions[kind].delete(name)) return;
    if (subscriptions.count === 0) session.subscriptions = undefined;
    const internal = subscriptions.prefix + name;
    if (subscriptions.store !== undefined) this.countInShare(session, subscriptions.store, kind, internal, -1);
    if (subscriptions.prefix !== '') this.privateSubscriptions--;
    const isLast = this.listeners[kind].remove(internal, session);
    this.subscribed.count(internal, -1, isLast && kind === 'patterns');
    this.announcer.onChange(kind, internal);
    if (!isLast) return;
    for (const subject of subjectsFor(kind, name, this.parts.subjects)) this.interest.remove(subject);
  }

  /** Removes all subscriptions of a client that has disconnected or sent RESET. */
  unsubscribeAll(session: GatewaySession): void {
    const { subscriptions } = session;
    if (subscriptions === undefined) return;
    // Removing all subscriptions of a client can take long.
    asLongWork(this.parts.member.work, 'expiry', () => {
      for (const [kind, name] of subscriptions.all()) this.unsubscribe(session, kind, name);
    });
  }

  /** Calls back once the bus has confirmed all subscriptions and the other members count them, immediately if so. */
  whenListening(action: () => void): void {
    this.interest.whenConfirmed(() => this.announcer.whenAnnounced(action));
  }

  /** Publishes a message. Returns the number of receivers in the gateway's scope. */
  publish(kind: 'channels' | 'shardChannels', publication: Publication): number {
    const receivers = this.deliver(kind, publication);
    if (!this.isShared) return receivers;
    const { localTraces, ports, clock } = this.parts;
    const trace = localTraces.current?.context;
    this.senderOf(kind, publication).add(publication, trace && startAsync(ports.telemetry, trace, clock.monotonicMs()));
    this.parts.turn.open();
    const { buffer, channelOffset, channelLength } = publication;
    return receivers + this.remoteReceivers(kind, buffer, channelOffset, channelLength);
  }

  /** Publishes a message whose transaction has committed. It is too late for an error, so a refusal is a loss. */
  publishCommitted(kind: 'channels' | 'shardChannels', publication: Publication): void {
    if (this.publishRefusal(publication) === undefined) return void this.publish(kind, publication);
    this.deliver(kind, publication);
    this.watch.onLost();
  }

  /** Returns the number of subscriptions in the gateway's scope that a message to the channel would reach. */
  receivers(kind: 'channels' | 'shardChannels', channel: Uint8Array): number {
    const { listeners } = this;
    const remote = this.remoteReceivers(kind, channel, 0, channel.length);
    let local = listeners[kind].countOf(latin1Text(channel, 0, channel.length));
    if (kind === 'shardChannels') return local + remote;
    for (const pattern of this.patternsFor(channel, 0, channel.length)) local += listeners.patterns.countOf(pattern);
    return local + remote;
  }

  /** Calls back once a message that has just been published in parts has left this gateway. */
  whenSent(kind: 'channels' | 'shardChannels', publication: Publication, done: () => void): void {
    this.senderOf(kind, publication).whenSent(done);
  }

  /** Delivers the messages that a storage node relays, and acknowledges them. Throws DecodeError. */
  onRelayed({ payload, replyTo, headers }: BusMessage): void {
    if (replyTo === undefined || this.parts.member.isAwaitingOwnCluster) return;
    if (payload.length > 0) this.deliverRelayed(payload);
    const sender = headers && reportedSender(headers);
    if (sender !== undefined) this.knownSenders.add(sender);
    const missed = headers && reportedLoss(headers, this.parts.member.incarnation);
    if (missed !== undefined) this.closeSubscribers(missed);
    this.parts.data.publish(replyTo, NO_BYTES);
  }

  /** Clients that subscribe during an outage are closed at its end, because other gateways may have reconnected earlier. */
  onBusStatus(status: BusStatus): void {
    if (!this.isShared || status === 'closed') return;
    if (status === 'connected') this.watch.onReconnect();
    this.closeSubscribers('messages');
  }

  /** Sends the messages that were published during this turn, the receipts, and the changed subscriber counts. */
  flush(): void {
    if (this.skipped.length > 0) this.disconnect(this.skipped.splice(0), SKIPPED_PATTERNS);
    for (const sender of this.senders.values()) sender.flush();
    this.order.flush();
    this.announcer.flush();
  }

  onTable(): void {
    const { tableVersion = 0, nodes = [] } = this.parts.routing() ?? {};
    const { downUntil } = this;
    for (const nodeId of downUntil.keys()) if (!nodes.some((node) => node.nodeId === nodeId)) downUntil.delete(nodeId);
    for (const { nodeId, status } of nodes) if (!isReachable(status)) downUntil.set(nodeId, tableVersion);
    const missed = this.knownSenders.onTable(nodes);
    if (missed !== undefined) this.closeSubscribers(missed);
    const map = this.parts.port?.map;
    if (map !== undefined) this.moved.onMap(map, this.parts.clock.monotonicMs());
  }

  /** Call this periodically. */
  sweep(nowMs: number): void {
    this.moved.sweep(nowMs);
    this.watch.sweep(nowMs);
    this.announcer.sweep(nowMs);
    this.announced.sweep(nowMs, this.parts.extensions);
  }

  /** In standalone mode there are no other gateways. A gateway that awaits its own cluster exchanges no messages. */
  private get isShared(): boolean {
    return this.parts.options.mode !== 'standalone' && !this.parts.member.isAwaitingOwnCluster;
  }

  private closeSubscribers(missed: MissedKind): void {
    const { parts } = this;
    const affected = [...parts.sessions()].filter((session) => isAffected(session, missed, parts.subjects));
    if (affected.length > 0) this.disconnect(affected, 'they may have missed messages', missed);
  }

  /** A client first gets the replies to its commands in flight, unless it is blocked. */
  private disconnect(affected: readonly GatewaySession[], reason: string, missed: MissedKind = 'messages'): void {
    const { parts } = this;
    for (const session of affected) {
      this.unsubscribeAll(session);
      if (session.wait !== undefined) parts.close(session);
      else if (!session.isClosing) session.closeAfterReplies();
    }
    const details = { count: affected.length, missed };
    parts.logger.log('WARN', 'GATEWAY', `subscribers were disconnected: ${reason}`, { details });
  }

  /** A node that returns after a failover would send its messages behind those of its successor, so they are dropped. */
  private deliverRelayed(delivery: Uint8Array): void {
    const { scanner } = this;
    const { nodeId, tableVersion, commands } = decodeDelivery(delivery);
    if (tableVersion <= (this.downUntil.get(nodeId) ?? -1)) return;
    for (let at = 0, taken = 0; at < commands.length; at += taken) {
      taken = scanner.scan(commands, at, commands.length);
      const kind = taken > 0 ? channelKindOf(scanner) : undefined;
      if (kind === undefined) throw new DecodeError('a relayed command is not a message');
      this.deliver(kind, publicationOf(scanner));
    }
  }

  private whenAllSent(done: () => void): void {
    let left = this.senders.size + 1;
    const onSent = (): void => {
      if (--left === 0) done();
    };
    for (const sender of this.senders.values()) {
      sender.flush();
      sender.whenSent(onSent);
    }
    onSent();
  }

  private senderOf(kind: 'channels' | 'shardChannels', publication: Publication): PublicationSender {
    const { buffer, channelOffset, channelLength } = publication;
    const { data: bus, subjects, rng, guard } = this.parts;
    const isShard = kind === 'shardChannels';
    const skipped = channelPrefixLength(buffer, channelOffset, channelLength);
    const subject = isShard
      ? subjects.shardPublications(shardGroupOf(buffer, channelOffset + skipped, channelLength - skipped))
      : subjects.publications;
    const known = this.senders.get(subject);
    if (known !== undefined) return known;
    const { self: incarnation, maxFrameBytes, watch } = this;
    const senderId = rng.nextU32();
    const sender = new PublicationSender({ bus, subject, incarnation, senderId, maxFrameBytes, watch, guard });
    this.senders.set(subject, sender);
    this.senderIds.add(senderId);
    return sender;
  }

  private receive({ subject, payload, replyTo, headers }: BusMessage): void {
    if (headers !== undefined && this.receiveTraced(subject, payload, headers['traceparent'])) return;
    const frame = readFrameType(payload) === FRAME_TYPES.PART ? this.receivePart(payload, replyTo) : payload;
    if (frame !== undefined) this.receiveFrame(subject, frame);
  }

  /** Receives the frame of a sampled publication in a span. Returns false, and does nothing, for any other frame. */
  private receiveTraced(subject: string, frame: Uint8Array, traceparent = ''): boolean {
    const { telemetry } = this.parts.ports;
    const parent = parseTraceparent(traceparent);
    if (!telemetry.enabled || parent === undefined || readFrameType(frame) !== FRAME_TYPES.PUBLICATIONS) return false;
    this.reader.open(frame);
    if (this.reader.incarnation === this.self) return false;
    const span = telemetry.startSpan(SPANS.pubsubDeliver, 'consumer', parent.context, {
      'messaging.system': 'nats',
      'messaging.operation.name': 'deliver',
      'messaging.operation.type': 'process',
      'messaging.destination.name': subject,
    });
    const { delivered } = this;
    this.receiveFrame(subject, frame);
    span.setAttribute('hypercache.receivers', this.delivered - delivered);
    span.end();
    return true;
  }

  /** A gateway also acknowledges its own parts, because it may be the only receiver. */
  private receivePart(part: Uint8Array, replyTo: string | undefined): Uint8Array | undefined {
    const ack = encodePartAck(part);
    if (replyTo !== undefined) this.parts.data.publish(replyTo, ack);
    const senderId = decodePartAck(ack).incarnation;
    return this.senderIds.has(senderId) ? undefined : this.assemblies.accept(senderId, part);
  }

  private receiveFrame(subject: string, payload: Uint8Array): void {
    if (readFrameType(payload) !== FRAME_TYPES.PUBLICATIONS) return;
    const { parts } = this;
    // A reader retains its frame, so a large one gets its own.
    const reader = payload.length > BOUNDS.maxFrameBytes ? new PublicationsReader() : this.reader;
    reader.open(payload);
    // Local subscribers have already received this gateway's own messages.
    if (reader.incarnation === this.self || parts.member.isAwaitingOwnCluster) return;
    const kind = subject === parts.subjects.publications ? 'channels' : 'shardChannels';
    const isOfKeys = subject === parts.subjects.keyspaceEvents;
    while (reader.advance()) {
      if (reader.channelLength > BOUNDS.maxChannelBytes) throw new DecodeError('channel is too long');
      if (!isOfKeys) this.deliver(kind, reader);
      else if (parts.port === undefined || isNotificationFor(parts.port, reader)) this.deliverKeyEvent(reader);
    }
  }

  private deliver(kind: 'channels' | 'shardChannels', publication: Publication): number {
    const notification = notificationOf(publication);
    const admits: Admits | undefined = notification && (({ permissions }) => mayReceive(permissions, notification));
    const receivers = this.deliverToMatching(kind, publication, admits);
    if (kind === 'channels') this.deliverAcross(publication);
    if (publication.messageLength > this.maxFrameBytes) this.writer.release();
    return receivers;
  }

  /** Delivers an invalidation of the cache library to the clients in its store that have the other kind of channels. */
  private deliverAcross(publication: Publication): void {
    const { buffer, channelOffset, channelLength } = publication;
    if (this.privateSubscriptions === 0 && !isPrivateChannel(buffer, channelOffset, channelLength)) return;
    const crossing = crossingOf(publication);
    if (crossing !== undefined) this.deliverToMatching('channels', crossing.copy, isIn(crossing.store));
  }

  /**
   * Delivers a storage node's notification, also to the private channels of its store. A pattern that matches both of
   * its names gets it once, under the database number.
   */
  private deliverKeyEvent(publication: Publication): void {
    const notification = notificationOf(publication);
    if (notification?.store === undefined) return void this.deliver('channels', publication);
    const { store, start, numberedStart } = notification;
    const served = new Set<string | undefined>();
    const takesNumber: Admits = ({ ownStore, permissions }, pattern) => {
      if (pattern !== undefined) served.add(pattern);
      return ownStore === store && mayReceive(permissions, notification);
    };
    const takesName: Admits = ({ ownStore, permissions }, pattern) =>
      !(ownStore === store && served.has(pattern)) && mayReceive(permissions, notification);
    for (const prefix of this.privateSubscriptions === 0 ? [''] : ['', channelPrefixOf(store)]) {
      if (numberedStart !== undefined)
        this.deliverToMatching('channels', renamed(publication, notification, prefix + numberedStart), takesNumber);
      const named = prefix === '' ? publication : renamed(publication, notification, prefix + start);
      this.deliverToMatching('channels', named, takesName);
    }
  }

  private deliverToMatching(kind: 'channels' | 'shardChannels', publication: Publication, admits?: Admits): number {
    const { writer, listeners, globs } = this;
    const { buffer, channelOffset, channelLength } = publication;
    let receivers = 0;
    if (listeners[kind].size > 0) {
      const channel = latin1Text(buffer, channelOffset, channelLength);
      if (kind === 'shardChannels' && this.moved.has(channel)) return 0;
      const named = listeners[kind].listenersOf(channel);
      writer.begin(publication, kind === 'channels' ? 'message' : 'smessage');
      if (named !== undefined) receivers += this.push(named, admits);
    }
    if (kind === 'shardChannels') return receivers;
    const patterns = this.patternsFor(buffer, channelOffset, channelLength);
    for (const pattern of patterns) {
      const sessions = listeners.patterns.listenersOf(pattern) ?? [];
      writer.begin(publication, 'pmessage', pattern);
      if (globs.skipped.has(pattern)) this.skip(sessions, admits, pattern);
      else receivers += this.push(sessions, admits, pattern, patterns.length > 1);
    }
    return receivers;
  }

  /** This is declared work, because one turn may compare many costly channels. */
  private patternsFor(buffer: Uint8Array, offset: number, length: number): readonly string[] {
    const { work } = this.parts.member;
    work.begin('command');
    try {
      return matchingPatterns(this.globs, buffer, offset, length);
    } finally {
      work.end();
    }
  }

  /** This is declared work, like {@link patternsFor}. */
  private remoteReceivers(
    kind: 'channels' | 'shardChannels',
    buffer: Uint8Array,
    offset: number,
    length: number,
  ): number {
    const { work } = this.parts.member;
    work.begin('command');
    try {
      return this.view.remote.receivers(kind, buffer, offset, length);
    } finally {
      work.end();
    }
  }

  /** The subscriptions end at once, so that the turn's other messages are not compared with them. */
  private skip(listeners: Iterable<GatewaySession>, admits: Admits | undefined, pattern: string): void {
    for (const session of listeners) {
      if (admits?.(session, pattern) === false) continue;
      this.unsubscribeAll(session);
      this.skipped.push(session);
      this.parts.turn.open();
    }
  }

  /** With `mayRepeat`, a client can get a copy for each of its patterns, so its output limit cannot wait for the flush. */
  private push(listeners: Iterable<GatewaySession>, admits?: Admits, pattern?: string, mayRepeat = false): number {
    let count = 0;
    for (const session of listeners) {
      if (admits?.(session, pattern) === false) continue;
      count++;
      if (mayRepeat && this.parts.hasOverflowed(session)) continue;
      const { buffer, length } = this.writer.encoded(session.protocol);
      session.push(buffer, length);
    }
    this.delivered += count;
    return count;
  }
}

function isIn(name: string): Admits {
  return ({ store, permissions }) => store === name && permissions?.allowsStore(name) !== false;
}

function emptyFrame(incarnation: number): Uint8Array {
  const writer = new ByteWriter();
  beginPublicationsFrame(writer, incarnation);
  return finishPublicationsFrame(writer);
}
