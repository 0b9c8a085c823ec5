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

/** RENAME key newkey: overwrites newkey, and keeps the expiry of key. */
export const rename = defineStorageCommand({
  id: 420,
  name: 'rename',
  arity: 3,
  route: 'key',
  crossPartition: renameAcross,
  followsUp: 'rarely',
  flags: ['write'],
  keys: TWO_KEYS,
  keyAccess: [
    ['RW', 'access', 'delete'],
    ['OW', 'update'],
  ],
  notifications: { stored: 'rename_to', removed: 'rename_from' },
  group: 'generic',
  since: '1.0.0',
  summary: 'Renames a key and overwrites the destination.',
  complexity: 'O(N) where N is the size of the value. Normally O(1) for a collection within a partition.',
  arguments: [KEY, { name: 'newkey', type: 'key', keySpec: 1 }],
  execute,
});

function execute(context: StorageContext): Outcome {
  const { keyspace, reply, request } = context;
  if (keyspace.lookupForWrite(1) === ABSENT) return fail(context, 'NO_SUCH_KEY');
  if (!argumentsAreEqual(request, 1, 2)) return moveEntry(context, REPLIES.ok);
  reply.ok();
  return 'done';
}
