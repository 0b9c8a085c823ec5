/**
 * Per-shard cuckoo filters that answer lookups of absent keys before they reach a store's index, and the read-only
 * copies of them that gateways keep.
 */
export { EngineKeys } from './engine-keys.js';
export { encodeFilterCopy, FilterCopy, filterCopyBytes } from './filter-copy.js';
export { MIN_RATE } from './filter-sizing.js';
export type { FilterDecisions, FilterStats } from './filter-stats.js';
export { HashNotes } from './hash-notes.js';
export { StoreFilter } from './store-filter.js';
