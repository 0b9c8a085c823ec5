/** A store's TOGETHER prefixes: which are valid, and which slots they assign (docs/internals/membership.md). */
import { crc16, SLOT_COUNT, SlotPrefixes, utf8Bytes } from '#libs/foundation/kernel';
import { CLUSTER_LIMITS } from '../limits.js';
import type { TableStore } from '../table/cluster-table.js';
import { isUsed } from '../versions.js';
import { DEFAULT_STORE_NAME } from './store-definition.js';

const { maxTogetherPrefixes, maxTogetherPrefixBytes, maxTogetherPrefixesInAll } = CLUSTER_LIMITS;

/** BullMQ's prefix, which a new store has unless it names others. */
export const DEFAULT_PREFIX = 'bull:';

/** Control characters would spoil logs. Lone surrogates and byte order marks do not survive encoding and decoding. */
const FORBIDDEN = /[\p{Cc}\p{Cs}\uFEFF]/u;

/** The requirement of {@link isTogetherPrefix}, worded for error messages. */
export const TOGETHER_PREFIX_ADVICE = `use at most ${maxTogetherPrefixBytes} bytes of UTF-8 without control characters`;

export function isTogetherPrefix(prefix: string): boolean {
  return utf8Bytes(prefix).length <= maxTogetherPrefixBytes && !FORBIDDEN.test(prefix);
}

export function togetherFaults(together: readonly string[]): string[] {
  if (together.length > maxTogetherPrefixes) {
    return [`together: use at most ${maxTogetherPrefixes} prefixes, not ${together.length}`];
  }
  return together.flatMap((prefix, index) => {
    const shown = `together ${JSON.stringify(prefix.slice(0, maxTogetherPrefixBytes))}`;
    if (!isTogetherPrefix(prefix)) return [`${shown}: ${TOGETHER_PREFIX_ADVICE}`];
    return together.indexOf(prefix) < index ? [`${shown}: is given twice`] : [];
  });
}

/** Whether two lists have the same prefixes, in any order. */
export function isSamePlacement(a: readonly string[], b: readonly string[]): boolean {
  return a.length === b.length && a.every((prefix) => b.includes(prefix)) && b.every((prefix) => a.includes(prefix));
}

/** Returns how many more prefixes the stores may have in all. The result is negative if they have too many. */
export function freePrefixesInAll(stores: readonly Pick<TableStore, 'together'>[], featureLevel: number): number {
  const isFree = (prefix: string): boolean => prefix === DEFAULT_PREFIX && isUsed('queuesInAnyStore', featureLevel);
  return maxTogetherPrefixesInAll - stores.flatMap(({ together }) => together).filter((each) => !isFree(each)).length;
}

/**
 * Returns a new store with the rule that places its prefixes. `default` always has the older rule, because a new cluster
 * can take over its entries.
 */
export function withPlacementRule(store: TableStore, featureLevel: number): TableStore {
  const isPlacedByName = store.name !== DEFAULT_STORE_NAME && isUsed('queuesInAnyStore', featureLevel);
  return isPlacedByName ? { ...store, isPlacedByName } : store;
}

/**
 * Compiles a store's prefixes for `slotOfKey`. Returns undefined if it has none. The slots are part of the data format:
 * a prefix has the slot of the store's name followed by the prefix, so that the queues of different stores do not share a
 * partition. Without `isPlacedByName`, that holds only for the empty prefix, and any other has the slot of its own bytes.
 */
export function slotPrefixesOf({
  name,
  together,
  isPlacedByName,
}: Pick<TableStore, 'name' | 'together' | 'isPlacedByName'>): SlotPrefixes | undefined {
  if (together.length === 0) return undefined;
  return new SlotPrefixes(
    together.map((prefix) => {
      const hashed = utf8Bytes(isPlacedByName || prefix === '' ? name + prefix : prefix);
      return { bytes: utf8Bytes(prefix), slot: crc16(hashed, 0, hashed.length) % SLOT_COUNT };
    }),
  );
}
