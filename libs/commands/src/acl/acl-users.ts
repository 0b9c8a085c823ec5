import { defineGatewayCommand } from '../table/define-command.js';

/** ACL USERS */
export const aclUsers = defineGatewayCommand({
  id: 175,
  name: 'acl|users',
  arity: 2,
  flags: ['admin', 'noscript', 'loading', 'stale'],
  group: 'server',
  since: '6.0.0',
  summary: 'Returns the names of all users.',
  complexity: 'O(N) where N is the number of users.',
  run: (context) => {
    const { reply } = context;
    const all = context.users();
    reply.arrayHeader(all.length);
    for (const { name } of all) reply.bulkText(name);
  },
});
