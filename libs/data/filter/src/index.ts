/**
 * Per-shard cuckoo filters that answer lookups of absent keys before they reach a store's index, and the read-only
 * copies of them that gateways keep.
 */
export { EngineKeys } from './engine-keys.js';
export { encodeFilterCopy, FilterCopy, filterCopyBytes, type FilterTable } from './filter-copy.js';
export { MAX_RATE, MIN_RATE } from './filter-sizing.js';
export type { FilterDecisions, FilterStats } from './filter-stats.js';
export type { Charge } from './filter-tables.js';
export { HashNotes } from './hash-notes.js';
export type { KeyVisitor, ShardKeys } from './shard-keys.js';
export { StoreFilter, type StoreFilterOptions } from './store-filter.js';
