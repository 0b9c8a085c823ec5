import { latin1Bytes } from '#libs/foundation/kernel';
import { argumentText, quotedText, tailRequest } from '../arguments/request.js';
import { consistency } from '../connection/consistency.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { failWith } from '../context/replies.js';
import { wrongArityText } from '../table/command-errors.js';
import { defineGatewayCommand } from '../table/define-command.js';
import { denialText } from './denial.js';
import { Permissions } from './permissions.js';

/** ACL DRYRUN username command [arg ...]: checks the command as if the user ran it in this connection's store and database, or logged in on it. */
export const aclDryrun = defineGatewayCommand({
  id: 180,
  name: 'acl|dryrun',
  arity: -4,
  flags: ['admin', 'noscript', 'loading', 'stale'],
  group: 'server',
  since: '7.0.0',
  summary: 'Returns whether a user may run a command, without running it.',
  complexity: 'O(N) where N is the number of rules.',
  arguments: [
    { name: 'username', type: 'string' },
    { name: 'command', type: 'string' },
    { name: 'arg', type: 'string', optional: true, multiple: true },
  ],
  run,
});

const MAX_QUOTED = 128;

function run(context: GatewayContext): void {
  const { reply, request, table, session } = context;
  const name = argumentText(request, 2);
  const user = context.users().find((each) => each.name === name);
  if (user === undefined) return void failWith(context, `ERR User '${quotedText(request, 2, MAX_QUOTED)}' not found`);
  const permissions = Permissions.of(user.rules, table);
  const store = (session.hasNamedStore === true ? undefined : permissions?.ownStore) ?? session.store;
  // CONSISTENCY with a level and a command runs that command too.
  for (let tried = tailRequest(request, 3); ; tried = tailRequest(tried, 2)) {
    const command = table.lookup(tried);
    if (command === undefined)
      return void failWith(context, `ERR Command '${quotedText(tried, 0, MAX_QUOTED)}' not found`);
    const { arity } = command;
    if (arity > 0 ? tried.count !== arity : tried.count < -arity)
      return void failWith(context, wrongArityText(command));
    const denial = permissions?.denial(command, tried, store, session.database);
    if (denial !== undefined) return reply.bulk(latin1Bytes(denialText(denial, name)));
    if (command !== consistency || tried.count <= 2) return reply.ok();
  }
}
