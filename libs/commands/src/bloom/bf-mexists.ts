/** BF.MEXISTS key item [item ...] */
import { defineModuleCommand } from '../module-types/module-type.js';
import { KEY } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import { BLOOM_IDENTITY, ITEMS, PER_ITEM } from './bloom-type.js';
import { replyMembership } from './reply-membership.js';

export const bfMexists = defineModuleCommand(BLOOM_IDENTITY, {
  id: 1405,
  name: 'bf.mexists',
  arity: -3,
  route: 'key',
  flags: ['readonly', 'fast'],
  keys: ONE_KEY,
  keyAccess: [['RO', 'access']],
  dependsOnlyOnValue: true,
  since: '8.0.0',
  summary: 'Returns for each item whether a Bloom filter may contain it.',
  complexity: PER_ITEM,
  arguments: [KEY, ITEMS],
  execute: (context) => replyMembership(context, true),
});
