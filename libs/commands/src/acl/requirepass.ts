/** Redis's `requirepass` setting, which is the password of the user `default`. */
import { type ClusterChange, isUnrestricted } from '#libs/control/cluster';
import type { GatewayContext } from '../context/gateway-context.js';
import type { RuleFault } from './read-rules.js';
import { userChange } from './user-change.js';

export const REQUIREPASS = 'requirepass';

/** Only hashes of passwords are kept, so CONFIG GET shows this instead. */
const HIDDEN = '***';

export function requirepassValue(context: GatewayContext): string {
  return context.passwordRequired ? HIDDEN : '';
}

/** Returns the change that replaces the passwords of `default`. An empty password lets every client in. */
export function requirepassChange(context: GatewayContext, password: string): ClusterChange | RuleFault {
  if (password === HIDDEN) return { fault: `${HIDDEN} is the placeholder that CONFIG GET shows, not a password` };
  if (password !== '') return userChange(context, 'default', ['resetpass', `>${password}`]);
  const user = context.users().find(({ name }) => name === 'default');
  // A stored user without a password would override a password that is configured later.
  const isAsConfigured = user?.isConfiguredOpen === true && user.isEnabled && isUnrestricted(user.rules);
  return isAsConfigured ? { type: 'RemoveUser', name: 'default' } : userChange(context, 'default', ['nopass']);
}
