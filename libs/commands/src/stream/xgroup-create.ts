/** XGROUP CREATE: adds a consumer group, and with MKSTREAM an empty stream. */
import { argumentIs, argumentText } from '../arguments/request.js';
import { failWith } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import { createFeedGroup } from '../feed/xgroup.js';
import { keyRange } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStreamCommand } from './define-stream-command.js';
import {
  cappedEntriesRead,
  GROUP_ID_ARGUMENT,
  ENTRIES_READ_ARGUMENT,
  KEY_AND_GROUP,
  KEY_REQUIRED,
  parseGroupOptions,
} from './group-options.js';
import { changeStreamState, readStreamForWrite } from './open-stream.js';
import { NAME_TOO_LONG, subcommandSyntaxText } from './stream-errors.js';
import { idArgument, INVALID_ID } from './stream-id.js';
import { MAX_NAME_BYTES } from './stream-layout.js';
import { EMPTY_HEADER } from './stream.js';

export const xgroupCreate = defineStreamCommand(
  {
    id: 965,
    name: 'xgroup|create',
    arity: -5,
    flags: ['write', 'denyoom'],
    keys: keyRange(2, 2, 1),
    keyAccess: [['RW', 'insert']],
    route: 'key',
    notifications: { stored: 'xgroup-create' },
    group: 'stream',
    since: '5.0.0',
    summary: 'Creates a consumer group of a stream or a change feed, which starts after the given id.',
    differences: `The name of a group or consumer may have up to ${MAX_NAME_BYTES} bytes. A change feed does not accept ENTRIESREAD.`,
    complexity: 'O(log N) where N is the size of the stream.',
    arguments: [
      ...KEY_AND_GROUP,
      GROUP_ID_ARGUMENT,
      { name: 'mkstream', type: 'pure-token', token: 'MKSTREAM', optional: true },
      ENTRIES_READ_ARGUMENT,
    ],
    execute,
  },
  createFeedGroup,
);

const MAX_ARGUMENTS = 8;

function execute(context: StorageContext): Outcome {
  const { request } = context;
  const options = parseGroupOptions(request, true);
  if (typeof options === 'string') return failWith(context, options);
  const stream = readStreamForWrite(context, 2);
  if (stream === undefined) return 'done';
  if (!stream.exists && !options.createsStream) return failWith(context, KEY_REQUIRED);
  if (request.count > MAX_ARGUMENTS) return failWith(context, subcommandSyntaxText(request, 'XGROUP'));
  const lastId = argumentIs(request, 4, '$') ? stream.header().lastId : idArgument(request, 4);
  if (lastId === undefined) return failWith(context, INVALID_ID);
  if (request.lengths[3] > MAX_NAME_BYTES) return failWith(context, NAME_TOO_LONG);
  const name = argumentText(request, 3);
  if (stream.group(name) !== undefined) return failWith(context, 'BUSYGROUP Consumer Group name already exists');
  const changes = changeStreamState(context, 2);
  if (!stream.exists) changes.setHeader(EMPTY_HEADER);
  changes.setGroup({ name, lastId, entriesRead: cappedEntriesRead(options, stream), isIndexed: false });
  if (changes.commit(['xgroup-create'])) context.reply.ok();
  return 'done';
}
