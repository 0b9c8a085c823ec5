/** The Pub/Sub interface of gateway commands. Names are Latin-1 strings, with one character per byte. */
export type SubscriptionKind = 'channels' | 'patterns' | 'shardChannels';

/** The subscriptions of one client. */
export type Subscriptions = Readonly<Record<SubscriptionKind, ReadonlySet<string>>>;

/** The subscriptions of the current client and of all clients in the scope that `cluster.client_scope` selects. */
export interface Channels {
  /** Returns the reason why the client may not subscribe to all of `names`, or undefined if it may. */
  refusal(kind: SubscriptionKind, names: readonly string[]): string | undefined;
  /** After `subscribe` or `unsubscribe`, the command's reply is sent regardless of the CLIENT REPLY mode. */
  subscribe(kind: SubscriptionKind, name: string): void;
  unsubscribe(kind: SubscriptionKind, name: string): void;
  /**
   * Publishes argument 2 to the channel in argument 1, and replies with the number of receivers. It
   * waits for the replies to the client's earlier commands, so that a receiver sees their effects.
   */
  publish(kind: 'channels' | 'shardChannels'): void;
  /** The channels or patterns to which clients subscribe. */
  names(kind: SubscriptionKind): Iterable<string>;
  /** The number of clients that subscribe to `name`. */
  listenerCount(kind: SubscriptionKind, name: string): number;
}
