import { integerArgument } from '../arguments/number-arguments.js';
import { failWith } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';
import { databasesAt } from '../table/request-uses.js';

/** SWAPDB index1 index2 */
export const swapdb = defineStorageCommand({
  id: 867,
  name: 'swapdb',
  arity: 3,
  route: 'all',
  merge: 'ok',
  needsStandalone: true,
  databases: (request) => databasesAt(request, 1, 2),
  flags: ['write', 'fast'],
  notifications: 'none',
  group: 'server',
  since: '4.0.0',
  summary: 'Atomically exchanges the keys of two databases.',
  complexity: 'O(N) where N is the number of keys in the store plus the size of both databases.',
  differences:
    'It rewrites every key, so both databases together may hold at most 20,000 keys and 16 MiB, ' +
    'and the store at most 500,000 keys. The change feed and the history show a deletion and a write for each key.',
  arguments: [
    { name: 'index1', type: 'integer' },
    { name: 'index2', type: 'integer' },
  ],
  categories: ['keyspace', 'dangerous'],
  execute,
});

function execute(context: StorageContext): Outcome {
  const { keyspace, reply, request } = context;
  const first = integerArgument(request, 1);
  const second = integerArgument(request, 2);
  if (first === undefined || first !== (first | 0)) return failWith(context, 'ERR invalid first DB index');
  if (second === undefined || second !== (second | 0)) return failWith(context, 'ERR invalid second DB index');
  const exists = (database: number): boolean => database >= 0 && database < keyspace.databases;
  if (!exists(first) || !exists(second)) return failWith(context, 'ERR DB index is out of range');
  const refusal = first === second ? undefined : keyspace.swapDatabases(first, second);
  if (refusal !== undefined) return failWith(context, refusal);
  reply.ok();
  return 'done';
}
