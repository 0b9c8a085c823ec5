/** XTRIM: removes entries by count or by id. */
import { errorText } from '#libs/foundation/kernel';
import type { Request } from '../arguments/request.js';
import { failWith } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import { KEY } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStreamCommand } from './define-stream-command.js';
import { changeStream, readStreamForWrite } from './open-stream.js';
import { POLICY_ARGUMENT } from './references.js';
import { TRIM_ARGUMENT, TRIM_DIFFERENCE, TrimOptions } from './trim-options.js';

export const xtrim = defineStreamCommand({
  id: 824,
  name: 'xtrim',
  arity: -4,
  flags: ['write'],
  keys: ONE_KEY,
  keyAccess: [['RW', 'delete']],
  route: 'key',
  notifications: { stored: 'xtrim' },
  group: 'stream',
  since: '5.0.0',
  summary: 'Removes the oldest entries of a stream and returns their number.',
  differences: TRIM_DIFFERENCE,
  complexity:
    'O(log N) where N is the length of the stream, plus the number of entries that `~` trims. Memory is freed in the background.',
  arguments: [KEY, TRIM_ARGUMENT, POLICY_ARGUMENT],
  tips: ['nondeterministic_output'],
  execute,
});

function execute(context: StorageContext): Outcome {
  const trim = parse(context.request);
  if (typeof trim === 'string') return failWith(context, trim);
  const stream = readStreamForWrite(context, 1);
  if (stream === undefined) return 'done';
  context.keyspace.noteMissedDeletion(1);
  const plan = trim.plan(stream);
  let removed = 0;
  if (plan.older.length > 0) {
    const changes = changeStream(context, 1);
    removed = trim.apply(stream, plan, changes);
    if (!changes.commit(['xtrim'])) return 'done';
  }
  context.reply.integer(removed);
  return 'done';
}

function parse(request: Request): TrimOptions | string {
  const trim = new TrimOptions();
  for (let index = 2; index < request.count;) {
    const next = trim.read(request, index);
    if (typeof next === 'string') return next;
    if (next === index) return errorText('SYNTAX');
    index = next;
  }
  return trim.conflict(true) ?? trim;
}
