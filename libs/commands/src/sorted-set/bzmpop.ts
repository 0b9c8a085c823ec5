import type { RespValue } from '#libs/protocol/resp';
import { ACROSS_PARTITIONS, blockingMultiPop, TIMEOUT } from '../blocking/blocking-pops.js';
import { COUNT_OPTION, NUMKEYS } from '../collection/collection-docs.js';
import { KEYS, oneOf, word } from '../table/argument-docs.js';
import { countedKeys } from '../table/command-row.js';
import { defineStorageCommand } from '../table/define-command.js';
import { restoreMembers } from './blocking-members.js';
import { SORTED_SET_POP } from './zmpop.js';
import { onFirstExistingKey } from '../cross-partition/first-existing-key.js';

/** BZMPOP timeout numkeys key [key ...] MIN|MAX [COUNT count]: the key and its members with their scores, or nil. */
export const bzmpop = defineStorageCommand({
  id: 772,
  name: 'bzmpop',
  arity: -5,
  route: 'key',
  crossPartition: onFirstExistingKey,
  flags: ['write', 'blocking', 'movablekeys'],
  keys: countedKeys(2),
  keyAccess: [['RW', 'access', 'delete']],
  notifications: { stored: 'zpopmin' },
  group: 'sorted-set',
  since: '7.0.0',
  summary:
    'Removes and returns the lowest or highest members of the first sorted set that has any, and waits if all are empty.',
  complexity: 'O(K + M log N) for K keys, M members removed and a sorted set of size N.',
  arguments: [TIMEOUT, NUMKEYS, KEYS, oneOf('where', [word('MIN'), word('MAX')]), COUNT_OPTION],
  differences: ACROSS_PARTITIONS,
  ...blockingMultiPop(SORTED_SET_POP, (_request, reply) => restoreMembers(...(reply as [RespValue, RespValue[]]))),
});
