import { quotedText } from '../arguments/request.js';
import type { GatewayContext } from '../context/gateway-context.js';

/** Writes Redis's error for an ACL subcommand that has more than its optional argument. */
export function failTooManyArguments({ reply, request }: GatewayContext): void {
  reply.error(`ERR unknown subcommand or wrong number of arguments for '${quotedText(request, 1)}'. Try ACL HELP.`);
}
