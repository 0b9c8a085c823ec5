import type { GatewayContext } from '../context/gateway-context.js';
import { fail } from '../context/replies.js';
import { argumentText, MAX_TEXT_BYTES } from '../arguments/request.js';

/** The `userIndex` for AUTH with only a password. */
export const DEFAULT_USER = 0;
const DEFAULT_USER_NAME = 'default';

/**
 * Checks the password in argument `passwordIndex`, and logs the connection in as the user named in argument `userIndex`
 * (or {@link DEFAULT_USER}). Returns false if the password is wrong, or so long that its text would be truncated.
 */
export function authenticate(context: GatewayContext, userIndex: number, passwordIndex: number): boolean {
  const { request, session } = context;
  if (request.lengths[passwordIndex] > MAX_TEXT_BYTES) return false;
  if (userIndex !== DEFAULT_USER && request.lengths[userIndex] > MAX_TEXT_BYTES) return false;
  const user = userIndex === DEFAULT_USER ? DEFAULT_USER_NAME : argumentText(request, userIndex);
  if (!context.verifyPassword(user, argumentText(request, passwordIndex))) return false;
  session.user = user;
  session.authenticated = true;
  return true;
}

/** Replies to a failed login. Without the cluster table, the gateway cannot tell that it is wrong. */
export function failLogin(context: GatewayContext): void {
  fail(context, context.cluster.tableVersion === 0 ? 'LOADING' : 'WRONG_PASS');
}
