/** Conflict resolution: reconciles the writes that only a former primary has with those of the current primary. */
export { CONFLICT_BOUNDS, CONFLICT_TIMES } from './bounds.js';
export { FinalStrings } from './final-strings.js';
export { KeyChange, type KeyName } from './key-change.js';
export { OurChanges, TheirChanges } from './key-changes.js';
export { KeyMoves } from './key-moves.js';
export { resolve, type SideOfKey, type Verdict } from './resolve.js';
export { CONFLICT_OUTCOMES, contentOf, type EntryContent, settle } from './settle.js';
export {
  BATCH_HEAD_BYTES,
  decodeSuffixAnswer,
  decodeSuffixAsked,
  encodeSuffixAnswer,
  encodeSuffixAsked,
  type SuffixAnswer,
  type SuffixAsked,
  type SuffixBatch,
  type SuffixOutcome,
} from './suffix-messages.js';
export { contains, lastCommon } from './version-vector.js';
export { RepeatedWrites, settleWrites } from './repeated-writes.js';
