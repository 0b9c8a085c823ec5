import { parseTime } from '#libs/data/history';
import { word } from '../table/argument-docs.js';
import { defineGatewayCommand } from '../table/define-command.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { patternArgument, patternError } from '../generic/pattern-argument.js';
import { fail, failWith } from '../context/replies.js';
import { argumentIs, argumentText, type Request } from '../arguments/request.js';
import { knowsStores } from '../store/known-store.js';
import { NO_TIME } from './no-history.js';
import { pastTime, replyOutcome, type RestoreRequest } from './restore-request.js';
import { selectedAndOption, type Use } from '../table/request-uses.js';
import { DATABASE_ERRORS, databaseArgument, isDatabaseError } from '../arguments/database-argument.js';

/**
 * RESTORE-TO time MATCH pattern [INTO database] [DRYRUN]: restores every matching key of the connection's database to its
 * state at that time. It has no time limit. Returns a map with the numbers of keys that were set, deleted, left and
 * skipped, and with the names of the skipped ones if there are any. A dry run also names those to be set and deleted.
 */
export const restoreTo = defineGatewayCommand({
  id: 978,
  name: 'restore-to',
  arity: -4,
  flags: ['write'],
  group: 'hypercache',
  since: 'hypercache',
  uses,
  databases: selectedAndOption('into', 4),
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
  const found: Use[] = [{ kind: 'entries', name: selectedStore }];
  if (request.count > 3) found.push({ kind: 'keys', pattern: argumentText(request, 3), mode: 'RW' });
  for (let i = 4; i < request.count; i++)
    if (argumentIs(request, i, 'into')) return [...found, { kind: 'command', name: 'select' }];
  return found;
}

function run(context: GatewayContext<'restores'>): void {
  const { request } = context;
  if (!argumentIs(request, 2, 'match')) return void fail(context, 'SYNTAX');
  let isDryRun = false;
  let into: number | undefined;
  for (let i = 4; i < request.count; i++) {
    if (!isDryRun && argumentIs(request, i, 'dryrun')) isDryRun = true;
    else if (into === undefined && argumentIs(request, i, 'into') && i + 1 < request.count)
      into = databaseArgument(request, ++i, context.settings.databases());
    else return void fail(context, 'SYNTAX');
  }
  if (into !== undefined && isDatabaseError(into)) return void failWith(context, DATABASE_ERRORS[into]);
  if (!knowsStores(context)) return;
  const time = argumentText(request, 1);
  if (parseTime(time, 0) === undefined) return void failWith(context, NO_TIME);
  const error = patternError(request, 3);
  if (error !== undefined) return void failWith(context, error);
  const pattern = patternArgument(request, 3);
  const times: RestoreRequest['times'] = (nowMs) => {
    const atMs = pastTime(time, nowMs);
    return typeof atMs === 'string' ? atMs : { atMs, untilMs: nowMs };
  };
  context.proceed('store', function* (procedure) {
    const outcome = yield* context.services.restores.run(procedure, { into, times, pattern, isDryRun });
    return (reply) => replyOutcome(reply, outcome);
  });
}
