import { defineGatewayCommand } from '../table/define-command.js';
import { failUnconfirmed } from './reset-reply.js';

/** SLOWLOG RESET */
export const slowlogReset = defineGatewayCommand<'diagnostics'>({
  id: 253,
  name: 'slowlog|reset',
  arity: 2,
  flags: ['admin', 'loading', 'stale'],
  group: 'server',
  since: '2.2.12',
  summary: 'Empties the slow log on all gateways.',
  complexity: 'O(N) where N is the number of gateways.',
  run: (context) => {
    const ownStore = context.visibleKeys()?.ownStore;
    context.proceed('server', function* () {
      const unconfirmed = yield* context.services.diagnostics.resetSlowLog(ownStore);
      return (reply) => (unconfirmed.length === 0 ? reply.ok() : failUnconfirmed(reply, unconfirmed));
    });
  },
});
