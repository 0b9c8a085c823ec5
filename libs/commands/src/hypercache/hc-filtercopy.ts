import { BOUNDS } from '#libs/foundation/kernel';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';
import { quotedText } from '../arguments/request.js';
import type { StorageContext } from '../context/storage-context.js';
import { EVERY_DATABASE, READS_ALL_KEYS } from '../table/request-uses.js';

const MAX_VERSION_CHARS = 64;

/**
 * HC.FILTERCOPY version: returns the store's filter for the operation's partition, encoded by libs/data/filter. Returns
 * `same` if the filter still has that version, and nil if there is no filter or it is too large. Gateways request one
 * partition at a time; given several, a node uses the first.
 */
export const hcFiltercopy = defineStorageCommand({
  id: 927,
  name: 'hc.filtercopy',
  arity: 2,
  route: 'all',
  merge: 'nodes',
  flags: ['readonly', 'noscript'],
  group: 'store',
  since: 'hypercache',
  uses: () => [READS_ALL_KEYS],
  databases: EVERY_DATABASE,
  categories: ['dangerous'],
  summary: 'Returns a copy of the filter of a partition. Gateways use this command internally.',
  complexity: 'O(N) where N is the size of the table.',
  arguments: [{ name: 'version', type: 'string' }],
  tips: ['nondeterministic_output'],
  execute,
});

function execute({ request, reply, keyspace }: StorageContext): Outcome {
  const known = quotedText(request, 1, MAX_VERSION_CHARS);
  const copy = keyspace.filterCopy(known, BOUNDS.maxNearFilterTableBytes);
  if (copy === undefined) reply.nullBulk();
  else if (copy === 'same') reply.simple('same');
  else reply.bulk(copy);
  return 'done';
}
