import type { Request } from '../arguments/request.js';

/** Decodes a hex argument. Returns undefined for `-`. */
export function hexArgument(request: Request, index: number): Uint8Array | undefined | 'malformed' {
  const { buffer, offsets, lengths } = request;
  const [offset, length] = [offsets[index], lengths[index]];
  if (length === 1 && buffer[offset] === MINUS) return undefined;
  if (length % 2 !== 0) return 'malformed';
  const bytes = new Uint8Array(length / 2);
  for (let i = 0; i < bytes.length; i++) {
    const [high, low] = [digitOf(buffer[offset + 2 * i]), digitOf(buffer[offset + 2 * i + 1])];
    if (high < 0 || low < 0) return 'malformed';
    bytes[i] = high * 16 + low;
  }
  return bytes;
}

const MINUS = 0x2d;

function digitOf(char: number): number {
  if (char >= 0x30 && char <= 0x39) return char - 0x30;
  return char >= 0x61 && char <= 0x66 ? char - 0x57 : -1;
}
