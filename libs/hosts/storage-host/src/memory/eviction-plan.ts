/**
 * Room for an entry that is large beside what this node leads of a store. Its other primaries have most of the entries that would have to
 * go, so it is taken beyond the store's limit, and each of them evicts its part (own-part.ts) once it has its copy.
 */
import type { TableStore } from '#libs/control/cluster';
import type { StoreShards } from '../stores/store-shards.js';

/** Shorter entries are always paid for by what this node leads: that is not worth counting for them. */
const LEAST_BYTES = 1024;
/** The same for those that take at most this part of it. */
const ALONE_SHARE = 1 / 8;
/** How far a store may be above its limit for such entries, as a multiple of it, before more of them wait. */
const MOST_LIMITS = 2;

/**
 * `alone`: this node evicts what is needed. `shared`: the entry is taken, and all primaries evict. `later`: they are still busy with
 * earlier ones. `too large`: this node cannot make so much room, and others have no time to, since the node's memory is used up.
 */
export type EvictionPlan = 'alone' | 'shared' | 'later' | 'too large';

/** `freeBytes`: of the node's memory. */
export function planEviction(store: StoreShards, bytes: number, freeBytes: number): EvictionPlan {
  const { ownPart, engine, share, definition, factor } = store;
  if (bytes < LEAST_BYTES || definition.policy === 'noeviction') return 'alone';
  const ownBytes = ownPart.usedBytes;
  if (ownBytes === engine.usedBytes || bytes <= ownBytes * ALONE_SHARE) return 'alone';
  // As many primaries may take such an entry at the same time.
  if (mayEvictAll(definition) && bytes * factor <= freeBytes) {
    return engine.usedBytes + bytes <= share.targetBytes * MOST_LIMITS ? 'shared' : 'later';
  }
  return bytes <= aloneBytes(store, ownBytes) ? 'alone' : 'too large';
}

/** The largest entry that the store takes as things are. */
export function largestNow(store: StoreShards, freeBytes: number): number {
  const { ownPart, engine, marks, definition, factor } = store;
  const ownBytes = ownPart.usedBytes;
  if (definition.policy === 'noeviction' || ownBytes === engine.usedBytes) return marks.largestEntryBytes;
  const sharedBytes = mayEvictAll(definition) ? freeBytes / factor : 0;
  return Math.min(marks.largestEntryBytes, Math.max(sharedBytes, aloneBytes(store, ownBytes)));
}

/** What there is room for once this node has evicted all that it leads. */
function aloneBytes({ engine, marks }: StoreShards, ownBytes: number): number {
  return Math.max(0, Math.min(marks.backPressureBytes, engine.limitBytes) - engine.usedBytes + ownBytes);
}

/** Else others may have nothing that may go. */
function mayEvictAll({ policy, evictionScope }: TableStore): boolean {
  return policy !== 'ttl-only' && evictionScope === 'all';
}
