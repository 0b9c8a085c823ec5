/**
 * The in-memory storage engine of a store: entries, index, expiry, eviction policies and collections, kept off the
 * JavaScript heap under a memory budget.
 */
export { CHANGE, type Change, type CollectionSlot, type CollectionValue } from './collections/collection-slot.js';
export type { CollectionCursor } from './collections/collection-cursor.js';
export type { UnitPosition } from './collections/collection-units.js';
export { CollectionEntry } from './collections/collection-entry.js';
export { CollectionDraft } from './collections/collection-draft.js';
export { isRoot as isCollectionRoot } from './collections/owned-trees.js';
export type { SizeBudget } from './collections/tree-size.js';
export { Collections } from './collections/collections.js';
export type { CollectionEditor } from './collections/collection-editor.js';
export { type CollectionType, isCollectionType } from './collections/collection-value.js';
export type { DataType } from './collections/data-type.js';
export { OPERATION, OperationReader, OperationWriter } from './collections/element-operations.js';
export { PackedReader } from './collections/packed-reader.js';
export { ElementView } from './collections/element-view.js';
export type { FrozenCollection } from './collections/frozen-collections.js';
export { checkEntryValue } from './collections/entry-value-check.js';
export { checkPacked } from './collections/packed-check.js';
export type { CompressionMode } from './compression/compression.js';
export type { Dictionary } from './compression/dictionaries.js';
export { BLIND_ZONE, OPEN_ZONE, type ZoneOfKey } from './compression/dictionary-zones.js';
export { PlainValues } from './compression/plain-values.js';
export { BudgetShare } from './memory/budget-share.js';
export { NodeBudget } from './memory/node-budget.js';
export type { StoreEngineOptions } from './engine-options.js';
export { ABSENT, type EntryRef } from './records/entry-ref.js';
export { EntryView } from './records/entry-view.js';
export { KeyHasher, prefixOf } from './index/key-hash.js';
export { PREFETCH_KEYS, PrefetchBatch } from './index/prefetch-batch.js';
export {
  beginEntryBody,
  encodeEntryBody,
  entryBodyLength,
  EntryHeader,
  hasExtendedType,
  isExtendedType,
  layoutOf,
  parseEntryBody,
  VALUE_TYPE,
  type ValueType,
  writeEntryHead,
} from './records/record.js';
export type { EvictionScope } from './eviction/eviction-policy.js';
export { DEFAULT_POLICY, POLICIES, POLICY_NAMES, type PolicyName, type PolicyOptions } from './eviction/registry.js';
export { SCAN_END } from './index/shard-walk.js';
export { type EntryObserver, type TypeObserver, StoreEngine } from './store-engine.js';
export type { StoreStats } from './store-stats.js';
