import { hexText } from '#libs/foundation/kernel';
import { integerArgument } from '../arguments/number-arguments.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { fail, failWith } from '../context/replies.js';
import { defineGatewayCommand } from '../table/define-command.js';
import { failTooManyArguments } from './too-many-arguments.js';

/** ACL GENPASS [bits] */
export const aclGenpass = defineGatewayCommand({
  id: 181,
  name: 'acl|genpass',
  arity: -2,
  flags: ['noscript', 'loading', 'stale'],
  group: 'server',
  since: '6.0.0',
  summary: 'Returns a random password in hexadecimal.',
  complexity: 'O(1)',
  arguments: [{ name: 'bits', type: 'integer', optional: true }],
  run,
});

const DEFAULT_BITS = 256;
const MAX_BITS = 4096;
const BAD_BITS = `ERR ACL GENPASS argument must be the number of bits for the output password, a positive number up to ${MAX_BITS}`;

function run(context: GatewayContext): void {
  const { reply, request } = context;
  if (request.count > 3) return failTooManyArguments(context);
  const bits = request.count === 3 ? integerArgument(request, 2) : DEFAULT_BITS;
  if (bits === undefined) return void fail(context, 'NOT_AN_INTEGER');
  if (bits <= 0 || bits > MAX_BITS) return void failWith(context, BAD_BITS);
  reply.bulkText(hexText(context.secretBytes(Math.ceil(bits / 8))).slice(0, Math.ceil(bits / 4)));
}
