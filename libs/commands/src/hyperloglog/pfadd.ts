/** PFADD changes a dense value in its packed form. It decodes a sparse value and encodes it again. */
import { KEEP_TTL, type StorageContext } from '../context/storage-context.js';
import { KEY } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';
import { hashElement } from './element-hash.js';
import { DENSE_BYTES, denseRank, isDense, markStale, RANK_BITS, RANK_MASK, setDenseRank } from './format.js';
import { emptyUnion, readHyperLogLog } from './union.js';

/** PFADD key [element ...] */
export const pfadd = defineStorageCommand({
  id: 860,
  name: 'pfadd',
  arity: -2,
  route: 'key',
  flags: ['write', 'denyoom', 'fast'],
  keys: ONE_KEY,
  keyAccess: [['RW', 'insert']],
  notifications: { stored: 'pfadd' },
  group: 'hyperloglog',
  since: '2.8.9',
  summary:
    'Adds elements to a HyperLogLog, and returns 1 if that changed it. The value is a string in the format of Redis.',
  differences:
    'The size at which it becomes dense is fixed at 3,000 bytes, and a corrupt sparse value is always rejected.',
  complexity: 'O(N) where N is the number of elements.',
  arguments: [KEY, { name: 'element', type: 'string', optional: true, multiple: true }],
  execute,
});

function execute(context: StorageContext): Outcome {
  const value = readHyperLogLog(context, context.keyspace.lookupForWrite(1));
  if (value === undefined) return 'done';
  if (value.length > 0 && isDense(value)) addToDense(context, value);
  else addToSparse(context, value);
  return 'done';
}

function addToDense(context: StorageContext, stored: Uint8Array): void {
  const { keyspace, reply, request } = context;
  let value = stored;
  for (let i = 2; i < request.count; i++) {
    const hash = hashElement(request.buffer, request.offsets[i], request.lengths[i]);
    if ((hash & RANK_MASK) <= denseRank(value, hash >>> RANK_BITS)) continue;
    if (value === stored) {
      value = context.scratch(DENSE_BYTES);
      value.set(stored);
      markStale(value);
    }
    setDenseRank(value, hash >>> RANK_BITS, hash & RANK_MASK);
  }
  if (value === stored) reply.integer(0);
  else if (keyspace.setString(1, value, 0, DENSE_BYTES, KEEP_TTL)) reply.integer(1);
}

function addToSparse(context: StorageContext, stored: Uint8Array): void {
  const { reply, request } = context;
  const union = emptyUnion();
  if (!union.add(context, stored)) return;
  let hasChanged = stored.length === 0;
  for (let i = 2; i < request.count; i++) {
    const hash = hashElement(request.buffer, request.offsets[i], request.lengths[i]);
    if ((hash & RANK_MASK) <= union.registers[hash >>> RANK_BITS]) continue;
    union.registers[hash >>> RANK_BITS] = hash & RANK_MASK;
    hasChanged = true;
  }
  if (!hasChanged) reply.integer(0);
  else if (union.store(context)) reply.integer(1);
}
