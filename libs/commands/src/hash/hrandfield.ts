import { argumentIs } from '../arguments/request.js';
import { beginPair, pairsHeader, replyKey, replyValue } from '../collection/element-replies.js';
import {
  REPEATED_ELEMENTS_DIFFERENCE,
  reserveForSample,
  sampleCountArgument,
  sampleSize,
  visitSample,
} from '../collection/random-elements.js';
import { HASH_TYPE } from '../context/collections.js';
import { fail, failWith } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import { KEY, word } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';

/** HRANDFIELD key [count [WITHVALUES]]: a field or nil, or with a count an array. */
export const hrandfield = defineStorageCommand({
  id: 615,
  name: 'hrandfield',
  arity: -2,
  route: 'key',
  flags: ['readonly'],
  keys: ONE_KEY,
  keyAccess: [['RO', 'access']],
  differences: REPEATED_ELEMENTS_DIFFERENCE,
  group: 'hash',
  since: '6.2.0',
  summary: 'Returns random fields of a hash.',
  complexity: 'O(log N) for each field, where N is the size of the hash.',
  arguments: [
    KEY,
    {
      name: 'options',
      type: 'block',
      optional: true,
      arguments: [{ name: 'count', type: 'integer' }, word('WITHVALUES', { optional: true })],
    },
  ],
  tips: ['nondeterministic_output'],
  execute,
});

function execute(context: StorageContext): Outcome {
  const { keyspace, reply, request } = context;
  const count = request.count > 2 ? sampleCountArgument(request) : 1;
  if (typeof count === 'string') return failWith(context, count);
  const withValues = request.count > 3;
  if (withValues && (request.count > 4 || !argumentIs(request, 3, 'withvalues'))) return fail(context, 'SYNTAX');
  const hash = keyspace.readCollection(1, HASH_TYPE);
  if (hash === undefined) return fail(context, 'WRONG_TYPE');
  if (withValues) pairsHeader(reply, sampleSize(hash, count));
  else if (request.count > 2) reply.arrayHeader(sampleSize(hash, count));
  else if (hash.count === 0) reply.nullBulk();
  reserveForSample(reply, hash, count, withValues);
  visitSample(keyspace, hash, count, (field) => {
    if (withValues) beginPair(reply);
    replyKey(reply, field);
    if (withValues) replyValue(reply, field);
  });
  return 'done';
}
