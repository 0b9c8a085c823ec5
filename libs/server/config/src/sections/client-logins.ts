import type { HyperCacheConfig } from './hypercache-config.js';
import { clientAuthOf } from './tls-config.js';

/** Whether a listener requires credentials other than those of a user. */
export function needsTokenOrCertificate({ security, tls }: HyperCacheConfig): boolean {
  return security.restTokens.length > 0 || [tls.resp, tls.rest].some((port) => clientAuthOf(port) === 'yes');
}
