import { confirm } from '../context/confirm.js';
import { isFeedKey } from '../feed/feed-key.js';
import { ALL_KEYS } from '../table/command-row.js';
import { BY_KEYS } from '../table/command-order.js';
import { defineGatewayCommand } from '../table/define-command.js';

/** WATCH key [key ...] */
export const watch = defineGatewayCommand<'transactions'>({
  id: 1004,
  name: 'watch',
  order: BY_KEYS,
  arity: -2,
  flags: ['noscript', 'loading', 'stale', 'fast', 'allow_busy'],
  keys: ALL_KEYS,
  keyAccess: [['RO']],
  uses: (_request, name) => [{ kind: 'entries', name }],
  group: 'transactions',
  since: '2.2.0',
  summary: 'Makes the next EXEC fail if one of the keys changes.',
  complexity: 'O(N) where N is the number of keys.',
  differences:
    '`EXEC` replies `EXECABORT` if it cannot know whether a watched key has changed, as after some failovers.',
  arguments: [{ name: 'key', type: 'key', multiple: true }],
  run: (context) => {
    const { session, services, request, reply } = context;
    if (session.transaction !== undefined) return reply.error('ERR WATCH inside MULTI is not allowed');
    for (let i = 1; i < request.count; i++) {
      if (isFeedKey(request, i)) return reply.error('ERR WATCH is not supported on a change feed');
    }
    if (!context.hasConnection) return reply.error('ERR WATCH needs a RESP connection');
    confirm(context, (done) => services.transactions.watch(session, request, done));
  },
});
