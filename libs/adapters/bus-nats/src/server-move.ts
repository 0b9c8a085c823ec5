/**
 * Moves a bus off a server that is slow or has announced its shutdown (lame duck mode). The client library's own reconnect
 * drops the messages in flight, so the bus opens a second connection and uses both for a moment.
 */
import { setTimeout as wait } from 'node:timers/promises';
import type { NatsConnection, NodeConnectionOptions } from '@nats-io/transport-node';
import { isOpen, type LastingSubscriptions } from './lasting-subscriptions.js';
import { connectToListed, inheritServers } from './listed-servers.js';
import type { Outbox } from './outbox.js';

const MOVE_TIMES = {
  /** The delay between attempts to reach another server. */
  retryMs: 500,
  /** How long messages are recorded before the overlap, in case their copies reach the new server late. */
  recordMs: 250,
  /** The interval between markers, and how long to wait for the first one to arrive. */
  markerMs: 20,
  firstMarkerLimitMs: 1_000,
  /** The time allowed for the new subscriptions to reach the remaining servers. */
  interestMs: 100,
  /** How long outgoing messages are held at most for earlier ones to pass. It must be well below a lease. */
  holdLimitMs: 200,
  /** The time allowed for the earlier messages to reach the remaining servers. */
  routeMs: 25,
  drainLimitMs: 1_000,
  /** How long copies of messages from the overlap are still recognized. */
  filterMs: 2_000,
};
type MoveTimes = Readonly<typeof MOVE_TIMES>;

/** Messages stay longer inside a slow server. Holding later ones for that time delays them no more than the server would. */
const SLOW_MOVE_TIMES: MoveTimes = { ...MOVE_TIMES, recordMs: 750, firstMarkerLimitMs: 2_000, holdLimitMs: 1_000 };

interface Departure {
  readonly times: MoveTimes;
  /** The server to try first. */
  readonly preferred?: string;
}

export interface ServerMoveParts {
  readonly client: NodeConnectionOptions;
  readonly outbox: Outbox;
  readonly subscriptions: LastingSubscriptions;
  /** A subject that only this bus subscribes to. */
  readonly markerSubject: string;
  /** Called for the new connection before it is used. */
  onOpened(connection: NatsConnection): void;
  /** Called once the outbox uses the new connection. */
  onSwitched(): void;
}

export class ServerMove {
  /** The connections that are to leave their current server. */
  private readonly leaving = new WeakMap<NatsConnection, Departure>();
  private readonly stopped = new AbortController();
  private running: Promise<void> | undefined;

  constructor(private readonly parts: ServerMoveParts) {}

  /** Starts a move unless one is in progress. The promise rejects only on an unexpected error. */
  onLameDuck(connection: NatsConnection): Promise<void> {
    return this.leave(connection, { times: MOVE_TIMES });
  }

  /** Like {@link onLameDuck}, for a server that keeps accepting connections. */
  onSlow(connection: NatsConnection, faster: string): Promise<void> {
    return this.leave(connection, { times: SLOW_MOVE_TIMES, preferred: faster });
  }

  /** The client library now reconnects on its own, so there is nothing left to move. */
  onDisconnect(connection: NatsConnection): void {
    this.leaving.delete(connection);
  }

  /** Resolves once the bus has only one connection. */
  async stop(): Promise<void> {
    this.stopped.abort();
    await this.running?.catch(() => undefined);
  }

  private leave(connection: NatsConnection, departure: Departure): Promise<void> {
    this.leaving.set(connection, departure);
    this.running ??= this.run().finally(() => (this.running = undefined));
    return this.running;
  }

  private isToLeave(connection: NatsConnection): boolean {
    return this.leaving.has(connection) && isOpen(connection) && !this.stopped.signal.aborted;
  }

  private async run(): Promise<void> {
    const { outbox, subscriptions } = this.parts;
    while (this.isToLeave(outbox.connection)) {
      const old = outbox.connection;
      const { times, preferred } = this.leaving.get(old) as Departure;
      subscriptions.expectOverlap();
      await this.pause(times.recordMs);
      if (!this.isToLeave(old)) return subscriptions.stopFiltering();
      const next = await this.connectElsewhere(old, preferred);
      if (next === undefined) await this.pause(times.retryMs);
      else if (this.isToLeave(old)) await this.replace(old, next, times);
      else await next.close();
      subscriptions.stopFiltering();
    }
  }

  /** The old server is tried last. It is slow or accepts no connections, but stays in the list for later. */
  private async connectElsewhere(old: NatsConnection, preferred?: string): Promise<NatsConnection | undefined> {
    const own = old.getServer();
    const others = old.getServers().flatMap(({ listen }) => (listen === own ? [] : [listen]));
    for (const address of new Set([preferred ?? others[0] ?? own, ...others, own])) {
      if (!this.isToLeave(old)) return undefined;
      const next = await connectToListed(old, address, this.parts.client);
      if (next === undefined) continue;
      inheritServers(next, old);
      return next;
    }
    return undefined;
  }

  private async replace(old: NatsConnection, next: NatsConnection, times: MoveTimes): Promise<void> {
    const { outbox, subscriptions, onOpened, onSwitched } = this.parts;
    onOpened(next);
    subscriptions.beginOverlap(next);
    // The server handles subscriptions in order, so this marker proves that the old server knows all the new ones.
    await this.passMarker(old, next, times.firstMarkerLimitMs);
    await wait(times.interestMs);
    // A message through the new server must not overtake one that is still in the old server.
    outbox.hold();
    await this.passMarker(old, next, times.holdLimitMs);
    await wait(times.routeMs);
    outbox.resume(next);
    onSwitched();
    subscriptions.beginDrain();
    await within(old.drain(), times.drainLimitMs).catch(() => undefined);
    const closed = old.close();
    subscriptions.endOverlap();
    await closed;
    await this.pause(times.filterMs);
  }

  /** Resolves once a message published on `from` has arrived on `to`, or after `limitMs`. */
  private async passMarker(from: NatsConnection, to: NatsConnection, limitMs: number): Promise<void> {
    if (!isOpen(to)) return;
    const { markerSubject } = this.parts;
    // The markers of the two steps differ, so that a late one of the first cannot end the second.
    const marker = String(limitMs);
    const send = (): void => {
      if (isOpen(from)) from.publish(markerSubject, marker);
    };
    let onArrival = (): void => undefined;
    const arrival = new Promise<void>((resolve) => (onArrival = resolve));
    const subscription = to.subscribe(markerSubject, {
      callback: (error, received) => {
        if (error === null && received.string() === marker) onArrival();
      },
    });
    const timer = setInterval(send, MOVE_TIMES.markerMs);
    await within(arrival, limitMs).catch(() => undefined);
    clearInterval(timer);
    subscription.unsubscribe();
  }

  private async pause(ms: number): Promise<void> {
    await wait(ms, undefined, { signal: this.stopped.signal }).catch(() => undefined);
  }
}

/** Rejects if `work` has not finished after `limitMs`. */
export async function within(work: Promise<void>, limitMs: number): Promise<void> {
  let timer: ReturnType<typeof setTimeout> | undefined;
  const limit = new Promise<never>((_, reject) => {
    timer = setTimeout(() => reject(new Error(`not finished after ${limitMs} ms`)), limitMs);
  });
  try {
    await Promise.race([work, limit]);
  } finally {
    clearTimeout(timer);
  }
}
