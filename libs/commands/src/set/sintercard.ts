import { argumentIs } from '../arguments/request.js';
import { countArgument, NEGATIVE_LIMIT, NO_KEY_COUNT } from '../collection/collection-arguments.js';
import { NUMKEYS } from '../collection/collection-docs.js';
import { COMBINE_DIFFERENCE, openSources, replyIntersectionSize } from '../collection/combine.js';
import { SET_TYPE } from '../context/collections.js';
import { fail, failWith } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import { KEYS } from '../table/argument-docs.js';
import { countedKeys } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';

/** SINTERCARD numkeys key [key ...] [LIMIT limit]: the size of the intersection, up to the limit. */
export const sintercard = defineStorageCommand({
  id: 716,
  name: 'sintercard',
  arity: -3,
  route: 'key',
  flags: ['readonly', 'movablekeys'],
  keys: countedKeys(1),
  keyAccess: [['RO', 'access']],
  differences: COMBINE_DIFFERENCE,
  group: 'set',
  since: '7.0.0',
  summary: 'Returns the size of the intersection of sets.',
  complexity: 'O(N K log M) for K keys, of which the smallest has N members and the largest M.',
  arguments: [NUMKEYS, KEYS, { name: 'limit', type: 'integer', token: 'LIMIT', optional: true }],
  execute,
});

function execute(context: StorageContext): Outcome {
  const { request } = context;
  const keyCount = countArgument(request, 1, 1);
  if (keyCount === undefined) return failWith(context, NO_KEY_COUNT);
  const end = 2 + keyCount;
  if (end > request.count) return failWith(context, "ERR Number of keys can't be greater than number of args");
  let limit: number | undefined = 0;
  for (let i = end; i < request.count; i += 2) {
    if (i + 1 === request.count || !argumentIs(request, i, 'limit')) return fail(context, 'SYNTAX');
    limit = countArgument(request, i + 1);
    if (limit === undefined) return failWith(context, NEGATIVE_LIMIT);
  }
  const sources = openSources(context, 2, end, SET_TYPE);
  if (typeof sources === 'string') return failWith(context, sources);
  return replyIntersectionSize(context, sources, limit);
}
