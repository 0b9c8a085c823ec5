import type { Socket } from 'node:net';
import { type HyperCacheConfig, isLoopback } from '#libs/server/config';

/** Starts as Redis's error does, because tools recognize it by these words. */
export const PROTECTED_MODE_ERROR =
  'DENIED Redis is running in protected mode because protected mode is enabled and no password is set for the default ' +
  'user, so only clients on this machine are accepted. From the server itself, run CONFIG SET requirepass <password>. On a ' +
  'trusted network, you can instead run CONFIG SET protected-mode no, or put "protected-mode no" in the configuration.';

/**
 * Whether protected mode refuses this client. An unknown address is not trusted. A client on this machine that is sent to
 * the advertised address, as cluster clients are, connects from that same address.
 */
export function isProtectedFrom(socket: Socket, { security }: HyperCacheConfig, requiresLogin: boolean): boolean {
  if (!security.protectedMode || requiresLogin) return false;
  const address = socket.remoteAddress ?? '';
  return !isLoopback(address) && address !== socket.localAddress;
}
