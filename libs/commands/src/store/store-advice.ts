import type { PlacementAdvice } from '../diagnostics/diagnostics.js';
import { defineGatewayCommand } from '../table/define-command.js';
import { type Field, replyFields } from './definition-reply.js';

/** STORE ADVICE: one map per store. Prefixes and sizes reveal keys, so the user must be able to read the whole store. */
export const storeAdvice = defineGatewayCommand<'diagnostics'>({
  id: 918,
  name: 'store|advice',
  arity: 2,
  flags: ['admin', 'noscript', 'loading', 'stale'],
  group: 'store',
  since: 'hypercache',
  summary: 'Returns the TOGETHER prefixes that would keep frequent transactions and scripts in one partition.',
  complexity: 'O(N) where N is the number of keys in the stores with such transactions.',
  tips: ['nondeterministic_output'],
  run: (context) => {
    const visible = context.visibleKeys();
    context.proceed('server', function* () {
      const all = yield* context.services.diagnostics.placementAdvice(visible?.ownStore);
      return (reply) => {
        const shown = all.filter(({ store }) => visible?.showsAllKeys(store) !== false);
        reply.arrayHeader(shown.length);
        for (const advice of shown) replyFields(reply, adviceFields(advice));
      };
    });
  },
});

function adviceFields(advice: PlacementAdvice): readonly Field[] {
  return [
    ['store', advice.store],
    ['prefixes', new Set(advice.prefixes)],
    ['transactions', advice.transactions],
    ['crossing_transactions', advice.crossingTransactions],
    ['keys', advice.keys],
    ['bytes', advice.bytes],
    ['command', advice.command],
    ['not_automatic', advice.notAutomatic],
  ];
}
