// The interfaces through which the pure core reaches the outside world: bus, sockets, disk, time, randomness, logging
// and tracing. The adapters implement them.

export type {
  Bus,
  BusErrorReason,
  BusHeaders,
  BusMessage,
  BusStatus,
  BusSubscription,
  BusTraffic,
  PublishOptions,
  RequestOutcome,
  SubscribeOptions,
} from './bus.js';
export { largestMessageBytes } from './bus.js';
export { hasWildcard, isSubject, isSubjectPattern, matchesTokens } from './bus-subject.js';
export type { ClientSocket, ClientSocketHandler } from './client-socket.js';
export type { DialedSocket, Dialer, DialEvents, DialTarget } from './dialer.js';
export {
  DiskError,
  type Disk,
  type DiskCallback,
  type DiskErrorCode,
  type DiskFile,
  type DiskOpenOptions,
  failWith,
} from './disk.js';
export { type DiskSpace, type Volume, type VolumeSize, volumeSizeOf } from './volume.js';
export { checkDiskPath } from './disk-path.js';
export { inTurn, type DiskStep } from './disk-steps.js';
export { ForwardingBus } from './forwarding-bus.js';
export { ForwardingDisk, ForwardingFile } from './forwarding-disk.js';
export type { FrameCodec } from './frame-codec.js';
export {
  LOG_COMPONENTS,
  LOG_LEVELS,
  type LogComponent,
  type LogFields,
  type Logger,
  type LogLevel,
  logsOperations,
} from './logger.js';
export {
  asLongWork,
  type LongScript,
  type LongWork,
  NO_LONG_WORK,
  type ScriptKind,
  type WorkKind,
} from './long-work.js';
export type {
  OrderedEntry,
  OrderedOpenOptions,
  OrderedRange,
  OrderedReadOptions,
  OrderedStore,
  OrderedStores,
  OrderedWrite,
} from './ordered-store.js';
export type { ProcessInfo, ProcessUsage } from './process-usage.js';
export type { Rng } from './rng.js';
export type {
  PossibleCall,
  ScriptAccess,
  ScriptCode,
  ScriptHost,
  ScriptLogLevel,
  ScriptOutcome,
  ScriptSuspension,
  ScriptReply,
  ScriptResult,
  ScriptResumption,
  ScriptExecution,
  Scripts,
  ScriptWords,
} from './scripts.js';
export type { DirectiveVerdict, SettingChange, SettingFault, SettingView } from './settings.js';
export type { StreamFault, StreamLimits, StreamOutcome, Streams, StreamTail } from './streams.js';
export {
  spanNameOf,
  SPANS,
  type Span,
  type SpanAttributes,
  type SpanKind,
  startAsync,
  type Telemetry,
  type TraceContext,
  type Traceparent,
} from './telemetry.js';
export type { Clock, TimerHandle, Timers, Turns } from './time.js';
export { formatTraceparent, parseTraceparent } from './traceparent.js';
export type { Codec } from './codec.js';
export type { Digests } from './digests.js';
export type { Stemmers } from './stemmers.js';
