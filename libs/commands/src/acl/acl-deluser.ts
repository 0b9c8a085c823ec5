import { newUser, userFault } from '#libs/control/cluster';
import { defineGatewayCommand } from '../table/define-command.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { failWith } from '../context/replies.js';
import { argumentText } from '../arguments/request.js';
import { changeCluster } from '../store/change-reply.js';

/**
 * ACL DELUSER name…: returns the number of removed users, once no gateway that is connected to the cluster accepts
 * them.
 */
export const aclDeluser = defineGatewayCommand({
  id: 172,
  name: 'acl|deluser',
  arity: -3,
  flags: ['admin', 'noscript', 'loading', 'stale'],
  group: 'server',
  since: '6.0.0',
  summary: 'Removes users, and closes their connections.',
  complexity: 'O(N) where N is the number of users.',
  arguments: [{ name: 'username', type: 'string', multiple: true }],
  run,
});

function run(context: GatewayContext): void {
  const { reply, request } = context;
  const asked = new Set<string>();
  for (let i = 2; i < request.count; i++) asked.add(argumentText(request, i));
  if (asked.has('default')) return void failWith(context, "ERR The 'default' user cannot be removed");
  const known = context.users().filter(({ name }) => asked.has(name));
  const fault = known.map(({ name }) => userFault(newUser(name))).find((each) => each !== undefined);
  if (fault !== undefined) return void failWith(context, `ERR ${fault}`);
  // Include users that this gateway does not know. Its table may be out of date, and a removal must not be skipped
  // silently.
  const names = [...asked].filter((name) => userFault(newUser(name)) === undefined);
  const changes = names.flatMap((name) => context.userStorage.removal(name));
  if (changes.length === 0) return reply.integer(0);
  changeCluster(context, changes, (later) => later.integer(known.length));
}
