import { ACROSS_PARTITIONS, TIMEOUT } from '../blocking/blocking-pops.js';
import { KEYS } from '../table/argument-docs.js';
import { keyRange } from '../table/command-row.js';
import { defineStorageCommand } from '../table/define-command.js';
import { blockingMemberPop } from './blocking-members.js';
import { onFirstExistingKey } from '../cross-partition/first-existing-key.js';

/** BZPOPMAX key [key ...] timeout: the key, the member and its score, or nil. */
export const bzpopmax = defineStorageCommand({
  id: 771,
  name: 'bzpopmax',
  arity: -3,
  route: 'key',
  crossPartition: onFirstExistingKey,
  flags: ['write', 'blocking', 'fast'],
  keys: keyRange(1, -2, 1),
  keyAccess: [['RW', 'access', 'delete']],
  notifications: { stored: 'zpopmax' },
  group: 'sorted-set',
  since: '5.0.0',
  summary: 'Removes and returns the highest member of the first sorted set that has any, and waits if all are empty.',
  complexity: 'O(K + log N) where K is the number of keys and N the size of the sorted set.',
  arguments: [KEYS, TIMEOUT],
  differences: ACROSS_PARTITIONS,
  ...blockingMemberPop(true),
});
