import { RespError } from '#libs/protocol/resp';
import type { GatewayContext } from '../context/gateway-context.js';

/** Has every storage node write a checkpoint. Answers `begun`, or the error `busy` where all of them write one already. */
export function beginCheckpoints(context: GatewayContext, begun: string, busy: string): void {
  context.runCommand(['HC.CHECKPOINT'], (reply, value) => {
    if (value instanceof RespError) reply.error(value.message);
    else if (value === 0) reply.error(busy);
    else reply.simple(begun);
  });
}
