import { hexText } from '#libs/foundation/kernel';
import { argumentIs } from '../arguments/request.js';
import { fail, failWith } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import { patternArgument, patternError } from '../generic/pattern-argument.js';
import { ONE_KEY } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';
import { READS_ALL_KEYS } from '../table/request-uses.js';
import { integerArgument } from '../arguments/number-arguments.js';
import { ChangeOptions, FILTER_OPTIONS, NO_AUTHORS } from './change-options.js';
import { hexArgument } from './hex-argument.js';
import { writeHistoryRow } from './history-row.js';
import { NO_HISTORY } from './no-history.js';

export const MAX_CHANGES = 1_000;
/** FLUSHES returns the newest flushes up to this number, and the others of the same millisecond, oldest first. */
export const MAX_FLUSHES = 300;

/**
 * HC.CHANGES cursor from count pattern [option ...]: lists changes in the cursor's partition, with the filters of
 * HISTORY-SCAN. `from` is a position in hex, `-` for the start, or FLUSHES. Returns the next position (nil at the end),
 * then for each change an array of the position after it, its key and its fields. The cursor is declared as a key so that
 * the operation can wait. FOUND also lists the entries that the history has found, or that a relocation has brought.
 */
export const hcChanges = defineStorageCommand({
  id: 981,
  name: 'hc.changes',
  arity: -5,
  route: 'cursor',
  needsPrimary: true,
  showsAuthors: true,
  flags: ['readonly', 'noscript', 'no_multi'],
  keys: ONE_KEY,
  keyAccess: [['RO', 'access']],
  group: 'hypercache',
  since: 'hypercache',
  uses: () => [READS_ALL_KEYS],
  categories: ['keyspace', 'dangerous'],
  summary: 'Lists some changes of a partition. HISTORY-SCAN sends this command.',
  complexity: 'O(N) where N is the number of versions looked at.',
  arguments: [
    { name: 'cursor', type: 'key' },
    { name: 'from', type: 'string' },
    { name: 'count', type: 'integer' },
    { name: 'pattern', type: 'pattern' },
    { name: 'option', type: 'string', optional: true, multiple: true },
  ],
  execute,
});

function execute(context: StorageContext): Outcome {
  const { request, reply, history } = context;
  const from = argumentIs(request, 2, 'flushes') ? 'flushes' : hexArgument(request, 2);
  const count = integerArgument(request, 3) ?? 0;
  const options = new ChangeOptions(request, 5, [...FILTER_OPTIONS, 'found']);
  const filter = options.filter(context.nowMs);
  if (from === 'malformed' || count < 1 || count > MAX_CHANGES) return fail(context, 'SYNTAX');
  if (options.isMalformed || filter === undefined || patternError(request, 4) !== undefined)
    return fail(context, 'SYNTAX');
  if (history === undefined) return failWith(context, NO_HISTORY);
  const answer = history.changes({
    filter,
    pattern: patternArgument(request, 4),
    from,
    listsFound: options.has('found'),
    count: from === 'flushes' ? MAX_FLUSHES : count,
  });
  if (answer === 'later') return 'wait-disk';
  if (!answer.ok) return failWith(context, answer.error);
  if (options.namesAuthor && !history.showsAuthors) return failWith(context, NO_AUTHORS);
  const { changes, next } = answer.value;
  reply.arrayHeader(1 + changes.length);
  if (next === undefined) reply.nullBulk();
  else reply.bulkText(hexText(next));
  for (const change of changes) {
    reply.arrayHeader(3);
    reply.bulkText(hexText(change.next));
    if (change.key === undefined) reply.nullBulk();
    else reply.bulk(change.key);
    writeHistoryRow(reply, change, history.showsAuthors);
  }
  return 'done';
}
