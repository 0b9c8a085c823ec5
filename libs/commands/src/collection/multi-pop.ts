/** What LMPOP and ZMPOP have in common: `numkeys key [key ...] <end> [COUNT count]`. */
import { argumentIs } from '../arguments/request.js';
import type { Collection, CollectionType } from '../context/collections.js';
import { fail, failWith } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import type { Outcome } from '../table/command.js';
import { countArgument, NO_KEY_COUNT } from './collection-arguments.js';

export interface MultiPop {
  readonly type: CollectionType;
  /** The words for the start and the end of the collection, in lower case. */
  readonly ends: readonly [string, string];
  /** Writes the array of the popped elements and removes them. `count` is at least 1 and at most the size. */
  readonly pop: (context: StorageContext, source: PopSource, count: number) => void;
}

/** A collection that is open for writing, and the end from which a command pops. */
export interface PopSource {
  readonly keyIndex: number;
  readonly collection: Collection;
  readonly isFromEnd: boolean;
}

/** Pops from the first key that has elements. */
export function popFromFirstKey(context: StorageContext, { type, ends, pop }: MultiPop): Outcome {
  const { keyspace, reply, request } = context;
  const keyCount = countArgument(request, 1, 1);
  if (keyCount === undefined) return failWith(context, NO_KEY_COUNT);
  const endIndex = 2 + keyCount;
  if (endIndex >= request.count) return fail(context, 'SYNTAX');
  const isFromEnd = argumentIs(request, endIndex, ends[1]);
  if (!isFromEnd && !argumentIs(request, endIndex, ends[0])) return fail(context, 'SYNTAX');
  const hasCount = endIndex + 2 < request.count && argumentIs(request, endIndex + 1, 'count');
  const count = hasCount ? countArgument(request, endIndex + 2, 1) : 1;
  if (count === undefined) return failWith(context, 'ERR count should be greater than 0');
  if (request.count !== endIndex + (hasCount ? 3 : 1)) return fail(context, 'SYNTAX');
  for (let keyIndex = 2; keyIndex < endIndex; keyIndex++) {
    const collection = keyspace.writeCollection(keyIndex, type);
    if (collection === undefined) return fail(context, 'WRONG_TYPE');
    if (collection.count === 0) continue;
    reply.arrayHeader(2);
    reply.bulk(request.buffer, request.offsets[keyIndex], request.lengths[keyIndex]);
    pop(context, { keyIndex, collection, isFromEnd }, Math.min(count, collection.count));
    return 'done';
  }
  reply.nullArray();
  return 'done';
}
