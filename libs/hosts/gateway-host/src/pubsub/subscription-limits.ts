import type { SubscriptionKind } from '#libs/commands';
import { STORE_SHARE } from '#libs/control/cluster';
import { BOUNDS, latin1Bytes } from '#libs/foundation/kernel';
import { GlobSet, isPrivateName, RESERVED_CHANNEL, wildcardRefusal } from '#libs/protocol/resp';
import type { GatewaySession } from '../sessions/gateway-session.js';
import { ListenerIndex } from './listener-index.js';

const TOO_COSTLY =
  'ERR too many patterns on this gateway have no literal text that tells them apart, so each message would be compared with all of them; use fewer patterns, or give each 3 or more literal bytes of its own';

/** What some clients of a gateway have subscribed to: all of them, or the confined users of one store. */
export class Subscribed {
  readonly globs = new GlobSet();
  bytes = 0;

  constructor(readonly patterns = new ListenerIndex()) {}

  /** Counts a subscription that has been added or removed. `isOnly` is true if no other client has that pattern. */
  count(name: string, change: 1 | -1, isOnly: boolean): void {
    this.bytes += change * (name.length + BOUNDS.subscriptionOverheadBytes);
    if (isOnly && change > 0) this.globs.add(name);
    else if (isOnly) this.globs.delete(name);
  }
}

/** Returns the error if subscribing to all of `names` would exceed a limit. `own` is set for a client with a store's share. */
export function subscriptionRefusal(
  { all, own }: { readonly all: Subscribed; readonly own: Subscribed | undefined },
  { subscriptions, permissions }: GatewaySession,
  kind: SubscriptionKind,
  names: readonly string[],
): string | undefined {
  const { maxChannelBytes, maxClientSubscriptions } = BOUNDS;
  const prefix = permissions?.channelPrefix ?? '';
  if (prefix === '' && names.some(isPrivateName)) return RESERVED_CHANNEL;
  const added = names.filter((name) => subscriptions?.[kind].has(name) !== true).map((name) => prefix + name);
  if (added.some(({ length }) => length > maxChannelBytes))
    return `ERR ${kind === 'patterns' ? 'pattern' : 'channel'} exceeds ${maxChannelBytes - prefix.length} bytes`;
  if ((subscriptions?.count ?? 0) + added.length > maxClientSubscriptions)
    return `ERR a client may listen to ${maxClientSubscriptions} channels and patterns`;
  const ownRefusal = own && capacityRefusal(own, kind, added, STORE_SHARE);
  return ownRefusal ?? capacityRefusal(all, kind, added, 1);
}

function capacityRefusal(
  { patterns, globs, bytes }: Subscribed,
  kind: SubscriptionKind,
  names: readonly string[],
  share: number,
): string | undefined {
  const [maxBytes, maxPatterns] = [share * BOUNDS.maxSubscriptionBytes, share * BOUNDS.maxChannelPatterns];
  const clients = share === 1 ? 'clients' : "of this store's clients";
  const addedBytes = names.reduce((sum, { length }) => sum + length + BOUNDS.subscriptionOverheadBytes, 0);
  if (bytes + addedBytes > maxBytes)
    return `ERR the subscriptions of all ${clients} take too much memory: a gateway allows ${maxBytes} bytes`;
  if (kind !== 'patterns') return undefined;
  const unknown = names.filter((name) => patterns.countOf(name) === 0);
  if (patterns.size + unknown.length > maxPatterns)
    return `ERR clients of ${share === 1 ? 'a gateway' : 'one store at a gateway'} may listen to ${maxPatterns} different patterns`;
  for (const name of unknown) {
    const refusal = name.length > BOUNDS.maxWildcardBytes ? wildcardRefusal(latin1Bytes(name)) : undefined;
    if (refusal !== undefined) return refusal;
  }
  return globs.fits(unknown, share * BOUNDS.maxPatternLoad) ? undefined : TOO_COSTLY;
}
