/** Defines stream commands. A request runs on storage nodes, or on the gateway if one of its keys names a change feed. */
import type { Request } from '../arguments/request.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { feedUses, isFeedKey } from '../feed/feed-key.js';
import { BLOCKING_FEED_READ } from '../feed/stream-options.js';
import { keyIndexes } from '../table/command-keys.js';
import type { CommandRow } from '../table/command-row.js';
import type { StorageCommand } from '../table/command.js';
import { defineGatewayCommand, defineStorageCommand } from '../table/define-command.js';
import { EVERY_DATABASE } from '../table/request-uses.js';

type StorageRow = Parameters<typeof defineStorageCommand>[0];

let keys = new Int32Array(64);

/** `runOnFeed` serves requests for change feeds. Without it they are rejected. */
export function defineStreamCommand(
  row: StorageRow,
  runOnFeed?: (context: GatewayContext<'feeds'>) => void,
): StorageCommand {
  const { execute: _execute, route: _route, blocking: _blocking, ...shared } = row;
  const refusal = `ERR ${row.name.replace('|', ' ').toUpperCase()} is not supported on a change feed`;
  const run = runOnFeed ?? ((context: GatewayContext): void => context.reply.error(refusal));
  const onFeed = defineGatewayCommand({
    ...shared,
    ...(row.blocking && { order: BLOCKING_FEED_READ }),
    uses: feedUses,
    databases: EVERY_DATABASE,
    run,
  });
  return defineStorageCommand({
    ...row,
    gatewayVariant: (request) => (namesFeed(onFeed, request) ? onFeed : undefined),
  });
}

function namesFeed(command: CommandRow, request: Request): boolean {
  if (keys.length < request.count && !command.keys.isSingleKey) keys = new Int32Array(request.count);
  const count = keyIndexes(command, request, keys);
  for (let i = 0; i < count; i++) if (isFeedKey(request, keys[i])) return true;
  return false;
}
