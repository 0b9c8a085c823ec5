import { failWith } from '../context/replies.js';
import type { ClientSession, GatewayContext } from '../context/gateway-context.js';
import { argumentText, quotedText } from '../arguments/request.js';

const CLIENT_TYPES: ReadonlySet<string> = new Set(['normal', 'master', 'replica', 'slave', 'pubsub']);

/** The client type that an argument names, undefined after an error was answered. */
export function clientTypeArgument(context: GatewayContext, index: number): string | undefined {
  const type = argumentText(context.request, index).toLowerCase();
  if (CLIENT_TYPES.has(type)) return type;
  failWith(context, `ERR Unknown client type '${quotedText(context.request, index)}'`);
  return undefined;
}

/** `pubsub` are those that listen to something; the others are `normal`. */
export function isOfType({ subscriptions }: ClientSession, type: string): boolean {
  return type === (subscriptions === undefined ? 'normal' : 'pubsub');
}
