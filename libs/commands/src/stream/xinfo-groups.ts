/** XINFO GROUPS: describes the groups of a stream. */
import { writeData } from '../context/reply-data.js';
import { fail } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import { listFeedGroups } from '../feed/inspect-groups.js';
import { KEY } from '../table/argument-docs.js';
import { keyRange } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStreamCommand } from './define-stream-command.js';
import { progressFields } from './group-progress.js';
import { readStream } from './open-stream.js';
import { consumerSection } from './stream-layout.js';

export const xinfoGroups = defineStreamCommand(
  {
    id: 834,
    name: 'xinfo|groups',
    arity: 3,
    flags: ['readonly'],
    keys: keyRange(2, 2, 1),
    keyAccess: [['RO', 'access']],
    route: 'key',
    group: 'stream',
    since: '5.0.0',
    summary: 'Lists the consumer groups of a stream, with their progress and lag.',
    complexity: 'O(log N) per group, where N is the size of the stream.',
    arguments: [KEY],
    execute,
  },
  listFeedGroups,
);

function execute(context: StorageContext): Outcome {
  const stream = readStream(context, 2);
  if (stream === undefined) return 'done';
  if (!stream.exists) return fail(context, 'NO_SUCH_KEY');
  const extent = stream.extent();
  const groups = stream.groups().map((group) => ({
    name: group.name,
    consumers: stream.section(consumerSection(group.name)).count,
    pending: stream.pendingList(group.name).count,
    ...progressFields(extent, group),
  }));
  writeData(context.reply, groups);
  return 'done';
}
