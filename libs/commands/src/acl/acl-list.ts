import { ALL_RIGHTS, type ClusterUser, ruleList } from '#libs/control/cluster';
import { latin1Bytes } from '#libs/foundation/kernel';
import { defineGatewayCommand } from '../table/define-command.js';

/** ACL LIST: one line per user. The text after the word `user` is valid input for ACL SETUSER. */
export const aclList = defineGatewayCommand({
  id: 174,
  name: 'acl|list',
  arity: 2,
  flags: ['admin', 'noscript', 'loading', 'stale'],
  group: 'server',
  since: '6.0.0',
  summary: 'Returns all users with their rules.',
  complexity: 'O(N) where N is the number of users.',
  run: (context) => {
    const { reply } = context;
    const all = context.users();
    reply.arrayHeader(all.length);
    for (const user of all) reply.bulk(latin1Bytes(aclLine(user)));
  },
});

/** Has one character per byte. */
export function aclLine({ name, isEnabled, isOpen, passwordHashes, rules = ALL_RIGHTS }: ClusterUser): string {
  const { payloadFlag, ...rights } = rules;
  const flags = [isEnabled ? 'on' : 'off', ...(isOpen ? ['nopass'] : []), ...(payloadFlag ? [payloadFlag] : [])];
  return ['user', name, ...flags, ...passwordHashes.map((hash) => `#${hash}`), ...ruleList(rights)].join(' ');
}
