import type { GatewaySession } from './gateway-session.js';

/** Returns `host:port`, also for a caller without a socket, because Redis clients parse the address. */
export function clientAddress(session: GatewaySession | undefined): string {
  const address = session?.remoteAddress ?? '?';
  return address.includes(':') ? address : `${address}:0`;
}
