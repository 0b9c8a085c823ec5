/** XDELEX: deletes entries by id, with a choice of what happens to those that groups refer to. */
import { failWith } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import { KEY } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStreamCommand } from './define-stream-command.js';
import { deleteEntries, parseDeletion, replyNoneFound } from './delete-entries.js';
import { IDS_ARGUMENT } from './id-list.js';
import { readStreamForWrite } from './open-stream.js';
import { POLICY_ARGUMENT } from './references.js';

export const xdelex = defineStreamCommand({
  id: 837,
  name: 'xdelex',
  arity: -5,
  flags: ['write', 'fast'],
  keys: ONE_KEY,
  keyAccess: [['RW', 'delete']],
  route: 'key',
  notifications: { stored: 'xdel' },
  group: 'stream',
  since: '8.2.0',
  summary:
    'Deletes entries from a stream. Returns for each id 1 if it was deleted, -1 if it does not exist, or 2 if ACKED kept it.',
  complexity: 'O(log N) per id, where N is the size of the stream. With DELREF or ACKED, that much per group.',
  arguments: [KEY, POLICY_ARGUMENT, IDS_ARGUMENT],
  execute,
});

function execute(context: StorageContext): Outcome {
  const stream = readStreamForWrite(context, 1);
  if (stream === undefined) return 'done';
  const deletion = parseDeletion(context.request, 2);
  if (typeof deletion === 'string') return failWith(context, deletion);
  context.keyspace.noteMissedDeletion(1);
  return stream.exists ? deleteEntries(context, stream, deletion) : replyNoneFound(context, deletion);
}
