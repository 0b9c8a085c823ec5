import { latin1Bytes, registerView } from '#libs/foundation/kernel';
import type { GatewaySession } from '../../sessions/gateway-session.js';

/** The number of replies to MULTI and its queued commands that may be written together with the reply to EXEC. */
export const MAX_ACKNOWLEDGEMENTS = 256;
const OK = '+OK\r\n';
const QUEUED = '+QUEUED\r\n';
const ACKNOWLEDGEMENTS = latin1Bytes(OK + QUEUED.repeat(MAX_ACKNOWLEDGEMENTS - 1));
registerView(ACKNOWLEDGEMENTS);

/** Replies to MULTI, which has this position, and to the `count - 1` commands after it. */
export function acknowledge(session: GatewaySession, position: number, count: number): void {
  if (position === session.head)
    return session.onNextReplies(count, ACKNOWLEDGEMENTS, 0, OK.length + (count - 1) * QUEUED.length);
  session.onReply(position, ACKNOWLEDGEMENTS, 0, OK.length);
  for (let i = 1; i < count; i++) session.onReply((position + i) >>> 0, ACKNOWLEDGEMENTS, OK.length, QUEUED.length);
}
