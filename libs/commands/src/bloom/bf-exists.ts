/** BF.EXISTS key item */
import { defineModuleCommand } from '../module-types/module-type.js';
import { KEY } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import { BLOOM_IDENTITY, ITEM, PER_ITEM } from './bloom-type.js';
import { replyMembership } from './reply-membership.js';

export const bfExists = defineModuleCommand(BLOOM_IDENTITY, {
  id: 1404,
  name: 'bf.exists',
  arity: 3,
  route: 'key',
  flags: ['readonly', 'fast'],
  keys: ONE_KEY,
  keyAccess: [['RO', 'access']],
  dependsOnlyOnValue: true,
  since: '8.0.0',
  summary: 'Returns whether a Bloom filter may contain an item.',
  complexity: PER_ITEM,
  arguments: [KEY, ITEM],
  execute: (context) => replyMembership(context, false),
});
