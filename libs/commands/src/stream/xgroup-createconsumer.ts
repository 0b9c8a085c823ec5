/** XGROUP CREATECONSUMER: adds a consumer without delivering anything. */
import { argumentText } from '../arguments/request.js';
import { failWith } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import { createFeedConsumer } from '../feed/xgroup.js';
import { keyRange } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStreamCommand } from './define-stream-command.js';
import { KEY_AND_GROUP, CONSUMER_ARGUMENT, openGroup } from './group-options.js';
import { changeStreamState } from './open-stream.js';
import { NAME_TOO_LONG } from './stream-errors.js';
import { MAX_NAME_BYTES } from './stream-layout.js';

export const xgroupCreateconsumer = defineStreamCommand(
  {
    id: 830,
    name: 'xgroup|createconsumer',
    arity: 5,
    flags: ['write', 'denyoom'],
    keys: keyRange(2, 2, 1),
    keyAccess: [['RW', 'insert']],
    route: 'key',
    notifications: { stored: 'xgroup-createconsumer' },
    group: 'stream',
    since: '6.2.0',
    summary: 'Adds a consumer to a group. Returns 0 if it already exists.',
    differences: `The name of a group or consumer may have up to ${MAX_NAME_BYTES} bytes.`,
    complexity: 'O(log N) where N is the size of the stream.',
    arguments: [...KEY_AND_GROUP, CONSUMER_ARGUMENT],
    execute,
  },
  createFeedConsumer,
);

function execute(context: StorageContext): Outcome {
  const { request } = context;
  const stream = openGroup(context);
  if (stream === undefined) return 'done';
  if (request.lengths[4] > MAX_NAME_BYTES) return failWith(context, NAME_TOO_LONG);
  const group = argumentText(request, 3);
  const name = argumentText(request, 4);
  const isNew = stream.consumer(group, name) === undefined;
  if (isNew) {
    const changes = changeStreamState(context, 2);
    changes.setConsumer(group, { name, seenAtMs: context.nowMs, activeAtMs: undefined });
    if (!changes.commit(['xgroup-createconsumer'])) return 'done';
  }
  context.reply.integer(isNew ? 1 : 0);
  return 'done';
}
