/** Whether the configuration keeps any client out. */
import { isUnrestricted } from '#libs/control/cluster';
import type { HyperCacheConfig } from './hypercache-config.js';
import { clientAuthOf } from './tls-config.js';
import { configuredLogins } from './user-logins.js';
import { configuredRules } from './user-rules.js';

/** Whether a client needs credentials of any kind to get all rights. */
export function clientsNeedLogin(config: HyperCacheConfig): boolean {
  const { security } = config;
  if (needsTokenOrCertificate(config)) return true;
  if (security.password === '' && security.users.length === 0) return false;
  const anonymous = configuredLogins(security).userLogins.get('default');
  const isOpen = anonymous?.isEnabled === true && anonymous.isOpen;
  return !isOpen || !isUnrestricted(configuredRules(security.users).rules.get('default'));
}

export function needsTokenOrCertificate({ security, tls }: HyperCacheConfig): boolean {
  return security.restTokens.length > 0 || [tls.resp, tls.rest].some((port) => clientAuthOf(port) === 'yes');
}
