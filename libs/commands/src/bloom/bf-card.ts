/** BF.CARD key */
import { fail } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import { defineModuleCommand } from '../module-types/module-type.js';
import { KEY } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { BLOOM_IDENTITY, BLOOM_TYPE } from './bloom-type.js';
import { filter } from './filter.js';

export const bfCard = defineModuleCommand(BLOOM_IDENTITY, {
  id: 1406,
  name: 'bf.card',
  arity: 2,
  route: 'key',
  flags: ['readonly', 'fast'],
  keys: ONE_KEY,
  keyAccess: [['RO']],
  dependsOnlyOnValue: true,
  since: '8.0.0',
  summary: 'Returns the number of items that were new when they were added to a Bloom filter.',
  complexity: 'O(L) where L is the number of sub-filters.',
  arguments: [KEY],
  absentReply: 'zero',
  execute,
});

function execute(context: StorageContext): Outcome {
  const { keyspace, reply } = context;
  const elements = keyspace.readCollection(1, BLOOM_TYPE);
  if (elements === undefined) return fail(context, 'WRONG_TYPE');
  reply.integer(elements.count === 0 ? 0 : filter.open(elements).itemCount);
  return 'done';
}
