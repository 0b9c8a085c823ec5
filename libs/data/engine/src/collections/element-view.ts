import { NO_BYTES } from '#libs/foundation/kernel';

/**
 * The location of a collection's element. One view is reused for many elements. A hash uses the key (field), the
 * value and, for the field's expiry (0 for none), the score. A set uses only the key, a sorted set the key (member) and score, and a list only the value. The bytes belong to the
 * engine: they are read-only and valid only until the next mutation of the store.
 */
export class ElementView {
  keyBuffer: Uint8Array = NO_BYTES;
  keyOffset = 0;
  keyLength = 0;
  valueBuffer: Uint8Array = NO_BYTES;
  valueOffset = 0;
  valueLength = 0;
  score = 0;
}
