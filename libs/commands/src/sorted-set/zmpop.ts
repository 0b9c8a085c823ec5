import { COUNT_OPTION, NUMKEYS } from '../collection/collection-docs.js';
import { type MultiPop, popFromFirstKey } from '../collection/multi-pop.js';
import { ZSET_TYPE } from '../context/collections.js';
import type { StorageContext } from '../context/storage-context.js';
import { KEYS, oneOf, word } from '../table/argument-docs.js';
import { countedKeys } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';
import { takeMembers } from './pop-members.js';
import { onFirstExistingKey } from '../cross-partition/first-existing-key.js';

/** ZMPOP numkeys key [key ...] MIN|MAX [COUNT count]: the key and its members with their scores, or nil. */
export const zmpop = defineStorageCommand({
  id: 752,
  name: 'zmpop',
  arity: -4,
  route: 'key',
  crossPartition: onFirstExistingKey,
  flags: ['write', 'movablekeys'],
  keys: countedKeys(1),
  keyAccess: [['RW', 'access', 'delete']],
  notifications: { stored: 'zpopmin' },
  group: 'sorted-set',
  since: '7.0.0',
  summary: 'Removes and returns the lowest or highest members of the first sorted set that has any.',
  complexity: 'O(M log N) where N is the size of the sorted set and M the number of members removed.',
  arguments: [NUMKEYS, KEYS, oneOf('where', [word('MIN'), word('MAX')]), COUNT_OPTION],
  execute,
});

function execute(context: StorageContext): Outcome {
  return popFromFirstKey(context, SORTED_SET_POP);
}

export const SORTED_SET_POP: MultiPop = {
  type: ZSET_TYPE,
  ends: ['min', 'max'],
  pop: (context, source, count) => {
    context.reply.arrayHeader(count);
    takeMembers(context, source, count, true);
  },
};
