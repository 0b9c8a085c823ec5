import { KEY } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { READS_HISTORY } from '../table/command-order.js';
import { defineStorageCommand } from '../table/define-command.js';
import { integerArgument } from '../arguments/number-arguments.js';
import { fail, failWith } from '../context/replies.js';
import { argumentIs } from '../arguments/request.js';
import type { StorageContext } from '../context/storage-context.js';
import { NO_HISTORY } from './no-history.js';
import { writeHistoryRow } from './history-row.js';

const DEFAULT_COUNT = 10;
const MAX_COUNT = 1_000;

/** HISTORY key [COUNT n]: the changes of a key, newest first, with one map each. */
export const history = defineStorageCommand({
  id: 975,
  name: 'history',
  order: READS_HISTORY,
  arity: -2,
  route: 'key',
  needsPrimary: true,
  showsAuthors: true,
  flags: ['readonly', 'noscript'],
  keys: ONE_KEY,
  keyAccess: [['RO', 'access']],
  group: 'hypercache',
  since: 'hypercache',
  summary: 'Returns the versions of a key, newest first, if its store keeps a history.',
  complexity: 'O(N) where N is the number of versions returned.',
  arguments: [KEY, { name: 'count', type: 'integer', token: 'COUNT', optional: true }],
  execute,
});

function execute(context: StorageContext): Outcome {
  const { request, reply } = context;
  let count = DEFAULT_COUNT;
  if (request.count > 2) {
    if (request.count !== 4 || !argumentIs(request, 2, 'count')) return fail(context, 'SYNTAX');
    const given = integerArgument(request, 3);
    if (given === undefined || given < 1) return fail(context, 'NOT_AN_INTEGER');
    count = Math.min(given, MAX_COUNT);
  }
  const entryHistory = context.history;
  if (entryHistory === undefined) return failWith(context, NO_HISTORY);
  const answer = entryHistory.versions(count);
  if (answer === 'later') return 'wait-disk';
  if (!answer.ok) return failWith(context, answer.error);
  reply.arrayHeader(answer.value.length);
  for (const row of answer.value) writeHistoryRow(reply, row, entryHistory.showsAuthors);
  return 'done';
}
