import type { SubscriptionKind } from '#libs/commands';
import { isUsed } from '#libs/control/cluster';
import { BOUNDS, latin1Bytes } from '#libs/foundation/kernel';
import { wildcardRefusal } from '#libs/protocol/resp';
import type { GatewaySession } from '../sessions/gateway-session.js';
import type { Listeners } from './listener-index.js';

/** Releases before `manyPatterns` match every message against each pattern, and reject announcements of longer ones. */
const EARLIER_MAX_PATTERNS = 4_096;
const EARLIER_MAX_PATTERN_BYTES = 1_024;
const UNTIL_UPGRADED = 'until all nodes are upgraded';

export interface GatewaySubscriptions {
  readonly listeners: Listeners;
  readonly subscriptionBytes: number;
  readonly featureLevel: number;
}

/** Returns the error if subscribing to all of `names` would exceed a limit. */
export function subscriptionRefusal(
  gateway: GatewaySubscriptions,
  { subscriptions }: GatewaySession,
  kind: SubscriptionKind,
  names: readonly string[],
): string | undefined {
  const { maxChannelBytes, maxClientSubscriptions, maxSubscriptionBytes, subscriptionOverheadBytes } = BOUNDS;
  const added = names.filter((name) => subscriptions?.[kind].has(name) !== true);
  if (added.some(({ length }) => length > maxChannelBytes))
    return `ERR ${kind === 'patterns' ? 'pattern' : 'channel'} exceeds ${maxChannelBytes} bytes`;
  if ((subscriptions?.count ?? 0) + added.length > maxClientSubscriptions)
    return `ERR a client may listen to ${maxClientSubscriptions} channels and patterns`;
  const bytes = added.reduce((sum, { length }) => sum + length + subscriptionOverheadBytes, 0);
  if (gateway.subscriptionBytes + bytes > maxSubscriptionBytes)
    return `ERR the subscriptions of all clients take too much memory: a gateway allows ${maxSubscriptionBytes} bytes`;
  return kind === 'patterns' ? patternRefusal(gateway, added) : undefined;
}

function patternRefusal(
  { listeners, featureLevel }: GatewaySubscriptions,
  names: readonly string[],
): string | undefined {
  const isUpgraded = isUsed('manyPatterns', featureLevel);
  const unknown = names.filter((name) => listeners.patterns.countOf(name) === 0);
  const maxPatterns = isUpgraded ? BOUNDS.maxChannelPatterns : EARLIER_MAX_PATTERNS;
  if (listeners.patterns.size + unknown.length > maxPatterns) {
    const refusal = `ERR clients of a gateway may listen to ${maxPatterns} different patterns`;
    return isUpgraded ? refusal : `${refusal} ${UNTIL_UPGRADED}`;
  }
  for (const name of unknown) {
    if (!isUpgraded && name.length > EARLIER_MAX_PATTERN_BYTES)
      return `ERR pattern exceeds ${EARLIER_MAX_PATTERN_BYTES} bytes, the limit ${UNTIL_UPGRADED}`;
    const refusal = name.length > BOUNDS.maxWildcardBytes ? wildcardRefusal(latin1Bytes(name)) : undefined;
    if (refusal !== undefined) return refusal;
  }
  return undefined;
}
