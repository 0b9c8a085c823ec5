export { isAwaited, markAwaited } from './awaited-records.js';
export { ChangeNote, readChangeNote, writeChangeNote } from './change-note.js';
export { type ChangeOrigin, type Moment, readChangeOrigin, writeChangeOrigin } from './change-origin.js';
export {
  EVENT_FORMAT_VERSION,
  EVENT_HEADER_BYTES,
  EVENT_KINDS,
  EventBatch,
  type EventOrigin,
  EventReader,
  FIRST_UNIT,
  readEpochStarted,
  readKeyedBody,
  REMOVAL_CAUSES,
  type KeyedBody,
  type RemovalCauseName,
} from './event-record.js';
