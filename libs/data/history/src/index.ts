/** Key history: how versions are derived from events, stored in an ordered store and read back as of a time. */
export { HistoryExtractor, type HistoryVisitor } from './history-extractor.js';
export {
  AUTHORS_DATABASE,
  keyAfter,
  keyAfterEntry,
  keyAfterVersion,
  isPartKey,
  partKey,
  partsOf,
  blockKey,
  garbageKey,
  OLD_MARK_KEY,
  pageKey,
  pagesOf,
  prefixLength,
  readBlockKey,
  readPageKey,
  versionKeyOfValue,
  valueKey,
  versionKeyLength,
  versionMs,
  clearedKey,
  databaseRange,
  entryPrefix,
  type KeyRange,
  LATEST,
  MARK_KEY,
  rangeOf,
  readShard,
  readVersionKey,
  shardKey,
  SHARD_HEAD_BYTES,
  storeKey,
  versionKey,
  versionsUpTo,
} from './history-keys.js';
export {
  clearedAfter,
  clearedRow,
  clearsDatabase,
  decodeCleared,
  encodeCleared,
  versionRow,
  type Cleared,
  entryAt,
  type HistoryRow,
  historyRows,
  NO_DATABASE,
  type HistoricalEntry,
} from './key-history.js';
export {
  encodeBase,
  encodeForgotten,
  encodeLeftOut,
  trimTimeOf,
  encodeString,
  encodeVersion,
  isLive,
  type KeyVersion,
  readVersion,
  causeAt,
  isLinkKind,
  type NewVersion,
  versionLength,
} from './key-version.js';
export {
  type ChangeFilter,
  isInPeriod,
  type KnownAuthors,
  namesAuthor,
  selects,
  type SignedChange,
} from './change-filter.js';
export { nameOfKey, UndoPlan, type UndoScope } from './undo-plan.js';
export { BEGINNING, endOfMs, isAfter, type Moment } from './moment.js';
export { isAmbiguousRetention, isoText, lacksZone, parseDuration, parseTime, secondsHint } from './times.js';
export { KeySelection } from './key-selection.js';
export { nextPart, PastValue, type StableCollection } from './past-value.js';
export { isContinuation, stampBefore } from './version-link.js';
export {
  compareRows,
  firstRowFrom,
  isLargeValue,
  NO_ROWS,
  readRows,
  Row,
  RowBuffer,
  type Rows,
  sizeOfRow,
} from './packed-rows.js';
export {
  AFTER_ALL_KEYS,
  BEFORE_ALL_KEYS,
  checksumOfRow,
  decodeChecked,
  decodePage,
  encodeChecked,
  encodePage,
} from './checked-rows.js';
export { LOSS_CAUSES, type LossCause, lossCauseOf, lossCode } from './loss-causes.js';
