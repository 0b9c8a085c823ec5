import { latin1Text, hexBytes } from '#libs/foundation/kernel';
import type { Request } from '../arguments/request.js';

/** Decodes a hex argument. Returns undefined for `-`. */
export function hexArgument(request: Request, index: number): Uint8Array | undefined | 'malformed' {
  const { buffer, offsets, lengths } = request;
  const [offset, length] = [offsets[index], lengths[index]];
  if (length === 1 && buffer[offset] === MINUS) return undefined;
  const text = latin1Text(buffer, offset, length);
  return length % 2 !== 0 || /[^0-9a-f]/.test(text) ? 'malformed' : hexBytes(text);
}

const MINUS = 0x2d;
