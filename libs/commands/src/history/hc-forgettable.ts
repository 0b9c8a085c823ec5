import { hexText } from '#libs/foundation/kernel';
import { integerArgument } from '../arguments/number-arguments.js';
import { argumentIs } from '../arguments/request.js';
import { fail, failWith } from '../context/replies.js';
import { writeData } from '../context/reply-data.js';
import type { StorageContext } from '../context/storage-context.js';
import { patternArgument, patternError } from '../generic/pattern-argument.js';
import { ONE_KEY } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';
import { READS_ALL_KEYS } from '../table/request-uses.js';
import type { HistoryAnswer } from './entry-history.js';
import { hexArgument } from './hex-argument.js';
import { NO_HISTORY } from './no-history.js';

/**
 * The steps of HISTORY-FORGET in the cursor's partition. The cursor is declared as a key so that the operation can wait.
 *
 * - HC.FORGETTABLE cursor from pattern: the next position (nil at the end), then keys that have superseded versions. `from` is a
 *   position in hex, or `-` for the start.
 * - HC.FORGETTABLE cursor LATEST: a time that no change so far exceeds. It works even if the history fails.
 * - HC.FORGETTABLE cursor EXPIRED time: 1 if entries that had expired by that time have yet to be removed, and otherwise 0.
 * - HC.FORGETTABLE cursor APPLIED: the time of the last marker that has been applied.
 */
export const hcForgettable = defineStorageCommand({
  id: 984,
  name: 'hc.forgettable',
  arity: -3,
  route: 'cursor',
  needsPrimary: true,
  flags: ['readonly', 'noscript', 'no_multi'],
  keys: ONE_KEY,
  keyAccess: [['RO', 'access']],
  group: 'hypercache',
  since: 'hypercache',
  uses: () => [READS_ALL_KEYS],
  categories: ['keyspace', 'dangerous'],
  summary: 'Lists some keys that have earlier versions. HISTORY-FORGET sends this command.',
  complexity: 'O(N) where N is the number of versions looked at.',
  arguments: [
    { name: 'cursor', type: 'key' },
    { name: 'from', type: 'string' },
    { name: 'pattern', type: 'pattern', optional: true },
  ],
  execute,
});

function execute(context: StorageContext): Outcome {
  const { request, reply, history, erasure, nowMs } = context;
  const answer = (value: number): Outcome => replyWith(context, { ok: true, value }, () => reply.integer(value));
  const isStep = (name: string, count = 3): boolean => request.count === count && argumentIs(request, 2, name);
  if (isStep('latest')) return answer(erasure.latestMs);
  if (isStep('expired', 4)) {
    const byMs = integerArgument(request, 3);
    return byMs === undefined
      ? fail(context, 'NOT_AN_INTEGER')
      : answer(Number(erasure.hasExpired(Math.min(byMs, nowMs))));
  }
  if (isStep('applied') && !erasure.hasHistory) return answer(erasure.markerMs);
  if (history === undefined) return failWith(context, NO_HISTORY);
  if (isStep('applied')) return replyWith(context, history.forgottenUntil(), (ms) => reply.integer(ms));
  const from = hexArgument(request, 2);
  if (request.count !== 4 || from === 'malformed' || patternError(request, 3) !== undefined)
    return fail(context, 'SYNTAX');
  return replyWith(context, history.forgettable({ pattern: patternArgument(request, 3), from }), ({ keys, next }) => {
    writeData(reply, [next === undefined ? null : hexText(next), ...keys]);
  });
}

function replyWith<T>(context: StorageContext, answer: HistoryAnswer<T>, write: (value: T) => void): Outcome {
  if (answer === 'later') return 'wait-disk';
  if (!answer.ok) return failWith(context, answer.error);
  write(answer.value);
  return 'done';
}
