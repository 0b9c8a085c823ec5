import type { GatewayContext } from '../context/gateway-context.js';
import { namesFrom } from './acknowledge.js';
import type { SubscriptionKind } from './channels.js';

/** PUBSUB NUMSUB and SHARDNUMSUB: each name that was asked for, with its number of listeners. */
export function writeListenerCounts({ channels, reply, request }: GatewayContext, kind: SubscriptionKind): void {
  const names = namesFrom(request, 2);
  reply.arrayHeader(names.length * 2);
  for (const name of names) {
    reply.bulkText(name);
    reply.integer(channels.listenerCount(kind, name));
  }
}
