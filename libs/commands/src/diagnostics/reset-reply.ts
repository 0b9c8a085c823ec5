import type { ReplyWriter } from '#libs/protocol/resp';

/** Writes the error for a reset that some gateways did not confirm. */
export function failUnconfirmed(reply: ReplyWriter, gateways: readonly string[]): void {
  reply.error(`TIMEOUT the reset was not confirmed by ${gateways.join(', ')}; the other gateways have done it`);
}
