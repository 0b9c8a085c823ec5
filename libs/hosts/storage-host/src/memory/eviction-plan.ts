/**
 * Plans eviction for an entry that is large relative to the part of a store that this node leads. The store's other
 * primaries hold most of the eviction candidates. So the entry is accepted beyond the store's limit, and each primary
 * evicts its share (own-part.ts) once the entry has been replicated to it. The same applies to an entry of any size
 * once this node has nothing left to evict.
 */
import type { TableStore } from '#libs/control/cluster';
import type { StoreShards } from '../stores/store-shards.js';

/** For shorter entries this node always evicts alone, because planning is not worth its cost. */
const MIN_SHARED_BYTES = 1024;
/** This node also evicts alone for an entry of at most this share of the bytes that it leads. */
const ALONE_SHARE = 1 / 8;
/** An entry of at most this share of its store is never too large, however little of the store this node leads. */
const ORDINARY_SHARE = 1 / 8;
/** The multiple of its limit that a store may reach through such entries before further ones must wait. */
const MAX_LIMIT_FACTOR = 2;

/**
 * - `alone`: this node evicts what is needed.
 * - `shared`: the entry is accepted, and all primaries evict.
 * - `later`: the primaries are still evicting for earlier entries.
 * - `too large`: this node cannot free enough, and lacks the memory to hold the entry while others evict.
 */
export type EvictionPlan = 'alone' | 'shared' | 'later' | 'too large';

/** `freeBytes` is the node's free memory. */
export function planEviction(store: StoreShards, bytes: number, freeBytes: number): EvictionPlan {
  const { ownPart, engine, share, definition, factor } = store;
  if (bytes < MIN_SHARED_BYTES || definition.policy === 'noeviction') return 'alone';
  const ownBytes = ownPart.usedBytes;
  if (ownBytes === engine.usedBytes || bytes <= ownBytes * ALONE_SHARE) return 'alone';
  const isOrdinary = bytes <= share.targetBytes * ORDINARY_SHARE;
  // Up to `factor` primaries may accept such an entry at the same time.
  if (mayEvictAll(definition) && bytes * factor <= freeBytes) {
    if (mayOvercommit(store, bytes)) return 'shared';
    return isOrdinary ? 'alone' : 'later';
  }
  return isOrdinary || bytes <= aloneBytes(store, ownBytes) ? 'alone' : 'too large';
}

/**
 * Whether the store evicts before it is full, if it grows by `bytes`. It does not if the entries that it must keep reach
 * the cleaning level, because it would evict all others, such as locks, and gain little or nothing.
 */
export function evictsEarly({ engine, marks, definition, tier }: StoreShards, bytes: number): boolean {
  if (tier !== undefined || definition.policy === 'noeviction' || mayEvictAll(definition)) return true;
  return engine.persistentBytes + bytes < marks.cleanBytes;
}

/** Whether the other primaries can be expected to evict enough for an entry for which this node cannot. */
export function canOthersEvict({ ownPart, engine, share, definition, tier }: StoreShards, bytes: number): boolean {
  if (definition.policy === 'noeviction' || tier !== undefined) return false;
  const { evictableElsewhereBytes } = ownPart;
  return evictableElsewhereBytes > 0 && engine.usedBytes + bytes - evictableElsewhereBytes <= share.targetBytes;
}

/** Whether the store may grow by `bytes` before the other primaries have evicted. */
export function mayOvercommit({ engine, share }: StoreShards, bytes: number): boolean {
  return engine.usedBytes + bytes <= share.targetBytes * MAX_LIMIT_FACTOR;
}

/** Returns the size of the largest entry that the store can currently accept. */
export function largestNow(store: StoreShards, freeBytes: number): number {
  const { ownPart, engine, marks, definition, factor } = store;
  const ownBytes = ownPart.usedBytes;
  if (definition.policy === 'noeviction' || ownBytes === engine.usedBytes) return marks.largestEntryBytes;
  const sharedBytes = mayEvictAll(definition) ? freeBytes / factor : 0;
  return Math.min(marks.largestEntryBytes, Math.max(sharedBytes, aloneBytes(store, ownBytes)));
}

/** Returns the free memory that would result if this node evicted all entries that it leads. */
function aloneBytes({ engine, marks }: StoreShards, ownBytes: number): number {
  return Math.max(0, Math.min(marks.backPressureBytes, engine.limitBytes) - engine.usedBytes + ownBytes);
}

/** If not, the other primaries may have nothing to evict. */
function mayEvictAll({ policy, evictionScope }: TableStore): boolean {
  return policy !== 'ttl-only' && evictionScope === 'all';
}
