/**
 * Detects message contents that an earlier release cannot read: one of the first feature level, or of level 5, 6 or 7.
 */
import { hcTx } from '#libs/commands';
import { decodeClusterTable, FIRST_FEATURE_LEVEL } from '#libs/control/cluster';
import { EVENT_KINDS, EventReader } from '#libs/data/events';
import { latin1Text } from '#libs/foundation/kernel';
import { decodeMessage, ENTRY_TYPES } from '#libs/control/raft';
import { REPLICATE_KINDS, ReplicateReader } from '#libs/durability/replication';
import {
  FRAME_HEADER_BYTES,
  FRAME_TYPES,
  MOVE_HEADER_BYTES,
  MOVE_KINDS,
  OperationsReader,
  readFrameType,
  readMoveHeader,
  readTransactionRequest,
  subjectsOf,
  TRANSACTION_COMMAND,
} from '#libs/protocol/wire';
import { CLUSTER_NAME } from './cluster-settings.js';
import type { Passage } from './sim-network.js';

const TABLES = subjectsOf(CLUSTER_NAME).table;
const DIAGNOSTICS = subjectsOf(CLUSTER_NAME).diagnostics('');
const MAGIC = 'HYPC';
const KIND_AT = FRAME_HEADER_BYTES + 1;
const RECORD_FORMAT = 2;
const PAYLOAD_FORMAT = 1;
const COMMAND_VERSION = 1;
/** The prefix of coordinator snapshots that declare their format. */
const SNAPSHOT_MAGIC = 'HCCS';

export const LEVEL_7_FIELDS = [
  'flushedIndexes',
  'placement',
  'forgetMarkers',
  'retentionGrace',
  'isHistoryAmbiguous',
] as const;

export const LEVEL_8_FORMATS = [
  'a shared commit',
  'a computed result',
  'a stretch of a scan',
  'a range',
  'messages of a transaction',
  'relayed messages',
  'a search for a client',
] as const;

const events = new EventReader();

/** Returns undefined if the message contains no later format. */
export function laterFormatIn({ subject, payload }: Passage, partitionCount: number): string | undefined {
  if (subject === TABLES) return laterLevelIn(payload);
  if (latin1Text(payload, 0, Math.min(payload.length, MAGIC.length)) !== MAGIC) return undefined;
  switch (readFrameType(payload)) {
    case FRAME_TYPES.COMPRESSED:
      return 'a compressed frame';
    case FRAME_TYPES.SUBSCRIBERS:
      return 'subscriber counts';
    case FRAME_TYPES.CHANGES:
    case FRAME_TYPES.SUFFIX_ASKED:
      return payload[FRAME_HEADER_BYTES] > PAYLOAD_FORMAT ? 'a message of format 2 about changes' : undefined;
    case FRAME_TYPES.REPLICATE:
      return laterReplicatedIn(payload, partitionCount);
    case FRAME_TYPES.MOVE:
      return laterMovedIn(payload);
    case FRAME_TYPES.APPEND:
    case FRAME_TYPES.SNAPSHOT:
      return laterCommandIn(payload);
    default:
      return undefined;
  }
}

/** Returns undefined if release 0.4.0 can read the message. */
export function level6FormatIn({ subject, payload }: Passage): string | undefined {
  const text = latin1Text(payload, 0, payload.length);
  if (subject === TABLES) return /FLOAT16|LANGUAGE/.test(text) ? 'a new index definition' : undefined;
  if (subject.startsWith(DIAGNOSTICS)) return text.includes('search-cursor') ? 'a read of a cursor' : undefined;
  const isOperation = text.startsWith(MAGIC) && readFrameType(payload) === FRAME_TYPES.OPERATIONS;
  return isOperation && text.includes('hybrid') ? 'a hybrid search' : undefined;
}

/** Returns the parts of a table that release 0.5.0 would drop. */
export function level7FormatsIn({ subject, payload }: Passage): readonly string[] {
  if (subject !== TABLES) return [];
  const { stores } = decodeClusterTable(payload);
  return LEVEL_7_FIELDS.filter((field) => stores.some((store) => field in store));
}

