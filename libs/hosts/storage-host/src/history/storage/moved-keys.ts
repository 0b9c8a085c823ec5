/** A key's history does not follow it to another partition. So it counts as erased up to the last change of the key's prefix. */
import type { StorePlacement } from '#libs/control/cluster';
import { SLOT_COUNT, slotOfKey, SlotPrefixes, utf8Bytes } from '#libs/foundation/kernel';

/** Earlier than every version. */
export const NEVER_MOVED = -1;
/** No key hashes to this slot, so it shows that a prefix has matched the key or its hash tag. */
const MATCHED = SLOT_COUNT;

export class MovedKeys {
  private readonly latestFirst: readonly { readonly prefixes: SlotPrefixes; readonly atMs: number }[];

  constructor(moved: StorePlacement['moved'] = []) {
    this.latestFirst = moved
      .map(({ prefix, atMs }) => ({ prefixes: new SlotPrefixes([{ bytes: utf8Bytes(prefix), slot: MATCHED }]), atMs }))
      .toSorted((a, b) => b.atMs - a.atMs);
  }

  /** Returns the time up to which the key's versions do not count, or {@link NEVER_MOVED}. */
  untilMs(key: Uint8Array): number {
    for (const { prefixes, atMs } of this.latestFirst)
      if (slotOfKey(key, 0, key.length, prefixes) === MATCHED) return atMs;
    return NEVER_MOVED;
  }
}
