import { integerArgument } from '../arguments/number-arguments.js';
import { argumentIs } from '../arguments/request.js';
import { fail } from '../context/replies.js';
import { ABSENT, type StorageContext } from '../context/storage-context.js';
import { KEY } from '../table/argument-docs.js';
import { keyRange } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';

/** MEMORY USAGE key [SAMPLES count]. The size of a string is exact, so the count is only validated. */
export const memoryUsage = defineStorageCommand({
  id: 266,
  name: 'memory|usage',
  arity: -3,
  route: 'key',
  flags: ['readonly'],
  keys: keyRange(2, 2, 1),
  keyAccess: [['RO']],
  group: 'server',
  since: '4.0.0',
  summary: 'Returns the bytes that one replica of a key and its value takes.',
  complexity: 'O(1)',
  arguments: [KEY, { name: 'count', type: 'integer', token: 'SAMPLES', optional: true }],
  execute,
});

function execute(context: StorageContext): Outcome {
  const { request, keyspace, reply, database } = context;
  for (let i = 3; i < request.count; i += 2) {
    if (!argumentIs(request, i, 'samples') || i + 1 === request.count) return fail(context, 'SYNTAX');
    const samples = integerArgument(request, i + 1);
    if (samples === undefined) return fail(context, 'NOT_AN_INTEGER');
    if (samples < 0) return fail(context, 'SYNTAX');
  }
  const ref = keyspace.lookupInDatabase(2, database);
  if (ref === ABSENT) reply.nullBulk();
  else reply.integer(keyspace.usage(2, ref).bytes);
  return 'done';
}
