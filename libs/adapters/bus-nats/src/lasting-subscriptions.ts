/**
 * Subscriptions that survive a rejection by the server and a move to another server. The client library renews
 * subscriptions after a reconnect, but permanently drops one that the server has rejected, for example because
 * permissions were too narrow for a minute.
 */
import { errors, type NatsConnection, type Subscription } from '@nats-io/transport-node';
import type { BusSubscription, SubscribeOptions, Turns } from '#libs/foundation/ports';
import type { ReceivedMessage } from './nats-message.js';
import { OverlapFilter } from './overlap-filter.js';
import { type Receiver, takeOverSockets } from './take-over-sockets.js';

interface SubscriptionParts {
  /** Called with the library's id on a connection. The function that it returns is called when the id ends. */
  onOpened(connection: NatsConnection, id: number): () => void;
  readonly subject: string;
  readonly queue: string | undefined;
  onMessage(connection: NatsConnection, received: ReceivedMessage): void;
  onEnd(): void;
}

export class LastingSubscriptions {
  private readonly wanted = new Set<LastingSubscription>();
  /** By the library's id on the current connection. */
  private receivers = new Map<number, Receiver>();
  private lastId = 0;
  /** The connection that is being replaced, until it is drained. */
  private previous: NatsConnection | undefined;
  private filter: OverlapFilter | undefined;
  /** The filter of an overlap that is about to begin. */
  private nextFilter: OverlapFilter | undefined;

  /** `refusedWaitMs` is the delay before a rejected subscription is retried. */
  constructor(
    private connection: NatsConnection,
    private readonly refusedWaitMs: number,
    private readonly turns: Turns | undefined,
  ) {
    this.takeOver(connection);
  }

  add(
    subject: string,
    options: SubscribeOptions | undefined,
    onMessage: (received: ReceivedMessage) => void,
  ): BusSubscription {
    const id = ++this.lastId;
    const receive = (received: ReceivedMessage): void => {
      this.nextFilter?.onEarlier(id, received);
      onMessage(received);
    };
    const subscription: LastingSubscription = new LastingSubscription({
      subject,
      queue: options?.queue,
      onOpened: (connection, libraryId) => {
        const receivers = connection === this.connection ? this.receivers : undefined;
        const { isTransient = false, ignoresReplyToken = false } = options ?? {};
        receivers?.set(libraryId, { isTransient, ignoresReplyToken, receive });
        return () => receivers?.delete(libraryId);
      },
      onEnd: () => this.wanted.delete(subscription),
      onMessage: (connection, received) => {
        if (this.filter === undefined) return receive(received);
        this.nextFilter?.onEarlier(id, received);
        this.merge(id, connection, received, { subscription, onMessage });
      },
    });
    if (this.previous !== undefined && isOpen(this.previous)) subscription.openOn(this.previous);
    subscription.openOn(this.connection);
    this.wanted.add(subscription);
    return subscription;
  }

  /** Records the delivered messages until {@link beginOverlap} or {@link stopFiltering}. */
  expectOverlap(): void {
    this.nextFilter = new OverlapFilter();
  }

  /** Repeats all subscriptions on `next`. The current connection keeps delivering until {@link endOverlap}. */
  beginOverlap(next: NatsConnection): void {
    this.takeOver(next);
    this.receivers = new Map();
    this.previous = this.connection;
    this.connection = next;
    this.filter = this.nextFilter ?? new OverlapFilter();
    this.nextFilter = undefined;
    for (const subscription of this.wanted) subscription.openOn(next);
  }

  /** Call this before the previous connection is drained. */
  beginDrain(): void {
    this.filter?.forgetEarlier();
  }

  /** Call this once the previous connection is closed. */
  endOverlap(): void {
    this.previous = undefined;
    for (const subscription of this.wanted) subscription.forgetPrevious();
    this.filter?.release();
  }

  /** Call this once no copy of a message from the overlap can arrive any more. */
  stopFiltering(): void {
    this.filter = this.nextFilter = undefined;
  }

  /** Takes every error that the server has sent. */
  onError(error: unknown): void {
    if (!(error instanceof errors.PermissionViolationError) || error.operation !== 'subscription') return;
    for (const subscription of this.wanted) {
      if (subscription.isRefusedBy(error)) subscription.renewAfter(this.refusedWaitMs, this.connection);
    }
  }

  /** Stops retrying rejected subscriptions. */
  close(): void {
    for (const subscription of this.wanted) subscription.stopRenewal();
    this.wanted.clear();
  }

  /** While two connections overlap, the library delivers copies, because the filter may keep any message. */
  private takeOver(connection: NatsConnection): void {
    takeOverSockets(connection, {
      receiverOf: (id) =>
        this.filter === undefined && connection === this.connection ? this.receivers.get(id) : undefined,
      turns: this.turns,
    });
  }

  private merge(
    id: number,
    connection: NatsConnection,
    received: ReceivedMessage,
    receiver: { readonly subscription: LastingSubscription; onMessage(received: ReceivedMessage): void },
  ): void {
    const deliver = (): void => {
      if (!receiver.subscription.isEnded) receiver.onMessage(received);
    };
    if (connection === this.connection) this.filter?.onNew(id, received, deliver);
    else this.filter?.onOld(id, received, deliver);
  }
}

class LastingSubscription implements BusSubscription {
  isEnded = false;
  private current: Subscription | undefined;
  private previous: Subscription | undefined;
  private forgetId: (() => void) | undefined;
  private renewal: ReturnType<typeof setTimeout> | undefined;

  constructor(private readonly parts: SubscriptionParts) {}

  get subject(): string {
    return this.parts.subject;
  }

  openOn(connection: NatsConnection): void {
    const { subject, queue, onMessage } = this.parts;
    this.stopRenewal();
    this.previous = this.current;
    this.current = connection.subscribe(subject, {
      ...(queue === undefined ? {} : { queue }),
      // An error is the server's rejection, which also reaches `onError`.
      callback: (error, received) => {
        if (error === null) onMessage(connection, received);
      },
    });
    this.forgetId?.();
    this.forgetId = this.parts.onOpened(connection, this.current.getID());
  }

  forgetPrevious(): void {
    this.previous = undefined;
  }

  unsubscribe(): void {
    this.isEnded = true;
    this.parts.onEnd();
    this.forgetId?.();
    this.stopRenewal();
    this.previous?.unsubscribe();
    this.current?.unsubscribe();
  }

  /**
   * The client library closes the subscription that a rejection names. It does not recognize a member of a queue group
   * whose permissions change while it is subscribed, because the server then names its id instead of the group.
   */
  isRefusedBy(refusal: Error): boolean {
    if (this.renewal !== undefined || this.current === undefined) return false;
    return this.current.isClosed() || refusal.message.includes(`(sid "${this.current.getID()}")`);
  }

  renewAfter(waitMs: number, connection: NatsConnection): void {
    this.current?.unsubscribe();
    this.renewal = setTimeout(() => {
      if (isOpen(connection)) this.openOn(connection);
    }, waitMs);
  }

  stopRenewal(): void {
    clearTimeout(this.renewal);
    this.renewal = undefined;
  }
}

export function isOpen(connection: NatsConnection): boolean {
  return !connection.isClosed() && !connection.isDraining();
}
