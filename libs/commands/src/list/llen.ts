import { replyCount } from '../collection/element-replies.js';
import { LIST_TYPE } from '../context/collections.js';
import { KEY } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import { defineStorageCommand } from '../table/define-command.js';

/** LLEN key: the length. */
export const llen = defineStorageCommand({
  id: 656,
  name: 'llen',
  arity: 2,
  route: 'key',
  flags: ['readonly', 'fast'],
  keys: ONE_KEY,
  keyAccess: [['RO']],
  dependsOnlyOnValue: true,
  countsElements: true,
  absentReply: 'zero',
  group: 'list',
  since: '1.0.0',
  summary: 'Returns the length of a list.',
  complexity: 'O(1)',
  arguments: [KEY],
  execute: (context) => replyCount(context, LIST_TYPE),
});
