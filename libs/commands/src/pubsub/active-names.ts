import { latin1Bytes } from '#libs/foundation/kernel';
import { globMatch } from '#libs/protocol/resp';
import type { GatewayContext } from '../context/gateway-context.js';
import { patternArgument, patternError } from '../generic/pattern-argument.js';
import { failWith } from '../context/replies.js';
import { quotedText } from '../arguments/request.js';
import type { SubscriptionKind } from './channels.js';

/** The active names that the user may use. A shared keyspace channel names a key, which may be that of another store. */
export function visibleNames({ channels, session }: GatewayContext, kind: SubscriptionKind): string[] {
  const isHidden = (name: string): boolean =>
    session.permissions?.allowsSubscription(kind, name) === false ||
    (session.ownStore !== undefined && session.permissions?.channelPrefix === '' && name.startsWith('__keyspace@'));
  return [...channels.names(kind)].filter((name) => !isHidden(name));
}

/** PUBSUB CHANNELS and SHARDCHANNELS: the active names, filtered by the pattern if there is one. */
export function writeActiveNames(context: GatewayContext, kind: SubscriptionKind): void {
  const { reply, request } = context;
  if (request.count > 3) {
    const subcommand = quotedText(request, 1);
    return void failWith(
      context,
      `ERR unknown subcommand or wrong number of arguments for '${subcommand}'. Try PUBSUB HELP.`,
    );
  }
  let names = visibleNames(context, kind);
  if (request.count === 3) {
    const error = patternError(request, 2);
    if (error !== undefined) return void failWith(context, error);
    const pattern = patternArgument(request, 2);
    if (pattern !== undefined) names = names.filter((name) => globMatch(pattern, latin1Bytes(name)));
  }
  reply.arrayHeader(names.length);
  for (const name of names) reply.bulkText(name);
}
