import { defineGatewayCommand } from '../table/define-command.js';

/** CLIENT GETREDIR: the id, 0 without redirection, or -1 without tracking. */
export const clientGetredir = defineGatewayCommand({
  id: 1062,
  name: 'client|getredir',
  arity: 2,
  flags: ['noscript', 'loading', 'stale'],
  group: 'connection',
  since: '6.0.0',
  summary: "Returns the id of the client that receives the connection's invalidation messages.",
  complexity: 'O(1)',
  run: ({ session, reply }) => reply.integer(session.tracking?.options.redirectId ?? -1),
});
