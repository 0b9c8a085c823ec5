import type { GatewayContext } from '../context/gateway-context.js';
import { accepted } from '../context/procedure.js';

/**
 * Starts a checkpoint on every storage node. Replies with `begun`, or with the error `busy` if all of them are already
 * writing one. `check` can throw another error afterwards.
 */
export function beginCheckpoints(context: GatewayContext, begun: string, busy: string, check?: () => void): void {
  context.proceed('server', function* ({ caller }) {
    const value = accepted(yield* caller.ask(['HC.CHECKPOINT']));
    check?.();
    return (reply) => (value === 0 ? reply.error(busy) : reply.simple(begun));
  });
}
