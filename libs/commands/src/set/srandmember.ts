import { OPTIONAL_COUNT } from '../collection/collection-docs.js';
import { replyKey } from '../collection/element-replies.js';
import {
  randomElement,
  REPEATED_ELEMENTS_DIFFERENCE,
  reserveForSample,
  sampleCountArgument,
  sampleSize,
  visitSample,
} from '../collection/random-elements.js';
import { SET_TYPE } from '../context/collections.js';
import { fail, failWith } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import { KEY } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';

/** SRANDMEMBER key [count]: a member or nil, or with a count an array. A negative count allows repetitions. */
export const srandmember = defineStorageCommand({
  id: 707,
  name: 'srandmember',
  arity: -2,
  route: 'key',
  flags: ['readonly'],
  keys: ONE_KEY,
  keyAccess: [['RO', 'access']],
  differences: REPEATED_ELEMENTS_DIFFERENCE,
  group: 'set',
  since: '1.0.0',
  summary: 'Returns random members of a set.',
  complexity: 'O(log N) for each member, where N is the size of the set.',
  arguments: [KEY, OPTIONAL_COUNT],
  tips: ['nondeterministic_output'],
  execute,
});

function execute(context: StorageContext): Outcome {
  const { keyspace, reply, request } = context;
  if (request.count > 3) return fail(context, 'SYNTAX');
  const count = request.count === 3 ? sampleCountArgument(request) : 1;
  if (typeof count === 'string') return failWith(context, count);
  const set = keyspace.readCollection(1, SET_TYPE);
  if (set === undefined) return fail(context, 'WRONG_TYPE');
  if (request.count === 3) {
    reply.arrayHeader(sampleSize(set, count));
    reserveForSample(reply, set, count);
    visitSample(keyspace, set, count, (member) => replyKey(reply, member));
  } else if (set.count === 0) reply.nullBulk();
  else replyKey(reply, randomElement(keyspace, set)!);
  return 'done';
}
