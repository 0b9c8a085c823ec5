import { defineGatewayCommand } from '../table/define-command.js';

/** ACL WHOAMI */
export const aclWhoami = defineGatewayCommand({
  id: 176,
  name: 'acl|whoami',
  arity: 2,
  flags: ['noscript', 'loading', 'stale'],
  group: 'server',
  since: '6.0.0',
  summary: 'Returns the name of the user of this connection.',
  complexity: 'O(1)',
  run: ({ reply, session }) => reply.bulkText(session.user),
});
