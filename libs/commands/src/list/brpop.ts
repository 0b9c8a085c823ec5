import { ACROSS_PARTITIONS, TIMEOUT } from '../blocking/blocking-pops.js';
import { KEYS } from '../table/argument-docs.js';
import { keyRange } from '../table/command-row.js';
import { defineStorageCommand } from '../table/define-command.js';
import { blockingListPop } from './blocking-ends.js';
import { onFirstExistingKey } from '../cross-partition/first-existing-key.js';

/** BRPOP key [key ...] timeout: the key and the element, or nil. */
export const brpop = defineStorageCommand({
  id: 671,
  name: 'brpop',
  arity: -3,
  route: 'key',
  crossPartition: onFirstExistingKey,
  flags: ['write', 'blocking'],
  keys: keyRange(1, -2, 1),
  keyAccess: [['RW', 'access', 'delete']],
  notifications: { stored: 'rpop' },
  group: 'list',
  since: '2.0.0',
  summary: 'Removes and returns the last element of the first list that has any, and waits if all are empty.',
  complexity: 'O(K + log N) where K is the number of keys and N the length of the list.',
  arguments: [KEYS, TIMEOUT],
  differences: ACROSS_PARTITIONS,
  ...blockingListPop('right'),
});
