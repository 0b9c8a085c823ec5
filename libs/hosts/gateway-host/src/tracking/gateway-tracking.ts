/**
 * The gateway's part of client-side caching. Primaries keep the registrations. The gateway subscribes to them while it
 * has tracking clients, passes their invalidations on, and invalidates all keys after a loss.
 * See docs/internals/tracking.md.
 */
import type { ClientLocation, TrackingOptions } from '#libs/commands';
import type { RoutingTable } from '#libs/control/cluster';
import { errorText } from '#libs/foundation/kernel';
import { decodeInvalidations, type Invalidation } from '#libs/protocol/wire';
import type { GatewayBase } from '../context/gateway-base.js';
import type { GatewaySession } from '../sessions/gateway-session.js';
import { SessionTracking } from '../sessions/session-tracking.js';
import { Broadcasts } from './broadcasts.js';
import type { Redirects } from './redirects.js';
import { Subscription } from './subscription.js';
import { TrackingClient } from './tracking-client.js';

/** CLIENT TRACKING ON waits this long for the primaries, so that an unreachable one does not keep clients from connecting. */
const CONFIRMATION_MS = 1_000;
const CHECK_CLIENTS_MS = 250;

export interface GatewayTrackingParts extends GatewayBase {
  readonly redirects: Redirects;
}

/** A CLIENT TRACKING ON that not all primaries have confirmed. */
interface Unconfirmed {
  readonly version: number;
  readonly deadlineMs: number;
  /** Undefined once the client has its reply. */
  reply: (() => void) | undefined;
}

export class GatewayTracking {
  /** By their numbers within the subscription. */
  private readonly clients = new Map<number, TrackingClient>();
  private readonly unconfirmed = new Map<TrackingClient, Unconfirmed>();
  /** The clients with messages that wait for a reply. */
  private readonly holding = new Set<TrackingClient>();
  private readonly broadcasts = new Broadcasts((id) => this.routing?.table.stores.find((each) => each.id === id)?.name);
  /** Undefined while no client tracks. */
  private subscription: Subscription | undefined;
  private routing: RoutingTable | undefined;
  private lastNumber = 0;
  private checkAtMs = 0;

  constructor(private readonly parts: GatewayTrackingParts) {}

  get clientCount(): number {
    return this.clients.size;
  }

  get prefixCount(): number {
    return this.broadcasts.countWith([]);
  }

  /** Enables tracking or changes its options. Returns an error text if it cannot. */
  enable(session: GatewaySession, options: TrackingOptions, location?: ClientLocation): string | undefined {
    const { routing, broadcasts } = this;
    const { maxTrackedPrefixes } = this.parts.options;
    if (routing === undefined) return errorText('CLUSTER_DOWN');
    if (broadcasts.countWith(options.prefixes) > Math.max(maxTrackedPrefixes, this.prefixCount)) {
      return `ERR the clients of a gateway may track ${maxTrackedPrefixes} different prefixes (limits.tracking_max_prefixes)`;
    }
    const subscription = (this.subscription ??= this.subscribe(routing));
    const client = this.clientOf(session) ?? this.add(session, options, subscription);
    client.state.options = options;
    client.state.isRedirectBroken = false;
    client.redirect?.close();
    client.redirect =
      options.redirectId === 0 ? undefined : this.parts.redirects.open(client, options.redirectId, location);
    if (broadcasts.add(client)) subscription.setPrefixes(broadcasts.prefixes);
    if (subscription.isConfirmed(subscription.version)) client.isEstablished = true;
    else {
      const deadlineMs = this.parts.ports.clock.monotonicMs() + CONFIRMATION_MS;
      const { reply } = this.unconfirmed.get(client) ?? {};
      this.unconfirmed.set(client, { version: subscription.version, deadlineMs, reply });
    }
    return undefined;
  }

  /** Whether the reply to the {@link enable} that has just succeeded should wait for {@link whenConfirmed}. */
  awaitsConfirmation(session: GatewaySession): boolean {
    const client = this.clientOf(session);
    return client !== undefined && this.unconfirmed.has(client);
  }

  /** Calls back once the primaries report changes for the client's options, or have taken too long to confirm that. */
  whenConfirmed(session: GatewaySession, reply: () => void): void {
    const client = this.clientOf(session);
    const waiting = client === undefined ? undefined : this.unconfirmed.get(client);
    if (waiting === undefined) reply();
    else waiting.reply = reply;
  }

