import type { Channels, SubscriptionKind } from '#libs/commands';
import { type AnnouncedSubscribers, SubscriberCounts } from '#libs/hosts/cluster-member';
import { hasChannelPrefix, withoutChannelPrefix } from '#libs/protocol/resp';
import type { Listeners } from './listener-index.js';

const NO_SUBSCRIBERS = new SubscriberCounts();

/** The subscribers that this gateway reports: its own and, in the cluster scope, those that other gateways have announced. */
export class SubscriberView {
  constructor(
    private readonly listeners: Listeners,
    private readonly announced: AnnouncedSubscribers,
    readonly hasClusterScope: () => boolean,
  ) {}

  get remote(): SubscriberCounts {
    return this.hasClusterScope() ? this.announced.shared : NO_SUBSCRIBERS;
  }

  /** The subscribers of the channels with this prefix, under the names that clients use. */
  of(prefix: string): Pick<Channels, 'names' | 'listenerCount'> {
    const { listeners, remote } = this;
    const isListed = (name: string): boolean => hasChannelPrefix(name, prefix);
    const names = (kind: SubscriptionKind): string[] =>
      [...new Set([...listeners[kind].names(), ...remote.of(kind).keys()])].filter(isListed).map(withoutChannelPrefix);
    const countOf = (kind: SubscriptionKind, name: string): number =>
      isListed(name) ? listeners[kind].countOf(name) + (remote.of(kind).get(name) ?? 0) : 0;
    return { names, listenerCount: (kind, name) => countOf(kind, prefix + name) };
  }
}
