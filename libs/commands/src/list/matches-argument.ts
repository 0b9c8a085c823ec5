import { equalBytes } from '#libs/foundation/kernel';
import type { Request } from '../arguments/request.js';
import type { Element } from '../context/collections.js';

/** Whether a list's element equals an argument. */
export function matchesArgument(element: Element, { buffer, offsets, lengths }: Request, index: number): boolean {
  const { valueBuffer, valueOffset, valueLength } = element;
  return valueLength === lengths[index] && equalBytes(valueBuffer, valueOffset, buffer, offsets[index], valueLength);
}
