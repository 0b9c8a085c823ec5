/** Validates the value of an entry that was received from outside the engine. */
import { EntryHeader, parseEntryBody, TYPE_BITS } from '../records/record.js';
import { isCollectionType } from './collection-value.js';
import { checkPacked } from './packed-check.js';

const header = new EntryHeader();

/** Throws DecodeError if an EntrySet body has a collection type but its value is not a valid packed collection. */
export function checkEntryValue(body: Uint8Array, offset: number, length: number): void {
  if (length === 0 || (body[offset] & TYPE_BITS) === 0) return;
  parseEntryBody(body, offset, length, header);
  const { type, valueOffset, valueLength } = header;
  if (isCollectionType(type)) checkPacked(type, body, valueOffset, valueLength);
}
