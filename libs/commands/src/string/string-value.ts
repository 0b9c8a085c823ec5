import { ABSENT, type EntryView, type EntryRef, type StorageContext, STRING_TYPE } from '../context/storage-context.js';

/** The bytes of a string. They are valid only until the next change to the keyspace. */
export type StringValue = Pick<EntryView, 'buffer' | 'valueOffset' | 'valueLength'>;

/** The value of a key that does not exist. It reads as an empty string. */
export const MISSING: StringValue = { buffer: new Uint8Array(0), valueOffset: 0, valueLength: 0 };

/** Returns an entry's string, MISSING for ABSENT, or undefined for another type. The next call overwrites the result. */
export function stringValue({ keyspace }: StorageContext, ref: EntryRef): StringValue | undefined {
  if (ref === ABSENT) return MISSING;
  const view = keyspace.view(ref);
  return view.type === STRING_TYPE ? view : undefined;
}

export function bytesOf({ buffer, valueOffset, valueLength }: StringValue): Uint8Array {
  return buffer.subarray(valueOffset, valueOffset + valueLength);
}

/** Returns 0 for an index past the end. */
export function byteAt(value: StringValue, index: number): number {
  return index < value.valueLength ? value.buffer[value.valueOffset + index] : 0;
}
