import { latin1Bytes } from '#libs/foundation/kernel';
import { ReplyWriter } from '#libs/protocol/resp';
import type { GatewaySession } from '../sessions/gateway-session.js';

const CHANNEL = '__redis__:invalidate';
const WRITER = new ReplyWriter();

/** The keys of one message. Undefined stands for all keys. */
export type Keys = readonly string[] | undefined;

/** As in Redis, a RESP2 client gets messages only through REDIRECT, and only while it has a subscription. */
export function pushInvalidation(target: GatewaySession, keys: Keys, isRedirected: boolean): void {
  if (target.protocol === 2 && (!isRedirected || target.subscriptions === undefined)) return;
  WRITER.reset();
  WRITER.version = target.protocol;
  WRITER.pushHeader(target.protocol === 3 ? 2 : 3);
  if (target.protocol === 2) WRITER.bulkText('message');
  WRITER.bulkText(target.protocol === 3 ? 'invalidate' : CHANNEL);
  if (keys === undefined) WRITER.nullBulk();
  else WRITER.arrayHeader(keys.length);
  for (const key of keys ?? []) WRITER.bulk(latin1Bytes(key));
  target.push(WRITER.buffer, WRITER.length);
}

/** Reports to a RESP3 client that the target of its REDIRECT is gone. */
export function pushBrokenRedirect(session: GatewaySession, targetId: number): void {
  if (session.protocol === 2) return;
  WRITER.reset();
  WRITER.version = 3;
  WRITER.pushHeader(2);
  WRITER.bulkText('tracking-redir-broken');
  WRITER.integer(targetId);
  session.push(WRITER.buffer, WRITER.length);
}
