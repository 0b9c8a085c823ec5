/** Unwraps TRACEPARENT and EXPLAIN. The wrapped command then passes the same checks as any other. */
import { type Command, explain, traceparent } from '#libs/commands';
import { latin1Text } from '#libs/foundation/kernel';
import { parseTraceparent } from '#libs/foundation/ports';
import type { RequestScanner } from '#libs/protocol/resp';
import type { CallerContext } from './request-tracer.js';

/** Longer than any header that is accepted. */
const MAX_HEADER_BYTES = 512;
const INVALID_HEADER =
  'ERR TRACEPARENT: the header must be 00-<32 hex digits>-<16 hex digits>-<2 hex digits>, in lower case';

export function isTracingWrapper(command: Command): boolean {
  return command === traceparent || command === explain;
}

/** Removes the wrapper from the scanner and returns the context for the wrapped command, or the text of an error. */
export function unwrap(
  wrapper: Command,
  scanner: RequestScanner,
  outer: CallerContext | undefined,
): CallerContext | string {
  if (wrapper === explain) {
    if (outer?.isExplained === true) return 'ERR EXPLAIN can be given only once';
    scanner.dropArguments(1);
    return { ...outer, isExplained: true };
  }
  if (outer?.parent !== undefined) return 'ERR TRACEPARENT can be given only once';
  const { buffer, offsets, lengths } = scanner;
  const parent = parseTraceparent(latin1Text(buffer, offsets[1], Math.min(lengths[1], MAX_HEADER_BYTES)));
  if (parent === undefined) return INVALID_HEADER;
  scanner.dropArguments(2);
  return { ...outer, parent };
}

export function notExplainableText({ name }: Command): string {
  return `ERR EXPLAIN: '${name}' runs at the gateway, so it has no partition or hops; it was not executed`;
}
