/**
 * The value in the entry body of a collectionRelinked record. The entry names the target key, with its type and expiry.
 *
 * | field    | type  | meaning                                         |
 * | -------- | ----- | ----------------------------------------------- |
 * | stamp    | u64   | The stamp that the source collection must have. |
 * | database | u8    | The source's database.                          |
 * | key      | bytes | The source's key, in the same shard.            |
 *
 * An entryRemoved record for the source always follows. Only the applier therefore has to read this value, and other
 * consumers treat the record as a write of one key.
 */
import type { EntryHeader } from '#libs/data/engine';
import { ByteWriter, MAX_DATABASES, DecodeError } from '#libs/foundation/kernel';
import { readU53 } from './event-record.js';

const DATABASE_AT = 8;
const KEY_AT = 9;

export interface RelinkSource {
  readonly stamp: number;
  readonly database: number;
  readonly key: Uint8Array;
}

export function encodeRelinkSource({ stamp, database, key }: RelinkSource): Uint8Array {
  const out = new ByteWriter(KEY_AT + key.length);
  out.u53(stamp);
  out.u8(database);
  out.bytes(key);
  return out.written();
}

/** The key is a view of the buffer. Throws DecodeError. */
export function readRelinkSource(buffer: Uint8Array, { valueOffset: at, valueLength }: EntryHeader): RelinkSource {
  if (valueLength < KEY_AT) throw new DecodeError('relink is truncated');
  const database = buffer[at + DATABASE_AT];
  if (database >= MAX_DATABASES) throw new DecodeError(`relink from database ${database}`);
  return { stamp: readU53(buffer, at), database, key: buffer.subarray(at + KEY_AT, at + valueLength) };
}
