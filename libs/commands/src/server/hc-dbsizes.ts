import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';
import type { StorageContext } from '../context/storage-context.js';

/** HC.DBSIZES: as exact as DBSIZE, whereas INFO leaves out the nodes that do not reply. */
export const hcDbsizes = defineStorageCommand({
  id: 1690,
  name: 'hc.dbsizes',
  arity: 1,
  route: 'all',
  merge: 'concat',
  flags: ['readonly', 'noscript', 'no_multi'],
  group: 'hypercache',
  since: 'hypercache',
  summary:
    "Returns the store's databases that have keys, as a database and a count for each storage node with keys in it.",
  complexity: 'O(N) where N is the number of databases that have keys.',
  categories: ['keyspace'],
  tips: ['nondeterministic_output'],
  execute({ keyspace, reply }: StorageContext): Outcome {
    const sizes = keyspace.sizes();
    reply.arrayHeader(sizes.length);
    for (const size of sizes) {
      reply.arrayHeader(size.length);
      for (const value of size) reply.integer(value);
    }
    return 'done';
  },
});
