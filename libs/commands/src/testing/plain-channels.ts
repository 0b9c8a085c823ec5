import type { ReplyWriter } from '#libs/protocol/resp';
import type { Channels, SubscriptionKind, Subscriptions } from '../pubsub/channels.js';

interface Listener {
  subscriptions: Subscriptions | undefined;
}

/** The channels of a gateway with one client. */
export class PlainChannels implements Channels {
  private readonly listened = {
    channels: new Set<string>(),
    patterns: new Set<string>(),
    shardChannels: new Set<string>(),
  };

  constructor(
    private readonly session: Listener,
    private readonly reply: ReplyWriter,
  ) {}

  refusal(_kind: SubscriptionKind, names: readonly string[]): string | undefined {
    return names.includes('bad') ? 'ERR bad name' : undefined;
  }

  subscribe(kind: SubscriptionKind, name: string): void {
    this.listened[kind].add(name);
    this.session.subscriptions = this.listened;
  }

  unsubscribe(kind: SubscriptionKind, name: string): void {
    this.listened[kind].delete(name);
    const isLeft = Object.values(this.listened).some(({ size }) => size > 0);
    this.session.subscriptions = isLeft ? this.listened : undefined;
  }

  publish(kind: 'channels' | 'shardChannels'): void {
    this.reply.integer(this.listened[kind].size);
  }

  names(kind: SubscriptionKind): Iterable<string> {
    return this.listened[kind];
  }

  listenerCount(kind: SubscriptionKind, name: string): number {
    return this.listened[kind].has(name) ? 1 : 0;
  }
}
