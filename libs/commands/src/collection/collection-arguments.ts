/** Arguments that several families of collection commands share. */
import { equalBytes } from '#libs/foundation/kernel';
import { integerArgument } from '../arguments/number-arguments.js';
import type { Request } from '../arguments/request.js';
import type { Collection, Element } from '../context/collections.js';

export const NEGATIVE_COUNT = 'ERR value is out of range, must be positive';
export const NO_KEY_COUNT = 'ERR numkeys should be greater than 0';
export const NEGATIVE_LIMIT = "ERR LIMIT can't be negative";

/** Returns an integer argument, or undefined if it is not an integer or is below `least`. */
export function countArgument(request: Request, index: number, least = 0): number | undefined {
  const count = integerArgument(request, index);
  return count !== undefined && count >= least ? count : undefined;
}

/** Finds the element whose key is an argument. */
export function findArgument(collection: Collection, request: Request, index: number): Element | undefined {
  return collection.find(request.buffer, request.offsets[index], request.lengths[index]);
}

export function argumentsAreEqual({ buffer, offsets, lengths }: Request, a: number, b: number): boolean {
  return lengths[a] === lengths[b] && equalBytes(buffer, offsets[a], buffer, offsets[b], lengths[a]);
}

/** The first rank of an inclusive range whose negative ends count from the end of the collection. */
export function rangeStart(start: number, size: number): number {
  return start < 0 ? Math.max(size + start, 0) : Math.min(start, size);
}

/** The number of elements in that range. */
export function rangeLength(start: number, stop: number, size: number): number {
  const last = stop < 0 ? size + stop : Math.min(stop, size - 1);
  return Math.max(last - rangeStart(start, size) + 1, 0);
}
