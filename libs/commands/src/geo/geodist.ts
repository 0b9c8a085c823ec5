import { findArgument } from '../collection/collection-arguments.js';
import { MEMBER } from '../collection/collection-docs.js';
import { ZSET_TYPE } from '../context/collections.js';
import { fail, failWith } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import { KEY } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';
import { UNIT } from './geo-docs.js';
import { replyDistance, unitArgument, UNKNOWN_UNIT } from './geo-values.js';
import { decodePosition, distanceMeters } from './positions.js';

/** GEODIST key member1 member2 [M|KM|FT|MI]: the distance, or nil. */
export const geodist = defineStorageCommand({
  id: 783,
  name: 'geodist',
  arity: -4,
  route: 'key',
  flags: ['readonly'],
  keys: ONE_KEY,
  keyAccess: [['RO', 'access']],
  dependsOnlyOnValue: true,
  group: 'geo',
  since: '3.2.0',
  summary: 'Returns the distance between two members of a geospatial index.',
  complexity: 'O(log N) where N is the size of the sorted set.',
  arguments: [KEY, { ...MEMBER, name: 'member1' }, { ...MEMBER, name: 'member2' }, { ...UNIT, optional: true }],
  execute,
});

function execute(context: StorageContext): Outcome {
  const { keyspace, reply, request } = context;
  if (request.count > 5) return fail(context, 'SYNTAX');
  const unitMeters = request.count === 5 ? unitArgument(request, 4) : 1;
  if (unitMeters === undefined) return failWith(context, UNKNOWN_UNIT);
  const set = keyspace.readCollection(1, ZSET_TYPE);
  if (set === undefined) return fail(context, 'WRONG_TYPE');
  const from = findArgument(set, request, 2)?.score;
  const to = findArgument(set, request, 3)?.score;
  if (from === undefined || to === undefined) reply.nullBulk();
  else replyDistance(reply, distanceMeters(decodePosition(from), decodePosition(to)) / unitMeters);
  return 'done';
}
