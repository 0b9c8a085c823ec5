import { latin1Text } from '#libs/foundation/kernel';
import { defineGatewayCommand } from '../table/define-command.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { failWith } from '../context/replies.js';
import { argumentText, MAX_TEXT_BYTES } from '../arguments/request.js';
import { changeCluster } from '../store/change-reply.js';
import { MAX_RULES } from './read-rules.js';
import { userChange } from './user-change.js';

/** ACL SETUSER name [rule…]: creates or changes a user for all gateways. Replies once this gateway has applied the change. */
export const aclSetuser = defineGatewayCommand({
  id: 171,
  name: 'acl|setuser',
  arity: -3,
  flags: ['admin', 'noscript', 'loading', 'stale'],
  group: 'server',
  since: '6.0.0',
  summary: 'Creates or changes a user and its rules, for every gateway.',
  complexity: 'O(N) where N is the number of rules.',
  arguments: [
    { name: 'username', type: 'string' },
    { name: 'rule', type: 'string', optional: true, multiple: true },
  ],
  run,
});

const BAD_NAME = "ERR Usernames can't contain spaces or null characters";

function run(context: GatewayContext): void {
  const { request } = context;
  const name = argumentText(request, 2);
  if (/[\s\0]/.test(name)) return void failWith(context, BAD_NAME);
  if (request.count - 3 > MAX_RULES)
    return void failWith(context, `ERR at most ${MAX_RULES} rules can be given at once`);
  const words: string[] = [];
  for (let i = 3; i < request.count; i++) {
    // One byte more than the limit is enough to refuse a rule as too long.
    words.push(latin1Text(request.buffer, request.offsets[i], Math.min(request.lengths[i], MAX_TEXT_BYTES + 1)));
  }
  const change = userChange(context, name, words);
  if ('fault' in change) return void failWith(context, `ERR ${change.fault}`);
  changeCluster(context, [change]);
}
