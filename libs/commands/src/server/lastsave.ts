import { RespError } from '#libs/protocol/resp';
import { defineGatewayCommand } from '../table/define-command.js';

/** LASTSAVE: since when every storage node has had a checkpoint; before its first one a node's start counts, as in Redis. */
export const lastsave = defineGatewayCommand({
  id: 162,
  name: 'lastsave',
  arity: 1,
  flags: ['loading', 'stale', 'fast'],
  group: 'server',
  since: '1.0.0',
  summary:
    'Returns when the storage nodes last had a complete checkpoint, the earliest of them, as Unix time in seconds.',
  complexity: 'O(N) where N is the number of storage nodes.',
  categories: ['admin', 'dangerous'],
  tips: ['nondeterministic_output'],
  run: (context) =>
    context.runCommand(['HC.LASTCHECKPOINT'], (reply, value) => {
      if (value instanceof RespError) reply.error(value.message);
      else reply.integer(Number(value));
    }),
});
