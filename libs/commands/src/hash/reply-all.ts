import { replyKey } from '../collection/element-replies.js';
import { HASH_TYPE } from '../context/collections.js';
import { fail } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import type { Outcome } from '../table/command.js';
import { replyValue } from './fields.js';

/** HGETALL, HKEYS and HVALS. */
export function replyAll(context: StorageContext, parts: 'fields' | 'values' | 'both'): Outcome {
  const { reply } = context;
  const hash = context.keyspace.readCollection(1, HASH_TYPE);
  if (hash === undefined) return fail(context, 'WRONG_TYPE');
  if (parts === 'both') reply.mapHeader(hash.count);
  else reply.arrayHeader(hash.count);
  const strings = hash.packedStrings();
  if (strings !== undefined) {
    reply.bulks(strings, parts === 'values' ? 1 : 0, parts === 'both' ? 1 : 2);
    return 'done';
  }
  for (let field = hash.at(0); field !== undefined; field = hash.next()) {
    if (parts !== 'values') replyKey(reply, field);
    if (parts !== 'fields') replyValue(reply, field);
  }
  return 'done';
}
