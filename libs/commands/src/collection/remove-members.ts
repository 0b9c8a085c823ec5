import type { CollectionType } from '../context/collections.js';
import { fail } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import type { Outcome } from '../table/command.js';

/** Runs SREM or ZREM: removes the members from argument 2 on, and replies with how many existed. */
export function removeMembers(context: StorageContext, type: CollectionType): Outcome {
  const { keyspace, reply } = context;
  const { buffer, offsets, lengths, count } = context.request;
  if (keyspace.writeCollection(1, type) === undefined) return fail(context, 'WRONG_TYPE');
  keyspace.noteMissedDeletion(1);
  const mutation = keyspace.mutation(1, type);
  for (let i = 2; i < count; i++) mutation.remove(buffer, offsets[i], lengths[i]);
  if (keyspace.mutate(mutation)) reply.integer(mutation.removed);
  return 'done';
}
