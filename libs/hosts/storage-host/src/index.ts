/**
 * The storage node as a deterministic host. It executes operations on its partitions, and persists, replicates and
 * moves their data, with all I/O behind ports.
 */
export type { ChangeOptions } from './context/options.js';
export { GATEWAY_LEASE_MS } from './leases/key-leases.js';
export type { NodeMemory } from './memory/node-memory.js';
export { NodeStores } from './node/node-stores.js';
export { type PersistenceOptions, STORAGE_DEFAULTS, type StorageOptions } from './context/options.js';
export { type DeletionMoment, Deletions } from './past/deletions.js';
export { KeyPlacement } from './past/key-placement.js';
export { type MomentPlan, planMoment } from './past/moment-plan.js';
export { MomentScan } from './past/moment-scan.js';
export { MomentStores } from './past/moment-stores.js';
export type { LogReport } from './persistence/node-log.js';
export { LOG_FOLDER } from './persistence/node-persistence.js';
export { decodeSavedTable, TABLE_FILE } from './persistence/saved-table.js';
export { PRESSURE_LEVELS } from './context/pressure-levels.js';
export type { RepairOptions } from './context/repair-options.js';
export { StorageStatistics } from './stats/statistics.js';
export { StorageHost } from './storage-host.js';
export { StoreShards } from './stores/store-shards.js';
export { EVICTION_CAUSES, SETTLED_OUTCOMES, type StoreStatistics } from './stats/store-statistics.js';
