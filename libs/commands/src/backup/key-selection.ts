/** The keys to which HC.CUTKEYS limits a partition. Each has a database (u8), a length (u32, little-endian) and its name. */
import { ByteReader, type ByteWriter, MAX_DATABASES } from '#libs/foundation/kernel';

export const MAX_SELECTION_BYTES = 512 * 1024;
export const SELECTED_KEY_HEAD_BYTES = 5;

export interface SelectedKey {
  readonly database: number;
  readonly key: Uint8Array;
}

export function writeSelectedKey(out: ByteWriter, { database, key }: SelectedKey): void {
  out.u8(database);
  out.u32(key.length);
  out.bytes(key);
}

/** The key is a view of the input. Throws DecodeError. */
export function readSelectedKey(input: ByteReader): SelectedKey {
  const database = input.u8();
  const length = input.u32();
  const start = input.skip(length);
  return { database, key: input.buffer.subarray(start, start + length) };
}

export function isSelection(bytes: Uint8Array): boolean {
  if (bytes.length > MAX_SELECTION_BYTES) return false;
  for (const input = new ByteReader(bytes); input.remaining > 0;) {
    if (input.remaining < SELECTED_KEY_HEAD_BYTES || input.u8() >= MAX_DATABASES) return false;
    const length = input.u32();
    if (length > input.remaining) return false;
    input.skip(length);
  }
  return true;
}
