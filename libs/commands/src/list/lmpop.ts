import { COUNT_OPTION, NUMKEYS } from '../collection/collection-docs.js';
import { type MultiPop, popFromFirstKey } from '../collection/multi-pop.js';
import { LIST_TYPE } from '../context/collections.js';
import type { StorageContext } from '../context/storage-context.js';
import { KEYS, oneOf, word } from '../table/argument-docs.js';
import { countedKeys } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';
import { takeElements } from './list-ends.js';
import { onFirstExistingKey } from '../cross-partition/first-existing-key.js';

/** LMPOP numkeys key [key ...] LEFT|RIGHT [COUNT count]: the key and its elements, or nil. */
export const lmpop = defineStorageCommand({
  id: 666,
  name: 'lmpop',
  arity: -4,
  route: 'key',
  crossPartition: onFirstExistingKey,
  flags: ['write', 'movablekeys'],
  keys: countedKeys(1),
  keyAccess: [['RW', 'access', 'delete']],
  notifications: { stored: 'lpop' },
  group: 'list',
  since: '7.0.0',
  summary: 'Removes and returns elements from the first list that has any.',
  complexity: 'O(log N + M) where N is the length of the list and M the number of elements returned.',
  arguments: [NUMKEYS, KEYS, oneOf('where', [word('LEFT'), word('RIGHT')]), COUNT_OPTION],
  execute,
});

function execute(context: StorageContext): Outcome {
  return popFromFirstKey(context, LIST_POP);
}

export const LIST_POP: MultiPop = {
  type: LIST_TYPE,
  ends: ['left', 'right'],
  pop: (context, { keyIndex, collection, isFromEnd }, count) => {
    context.reply.arrayHeader(count);
    takeElements(context, keyIndex, collection, isFromEnd ? 'right' : 'left', count);
  },
};
