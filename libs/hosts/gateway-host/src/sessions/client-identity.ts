/** Who a session's changes are attributed to. */
import { clientAddress } from './client-address.js';
import type { ClientIdentity } from './client-state.js';
import type { GatewaySession } from './gateway-session.js';

export type { ClientIdentity };

/** Returns the same object for as long as nothing in it changes. */
export function identityOf(session: GatewaySession): ClientIdentity {
  const { actsFor, identity, user, name, permissions } = session;
  if (actsFor !== undefined) return actsFor();
  if (identity?.user === user && identity.name === name && identity.permissions === permissions) return identity;
  const seesAuthors = permissions?.showsAuthors() !== false;
  session.identity = { user, address: clientAddress(session), name, seesAuthors, permissions };
  return session.identity;
}

/** Returns the identity for the steps of a client's command. They get an author id of their own. */
export function identityOfSteps(session: GatewaySession, via: string): () => ClientIdentity {
  const identity = { ...identityOf(session), via };
  return () => identity;
}
