import type { StorageContext } from '../context/storage-context.js';
import { KEYS } from '../table/argument-docs.js';
import { ALL_KEYS } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';
import { estimateCount } from './estimate.js';
import { cachedCount } from './format.js';
import { emptyUnion, readHyperLogLog } from './union.js';

/** PFCOUNT key [key ...]. It only reads, so that a replica can serve it. */
export const pfcount = defineStorageCommand({
  id: 861,
  name: 'pfcount',
  arity: -2,
  route: 'key',
  flags: ['readonly'],
  keys: ALL_KEYS,
  keyAccess: [['RW', 'access']],
  group: 'hyperloglog',
  since: '2.8.9',
  summary: 'Estimates the number of distinct elements in the union of HyperLogLogs.',
  differences: 'It never writes the count into the value’s header, and the values may have at most 128 MiB in total.',
  complexity: 'O(N) where N is the number of keys.',
  arguments: [KEYS],
  execute,
});

function execute(context: StorageContext): Outcome {
  const { keyspace, reply, request } = context;
  const union = emptyUnion();
  if (request.count > 2) {
    if (union.addKeys(context)) reply.integer(estimateCount(union.registers));
    return 'done';
  }
  const value = readHyperLogLog(context, keyspace.lookup(1));
  if (value === undefined) return 'done';
  const known = value.length === 0 ? 0 : cachedCount(value);
  if (known !== undefined) reply.integer(known);
  else if (union.add(context, value)) reply.integer(estimateCount(union.registers));
  return 'done';
}
