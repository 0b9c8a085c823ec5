/** XACKDEL: acknowledges pending entries and deletes them in one change. */
import { argumentText } from '../arguments/request.js';
import { failWith } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import { KEY } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStreamCommand } from './define-stream-command.js';
import { deleteEntries, parseDeletion, replyNoneFound } from './delete-entries.js';
import { IDS_ARGUMENT } from './id-list.js';
import { readStream } from './open-stream.js';
import { POLICY_ARGUMENT } from './references.js';

export const xackdel = defineStreamCommand({
  id: 838,
  name: 'xackdel',
  arity: -6,
  flags: ['write', 'fast'],
  keys: ONE_KEY,
  keyAccess: [['RW', 'update', 'delete']],
  route: 'key',
  notifications: { stored: 'xdel' },
  group: 'stream',
  since: '8.2.0',
  summary:
    'Acknowledges and deletes entries. Returns for each id 1 if it was deleted, -1 if it was not pending, or 2 if ACKED kept it.',
  complexity: 'O(log N) per id, where N is the size of the stream. With DELREF or ACKED, that much per group.',
  arguments: [KEY, { name: 'group', type: 'string' }, POLICY_ARGUMENT, IDS_ARGUMENT],
  execute,
});

function execute(context: StorageContext): Outcome {
  const stream = readStream(context, 1);
  if (stream === undefined) return 'done';
  const deletion = parseDeletion(context.request, 3);
  if (typeof deletion === 'string') return failWith(context, deletion);
  context.keyspace.noteMissedDeletion(1);
  const group = stream.group(argumentText(context.request, 2));
  return group === undefined ? replyNoneFound(context, deletion) : deleteEntries(context, stream, deletion, group);
}
