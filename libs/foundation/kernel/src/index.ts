// Primitives that all other libs build on: assertions, bounds, byte buffers, checksums, hash slots and the error table.

export { assert, assertNever } from './assert.js';
export { backoffMs } from './backoff.js';
export { BOUNDS } from './bounds.js';
export { BufferPool } from './buffer-pool.js';
export { ByteReader, DecodeError, unlessMalformed } from './byte-reader.js';
export { parseByteSize } from './byte-size.js';
export {
  CLIENT_CLASSES,
  OUTPUT_LIMIT_PATHS,
  type OutputLimit,
  outputLimitText,
  parseClassLimits,
  parseOutputLimit,
} from './output-limit.js';
export { ByteWriter } from './byte-writer.js';
export {
  compareBytes,
  concatBytes,
  copyBytes,
  copyWords,
  equalBytes,
  equalsIgnoreCase,
  hexBytes,
  hexText,
  latin1Bytes,
  latin1Text,
  repeatedLatin1Text,
  NO_BYTES,
  useCopy,
  utf8Bytes,
  utf8Text,
} from './bytes.js';
export { crc32, useCrc32 } from './crc32.js';
export { errorCodeOf, ERRORS, errorText, noReplicasText, type ErrorCode } from './errors.js';
export { allocateMessage, hasHeadroom } from './message-memory.js';
export { crc16, partitionShift, SLOT_COUNT, slotOfKey } from './hash-slot.js';
export { SlotPrefixes } from './slot-prefixes.js';
export { FormerIncarnations } from './former-incarnations.js';
export { emptyList } from './empty-list.js';
export { formatDouble } from './format-double.js';
export { LatencyHistogram } from './latency-histogram.js';
export { grown } from './grown.js';
export { RecentMap } from './recent-map.js';
export { RateWindow } from './rate-window.js';
export {
  INVALID_LIBRARY_NAME,
  isLibraryName,
  parseLibraryShebang,
  parseScriptShebang,
  SCRIPT_FLAGS,
  type ScriptFlag,
  type ScriptFunction,
  type ScriptLibrary,
} from './script-metadata.js';
export { sha1Hex } from './sha1.js';
export { UnsupportedVersionError, versionFault } from './unsupported-version-error.js';
export {
  ALL_DATABASES,
  CURSOR_PREFIX_SPAN,
  DEFAULT_DATABASES,
  INT64_MAX,
  INT64_MIN,
  MAX_DATABASES,
  MAX_EXPIRES_AT_MS,
  MAX_REPLICATION_FACTOR,
  RESET_SETTING,
  TRACE_ID_BYTES,
} from './shared-constants.js';
export { PrefixSet } from './prefix-set.js';
export {
  equalViews,
  copyByViews,
  inputView,
  registeredView,
  registerInput,
  registerView,
  viewedBytes,
  viewFor,
} from './view-copy.js';
export { classifyError, isTransientError, type ErrorClass } from './error-class.js';
export { allTasks, startTask, type Task, TaskLock, waitFor } from './task.js';
export { shortLivedCopy } from './short-lived.js';
