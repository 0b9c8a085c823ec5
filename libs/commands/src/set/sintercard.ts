import { argumentIs } from '../arguments/request.js';
import { countArgument, NEGATIVE_LIMIT, NO_KEY_COUNT } from '../collection/collection-arguments.js';
import { NUMKEYS } from '../collection/collection-docs.js';
import { combining } from '../collection/combine-across.js';
import { COMBINE_DIFFERENCE, type CombineSite, openSources, replyIntersectionSize } from '../collection/combine.js';
import { SET_TYPE } from '../context/collections.js';
import { fail, failWith } from '../context/replies.js';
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
  ...combining('intersection', countIntersection),
});

function countIntersection(site: CombineSite): Outcome {
  const { request } = site;
  const keyCount = countArgument(request, 1, 1);
  if (keyCount === undefined) return failWith(site, NO_KEY_COUNT);
  const end = 2 + keyCount;
  if (end > request.count) return failWith(site, "ERR Number of keys can't be greater than number of args");
  let limit: number | undefined = 0;
  for (let i = end; i < request.count; i += 2) {
    if (i + 1 === request.count || !argumentIs(request, i, 'limit')) return fail(site, 'SYNTAX');
    limit = countArgument(request, i + 1);
    if (limit === undefined) return failWith(site, NEGATIVE_LIMIT);
  }
  const sources = openSources(site, 2, end, SET_TYPE);
  if (typeof sources === 'string') return failWith(site, sources);
  return replyIntersectionSize(site, sources, limit);
}
