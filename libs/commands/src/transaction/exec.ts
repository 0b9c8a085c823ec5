import { AS_TRANSACTION } from '../table/command-order.js';
import { defineGatewayCommand } from '../table/define-command.js';

/** EXEC: the gateway's dispatcher runs the queued commands, so the handler runs only without a transaction. */
export const exec = defineGatewayCommand({
  id: 1002,
  name: 'exec',
  order: AS_TRANSACTION,
  arity: 1,
  flags: ['noscript', 'loading', 'stale', 'skip_slowlog'],
  group: 'transactions',
  since: '1.2.0',
  summary: 'Runs the queued commands atomically, unless a watched key has changed.',
  complexity: 'That of the queued commands.',
  differences:
    'Commands that run on the gateway, such as `PUBLISH` and `CONFIG SET`, run after the others have been committed.',
  run: ({ reply }) => reply.error('ERR EXEC without MULTI'),
});
