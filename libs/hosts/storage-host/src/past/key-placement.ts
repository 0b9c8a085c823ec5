import type { CutKey } from '#libs/commands';
import { slotPrefixesOf, type TableStore } from '#libs/control/cluster';
import { latin1Text, partitionShift, slotOfKey, type SlotPrefixes, utf8Bytes } from '#libs/foundation/kernel';

/**
 * Removes the strays from a store's keys at a past moment. The table has only the present prefixes, and says which have changed since.
 * A key under such a prefix had another home. A copy at its present home is thus a staged one, unless there is no other.
 */
export class KeyPlacement {
  private readonly prefixes: SlotPrefixes | undefined;
  /** As Latin-1 text. */
  private readonly changed: readonly string[];
  private readonly taken = new Set<string>();
  private readonly held = new Map<string, CutKey>();

  constructor(
    private readonly store: TableStore,
    private readonly partitionCount: number,
    atMs: number,
  ) {
    this.prefixes = slotPrefixesOf(store);
    const moved = store.placement?.moved.filter((each) => each.atMs >= atMs) ?? [];
    this.changed = moved.map(({ prefix }) => textOf(utf8Bytes(prefix)));
  }

  /** Returns the keys that are known to count. */
  select(partition: number, keys: readonly CutKey[]): readonly CutKey[] {
    if (this.store.placement === undefined) return keys;
    return keys.filter((found) => {
      const { database, key } = found;
      const isHome = slotOfKey(key, 0, key.length, this.prefixes) >>> partitionShift(this.partitionCount) === partition;
      if (!this.changed.some((prefix) => textOf(key).startsWith(prefix))) return isHome;
      const name = `${database}/${textOf(key)}`;
      if (this.taken.has(name)) return false;
      if (isHome) this.held.set(name, found);
      else this.taken.add(name);
      return !isHome;
    });
  }

  /** Call this after all partitions. Returns the further keys that count. */
  rest(): readonly CutKey[] {
    return [...this.held].flatMap(([name, key]) => (this.taken.has(name) ? [] : [key]));
  }
}

function textOf(bytes: Uint8Array): string {
  return latin1Text(bytes, 0, bytes.length);
}
