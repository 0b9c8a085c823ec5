import { parseTime, secondsHint } from '#libs/data/history';
import type { Request } from '../arguments/request.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { failWith } from '../context/replies.js';
import { patternArgument } from '../generic/pattern-argument.js';
import { oneOf, word } from '../table/argument-docs.js';
import { defineGatewayCommand } from '../table/define-command.js';
import type { Use } from '../table/request-uses.js';
import { AUTHOR_ARGUMENTS, ChangeOptions, FILTER_OPTIONS } from './change-options.js';
import { NO_TIME } from './no-history.js';
import { pastTime, replyOutcome, type RestoreRequest, type RestoreTimes } from './restore-request.js';

/**
 * UNDO FROM time [UNTIL time] [USER name] [ADDR ip[:port]] [NAME client] MATCH pattern [WHOLE | KEY-BY-KEY] [FORCE] [DRYRUN]: gives
 * each matching key of the connection's database its state before the first selected change, unless another change has
 * followed that. By default, the keys of a transaction, script or move are undone together or not at all.
 */
export const undo = defineGatewayCommand({
  id: 979,
  name: 'undo',
  arity: -5,
  flags: ['write'],
  group: 'hypercache',
  since: 'hypercache',
  uses,
  categories: ['keyspace', 'dangerous'],
  summary: 'Undoes the changes of a period or an author, if their store keeps a history. Later changes of others stay.',
  complexity: 'O(N) where N is the size of the history of the keys that have the fixed prefix of the pattern.',
  arguments: [
    { name: 'from-time', type: 'string', token: 'FROM' },
    { name: 'until-time', type: 'string', token: 'UNTIL', optional: true },
    ...AUTHOR_ARGUMENTS,
    { name: 'pattern', type: 'pattern', token: 'MATCH' },
    oneOf('grouping', [word('WHOLE'), word('KEY-BY-KEY')], { optional: true }),
    word('FORCE', { optional: true }),
    word('DRYRUN', { optional: true }),
  ],
  run,
});

function optionsOf(request: Request): ChangeOptions {
  return new ChangeOptions(request, 1, [...FILTER_OPTIONS, 'match', 'whole', 'key-by-key', 'force', 'dryrun']);
}

function uses(request: Request, name: string): readonly Use[] {
  const options = optionsOf(request);
  const pattern = options.get('match');
  const keys: Use[] = pattern === undefined ? [] : [{ kind: 'keys', pattern, mode: 'RW' }];
  return [{ kind: 'entries', name }, ...keys, ...options.uses];
}

function run(context: GatewayContext<'restores'>): void {
  const { request } = context;
  const options = optionsOf(request);
  const [from, match] = [options.get('from'), options.indexOf('match')];
  const error = options.error(context);
  if (error !== undefined || from === undefined || match === undefined)
    return void failWith(context, error ?? 'ERR UNDO needs FROM and MATCH');
  const isWhole = !options.has('key-by-key');
  if (!isWhole && options.has('whole')) return void failWith(context, 'ERR UNDO takes WHOLE or KEY-BY-KEY, not both');
  const asked: RestoreRequest = {
    times: (nowMs) => period(from, options.get('until'), nowMs),
    pattern: patternArgument(request, match),
    isDryRun: options.has('dryrun'),
    undo: { authors: options.words(), isWhole, isForced: options.has('force') },
  };
  context.proceed('store', function* (procedure) {
    const outcome = yield* context.services.restores.run(procedure, asked);
    return (reply) =>
      replyOutcome(reply, outcome, {
        conflicts: outcome.counts.conflict,
        from_ms: outcome.atMs,
        until_ms: outcome.untilMs,
      });
  });
}

/** The period ends now at the latest, so that no later write is selected. */
function period(from: string, until: string | undefined, nowMs: number): RestoreTimes | string {
  const atMs = pastTime(from, nowMs);
  const untilMs = until === undefined ? nowMs : parseTime(until, nowMs);
  if (typeof atMs === 'string') return atMs;
  if (untilMs === undefined) return NO_TIME;
  return untilMs < atMs
    ? `ERR UNTIL is before FROM${secondsHint(untilMs)}`
    : { atMs, untilMs: Math.min(untilMs, nowMs) };
}
