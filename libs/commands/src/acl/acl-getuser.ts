import { ALL_RIGHTS, channelRules, databaseRules, keyRules, type Selector, storeRules } from '#libs/control/cluster';
import { type ReplyMap, textSet, writeData } from '../context/reply-data.js';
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

function run(context: GatewayContext): void {
  const { reply, request } = context;
  const wanted = argumentText(request, 2);
  const user = context.users().find(({ name }) => name === wanted);
  if (user === undefined) return reply.nullArray();
  const { root, selectors, payloadFlag, hasPrivateChannels } = user.rules ?? ALL_RIGHTS;
  const flags = [
    user.isEnabled ? 'on' : 'off',
    ...(user.isOpen ? ['nopass'] : []),
    ...(payloadFlag ? [payloadFlag] : []),
    ...(hasPrivateChannels ? ['privatechannels'] : []),
  ];
  writeData(reply, {
    flags: textSet(flags),
    passwords: user.passwordHashes,
    ...redisFields(root),
    selectors: selectors.map((selector) => ({ ...redisFields(selector), ...limitFields(selector) })),
    ...limitFields(root),
  });
}

function redisFields(selector: Selector): ReplyMap {
  return {
    commands: selector.commands.join(' '),
    keys: keyRules(selector).join(' '),
    channels: channelRules(selector).join(' '),
  };
}

/** These fields come last and only if there is such a rule, because some clients read the reply by position. */
function limitFields(selector: Selector): ReplyMap {
  const { stores, databases } = selector;
  return {
    ...(stores !== 'all' && { stores: storeRules(selector).join(' ') }),
    ...(databases && { databases: databases.length === 0 ? '' : databaseRules(selector)[0] }),
  };
}
