import { argumentIs } from '../arguments/request.js';
import { WITHSCORES } from '../collection/collection-docs.js';
import { beginPair, pairsHeader, replyKey } from '../collection/element-replies.js';
import {
  REPEATED_ELEMENTS_DIFFERENCE,
  reserveForSample,
  sampleCountArgument,
  sampleSize,
  visitSample,
} from '../collection/random-elements.js';
import { ZSET_TYPE } from '../context/collections.js';
import { fail, failWith } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import { KEY } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';

/** ZRANDMEMBER key [count [WITHSCORES]]: a member or nil, or with a count an array. */
export const zrandmember = defineStorageCommand({
  id: 753,
  name: 'zrandmember',
  arity: -2,
  route: 'key',
  flags: ['readonly'],
  keys: ONE_KEY,
  keyAccess: [['RO', 'access']],
  differences: REPEATED_ELEMENTS_DIFFERENCE,
  group: 'sorted-set',
  since: '6.2.0',
  summary: 'Returns random members of a sorted set.',
  complexity: 'O(log N) for each member, where N is the size of the sorted set.',
  arguments: [
    KEY,
    { name: 'options', type: 'block', optional: true, arguments: [{ name: 'count', type: 'integer' }, WITHSCORES] },
  ],
  tips: ['nondeterministic_output'],
  execute,
});

function execute(context: StorageContext): Outcome {
  const { keyspace, reply, request } = context;
  const count = request.count > 2 ? sampleCountArgument(request) : 1;
  if (typeof count === 'string') return failWith(context, count);
  const withScores = request.count > 3;
  if (withScores && (request.count > 4 || !argumentIs(request, 3, 'withscores'))) return fail(context, 'SYNTAX');
  const set = keyspace.readCollection(1, ZSET_TYPE);
  if (set === undefined) return fail(context, 'WRONG_TYPE');
  if (withScores) pairsHeader(reply, sampleSize(set, count));
  else if (request.count > 2) reply.arrayHeader(sampleSize(set, count));
  else if (set.count === 0) reply.nullBulk();
  reserveForSample(reply, set, count);
  visitSample(keyspace, set, count, (member) => {
    if (withScores) beginPair(reply);
    replyKey(reply, member);
    if (withScores) reply.score(member.score);
  });
  return 'done';
}
