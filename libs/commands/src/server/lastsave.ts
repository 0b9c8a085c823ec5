import { accepted } from '../context/procedure.js';
import { defineGatewayCommand } from '../table/define-command.js';

/**
 * LASTSAVE: the earliest time among the storage nodes' last checkpoints. As in Redis, a node without one reports its
 * start time.
 */
export const lastsave = defineGatewayCommand({
  id: 162,
  name: 'lastsave',
  arity: 1,
  flags: ['loading', 'stale', 'fast'],
  group: 'server',
  since: '1.0.0',
  summary:
    'Returns the earliest of the times at which the storage nodes last completed a checkpoint, as Unix time in seconds.',
  complexity: 'O(N) where N is the number of storage nodes.',
  categories: ['admin', 'dangerous'],
  tips: ['nondeterministic_output'],
  run: (context) =>
    context.proceed('server', function* ({ caller }) {
      const value = accepted(yield* caller.ask(['HC.LASTCHECKPOINT']));
      return (reply) => reply.integer(Number(value));
    }),
});
