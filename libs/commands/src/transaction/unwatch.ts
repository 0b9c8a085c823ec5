import { SETS_CONNECTION_STATE } from '../table/command-order.js';
import { defineGatewayCommand } from '../table/define-command.js';

export const unwatch = defineGatewayCommand<'transactions'>({
  id: 1005,
  name: 'unwatch',
  order: SETS_CONNECTION_STATE,
  arity: 1,
  flags: ['noscript', 'loading', 'stale', 'fast', 'allow_busy'],
  group: 'transactions',
  since: '2.2.0',
  summary: 'Ends all watches of the connection.',
  complexity: 'O(N) where N is the number of watched keys.',
  run: ({ session, services, reply }) => {
    services.transactions.discard(session);
    reply.ok();
  },
});
