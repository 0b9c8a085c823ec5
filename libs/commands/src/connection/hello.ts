import { utf8Bytes } from '#libs/foundation/kernel';
import { modeShownTo } from '../cluster/cluster-mode.js';
import { writeData } from '../context/reply-data.js';
import { defineGatewayCommand } from '../table/define-command.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { integerArgument } from '../arguments/number-arguments.js';
import { fail, failWith } from '../context/replies.js';
import { argumentIs, argumentText, quotedText } from '../arguments/request.js';
import { writeModules } from '../server/module.js';
import { authenticate, failLogin } from './authenticate.js';
import { attributeError } from './client-attribute.js';

/** HELLO [protover [AUTH username password] [SETNAME clientname]]: agrees on RESP2 or RESP3. */
export const hello = defineGatewayCommand({
  id: 3,
  name: 'hello',
  arity: -1,
  flags: ['noscript', 'loading', 'stale', 'fast', 'no_auth', 'allow_busy'],
  group: 'connection',
  since: '6.0.0',
  summary: 'Negotiates the protocol version; authenticates and names the connection.',
  complexity: 'O(1)',
  arguments: [
    {
      name: 'arguments',
      type: 'block',
      optional: true,
      arguments: [
        { name: 'protover', type: 'integer' },
        {
          name: 'username_password',
          type: 'block',
          token: 'AUTH',
          optional: true,
          arguments: [
            { name: 'username', type: 'string' },
            { name: 'password', type: 'string' },
          ],
        },
        { name: 'clientname', type: 'string', token: 'SETNAME', optional: true },
      ],
    },
  ],
  run,
});

const NOT_AUTHENTICATED =
  'NOAUTH HELLO must be called with the client already authenticated, otherwise the HELLO <proto> AUTH <user> <pass> ' +
  'option can be used to authenticate the client and select the RESP protocol version at the same time';

/** The argument indexes of the options, or 0 for those that were not given. */
interface HelloOptions {
  user: number;
  name: number;
}

function run(context: GatewayContext): void {
  const { reply, request, session } = context;
  const version = request.count > 1 ? integerArgument(request, 1) : session.protocol;
  if (version === undefined) return void failWith(context, 'ERR Protocol version is not an integer or out of range');
  if (version !== 2 && version !== 3) return void fail(context, 'NO_PROTO');
  const options: HelloOptions = { user: 0, name: 0 };
  const unknown = parseOptions(context, options);
  if (unknown !== 0) {
    return void failWith(context, `ERR Syntax error in HELLO option '${quotedText(request, unknown)}'`);
  }
  if (options.user !== 0) {
    const { user } = options;
    if (!authenticate(context, user, user + 1)) return failLogin(context);
  }
  if (!session.authenticated) return void failWith(context, NOT_AUTHENTICATED);
  if (options.name !== 0) {
    const error = attributeError(request, options.name);
    if (error !== undefined) return void failWith(context, error);
    session.name = argumentText(request, options.name);
  }
  session.protocol = version;
  reply.version = version;
  writeGreeting(context);
}

/** Returns the index of the first invalid argument, or 0 if all are valid. */
function parseOptions(context: GatewayContext, options: HelloOptions): number {
  const { request } = context;
  for (let i = 2; i < request.count; i++) {
    if (argumentIs(request, i, 'auth') && i + 2 < request.count) {
      options.user = i + 1;
      i += 2;
    } else if (argumentIs(request, i, 'setname') && i + 1 < request.count) {
      options.name = ++i;
    } else {
      return i;
    }
  }
  return 0;
}

/** The server name is `redis`, because clients check it. */
function writeGreeting(context: GatewayContext): void {
  const { reply, session, zone } = context;
  const { emulatedRole } = context.cluster;
  writeData(reply, {
    server: 'redis',
    version: context.serverVersion,
    proto: session.protocol,
    id: session.id,
    mode: modeShownTo(context),
    role: emulatedRole?.role === 'slave' ? 'replica' : 'master',
    modules: writeModules,
    availability_zone: zone === '' ? undefined : utf8Bytes(zone),
    store: session.ownStore,
  });
}
