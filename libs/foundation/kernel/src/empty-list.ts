/**
 * Empties a short list that is reused on the request path. Setting `length` instead calls into V8's runtime, and releases the
 * memory that the next `push` must allocate again.
 */
export function emptyList(list: unknown[]): void {
  while (list.length > 0) list.pop();
}
