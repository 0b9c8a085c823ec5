import { HASH_TYPE, type Mutation } from '../context/collections.js';
import { fail, failWith } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import { wrongArityText } from '../table/command-errors.js';
import type { StorageCommand } from '../table/command.js';

/** HSET and HMSET. Setting a field removes its expiry. Returns undefined if an error has been written. */
export function setFields(context: StorageContext, command: StorageCommand): Mutation | undefined {
  const { keyspace } = context;
  const { buffer, offsets, lengths, count } = context.request;
  if (count % 2 !== 0) return void failWith(context, wrongArityText(command));
  if (keyspace.writeCollection(1, HASH_TYPE) === undefined) return void fail(context, 'WRONG_TYPE');
  const mutation = keyspace.mutation(1, HASH_TYPE);
  for (let i = 2; i < count; i += 2)
    mutation.put(buffer, offsets[i], lengths[i], buffer, offsets[i + 1], lengths[i + 1]);
  return keyspace.mutate(mutation) ? mutation : undefined;
}
