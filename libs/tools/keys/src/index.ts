/** What the jobs share: reading keys from servers and files, and writing and verifying them in a target. */
export type { Job } from './job/job.js';
export { type Output, outputAt } from './job/output-file.js';
export { MAX_LISTED_KEYS, type Reporter } from './job/reporter.js';
export { spoolStandardInput, STANDARD_STREAM } from './job/standard-streams.js';
export {
  changeableOptions,
  checkStoreNames,
  fixedOptions,
  slotPrefixesIn,
  listStores,
  missingDatabaseText,
  ownStoreOf,
  placementOf,
  placesOf,
  prefixOptions,
  readStatistics,
  type StoreFields,
} from './job/store-definitions.js';
export {
  batchesOf,
  beginCut,
  checkPlacements,
  CutLost,
  keepLease,
  MAX_FLUSH_REPEATS,
  openStores,
  pauseText,
  readChunks,
  type StoresSource,
} from './sources/cut-source.js';
export { LogPosition, logPositionsOf, maySplitFlush } from './sources/log-position.js';
export { openMemcachedSource } from './sources/memcached-source.js';
export { sizesOf } from './sources/place-sizes.js';
export { commandsOffset, type OpenFile, openRdbSource, type RdbSource, rdbSourceOf } from './sources/rdb-source.js';
export { checkSeesAllKeys, readKeys } from './sources/read-keys.js';
export {
  hasKeyspace,
  HYPERCACHE_FETCH,
  librariesIfAny,
  librariesOf,
  openRedisSource,
  policyOf,
  RELATIVE_EXPIRY_PRECISION_MS,
  warnOfIndexes,
} from './sources/server-source.js';
export { type Batch, MAX_BATCH_BYTES, MAX_BATCH_KEYS, type Source, totalKeys } from './sources/source.js';
export { positionOf, type StorePosition } from './sources/store-position.js';
export { checkLibraries, hasExpired, KeyCopy, loadLibraries } from './target/copy-keys.js';
export { createStore } from './target/create-store.js';
export { checkPolicy, EvictionWatch, evictsMore, StoreEvicts } from './target/eviction-watch.js';
export { ExpiryHold, held, isHeld, released, releasedKey } from './target/held-expiry.js';
export { cappedFieldExpiry } from './target/latest-expiry.js';
export { bytesOf, type Collection, elementCount, isLarge, piecesOf, stringsOf } from './target/pieces.js';
export { hasLostKeys } from './target/sample-keys.js';
export { differenceOf, MIN_PRECISION_MS, verifyKeys } from './target/verify-keys.js';
