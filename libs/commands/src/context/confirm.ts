import { waitFor } from '#libs/foundation/kernel';
import type { GatewayContext } from './gateway-context.js';
import { OK } from './procedure.js';

/** Replies with OK once `begin` calls back, or with the error that it passes. */
export function confirm(context: GatewayContext, begin: (done: (error?: string) => void) => void): void {
  context.proceed('server', function* () {
    const error = yield* waitFor<string | undefined>(begin);
    return error === undefined ? OK : (reply) => reply.error(error);
  });
}