/** Returns what release 0.6.0 does not send. It knows the ranges of bitmaps, so the caller must not write any. */
export function* level8FormatsIn({ subject, payload }: Passage, partitionCount: number): Iterable<string> {
  if (subject.includes('.~messages:')) yield 'relayed messages';
  if (subject.includes('.diag.') && latin1Text(payload, 0, payload.length).includes('client-find'))
    yield 'a search for a client';
  if (latin1Text(payload, 0, Math.min(payload.length, MAGIC.length)) !== MAGIC) return;
  if (readFrameType(payload) === FRAME_TYPES.OPERATIONS) yield* level8OperationsIn(payload);
  if (readFrameType(payload) !== FRAME_TYPES.REPLICATE || payload[KIND_AT] !== REPLICATE_KINDS.records) return;
  const reader = new ReplicateReader(partitionCount);
  for (reader.open(payload); reader.nextBatch();)
    for (events.open(payload, reader.recordsOffset, reader.recordsLength); events.advance();)
      if (events.kind === EVENT_KINDS.entryRangeSet) yield 'a range';
}

function* level8OperationsIn(payload: Uint8Array): Iterable<string> {
  const reader = new OperationsReader();
  for (reader.open(payload); reader.advance();) {
    const { commandId, commandOffset, commandLength, routeCount } = reader;
    if (routeCount > 0 && latin1Text(payload, commandOffset, commandLength).includes('SCAN'))
      yield 'a stretch of a scan';
    if (commandId !== hcTx.id) continue;
    const skipped = TRANSACTION_COMMAND.length;
    const request = readTransactionRequest(payload, commandOffset + skipped, commandLength - skipped);
    if ('messages' in request && request.messages !== undefined) yield 'messages of a transaction';
    for (const item of request.kind === 'run' ? request.items : []) {
      if (item.kind === 'command' && item.change !== undefined) yield 'a shared commit';
      if (item.kind === 'command' && item.result !== undefined) yield 'a computed result';
    }
  }
}

function laterLevelIn(payload: Uint8Array): string | undefined {
  const { featureLevel } = decodeClusterTable(payload);
  return featureLevel > FIRST_FEATURE_LEVEL ? `a table of feature level ${featureLevel}` : undefined;
}

function laterMovedIn(payload: Uint8Array): string | undefined {
  const { kind } = readMoveHeader(payload);
  if (kind === MOVE_KINDS.history) return 'a history that moves';
  if (kind !== MOVE_KINDS.records) return undefined;
  return laterRecordIn(payload, MOVE_HEADER_BYTES, payload.length - MOVE_HEADER_BYTES);
}

function laterReplicatedIn(payload: Uint8Array, partitionCount: number): string | undefined {
  const kind = payload[KIND_AT];
  if (kind !== REPLICATE_KINDS.records && kind !== REPLICATE_KINDS.copyRecords) return undefined;
  const reader = new ReplicateReader(partitionCount);
  reader.open(payload);
  while (reader.nextBatch()) {
    const later = laterRecordIn(payload, reader.recordsOffset, reader.recordsLength);
    if (later !== undefined) return later;
  }
  return undefined;
}

function laterRecordIn(buffer: Uint8Array, offset: number, length: number): string | undefined {
  events.open(buffer, offset, length);
  while (events.advance()) if (events.format > RECORD_FORMAT) return `an event record of format ${events.format}`;
  return undefined;
}

function laterCommandIn(payload: Uint8Array): string | undefined {
  const { message } = decodeMessage(payload);
  if (message.type === 'append') {
    const later = message.entries.find(
      ({ type, version }) => type === ENTRY_TYPES.COMMAND && version > COMMAND_VERSION,
    );
    return later && `a command of version ${later.version}`;
  }
  if (message.type !== 'snapshot' || message.offset > 0) return undefined;
  const { data } = message;
  const isNamed = latin1Text(data, 0, Math.min(data.length, SNAPSHOT_MAGIC.length)) === SNAPSHOT_MAGIC;
  return isNamed ? 'a snapshot that names its format' : undefined;
}
