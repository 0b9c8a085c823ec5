import {
  errors,
  type Msg,
  type NatsConnection,
  type Subscription,
  type SubscriptionOptions,
} from '@nats-io/transport-node';
import type { BusSubscription } from '#libs/foundation/ports';

/**
 * Subscriptions that outlast a refusal. The client library makes them again after a reconnect, but drops for good what the server has refused
 * once, for instance because permissions were too narrow for a minute. Here they are made again until whoever subscribed ends them.
 */
export class LastingSubscriptions {
  private readonly wanted = new Set<LastingSubscription>();

  /** `refusedWaitMs` passes before each further attempt. */
  constructor(
    private readonly connection: NatsConnection,
    private readonly refusedWaitMs: number,
  ) {}

  add(subject: string, queue: string | undefined, onMessage: (received: Msg) => void): BusSubscription {
    const options: SubscriptionOptions = {
      ...(queue === undefined ? {} : { queue }),
      // An error is the server's refusal, of which `onError` hears too.
      callback: (error, received) => {
        if (error === null) onMessage(received);
      },
    };
    const subscription = new LastingSubscription(this.connection, subject, options, () =>
      this.wanted.delete(subscription),
    );
    this.wanted.add(subscription);
    return subscription;
  }

  /** For every error that the server has sent. */
  onError(error: unknown): void {
    if (!(error instanceof errors.PermissionViolationError) || error.operation !== 'subscription') return;
    for (const subscription of this.wanted) {
      if (subscription.isRefusedBy(error)) subscription.renewAfter(this.refusedWaitMs);
    }
  }

  /** No further attempts. */
  close(): void {
    for (const subscription of this.wanted) subscription.stopRenewal();
    this.wanted.clear();
  }
}

class LastingSubscription implements BusSubscription {
  private current: Subscription;
  private renewal: ReturnType<typeof setTimeout> | undefined;

  constructor(
    private readonly connection: NatsConnection,
    readonly subject: string,
    private readonly options: SubscriptionOptions,
    private readonly onEnd: () => void,
  ) {
    this.current = connection.subscribe(subject, options);
  }

  unsubscribe(): void {
    this.onEnd();
    this.stopRenewal();
    this.current.unsubscribe();
  }

  /**
   * The client library closes what it takes a refusal for. It does not recognize members of a queue group whose permissions change while they
   * are subscribed: the server then names a number in place of the group.
   */
  isRefusedBy(refusal: Error): boolean {
    if (this.renewal !== undefined) return false;
    return this.current.isClosed() || refusal.message.includes(`(sid "${this.current.getID()}")`);
  }

  renewAfter(waitMs: number): void {
    this.current.unsubscribe();
    this.renewal = setTimeout(() => {
      this.renewal = undefined;
      if (this.connection.isClosed() || this.connection.isDraining()) return;
      this.current = this.connection.subscribe(this.subject, this.options);
    }, waitMs);
  }

  stopRenewal(): void {
    clearTimeout(this.renewal);
  }
}
