import { oneOf } from '../table/argument-docs.js';
import { defineGatewayCommand } from '../table/define-command.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { failWith } from '../context/replies.js';
import { argumentIs, argumentText, quotedText } from '../arguments/request.js';
import { attributeError } from './client-attribute.js';

/** CLIENT SETINFO LIB-NAME name | LIB-VER version: records the client library's name or version. */
export const clientSetinfo = defineGatewayCommand({
  id: 14,
  name: 'client|setinfo',
  arity: 4,
  flags: ['noscript', 'loading', 'stale'],
  group: 'connection',
  since: '7.2.0',
  summary: 'Sets the name or version of the client library of the connection.',
  complexity: 'O(1)',
  arguments: [
    oneOf('attr', [
      { name: 'libname', type: 'string', token: 'LIB-NAME' },
      { name: 'libver', type: 'string', token: 'LIB-VER' },
    ]),
  ],
  run,
});

function run(context: GatewayContext): void {
  const { reply, request, session } = context;
  const isName = argumentIs(request, 2, 'lib-name');
  if (!isName && !argumentIs(request, 2, 'lib-ver')) {
    return void failWith(context, `ERR Unrecognized option '${quotedText(request, 2)}'`);
  }
  const error = attributeError(request, 3, isName ? 'lib-name' : 'lib-ver');
  if (error !== undefined) return void failWith(context, error);
  if (isName) session.libraryName = argumentText(request, 3);
  else session.libraryVersion = argumentText(request, 3);
  reply.ok();
}
