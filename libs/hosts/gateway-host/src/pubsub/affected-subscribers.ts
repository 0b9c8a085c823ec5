/** Selects the subscribers that a loss of messages may have affected. */
import type { MissedKind, Subjects } from '#libs/protocol/wire';
import type { GatewaySession } from '../sessions/gateway-session.js';
import { subjectsFor } from './channel-subjects.js';

/** Client tracking detects its own losses, and then invalidates all keys. */
const INVALIDATIONS_CHANNEL = '__redis__:invalidate';

export function isAffected({ subscriptions }: GatewaySession, missed: MissedKind, subjects: Subjects): boolean {
  for (const [kind, name] of subscriptions?.all() ?? []) {
    if (kind === 'channels' && name === INVALIDATIONS_CHANNEL) continue;
    if (missed === 'messages' || subjectsFor(kind, name, subjects).includes(subjects.keyspaceEvents)) return true;
  }
  return false;
}
