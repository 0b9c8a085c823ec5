/** Compares hashes as clients see them: without their expired fields, and in either form. */
import { type Collections, type CollectionValue, ElementView } from '#libs/data/engine';
import { equalBytes } from '#libs/foundation/kernel';

export interface Hash {
  readonly collections: Collections;
  readonly slot: CollectionValue;
}

export function countLiveFields({ collections: { hashes }, slot }: Hash, nowMs: number): number {
  return hashes.count(slot) - hashes.countExpired(slot, nowMs);
}

/** Only the packed hash is walked, which bounds the work. */
export function haveSameLiveFields(packed: Hash, other: Hash, nowMs: number): boolean {
  if (countLiveFields(packed, nowMs) !== countLiveFields(other, nowMs)) return false;
  const cursor = packed.collections.cursor();
  const found = new ElementView();
  for (let isMore = cursor.open(packed.slot); isMore; isMore = cursor.forward()) {
    const { keyBuffer, keyOffset, keyLength, valueBuffer, valueOffset, valueLength, score } = cursor.element;
    if (score !== 0 && score <= nowMs) continue;
    const isSame =
      other.collections.hashes.find(other.slot, keyBuffer, keyOffset, keyLength, found) &&
      found.score === score &&
      found.valueLength === valueLength &&
      equalBytes(found.valueBuffer, found.valueOffset, valueBuffer, valueOffset, valueLength);
    if (!isSame) return false;
  }
  return true;
}
