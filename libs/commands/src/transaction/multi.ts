import { SETS_CONNECTION_STATE } from '../table/command-order.js';
import { defineGatewayCommand } from '../table/define-command.js';

/** MULTI: the client's following commands are queued until EXEC or DISCARD. */
export const multi = defineGatewayCommand<'transactions'>({
  id: 1001,
  name: 'multi',
  order: SETS_CONNECTION_STATE,
  arity: 1,
  flags: ['noscript', 'loading', 'stale', 'fast', 'allow_busy'],
  group: 'transactions',
  since: '1.2.0',
  summary: 'Starts a transaction.',
  complexity: 'O(1)',
  differences: 'A transaction uses one store. Change feeds and `CLIENT REPLY` are not allowed in it.',
  run: ({ session, services, reply }) => {
    if (session.transaction !== undefined) return reply.error('ERR MULTI calls can not be nested');
    services.transactions.begin(session);
    reply.ok();
  },
});
