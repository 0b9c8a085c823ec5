/** Chooses random elements for SPOP, SRANDMEMBER, ZRANDMEMBER and HRANDFIELD. */
import { errorText } from '#libs/foundation/kernel';
import type { ReplyWriter } from '#libs/protocol/resp';
import { integerArgument } from '../arguments/number-arguments.js';
import type { Request } from '../arguments/request.js';
import type { Collection, Element } from '../context/collections.js';
import type { Keyspace } from '../context/storage-context.js';

/** A negative count asks for repetitions, so the collection's size does not bound the work. */
export const MAX_REPEATED_ELEMENTS = 1024 * 1024;
export const REPEATED_ELEMENTS_DIFFERENCE = `A count below -${MAX_REPEATED_ELEMENTS} is refused.`;

/** Returns the count in argument 2, or the text of an error. */
export function sampleCountArgument(request: Request): number | string {
  const count = integerArgument(request, 2);
  if (count === undefined) return errorText('NOT_AN_INTEGER');
  // Redis refuses such a count too, with this text.
  if (count < -(2 ** 62)) return 'ERR value is out of range';
  return count < -MAX_REPEATED_ELEMENTS
    ? `ERR value is out of range, must be at least -${MAX_REPEATED_ELEMENTS}`
    : count;
}

/** The number of elements that {@link visitSample} visits. */
export function sampleSize(collection: Collection, count: number): number {
  return count < 0 && collection.count > 0 ? -count : Math.min(Math.abs(count), collection.count);
}

/** Reserves the expected length of a sample that is larger than its collection, so that a reply that is too long is refused before it is built. */
export function reserveForSample(reply: ReplyWriter, collection: Collection, count: number, withValues = false): void {
  if (collection.count === 0 || -count <= collection.count) return;
  let bytes = 0;
  for (let element = collection.at(0); element !== undefined; element = collection.next())
    bytes += element.keyLength + (withValues ? element.valueLength : 0);
  reply.reserve(Math.floor((bytes * -count) / collection.count));
}

/** Returns undefined if the collection is empty. */
export function randomElement(keyspace: Keyspace, collection: Collection): Element | undefined {
  return collection.count === 0 ? undefined : collection.at(keyspace.randomBelow(collection.count));
}

/** Visits up to `count` distinct random elements. With a negative count, it visits that many and they may repeat. */
export function visitSample(
  keyspace: Keyspace,
  collection: Collection,
  count: number,
  visit: (element: Element) => void,
): void {
  const size = sampleSize(collection, count);
  if (count < 0) {
    for (let i = 0; i < size; i++) visit(randomElement(keyspace, collection)!);
  } else if (4 * size >= collection.count) {
    let wanted = size;
    let left = collection.count;
    for (let element = collection.at(0); wanted > 0; element = collection.next()) {
      if (keyspace.randomBelow(left--) >= wanted) continue;
      visit(element!);
      wanted--;
    }
  } else {
    const chosen = new Set<number>();
    while (chosen.size < size) chosen.add(keyspace.randomBelow(collection.count));
    for (const rank of chosen) visit(collection.at(rank)!);
  }
}
