/** XGROUP SETID: moves a group forwards or backwards. Its pending entries stay. */
import { argumentIs, argumentText } from '../arguments/request.js';
import { failWith } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import { keyRange } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStreamCommand } from './define-stream-command.js';
import {
  cappedEntriesRead,
  GROUP_ID_ARGUMENT,
  ENTRIES_READ_ARGUMENT,
  KEY_AND_GROUP,
  parseGroupOptions,
  openGroup,
} from './group-options.js';
import { changeStreamState } from './open-stream.js';
import { subcommandSyntaxText } from './stream-errors.js';
import { INVALID_ID, parseIdOrLimit } from './stream-id.js';

export const xgroupSetid = defineStreamCommand({
  id: 829,
  name: 'xgroup|setid',
  arity: -5,
  flags: ['write'],
  keys: keyRange(2, 2, 1),
  keyAccess: [['RW', 'update']],
  route: 'key',
  notifications: { stored: 'xgroup-setid' },
  group: 'stream',
  since: '5.0.0',
  summary: 'Sets the id after which a consumer group delivers entries.',
  complexity: 'O(log N) where N is the size of the stream.',
  arguments: [...KEY_AND_GROUP, GROUP_ID_ARGUMENT, ENTRIES_READ_ARGUMENT],
  execute,
});

const MAX_ARGUMENTS = 7;

function execute(context: StorageContext): Outcome {
  const { request } = context;
  const options = parseGroupOptions(request, false);
  if (typeof options === 'string') return failWith(context, options);
  const stream = openGroup(context);
  if (stream === undefined) return 'done';
  if (request.count > MAX_ARGUMENTS) return failWith(context, subcommandSyntaxText(request, 'XGROUP'));
  const lastId = argumentIs(request, 4, '$') ? stream.header().lastId : parseIdOrLimit(argumentText(request, 4));
  if (lastId === undefined) return failWith(context, INVALID_ID);
  const group = stream.group(argumentText(request, 3))!;
  const changes = changeStreamState(context, 2);
  changes.setGroup({ ...group, lastId, entriesRead: cappedEntriesRead(options, stream) });
  changes.allowWhenFull();
  if (changes.commit(['xgroup-setid'])) context.reply.ok();
  return 'done';
}
