import type { ReplyWriter } from '#libs/protocol/resp';
import { integerArgument } from '../arguments/number-arguments.js';
import { argumentIs } from '../arguments/request.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { fail } from '../context/replies.js';
import { writeData } from '../context/reply-data.js';
import { oneOf, word } from '../table/argument-docs.js';
import { defineGatewayCommand } from '../table/define-command.js';
import type { AclLogEntry } from './acl-log-entries.js';
import { failTooManyArguments } from './too-many-arguments.js';

/** ACL LOG [count | RESET]: the latest refusals on this gateway, with the fields of Redis 7.2. */
export const aclLog = defineGatewayCommand({
  id: 179,
  name: 'acl|log',
  arity: -2,
  flags: ['admin', 'noscript', 'loading', 'stale'],
  group: 'server',
  since: '6.0.0',
  summary: 'Returns or clears the refused requests and failed logins of this gateway.',
  complexity: 'O(N) where N is the number of entries returned.',
  arguments: [oneOf('operation', [{ name: 'count', type: 'integer' }, word('RESET')], { optional: true })],
  run,
});

const DEFAULT_COUNT = 10;

function run(context: GatewayContext): void {
  const { reply, request } = context;
  if (request.count > 3) return failTooManyArguments(context);
  if (request.count === 3 && argumentIs(request, 2, 'reset')) {
    context.aclLog.clear();
    return reply.ok();
  }
  const count = request.count === 3 ? integerArgument(request, 2) : DEFAULT_COUNT;
  if (count === undefined) return void fail(context, 'NOT_AN_INTEGER');
  const entries = context.aclLog.entries.slice(0, Math.max(0, count));
  reply.arrayHeader(entries.length);
  for (const entry of entries) writeEntry(reply, entry, context.nowMs);
}

function writeEntry(reply: ReplyWriter, entry: AclLogEntry, nowMs: number): void {
  writeData(reply, {
    count: entry.count,
    reason: entry.reason,
    context: entry.context ?? 'toplevel',
    object: entry.object,
    username: entry.username,
    'age-seconds': () => reply.double(String(Math.max(0, nowMs - entry.updatedAtMs) / 1000)),
    'client-info': entry.clientInfo,
    'entry-id': entry.id,
    'timestamp-created': entry.createdAtMs,
    'timestamp-last-updated': entry.updatedAtMs,
  });
}
