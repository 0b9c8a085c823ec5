import { SETS_CONNECTION_STATE } from '../table/command-order.js';
import { defineGatewayCommand } from '../table/define-command.js';

export const discard = defineGatewayCommand<'transactions'>({
  id: 1003,
  name: 'discard',
  order: SETS_CONNECTION_STATE,
  arity: 1,
  flags: ['noscript', 'loading', 'stale', 'fast', 'allow_busy'],
  group: 'transactions',
  since: '2.0.0',
  summary: 'Drops the queued commands and ends all watches.',
  complexity: 'O(N) where N is the number of watched keys.',
  run: ({ session, services, reply }) => {
    if (session.transaction === undefined) return reply.error('ERR DISCARD without MULTI');
    services.transactions.discard(session);
    reply.ok();
  },
});
