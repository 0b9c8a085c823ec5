import { replyCount } from '../collection/element-replies.js';
import { SET_TYPE } from '../context/collections.js';
import { KEY } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import { defineStorageCommand } from '../table/define-command.js';

/** SCARD key: the number of members. */
export const scard = defineStorageCommand({
  id: 702,
  name: 'scard',
  arity: 2,
  route: 'key',
  flags: ['readonly', 'fast'],
  keys: ONE_KEY,
  keyAccess: [['RO']],
  dependsOnlyOnValue: true,
  countsElements: true,
  absentReply: 'zero',
  group: 'set',
  since: '1.0.0',
  summary: 'Returns the number of members of a set.',
  complexity: 'O(1)',
  arguments: [KEY],
  execute: (context) => replyCount(context, SET_TYPE),
});
