/** XINFO CONSUMERS: describes the consumers of a group. */
import { writeData } from '../context/reply-data.js';
import { argumentText } from '../arguments/request.js';
import { fail, failWith } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import { listFeedConsumers } from '../feed/inspect-groups.js';
import { keyRange } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStreamCommand } from './define-stream-command.js';
import { KEY_AND_GROUP } from './group-options.js';
import { readStream } from './open-stream.js';
import { noGroupText } from './stream-errors.js';

export const xinfoConsumers = defineStreamCommand(
  {
    id: 835,
    name: 'xinfo|consumers',
    arity: 4,
    flags: ['readonly'],
    keys: keyRange(2, 2, 1),
    keyAccess: [['RO', 'access']],
    route: 'key',
    group: 'stream',
    since: '5.0.0',
    summary: 'Lists the consumers of a group, with their pending entries and idle times.',
    complexity: 'O(log N) per consumer, where N is the size of the stream.',
    arguments: [...KEY_AND_GROUP],
    tips: ['nondeterministic_output'],
    execute,
  },
  listFeedConsumers,
);

function execute(context: StorageContext): Outcome {
  const { request, reply, nowMs } = context;
  const stream = readStream(context, 2);
  if (stream === undefined) return 'done';
  if (!stream.exists) return fail(context, 'NO_SUCH_KEY');
  const group = argumentText(request, 3);
  if (stream.group(group) === undefined) return failWith(context, noGroupText(request));
  const consumers = stream.consumers(group).map(({ name, seenAtMs, activeAtMs }) => ({
    name,
    pending: stream.pendingList(group, name).count,
    idle: Math.max(0, nowMs - seenAtMs),
    inactive: activeAtMs === undefined ? -1 : Math.max(0, nowMs - activeAtMs),
  }));
  writeData(reply, consumers);
  return 'done';
}
