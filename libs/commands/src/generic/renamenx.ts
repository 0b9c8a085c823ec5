import { REPLIES } from '#libs/protocol/resp';
import { argumentsAreEqual } from '../collection/collection-arguments.js';
import { KEY } from '../table/argument-docs.js';
import { TWO_KEYS } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';
import { fail } from '../context/replies.js';
import { ABSENT } from '../context/storage-context.js';
import type { StorageContext } from '../context/storage-context.js';
import { moveEntry, renameAcross } from './move-entry.js';

/** RENAMENX key newkey: 1 if the key was renamed, or 0 if newkey exists. */
export const renamenx = defineStorageCommand({
  id: 421,
  name: 'renamenx',
  arity: 3,
  route: 'key',
  crossPartition: renameAcross,
  followsUp: 'rarely',
  flags: ['write', 'fast'],
  keys: TWO_KEYS,
  keyAccess: [
    ['RW', 'access', 'delete'],
    ['OW', 'insert'],
  ],
  notifications: { stored: 'rename_to', removed: 'rename_from' },
  group: 'generic',
  since: '1.0.0',
  summary: 'Renames a key only if the destination does not exist.',
  complexity: 'O(N) where N is the size of the value. Normally O(1) for a collection within a partition.',
  arguments: [KEY, { name: 'newkey', type: 'key', keySpec: 1 }],
  execute,
});

function execute(context: StorageContext): Outcome {
  const { keyspace, reply, request } = context;
  if (keyspace.lookupForWrite(1) === ABSENT) return fail(context, 'NO_SUCH_KEY');
  if (!argumentsAreEqual(request, 1, 2) && keyspace.lookupForWrite(2) === ABSENT)
    return moveEntry(context, REPLIES.one);
  reply.integer(0);
  return 'done';
}
