import { latin1Text } from '#libs/foundation/kernel';
import { GlobSet, matchingPatterns } from '#libs/protocol/resp';
import { SUBSCRIPTION_KINDS, type SubscriberCount } from '#libs/protocol/wire';

type Kind = SubscriberCount['kind'];

/** The numbers of subscribers by channel, pattern and shard channel. Names without subscribers take no memory. */
export class SubscriberCounts {
  private readonly byKind: Readonly<Record<Kind, Map<string, number>>> = {
    channels: new Map(),
    patterns: new Map(),
    shardChannels: new Map(),
  };
  private readonly globs = new GlobSet();

  of(kind: Kind): ReadonlyMap<string, number> {
    return this.byKind[kind];
  }

  /** `change` may be negative. */
  add(kind: Kind, name: string, change: number): void {
    const counts = this.byKind[kind];
    const count = (counts.get(name) ?? 0) + change;
    if (count > 0) counts.set(name, count);
    else counts.delete(name);
    if (kind !== 'patterns') return;
    if (count <= 0) this.globs.delete(name);
    else this.globs.add(name);
  }

  subtract(other: SubscriberCounts): void {
    for (const kind of SUBSCRIPTION_KINDS) for (const [name, count] of other.of(kind)) this.add(kind, name, -count);
  }

  /** Returns the number of subscriptions that a message to the channel reaches. */
  receivers(kind: Exclude<Kind, 'patterns'>, buffer: Uint8Array, offset: number, length: number): number {
    const named = this.byKind[kind];
    let receivers = named.size === 0 ? 0 : (named.get(latin1Text(buffer, offset, length)) ?? 0);
    if (kind === 'shardChannels') return receivers;
    const patterns = matchingPatterns(this.globs, buffer, offset, length);
    for (let i = 0; i < patterns.length; i++) receivers += this.byKind.patterns.get(patterns[i]) ?? 0;
    return receivers;
  }
}
