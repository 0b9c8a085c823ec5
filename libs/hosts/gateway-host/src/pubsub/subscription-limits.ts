import type { SubscriptionKind } from '#libs/commands';
import { BOUNDS, latin1Bytes } from '#libs/foundation/kernel';
import { type GlobSet, isPrivateName, RESERVED_CHANNEL, wildcardRefusal } from '#libs/protocol/resp';
import type { GatewaySession } from '../sessions/gateway-session.js';
import type { Listeners } from './listener-index.js';

const TOO_COSTLY =
  'ERR too many patterns on this gateway have no literal text that tells them apart, so each message would be compared with all of them; use fewer patterns, or give each 3 or more literal bytes of its own';

/** The subscriptions of all clients of a gateway. */
export interface Subscribed {
  readonly listeners: Listeners;
  readonly globs: GlobSet;
  readonly subscriptionBytes: number;
}

/** Returns the error if subscribing to all of `names` would exceed a limit. */
export function subscriptionRefusal(
  { listeners, globs, subscriptionBytes }: Subscribed,
  { subscriptions, permissions }: GatewaySession,
  kind: SubscriptionKind,
  names: readonly string[],
): string | undefined {
  const { maxChannelBytes, maxClientSubscriptions, maxSubscriptionBytes, subscriptionOverheadBytes } = BOUNDS;
  const prefix = permissions?.channelPrefix ?? '';
  if (prefix === '' && names.some(isPrivateName)) return RESERVED_CHANNEL;
  const added = names.filter((name) => subscriptions?.[kind].has(name) !== true).map((name) => prefix + name);
  if (added.some(({ length }) => length > maxChannelBytes))
    return `ERR ${kind === 'patterns' ? 'pattern' : 'channel'} exceeds ${maxChannelBytes - prefix.length} bytes`;
  if ((subscriptions?.count ?? 0) + added.length > maxClientSubscriptions)
    return `ERR a client may listen to ${maxClientSubscriptions} channels and patterns`;
  const bytes = added.reduce((sum, { length }) => sum + length + subscriptionOverheadBytes, 0);
  if (subscriptionBytes + bytes > maxSubscriptionBytes)
    return `ERR the subscriptions of all clients take too much memory: a gateway allows ${maxSubscriptionBytes} bytes`;
  return kind === 'patterns' ? patternRefusal(listeners, globs, added) : undefined;
}

function patternRefusal({ patterns }: Listeners, globs: GlobSet, names: readonly string[]): string | undefined {
  const unknown = names.filter((name) => patterns.countOf(name) === 0);
  if (patterns.size + unknown.length > BOUNDS.maxChannelPatterns)
    return `ERR clients of a gateway may listen to ${BOUNDS.maxChannelPatterns} different patterns`;
  for (const name of unknown) {
    const refusal = name.length > BOUNDS.maxWildcardBytes ? wildcardRefusal(latin1Bytes(name)) : undefined;
    if (refusal !== undefined) return refusal;
  }
  return globs.fits(unknown, BOUNDS.maxPatternLoad) ? undefined : TOO_COSTLY;
}
