import { argumentIs } from '../arguments/request.js';
import { ACROSS_PARTITIONS, blockingMultiPop, multiPopKeyCount, TIMEOUT } from '../blocking/blocking-pops.js';
import { COUNT_OPTION, NUMKEYS } from '../collection/collection-docs.js';
import { KEYS, oneOf, word } from '../table/argument-docs.js';
import { countedKeys } from '../table/command-row.js';
import { defineStorageCommand } from '../table/define-command.js';
import { LIST_POP } from './lmpop.js';
import { onFirstExistingKey } from '../cross-partition/first-existing-key.js';

/** BLMPOP timeout numkeys key [key ...] LEFT|RIGHT [COUNT count]: the key and its elements, or nil. */
export const blmpop = defineStorageCommand({
  id: 674,
  name: 'blmpop',
  arity: -5,
  route: 'key',
  crossPartition: onFirstExistingKey,
  flags: ['write', 'blocking', 'movablekeys'],
  keys: countedKeys(2),
  keyAccess: [['RW', 'access', 'delete']],
  notifications: { stored: 'lpop' },
  group: 'list',
  since: '7.0.0',
  summary: 'Removes and returns elements from the first list that has any, and waits if all are empty.',
  complexity: 'O(K + log N + M) for K keys, a list of length N and M elements returned.',
  arguments: [TIMEOUT, NUMKEYS, KEYS, oneOf('where', [word('LEFT'), word('RIGHT')]), COUNT_OPTION],
  differences: ACROSS_PARTITIONS,
  ...blockingMultiPop(LIST_POP, (request, reply) => {
    const [key, elements] = reply as [Uint8Array, Uint8Array[]];
    const isLeft = argumentIs(request, 3 + multiPopKeyCount(request), 'left');
    return [isLeft ? 'lpush' : 'rpush', key, ...elements.toReversed()];
  }),
});
