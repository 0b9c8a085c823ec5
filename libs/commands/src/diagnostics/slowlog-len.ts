import { defineGatewayCommand } from '../table/define-command.js';

/** SLOWLOG LEN */
export const slowlogLen = defineGatewayCommand<'diagnostics'>({
  id: 252,
  name: 'slowlog|len',
  arity: 2,
  flags: ['admin', 'loading', 'stale'],
  group: 'server',
  since: '2.2.12',
  summary: 'Returns the number of entries in the slow log of the cluster.',
  complexity: 'O(N) where N is the number of gateways.',
  tips: ['nondeterministic_output'],
  run: (context) => {
    const ownStore = context.visibleKeys()?.ownStore;
    context.proceed('server', function* () {
      const length = yield* context.services.diagnostics.slowLogLength(ownStore);
      return (reply) => reply.integer(length);
    });
  },
});
