import type { Permissions, SubscriptionKind, Subscriptions } from '#libs/commands';

interface Subscriber {
  readonly permissions: Permissions | undefined;
  readonly subscriptions: SessionSubscriptions | undefined;
}

/** Whether a client has subscribed to shared or private channels that are no longer those of its user. */
export function hasOtherChannels({ permissions, subscriptions }: Subscriber): boolean {
  return subscriptions !== undefined && subscriptions.prefix !== (permissions?.channelPrefix ?? '');
}

/** The subscriptions of one client, under the names that it has used. */
export class SessionSubscriptions implements Subscriptions {
  readonly channels = new Set<string>();
  readonly patterns = new Set<string>();
  readonly shardChannels = new Set<string>();

  /** `prefix` turns these names into the internal ones. They count against the share of `store`, if that is set. */
  constructor(
    readonly prefix: string,
    readonly store: string | undefined,
  ) {}

  get count(): number {
    return this.channels.size + this.patterns.size + this.shardChannels.size;
  }

  *all(): Iterable<readonly [kind: SubscriptionKind, name: string]> {
    for (const name of this.channels) yield ['channels', name];
    for (const name of this.patterns) yield ['patterns', name];
    for (const name of this.shardChannels) yield ['shardChannels', name];
  }
}
