import { parseDouble } from '#libs/protocol/resp';

/** Parses a number as Redis parses range bounds: empty text is 0, and leading white space is skipped. */
export function parseLooseDouble(buffer: Uint8Array, offset: number, length: number): number | undefined {
  if (length === 0) return 0;
  let skipped = 0;
  while (skipped < length && isSpace(buffer[offset + skipped])) skipped++;
  return parseDouble(buffer, offset + skipped, length - skipped);
}

function isSpace(byte: number): boolean {
  return byte === 0x20 || (byte >= 0x09 && byte <= 0x0d);
}
