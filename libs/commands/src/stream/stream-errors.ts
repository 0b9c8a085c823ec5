/** Error texts that several stream commands share. */
import { quotedText, type Request } from '../arguments/request.js';
import { MAX_NAME_BYTES } from './stream-layout.js';

export const NAME_TOO_LONG = `ERR the name of a consumer group or consumer exceeds ${MAX_NAME_BYTES} bytes`;

export function noKeyOrGroupText(request: Request, keyIndex: number, groupIndex: number): string {
  return `NOGROUP No such key '${quotedText(request, keyIndex)}' or consumer group '${quotedText(request, groupIndex)}'`;
}

/** For the subcommands of XGROUP and XINFO, which take the key and then the group. */
export function noGroupText(request: Request): string {
  return `NOGROUP No such consumer group '${quotedText(request, 3)}' for key name '${quotedText(request, 2)}'`;
}

export function subcommandSyntaxText(request: Request, container: 'XGROUP' | 'XINFO'): string {
  return `ERR unknown subcommand or wrong number of arguments for '${quotedText(request, 1)}'. Try ${container} HELP.`;
}
