import { MEMBER } from '../collection/collection-docs.js';
import type { StorageContext } from '../context/storage-context.js';
import { KEY, word } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';
import { replyRank } from './reply-rank.js';

/** ZRANK key member [WITHSCORE]: the rank, or nil. */
export const zrank = defineStorageCommand({
  id: 736,
  name: 'zrank',
  arity: -3,
  route: 'key',
  flags: ['readonly', 'fast'],
  keys: ONE_KEY,
  keyAccess: [['RO', 'access']],
  dependsOnlyOnValue: true,
  group: 'sorted-set',
  since: '2.0.0',
  summary: 'Returns the rank of a member, counted from the lowest score.',
  complexity: 'O(log N) where N is the size of the sorted set.',
  arguments: [KEY, MEMBER, word('WITHSCORE', { optional: true, since: '7.2.0' })],
  execute,
});

function execute(context: StorageContext): Outcome {
  return replyRank(context, zrank, false);
}
