import { defineGatewayCommand } from '../table/define-command.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { failWith } from '../context/replies.js';
import { argumentText } from '../arguments/request.js';
import { attributeError } from './client-attribute.js';

/** CLIENT SETNAME name: an empty name removes the current one. */
export const clientSetname = defineGatewayCommand({
  id: 12,
  name: 'client|setname',
  arity: 3,
  flags: ['noscript', 'loading', 'stale'],
  group: 'connection',
  since: '2.6.9',
  summary: 'Names the connection.',
  complexity: 'O(1)',
  arguments: [{ name: 'connection-name', type: 'string' }],
  run,
});

function run(context: GatewayContext): void {
  const error = attributeError(context.request, 2);
  if (error !== undefined) return void failWith(context, error);
  context.session.name = argumentText(context.request, 2);
  context.reply.ok();
}
