import { ALL_RIGHTS, channelRules, keyRules, type Selector, storeRules } from '#libs/control/cluster';
import { latin1Bytes } from '#libs/foundation/kernel';
import type { ReplyWriter } from '#libs/protocol/resp';
import { defineGatewayCommand } from '../table/define-command.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { argumentText } from '../arguments/request.js';

/** ACL GETUSER name: a map in Redis's form. */
export const aclGetuser = defineGatewayCommand({
  id: 173,
  name: 'acl|getuser',
  arity: 3,
  flags: ['admin', 'noscript', 'loading', 'stale'],
  group: 'server',
  since: '6.0.0',
  summary: 'Returns the flags, password hashes and rules of a user.',
  complexity: 'O(N) where N is the number of rules.',
  arguments: [{ name: 'username', type: 'string' }],
  run,
});

type Field = readonly [name: string, rules: readonly string[]];

function run(context: GatewayContext): void {
  const { reply, request } = context;
  const wanted = argumentText(request, 2);
  const user = context.users().find(({ name }) => name === wanted);
  if (user === undefined) return reply.nullArray();
  const { root, selectors, payloadFlag } = user.rules ?? ALL_RIGHTS;
  const flags = [
    user.isEnabled ? 'on' : 'off',
    ...(user.isOpen ? ['nopass'] : []),
    ...(payloadFlag ? [payloadFlag] : []),
  ];
  const stores = storeFields(root);
  reply.mapHeader(6 + stores.length);
  reply.bulkText('flags');
  reply.setHeader(flags.length);
  for (const flag of flags) reply.bulkText(flag);
  reply.bulkText('passwords');
  reply.arrayHeader(user.passwordHashes.length);
  for (const hash of user.passwordHashes) reply.bulkText(hash);
  writeFields(reply, redisFields(root));
  reply.bulkText('selectors');
  reply.arrayHeader(selectors.length);
  for (const selector of selectors) {
    const fields = [...redisFields(selector), ...storeFields(selector)];
    reply.mapHeader(fields.length);
    writeFields(reply, fields);
  }
  writeFields(reply, stores);
}

function redisFields(selector: Selector): readonly Field[] {
  return [
    ['commands', selector.commands],
    ['keys', keyRules(selector)],
    ['channels', channelRules(selector)],
  ];
}

/** The field comes last and only if there is a store rule, because some clients read the reply by position. */
function storeFields(selector: Selector): readonly Field[] {
  return selector.stores === 'all' ? [] : [['stores', storeRules(selector)]];
}

function writeFields(reply: ReplyWriter, fields: readonly Field[]): void {
  for (const [name, rules] of fields) {
    reply.bulkText(name);
    reply.bulk(latin1Bytes(rules.join(' ')));
  }
}
