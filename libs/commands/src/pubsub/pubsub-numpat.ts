import { defineGatewayCommand } from '../table/define-command.js';
import { visibleNames } from './active-names.js';

/** PUBSUB NUMPAT: the number of distinct patterns to which clients subscribe. */
export const pubsubNumPat = defineGatewayCommand({
  id: 811,
  name: 'pubsub|numpat',
  arity: 2,
  flags: ['pubsub', 'loading', 'stale'],
  group: 'pubsub',
  since: '2.8.0',
  summary: 'Returns how many different patterns clients subscribe to.',
  complexity: 'O(N) where N is the number of patterns.',
  run: (context) => context.reply.integer(visibleNames(context, 'patterns').length),
});
