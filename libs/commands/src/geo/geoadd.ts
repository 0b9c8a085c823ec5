import { argumentIs, type Request } from '../arguments/request.js';
import { MEMBER } from '../collection/collection-docs.js';
import { fail, failWith } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import { ADD_OPTIONS, addMembers } from '../sorted-set/add-members.js';
import { KEY, oneOf, word } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';
import { positionArgument } from './geo-values.js';
import { encodePosition } from './positions.js';

/** GEOADD key [NX|XX] [CH] longitude latitude member [...]: the number of new members. */
export const geoadd = defineStorageCommand({
  id: 780,
  name: 'geoadd',
  arity: -5,
  route: 'key',
  flags: ['write', 'denyoom'],
  keys: ONE_KEY,
  keyAccess: [['RW', 'update']],
  notifications: { stored: 'zadd' },
  group: 'geo',
  since: '3.2.0',
  summary: 'Adds members with their positions to a geospatial index, which is a sorted set.',
  complexity: 'O(log N) for each member, where N is the size of the sorted set.',
  arguments: [
    KEY,
    oneOf('condition', [word('NX'), word('XX')], { optional: true }),
    word('CH', { name: 'change', optional: true }),
    {
      name: 'longitude_latitude_member',
      type: 'block',
      multiple: true,
      arguments: [{ name: 'longitude', type: 'double' }, { name: 'latitude', type: 'double' }, MEMBER],
    },
  ],
  execute,
});

function execute(context: StorageContext): Outcome {
  const { request } = context;
  const { nx, xx, ch } = ADD_OPTIONS;
  let options = 0;
  let first = 2;
  for (; first < request.count; first++) {
    if (argumentIs(request, first, 'nx')) options |= nx;
    else if (argumentIs(request, first, 'xx')) options |= xx;
    else if (argumentIs(request, first, 'ch')) options |= ch;
    else break;
  }
  const left = request.count - first;
  if (left === 0 || left % 3 !== 0 || (options & nx && options & xx)) return fail(context, 'SYNTAX');
  for (let i = first; i < request.count; i += 3) {
    const position = positionArgument(request, i);
    if (typeof position === 'string') return failWith(context, position);
  }
  return addMembers(context, options, first + 2, 3, hashOfMember);
}

function hashOfMember(request: Request, index: number): number | undefined {
  const position = positionArgument(request, index - 2);
  return typeof position === 'string' ? undefined : encodePosition(position);
}
