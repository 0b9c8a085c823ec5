// The bus protocol between nodes: subjects, the frame envelope, frame formats and the transfer of large frames in
// parts.

export { FRAME_HEADER_BYTES, FRAME_TYPES, readFrameType, writeFrameHeader } from './frame.js';
export { decodeCompressed, encodeCompressed, FRAME_CODECS } from './compressed-frame.js';
export { FrameSlab } from './frame-slab.js';
export {
  appendOperation,
  appendRerouted,
  beginOperationsFrame,
  frameAround,
  CONSISTENCY,
  consistencyFlags,
  consistencyOf,
  fieldsOfRecord,
  finishOperationsFrame,
  OPERATION_FLAGS,
  noFields,
  OPERATIONS_HEADER_BYTES,
  OperationsReader,
  recordAround,
  redirectToPrimary,
  requestContextOffset,
  authorOfRecord,
  type Consistency,
  type OperationFields,
  type OperationFlow,
  type PartitionRoute,
  setTracker,
  type Tracker,
} from './operations-frame.js';
export { beginMessage, endMessage, expectEnd, openMessage } from './message-frame.js';
export { decodeMissed, encodeMissed, type MissedFrames } from './missed-frame.js';
export { PartAssembler, PartAssemblers } from './part-assembler.js';
export { decodePartAck, encodePartAck, encodeProgress, PartSender } from './parts.js';
export { PublicationBatch } from './publication-batch.js';
export { beginPublicationsFrame, finishPublicationsFrame, PublicationsReader } from './publications-frame.js';
export {
  beginRepliesFrame,
  beginReply,
  endReply,
  finishRepliesFrame,
  nextRepliesNumber,
  numberReplies,
  RepliesReader,
  REPLY_HEADER_BYTES,
  REPLY_STATUS,
  whyNotExecuted,
} from './replies-frame.js';
export { countedReplyBytes, decodeReceipt, encodeReceipt } from './receipt-frame.js';
export { MAX_RUN_ARGUMENTS, RUN_COMMAND_ID, ScannedCalls, type ScannedCommand, SharedCalls } from './scanned-calls.js';
export { ReplySubjects } from './reply-subjects.js';
export { frameRouteOf, isSubjectToken, subjectPrefixOf, subjectsOf, type Subjects } from './subjects.js';
export { bytesOf, type Frame, ownBytes, SplitFrame } from './split-frame.js';
export {
  beginMoveFrame,
  decodeMoveAck,
  encodeMoveAck,
  finishMoveFrame,
  MOVE_HEADER_BYTES,
  MOVE_KINDS,
  readMoveEnd,
  readMoveHeader,
  type MoveAck,
  type MoveHeader,
} from './move-frames.js';
export {
  decodeRequestContext,
  encodeRequestContext,
  encodeTraceIds,
  type RequestContext,
  requestNumberOf,
  rewriteParentSpan,
} from './request-context.js';
export {
  decodeCost,
  decodeRequests,
  decodeTimings,
  encodeCost,
  encodeRequests,
  encodeTimings,
  type ReplicatedRequest,
  type StepTiming,
} from './tracing-frames.js';
export {
  type Attempt,
  type AttemptMode,
  BLOCKED_REPLY,
  READY_REPLY,
  splitResult,
  decodeAttempt,
  decodeWaiters,
  encodeAttempt,
  encodeWaiters,
  type WaiterAddress,
} from './blocking-frames.js';
export {
  type AwaitedMessages,
  decodeAwaitedMessages,
  decodeDelivery,
  DELIVERY_HEADER_BYTES,
  encodeAwaitedMessages,
  encodeDelivery,
  type MessageReceipt,
  lossHeaders,
  MISSED_KINDS,
  type MissedKind,
  reportedLoss,
  reportedSender,
  senderHeaders,
  senderName,
} from './relayed-messages.js';
export {
  addDraftSize,
  addReceipt,
  addStepTimes,
  type StepTimes,
  type DraftSize,
  beginTransactionReply,
  endTransactionReply,
  isDoneWithRepliesOnly,
  readTransactionReply,
  TRANSACTION_REPLY_HEADER_BYTES,
  failedItemOf,
  failedItemText,
  type TransactionReply,
  type TransactionStatus,
  writeTransactionStatus,
} from './transaction-replies.js';
export { ExecuteReader, ExecuteWriter } from './execute-requests.js';
export type {
  CommandItem,
  ExportItem,
  ReceivedCommand,
  ReceivedItem,
  ScriptItem,
  TransactionItem,
  WatchItem,
} from './transaction-items.js';
export { readString, writeString } from './transaction-items.js';
export {
  type CommitRequest,
  type DraftStep,
  type ExecuteRequest,
  type RunRequest,
  type StepRequest,
  TRANSACTION_COMMAND,
  type TransactionRequest,
  writeTransactionRequest,
} from './transaction-requests.js';
export { decodeUnresolved, encodeUnresolved, type UnresolvedTransaction } from './unresolved-frame.js';
export {
  decodeInvalidations,
  decodeTrackingRenewal,
  encodeInvalidations,
  encodeTrackingRenewal,
  type Invalidation,
  INVALIDATION_BYTES,
  type Invalidations,
  type TrackingRenewal,
} from './tracking-frames.js';
export {
  decodeSubscribers,
  decodeSubscribersAck,
  encodeSubscribers,
  encodeSubscribersAck,
  SUBSCRIBER_COUNT_BYTES,
  type SubscriberAnnouncement,
  type SubscriberCount,
  SUBSCRIPTION_KINDS,
} from './subscriber-frames.js';
export { DirectSubjects, directSignalPrefixOf } from './direct-subjects.js';
export { AGE_BYTES, AGE_REQUESTS, type AgeRequest, readAgeMs, writeAge } from './key-ages.js';
export { markTicket, readTicket, type Ticket, TICKET_BYTES, TICKET_SLOT_AT, type TicketMode } from './ticket.js';
export { type Introduction, readIntroductions, writeIntroduction } from './introductions.js';
export {
  decodeLeaseReport,
  decodeRevocations,
  encodeLeaseReport,
  encodeRevocations,
  type Grant,
  KEY_CELLS,
  LEASE_CELLS,
  LEASE_REQUEST,
  type LeaseReport,
  MAX_LEASE_RECORD_BYTES,
  MAX_LEASED_REPLY_BYTES,
  NODE_CELL,
  partitionCell,
  readGrant,
  readUses,
  type Revocations,
  storeCell,
  writeDecline,
  writeGrant,
  writeKeyUse,
  writeReadCounts,
} from './lease-frames.js';
