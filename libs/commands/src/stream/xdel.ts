/** XDEL: deletes entries by id. They stay pending in their groups. */
import { failWith } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import { KEY } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStreamCommand } from './define-stream-command.js';
import { changeStream, readStreamForWrite } from './open-stream.js';
import { distinctIdArguments, INVALID_ID } from './stream-id.js';

export const xdel = defineStreamCommand({
  id: 823,
  name: 'xdel',
  arity: -3,
  flags: ['write', 'fast'],
  keys: ONE_KEY,
  keyAccess: [['RW', 'delete']],
  route: 'key',
  notifications: { stored: 'xdel' },
  group: 'stream',
  since: '5.0.0',
  summary: 'Deletes entries from a stream and returns how many of them existed.',
  complexity: 'O(log N) per id, where N is the length of the stream.',
  arguments: [KEY, { name: 'id', type: 'string', multiple: true }],
  execute,
});

function execute(context: StorageContext): Outcome {
  const stream = readStreamForWrite(context, 1);
  if (stream === undefined) return 'done';
  const ids = stream.exists ? distinctIdArguments(context.request, 2) : [];
  if (ids === undefined) return failWith(context, INVALID_ID);
  context.keyspace.noteMissedDeletion(1);
  const found = ids.filter((id) => stream.hasEntry(id));
  if (found.length > 0) {
    const changes = changeStream(context, 1);
    changes.deleteEntries(stream.header(), found);
    if (!changes.commit(['xdel'])) return 'done';
  }
  context.reply.integer(found.length);
  return 'done';
}
