/** CLUSTER COUNTKEYSINSLOT and GETKEYSINSLOT. Keys are not indexed by slot, so both read the slot's whole partition. */
import { errorText, SLOT_COUNT } from '#libs/foundation/kernel';
import { integerArgument } from '../arguments/number-arguments.js';
import type { Request } from '../arguments/request.js';
import { failWith, moveHeaderBefore } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';

const READS_SLOT = {
  route: 'all',
  flags: ['stale'],
  group: 'cluster',
  since: '3.0.0',
  complexity: 'O(N) where N is the number of keys in the partition of the slot.',
  differences:
    'It covers the selected store and database, also on a standalone server. ' +
    'A `TOGETHER` key is in the slot of its prefix.',
  readsSlot: (request: Request): number | undefined => {
    const query = parse(request);
    return typeof query === 'string' ? undefined : query.slot;
  },
} as const;

export const clusterCountkeysinslot = defineStorageCommand({
  ...READS_SLOT,
  id: 1500,
  name: 'cluster|countkeysinslot',
  arity: 3,
  merge: 'sum',
  summary: 'Returns the number of keys in a hash slot.',
  arguments: [{ name: 'slot', type: 'integer' }],
  execute: countKeys,
});

export const clusterGetkeysinslot = defineStorageCommand({
  ...READS_SLOT,
  id: 1501,
  name: 'cluster|getkeysinslot',
  arity: 4,
  merge: 'concat',
  listsKeys: 'array',
  summary: 'Returns up to `count` keys of a hash slot.',
  arguments: [
    { name: 'slot', type: 'integer' },
    { name: 'count', type: 'integer' },
  ],
  tips: ['nondeterministic_output'],
  execute: listKeys,
});

/** Returns the arguments of either command, or the text of an error. */
function parse(request: Request): { readonly slot: number; readonly count: number } | string {
  const hasCount = request.count > 3;
  const slot = integerArgument(request, 2);
  const count = hasCount ? integerArgument(request, 3) : 0;
  if (slot === undefined || count === undefined) return errorText('NOT_AN_INTEGER');
  if (slot >= 0 && slot < SLOT_COUNT && count >= 0) return { slot, count };
  return hasCount ? 'ERR Invalid slot or number of keys' : 'ERR Invalid slot';
}

function countKeys(context: StorageContext): Outcome {
  const query = parse(context.request);
  if (typeof query === 'string') return failWith(context, query);
  let found = 0;
  context.keyspace.forEach(() => found++, query.slot);
  context.reply.integer(found);
  return 'done';
}

function listKeys(context: StorageContext): Outcome {
  const { keyspace, reply, request } = context;
  const query = parse(request);
  if (typeof query === 'string') return failWith(context, query);
  const start = reply.length;
  let found = 0;
  keyspace.forEach(({ buffer, keyOffset, keyLength }) => {
    if (found === query.count) return;
    reply.bulk(buffer, keyOffset, keyLength);
    found++;
  }, query.slot);
  const end = reply.length;
  reply.arrayHeader(found);
  moveHeaderBefore(reply, start, end);
  return 'done';
}
