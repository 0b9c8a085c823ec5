/** Key history: how versions are derived from events, stored in an ordered store and read back as of a time. */
export { HistoryExtractor, type HistoryVisitor } from './history-extractor.js';
export {
  keyAfter,
  keyAfterEntry,
  keyAfterVersion,
  isPartKey,
  partKey,
  partsOf,
  type VersionRole,
  clearedKey,
  databaseRange,
  entryPrefix,
  type KeyRange,
  LATEST,
  MARK_KEY,
  orderKey,
  rangeOf,
  readCleared,
  readOrder,
  readShard,
  readVersionKey,
  shardKey,
  storeKey,
  versionKey,
  versionsUpTo,
  type VersionPlace,
} from './history-keys.js';
export {
  clearedAfter,
  type Cleared,
  entryAt,
  type HistoryCause,
  type HistoryRow,
  historyRows,
  type HistoricalEntry,
} from './key-history.js';
export {
  encodeBase,
  encodeLeftOut,
  encodeString,
  encodeVersion,
  isLive,
  type KeyVersion,
  readVersion,
  roleOf,
} from './key-version.js';
export { BEGINNING, isAfter, type Moment } from './moment.js';
export { isoText, parseDuration, parseTime } from './times.js';
export { KeySelection } from './key-selection.js';
export { nextPart, PastValue, type StableCollection } from './past-value.js';
export { isContinuation, stampBefore } from './version-link.js';
