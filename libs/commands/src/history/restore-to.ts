import { parseTime } from '#libs/data/history';
import type { ReplyWriter } from '#libs/protocol/resp';
import { isUsed } from '#libs/control/cluster';
import { word } from '../table/argument-docs.js';
import { defineGatewayCommand } from '../table/define-command.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { patternArgument, patternError } from '../generic/pattern-argument.js';
import { fail, failWith } from '../context/replies.js';
import { argumentIs, argumentText, type Request } from '../arguments/request.js';
import { FUTURE, MAX_AHEAD_MS, NO_TIME } from './no-history.js';
import type { RestoreOutcome } from './restore-request.js';
import { type Use } from '../table/request-uses.js';
import { DATABASE_ERRORS, databaseArgument, isDatabaseError } from '../arguments/database-argument.js';

/**
 * RESTORE-TO time MATCH pattern [INTO database] [DRYRUN]: restores every matching key of the connection's database to its
 * state at that time. It has no time limit. Returns a map with the numbers of keys that were set, deleted, left and
 * skipped, and with the names of the skipped ones if there are any.
 */
export const restoreTo = defineGatewayCommand({
  id: 978,
  name: 'restore-to',
  arity: -4,
  flags: ['write'],
  group: 'hypercache',
  since: 'hypercache',
  uses,
  categories: ['keyspace', 'dangerous'],
  summary: 'Restores all matching keys to an earlier time, if their store keeps a history.',
  complexity: 'O(N) where N is the size of the history of the keys that have the fixed prefix of the pattern.',
  arguments: [
    { name: 'time', type: 'string' },
    { name: 'pattern', type: 'pattern', token: 'MATCH' },
    { name: 'database', type: 'integer', token: 'INTO', optional: true },
    word('DRYRUN', { optional: true }),
  ],
  run,
});

function uses(request: Request, selectedStore: string): readonly Use[] {
  const store: Use = { kind: 'entries', name: selectedStore };
  return request.count > 3 ? [store, { kind: 'keys', pattern: argumentText(request, 3), mode: 'RW' }] : [store];
}

function run(context: GatewayContext): void {
  const { request, session } = context;
  if (!argumentIs(request, 2, 'match')) return void fail(context, 'SYNTAX');
  let isDryRun = false;
  let into: number | undefined;
  for (let i = 4; i < request.count; i++) {
    if (!isDryRun && argumentIs(request, i, 'dryrun')) isDryRun = true;
    else if (into === undefined && argumentIs(request, i, 'into') && i + 1 < request.count)
      into = databaseArgument(request, ++i);
    else return void fail(context, 'SYNTAX');
  }
  if (into !== undefined && isDatabaseError(into)) return void failWith(context, DATABASE_ERRORS[into]);
  if (into !== undefined && !isUsed('largeHistories', context.cluster.featureLevel)) {
    return void failWith(context, 'ERR INTO needs feature level 5: upgrade all members of the cluster');
  }
  const time = argumentText(request, 1);
  if (parseTime(time, 0) === undefined) return void failWith(context, NO_TIME);
  const { store, database } = session;
  const error = patternError(request, 3);
  if (error !== undefined) return void failWith(context, error);
  const pattern = patternArgument(request, 3);
  context.restoreTo({ store, database, into, atMs: (nowMs) => pastTime(time, nowMs), pattern, isDryRun }, replyOutcome);
}

/** Histories use the storage nodes' time, which differs from the gateway's after clocks were set back. */
function pastTime(time: string, nowMs: number): number | string {
  const atMs = parseTime(time, nowMs);
  if (atMs === undefined) return NO_TIME;
  return atMs > nowMs + MAX_AHEAD_MS ? FUTURE : Math.min(atMs, nowMs);
}

function replyOutcome(
  reply: ReplyWriter,
  { error, set, deleted, left, skipped, skippedKeys, tookMs }: RestoreOutcome,
): void {
  if (error !== undefined) return reply.error(error);
  const fields = { set, deleted, left, skipped, took_ms: tookMs };
  reply.mapHeader(Object.keys(fields).length + (skipped > 0 ? 1 : 0));
  for (const [name, value] of Object.entries(fields)) {
    reply.bulkText(name);
    reply.integer(value);
  }
  if (skipped === 0) return;
  reply.bulkText('skipped_keys');
  reply.arrayHeader(skippedKeys.length);
  for (const key of skippedKeys) reply.bulk(key);
}
