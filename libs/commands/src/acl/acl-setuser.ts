import { editedUser, newUser, type UserEdit, userFault } from '#libs/control/cluster';
import { defineGatewayCommand } from '../table/define-command.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { failWith } from '../context/replies.js';
import { argumentText, MAX_TEXT_BYTES, quotedText } from '../arguments/request.js';
import { replyToChange } from '../store/change-reply.js';
import { editOfRule } from './user-rules.js';

/** ACL SETUSER name [rule…]: makes a user or changes one, at every gateway. Answered once the cluster has it and this gateway knows. */
export const aclSetuser = defineGatewayCommand({
  id: 171,
  name: 'acl|setuser',
  arity: -3,
  flags: ['admin', 'noscript', 'loading', 'stale'],
  group: 'server',
  since: '6.0.0',
  summary: 'Makes a user or changes one, for every gateway.',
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
  const known = context.users().find((each) => each.name === name);
  const edits: UserEdit[] = [];
  // This gateway's copy only serves to tell faults: it may be out of date.
  let user = known ?? newUser(name);
  for (let i = 3; i < request.count; i++) {
    const outcome =
      request.lengths[i] > MAX_TEXT_BYTES ? { fault: 'it is too long' } : editOfRule(user, argumentText(request, i));
    if (outcome === undefined) continue;
    if (typeof outcome !== 'string') {
      const text = `ERR Error in ACL SETUSER modifier '${quotedRule(context, i)}': ${outcome.fault}`;
      return void failWith(context, text);
    }
    edits.push(outcome);
    user = editedUser(user, outcome);
  }
  // A request with such a user would not even be read, and not answered.
  const fault = userFault(user);
  if (fault !== undefined) return void failWith(context, `ERR ${fault}`);
  const initial = known?.isConfigured === true ? known : newUser(name);
  context.changeCluster([{ type: 'ChangeUser', initial, edits }], replyToChange);
}

/** Passwords are shown to nobody. */
function quotedRule({ request }: GatewayContext, index: number): string {
  const text = quotedText(request, index, 64);
  return /^[<>]/.test(text) ? `${text[0]}***` : text;
}
