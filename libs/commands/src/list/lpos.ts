import { errorText } from '#libs/foundation/kernel';
import { integerArgument } from '../arguments/number-arguments.js';
import { argumentIs, type Request } from '../arguments/request.js';
import { ELEMENT } from '../collection/collection-docs.js';
import { type Collection, LIST_TYPE } from '../context/collections.js';
import { fail, failWith } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import { KEY } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';
import { matchesArgument } from './matches-argument.js';

/** LPOS key element [RANK rank] [COUNT count] [MAXLEN length]: the index or nil, or with COUNT an array. */
export const lpos = defineStorageCommand({
  id: 663,
  name: 'lpos',
  arity: -3,
  route: 'key',
  flags: ['readonly'],
  keys: ONE_KEY,
  keyAccess: [['RO', 'access']],
  dependsOnlyOnValue: true,
  group: 'list',
  since: '6.0.6',
  summary: 'Returns the indexes of matching elements of a list.',
  complexity: 'O(N) where N is the length of the list.',
  arguments: [
    KEY,
    ELEMENT,
    { name: 'rank', type: 'integer', token: 'RANK', optional: true },
    { name: 'num-matches', type: 'integer', token: 'COUNT', optional: true },
    { name: 'len', type: 'integer', token: 'MAXLEN', optional: true },
  ],
  execute,
});

function execute(context: StorageContext): Outcome {
  const { keyspace, reply, request } = context;
  const search = parseSearch(request);
  if (typeof search === 'string') return failWith(context, search);
  const list = keyspace.readCollection(1, LIST_TYPE);
  if (list === undefined) return fail(context, 'WRONG_TYPE');
  const indexes = findIndexes(list, request, search);
  if (search.count !== undefined) reply.arrayHeader(indexes.length);
  else if (indexes.length === 0) reply.nullBulk();
  for (const index of indexes) reply.integer(index);
  return 'done';
}

const ZERO_RANK =
  "ERR RANK can't be zero: use 1 to start from the first match, 2 from the second ... or use negative to start from the end of the list";

/** A count or length of 0 means no limit. */
interface Search {
  rank: number;
  count: number | undefined;
  maxLength: number;
}

/** Returns the options, or the text of an error. */
function parseSearch(request: Request): Search | string {
  const search: Search = { rank: 1, count: undefined, maxLength: 0 };
  for (let i = 3; i < request.count; i += 2) {
    if (i + 1 === request.count) return errorText('SYNTAX');
    const value = integerArgument(request, i + 1);
    if (argumentIs(request, i, 'rank')) {
      if (value === undefined) return errorText('NOT_AN_INTEGER');
      if (value === 0) return ZERO_RANK;
      search.rank = value;
    } else if (argumentIs(request, i, 'count')) {
      if (value === undefined || value < 0) return "ERR COUNT can't be negative";
      search.count = value;
    } else if (argumentIs(request, i, 'maxlen')) {
      if (value === undefined || value < 0) return "ERR MAXLEN can't be negative";
      search.maxLength = value;
    } else return errorText('SYNTAX');
  }
  return search;
}

function findIndexes(list: Collection, request: Request, { rank, count = 1, maxLength }: Search): number[] {
  const indexes: number[] = [];
  const isFromEnd = rank < 0;
  let toSkip = Math.abs(rank) - 1;
  let element = list.at(isFromEnd ? list.count - 1 : 0);
  for (let seen = 0; element !== undefined && seen < (maxLength || Infinity); seen++) {
    if (matchesArgument(element, request, 2) && toSkip-- <= 0) {
      indexes.push(isFromEnd ? list.count - 1 - seen : seen);
      if (indexes.length === count) break;
    }
    element = isFromEnd ? list.previous() : list.next();
  }
  return indexes;
}
