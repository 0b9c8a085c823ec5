import { crc16, SLOT_COUNT, SlotPrefixes, utf8Bytes } from '#libs/foundation/kernel';
import type { StoreDefinition } from './store-definition.js';

/**
 * Compiles a store's TOGETHER prefixes for `slotOfKey`. Returns undefined if it has none. The slots are part of the
 * data format (ADR 0046): a prefix has the slot of its own bytes, and the empty prefix has the slot of the store's
 * name, so that such stores do not all share partition 0.
 */
export function slotPrefixesOf({
  name,
  together,
}: Pick<StoreDefinition, 'name' | 'together'>): SlotPrefixes | undefined {
  if (together.length === 0) return undefined;
  return new SlotPrefixes(
    together.map((prefix) => {
      const hashed = utf8Bytes(prefix === '' ? name : prefix);
      return { bytes: utf8Bytes(prefix), slot: crc16(hashed, 0, hashed.length) % SLOT_COUNT };
    }),
  );
}
