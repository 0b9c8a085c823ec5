import { defineGatewayCommand } from '../table/define-command.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { argumentText } from '../arguments/request.js';

/** ACL GETUSER name: a map in Redis's form; permissions are the same for everybody. */
export const aclGetuser = defineGatewayCommand({
  id: 173,
  name: 'acl|getuser',
  arity: 3,
  flags: ['admin', 'noscript', 'loading', 'stale'],
  group: 'server',
  since: '6.0.0',
  summary: 'Returns whether a user may log in, and the hashes of the passwords.',
  complexity: 'O(1)',
  arguments: [{ name: 'username', type: 'string' }],
  run,
});

const PERMISSIONS = [
  ['commands', '+@all'],
  ['keys', '~*'],
  ['channels', '&*'],
] as const;

function run(context: GatewayContext): void {
  const { reply, request } = context;
  const wanted = argumentText(request, 2);
  const user = context.users().find(({ name }) => name === wanted);
  if (user === undefined) return reply.nullArray();
  const flags = [user.isEnabled ? 'on' : 'off', ...(user.isOpen ? ['nopass'] : [])];
  reply.mapHeader(3 + PERMISSIONS.length);
  reply.bulkText('flags');
  reply.setHeader(flags.length);
  for (const flag of flags) reply.bulkText(flag);
  reply.bulkText('passwords');
  reply.arrayHeader(user.passwordHashes.length);
  for (const hash of user.passwordHashes) reply.bulkText(hash);
  for (const [name, value] of PERMISSIONS) {
    reply.bulkText(name);
    reply.bulkText(value);
  }
  reply.bulkText('selectors');
  reply.arrayHeader(0);
}