  disable(session: GatewaySession): void {
    const client = this.clientOf(session);
    if (client === undefined) return;
    const { reply } = this.unconfirmed.get(client) ?? {};
    session.tracking = undefined;
    client.redirect?.close();
    this.clients.delete(client.state.client);
    this.unconfirmed.delete(client);
    this.holding.delete(client);
    const hasFewerPrefixes = this.broadcasts.remove(client);
    if (this.clients.size === 0) {
      this.subscription?.end();
      this.subscription = undefined;
    } else if (hasFewerPrefixes) this.subscription?.setPrefixes(this.broadcasts.prefixes);
    reply?.();
  }

  /** Handles an INVALIDATIONS frame. Throws DecodeError. */
  onFrame(frame: Uint8Array): void {
    const message = decodeInvalidations(frame);
    if (message.subscription !== this.subscription?.id) return;
    this.subscription.onFrame(message);
    const broadcasts: Invalidation[] = [];
    for (const each of message.invalidations) {
      if (each.kind === 'key') this.clients.get(each.client)?.invalidate([each.key]);
      else if (each.kind === 'broadcast') broadcasts.push(each);
      else this.invalidateStore(each.storeId);
    }
    this.broadcasts.deliver(broadcasts);
    this.confirm();
  }

  onTable(routing: RoutingTable): void {
    const before = this.routing ?? routing;
    this.routing = routing;
    if (this.subscription === undefined) return;
    this.subscription.onTable(routing);
    for (const { id } of before.table.stores) {
      // A moved key's new primary does not know its readers.
      const hasMoved = before.switchesOf(id) !== routing.switchesOf(id);
      if (hasMoved || !routing.table.stores.some((store) => store.id === id)) this.invalidateStore(id);
    }
  }

  /** Call this before the connections are flushed, so that a message leaves together with the reply that it follows. */
  release(): void {
    if (this.holding.size === 0) return;
    for (const client of this.holding) if (!client.release()) this.holding.delete(client);
  }

  /** Call this periodically. */
  sweep(nowMs: number): void {
    if (this.subscription === undefined) return;
    this.subscription.sweep(nowMs);
    this.confirm();
    for (const [client, waiting] of this.unconfirmed) if (waiting.deadlineMs <= nowMs) this.establish(client, waiting);
    if (nowMs < this.checkAtMs) return;
    this.checkAtMs = nowMs + CHECK_CLIENTS_MS;
    for (const client of this.clients.values()) this.check(client);
  }

  /** A BCAST client whose rights have changed may have cached keys for which it will no longer get invalidations. */
  private check(client: TrackingClient): void {
    const { session, state } = client;
    if (session.unanswered === 0) state.unanswered.prune();
    if (client.permissions === session.permissions) return;
    client.permissions = session.permissions;
    if (state.options.mode === 'bcast') client.onLoss();
  }

  /** A client that got its reply before the confirmation may have missed changes in between. */
  private confirm(): void {
    for (const [client, waiting] of this.unconfirmed) {
      if (this.subscription?.isConfirmed(waiting.version) !== true) continue;
      this.unconfirmed.delete(client);
      if (waiting.reply === undefined) client.onLoss();
      this.establish(client, waiting);
    }
  }

  private establish(client: TrackingClient, waiting: Unconfirmed): void {
    const { reply } = waiting;
    client.isEstablished = true;
    waiting.reply = undefined;
    if (reply === undefined) return;
    reply();
    this.parts.turn.open();
  }

  private invalidateStore(storeId: number): void {
    for (const client of this.clients.values())
      if (client.isEstablished && client.uses(storeId)) client.invalidateAll();
  }

  private clientOf({ tracking }: GatewaySession): TrackingClient | undefined {
    return tracking === undefined ? undefined : this.clients.get(tracking.client);
  }

  private add(session: GatewaySession, options: TrackingOptions, { id }: Subscription): TrackingClient {
    do this.lastNumber = (this.lastNumber + 1) >>> 0;
    while (this.lastNumber === 0 || this.clients.has(this.lastNumber));
    session.tracking = new SessionTracking(options, id, this.lastNumber, session);
    const client = new TrackingClient(session, session.tracking, (each) => this.holding.add(each));
    this.clients.set(this.lastNumber, client);
    return client;
  }

  private subscribe(routing: RoutingTable): Subscription {
    const onLoss = (): void => this.clients.forEach((client) => client.onLoss());
    return new Subscription({ ...this.parts, id: this.parts.rng.nextU32(), onLoss }, routing);
  }
}
