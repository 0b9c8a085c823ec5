import { findArgument } from '../collection/collection-arguments.js';
import { MEMBERS } from '../collection/collection-docs.js';
import { ZSET_TYPE } from '../context/collections.js';
import { fail } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import { KEY } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';
import { decodePosition, geohashText } from './positions.js';

/** GEOHASH key member [member ...]: the geohash text, or nil, for each. */
export const geohash = defineStorageCommand({
  id: 782,
  name: 'geohash',
  arity: -2,
  route: 'key',
  flags: ['readonly'],
  keys: ONE_KEY,
  keyAccess: [['RO', 'access']],
  dependsOnlyOnValue: true,
  group: 'geo',
  since: '3.2.0',
  summary: 'Returns the geohashes of members of a geospatial index.',
  complexity: 'O(log N) for each member, where N is the size of the sorted set.',
  arguments: [KEY, MEMBERS],
  execute,
});

function execute(context: StorageContext): Outcome {
  const { keyspace, reply, request } = context;
  const set = keyspace.readCollection(1, ZSET_TYPE);
  if (set === undefined) return fail(context, 'WRONG_TYPE');
  reply.arrayHeader(request.count - 2);
  for (let i = 2; i < request.count; i++) {
    const member = findArgument(set, request, i);
    if (member === undefined) reply.nullBulk();
    else reply.bulkText(geohashText(decodePosition(member.score)));
  }
  return 'done';
}
