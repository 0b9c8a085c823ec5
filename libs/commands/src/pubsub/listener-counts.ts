import type { GatewayContext } from '../context/gateway-context.js';
import { namesFrom } from './acknowledge.js';
import type { SubscriptionKind } from './channels.js';

/** PUBSUB NUMSUB and SHARDNUMSUB: each requested name, with its number of subscribers. */
export function writeListenerCounts(
  { channels, reply, request, session }: GatewayContext,
  kind: SubscriptionKind,
): void {
  const names = namesFrom(request, 2);
  reply.arrayHeader(names.length * 2);
  for (const name of names) {
    reply.bulkText(name);
    reply.integer(
      session.permissions?.allowsSubscription(kind, name) === false ? 0 : channels.listenerCount(kind, name),
    );
  }
}
