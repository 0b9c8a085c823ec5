/** Event records: the format in which every change to a store is logged, replicated and copied. */
export {
  AUTHOR_ID_BYTES,
  type AuthorDetails,
  decodeAuthorDetails,
  encodeAuthorDetails,
  FIRST_CLIENT_AUTHOR,
  recordedDetail,
  SERVER_AUTHORS,
  type ServerAuthor,
} from './author.js';
export {
  authorIdAt,
  type DatabaseKey,
  decodePair,
  CHANGE_ID_BYTES,
  encodePair,
  isByRelocation,
  isIgnoredByUndo,
  isPair,
  readSignature,
  SIGNATURE_FLAGS,
  SIGNATURE_FLAGS_AT,
  signatureLength,
} from './signature.js';
export type { Author } from './signer.js';
export { isAwaited, markAwaited } from './awaited-records.js';
export { type OldValue, readChangeNote, writeChangeNote } from './change-note.js';
export { type ChangeOrigin, type Moment, writeChangeOrigin } from './change-origin.js';
export { joinCommandRecords } from './command-records.js';
export {
  ElementChange,
  elementChangeHeadBytes,
  REPLACES_KEY,
  replaceFollowedStamp,
  stampAfter,
  writeElementChangeHead,
} from './element-change.js';
export {
  type EntryBodyReader,
  EventDecoder,
  type EventVisitor,
  type KeyedBodyReader,
  type NoteBodyReader,
} from './event-decoder.js';
export {
  EVENT_KINDS,
  FIRST_UNIT,
  MINORITY_EPOCH,
  REMOVAL_CAUSES,
  removalCauseOf,
  roleOfKind,
  STUB_RECORD_KIND,
  COMPRESSED_RECORD_KIND,
  DICTIONARY_RECORD_KIND,
  tableByKind,
} from './event-kinds.js';
export { KeyChangeVisitor } from './key-change-visitor.js';
export { isPartialStamp, partialStamp } from './partial-stamp.js';
export {
  EVENT_FORMAT_VERSION,
  EVENT_HEADER_BYTES,
  isRelocationRecord,
  isSigned,
  signatureOf,
  EventBatch,
  EventReader,
  type EventRecord,
  type KeyedBody,
  isPartialSnapshot,
  readEpochStarted,
  readKeyedBody,
  readRaisedEpoch,
} from './event-record.js';
export { endTransactionIn, isInTransaction, isJoinedToNext, isLastChange, joinRecords } from './joined-records.js';
export {
  DROPPED_WRITE,
  isDroppedWrite,
  KEPT_REPLY_HEAD_BYTES,
  KEPT_REPLY_SLOT_AT,
  type KeptReply,
  type KeptReplyHead,
  noKeptReplyHead,
  readKeptReply,
  readKeptReplyHead,
  writeKeptReply,
} from './kept-reply.js';
export { bodyWithRange, type RangeChange, readRangeChange, writeRangeChange } from './range-change.js';
export { encodeRelinkSource, readRelinkSource, type RelinkSource } from './collection-relink.js';
export { keyOfRecord, type RecordKey, withoutKeys } from './record-keys.js';
export {
  type DecidedTransaction,
  type PreparedTransaction,
  readTransactionRecord,
  type TransactionRecord,
  writeTransactionRecord,
} from './transaction-record.js';
export { isUnwatched, UNWATCHED } from './unwatched-records.js';
export { isStagingKey, STAGING_DATABASE, stagingKey } from './staging-key.js';
export {
  BLANK_CHANGE_ID,
  blankChangeId,
  changeNameAt,
  divisorAt,
  hasChangeIds,
  nameDraftChange,
  nameLocalChange,
  numberedChanges,
  SeenShare,
} from './change-ids.js';
