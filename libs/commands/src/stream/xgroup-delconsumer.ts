/** XGROUP DELCONSUMER: removes a consumer. */
import { argumentText } from '../arguments/request.js';
import type { StorageContext } from '../context/storage-context.js';
import { deleteFeedConsumer } from '../feed/xgroup.js';
import { keyRange } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStreamCommand } from './define-stream-command.js';
import { KEY_AND_GROUP, CONSUMER_ARGUMENT, openGroup } from './group-options.js';
import { changeStreamState } from './open-stream.js';

export const xgroupDelconsumer = defineStreamCommand(
  {
    id: 831,
    name: 'xgroup|delconsumer',
    arity: 5,
    flags: ['write'],
    keys: keyRange(2, 2, 1),
    keyAccess: [['RW', 'delete']],
    route: 'key',
    notifications: { stored: 'xgroup-delconsumer' },
    group: 'stream',
    since: '5.0.0',
    summary: 'Removes a consumer and its pending entries from a group, and returns the number of those entries.',
    complexity: 'O(log N) per pending entry of the consumer, where N is the size of the stream.',
    arguments: [...KEY_AND_GROUP, CONSUMER_ARGUMENT],
    execute,
  },
  deleteFeedConsumer,
);

function execute(context: StorageContext): Outcome {
  const stream = openGroup(context);
  if (stream === undefined) return 'done';
  const group = stream.group(argumentText(context.request, 3))!;
  const name = argumentText(context.request, 4);
  const owned = stream.pendingList(group.name, name);
  const exists = stream.consumer(group.name, name) !== undefined;
  if (exists) {
    const changes = changeStreamState(context, 2);
    for (const pending of owned.slice(0, owned.count)) changes.removePending(group, pending);
    changes.removeConsumer(group.name, name);
    if (!changes.commit(['xgroup-delconsumer'])) return 'done';
  }
  context.reply.integer(exists ? owned.count : 0);
  return 'done';
}
