/** XLEN: counts the entries of a stream. */
import type { StorageContext } from '../context/storage-context.js';
import { KEY } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStreamCommand } from './define-stream-command.js';
import { readStream } from './open-stream.js';

export const xlen = defineStreamCommand({
  id: 821,
  name: 'xlen',
  arity: 2,
  flags: ['readonly', 'fast'],
  keys: ONE_KEY,
  keyAccess: [['RO']],
  route: 'key',
  absentReply: 'zero',
  group: 'stream',
  since: '5.0.0',
  summary: 'Returns the number of entries in a stream.',
  complexity: 'O(log N) where N is the length of the stream.',
  arguments: [KEY],
  execute,
});

function execute(context: StorageContext): Outcome {
  const stream = readStream(context, 1);
  if (stream === undefined) return 'done';
  context.reply.integer(stream.entries().count);
  return 'done';
}
