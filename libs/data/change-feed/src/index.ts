/** The change feed's data: change ids, change records, the in-memory tail, and the messages that gateways use to read changes. */
export { ANSWER_BYTES, MAX_CHANGE_VALUE_BYTES, MAX_REPLAY_BYTES, TAIL_BYTES } from './bounds.js';
export { ChangeExtractor, FEED_LEVELS, type IsForeign } from './change-extractor.js';
export {
  compareIds,
  earlierId,
  FIRST_ID,
  idAtEnd,
  idBefore,
  idPreceding,
  idText,
  firstMsAfter,
  idBeforeTurnOf,
  lastIdIn,
  LAST_ID,
  LAST_SEQUENCE,
  laterId,
  latestId,
  parseId,
  readId,
  writeId,
  type ChangeId,
} from './change-id.js';
export {
  CHANGE_FLAGS,
  ChangeFields,
  ChangeReader,
  changesAfter,
  hideValuesUpTo,
  type TransactionMark,
  writeChange,
} from './change-record.js';
export { ChangeTail } from './change-tail.js';
export {
  decodeChangesAnswer,
  decodeChangesAsked,
  encodeChangesAnswer,
  encodeChangesAsked,
  type ChangesAnswer,
  type ChangesAsked,
  type EarlierOwner,
} from './feed-messages.js';
export { withoutErased } from './erased-changes.js';
export { feedStartOf } from './feed-start.js';
export { latestOf, mergeAnswers, type MergedChanges } from './merge-answers.js';
export { REPLAY_FORMS, type ReplayForm } from './replay-builder.js';
