import { type HyperCacheConfig, isLoopback } from '#libs/server/config';

/** Starts as Redis's error does, because tools recognize it by these words. */
export const PROTECTED_MODE_ERROR =
  'DENIED Redis is running in protected mode because protected mode is enabled and no password is set for the default ' +
  'user, so only loopback clients are accepted. From the server itself, run CONFIG SET requirepass <password>. On a ' +
  'trusted network, you can instead run CONFIG SET protected-mode no, or put "protected-mode no" in the configuration.';

/** Whether protected mode refuses a client with this address. An unknown address is not trusted. */
export function isProtectedFrom(address: string, { security }: HyperCacheConfig, requiresLogin: boolean): boolean {
  return security.protectedMode && !requiresLogin && !isLoopback(address);
}
