/**
 * The forms of pages and large values. LevelDB verifies no checksum on a read, and skips what it cannot parse. So each row has
 * a checksum of its key and value, and each page names the last key of the page before it.
 */
import { ByteReader, crc32, DecodeError } from '#libs/foundation/kernel';

const NUMBER_BYTES = 4;

/** The first page of a run follows this key, and the last one is stored under the other. */
export const BEFORE_ALL_KEYS: Uint8Array = new Uint8Array(0);
export const AFTER_ALL_KEYS: Uint8Array = Uint8Array.of(0xff);

export interface CheckedPage {
  readonly rows: Uint8Array;
  /** The run has no other row between this key and the page's own. */
  readonly after: Uint8Array;
}

export function checksumOfRow(key: Uint8Array, value: Uint8Array): number {
  return crc32(value, 0, value.length, crc32(key));
}

/** Returns the value, followed by the checksum u32. */
export function encodeChecked(key: Uint8Array, value: Uint8Array): Uint8Array {
  const bytes = new Uint8Array(value.length + NUMBER_BYTES);
  bytes.set(value);
  return fillChecksum(key, bytes);
}

/** Returns undefined if the checksum differs. */
export function decodeChecked(key: Uint8Array, bytes: Uint8Array): Uint8Array | undefined {
  if (bytes.length < NUMBER_BYTES) return undefined;
  const value = bytes.subarray(0, bytes.length - NUMBER_BYTES);
  return new ByteReader(bytes, value.length).u32() === checksumOfRow(key, value) ? value : undefined;
}

/** The rows, the earlier key, its length u32, and the checksum u32. */
export function encodePage(key: Uint8Array, { rows, after }: CheckedPage): Uint8Array {
  const bytes = new Uint8Array(rows.length + after.length + 2 * NUMBER_BYTES);
  bytes.set(rows);
  bytes.set(after, rows.length);
  new DataView(bytes.buffer).setUint32(rows.length + after.length, after.length, true);
  return fillChecksum(key, bytes);
}

/** Throws DecodeError. */
export function decodePage(key: Uint8Array, bytes: Uint8Array): CheckedPage {
  const page = decodeChecked(key, bytes);
  if (page === undefined || page.length < NUMBER_BYTES) throw new DecodeError('a page has a wrong checksum');
  const end = page.length - NUMBER_BYTES;
  const afterAt = end - new ByteReader(page, end).u32();
  return { rows: page.subarray(0, afterAt), after: page.subarray(afterAt, end) };
}

function fillChecksum(key: Uint8Array, bytes: Uint8Array): Uint8Array {
  const at = bytes.length - NUMBER_BYTES;
  new DataView(bytes.buffer).setUint32(at, checksumOfRow(key, bytes.subarray(0, at)), true);
  return bytes;
}
