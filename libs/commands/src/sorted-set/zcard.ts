import { replyCount } from '../collection/element-replies.js';
import { ZSET_TYPE } from '../context/collections.js';
import { KEY } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import { defineStorageCommand } from '../table/define-command.js';

/** ZCARD key: the number of members. */
export const zcard = defineStorageCommand({
  id: 733,
  name: 'zcard',
  arity: 2,
  route: 'key',
  flags: ['readonly', 'fast'],
  keys: ONE_KEY,
  keyAccess: [['RO']],
  dependsOnlyOnValue: true,
  countsElements: true,
  absentReply: 'zero',
  group: 'sorted-set',
  since: '1.2.0',
  summary: 'Returns the number of members of a sorted set.',
  complexity: 'O(1)',
  arguments: [KEY],
  execute: (context) => replyCount(context, ZSET_TYPE),
});
