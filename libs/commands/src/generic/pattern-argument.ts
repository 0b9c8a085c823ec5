import { BOUNDS } from '#libs/foundation/kernel';
import { wildcardRefusal } from '#libs/protocol/resp';
import { argumentBytes } from '../arguments/request.js';
import type { Request } from '../arguments/request.js';

const STAR = 0x2a;

/** Returns a copy of a glob pattern, or undefined for a lone `*`. As in Redis, that matches even the empty key. */
export function patternArgument(request: Request, index: number): Uint8Array | undefined {
  if (request.lengths[index] === 1 && request.buffer[request.offsets[index]] === STAR) return undefined;
  return argumentBytes(request, index);
}

/** Returns the error for a pattern that is too expensive to match against every key, or undefined. */
export function patternError(request: Request, index: number): string | undefined {
  const length = request.lengths[index];
  if (length > BOUNDS.maxKeyBytes) return `ERR pattern exceeds ${BOUNDS.maxKeyBytes} bytes`;
  return length > BOUNDS.maxWildcardBytes ? wildcardRefusal(argumentBytes(request, index)) : undefined;
}
