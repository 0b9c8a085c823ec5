/** Describes event records, as they occur in log segments, checkpoints, replication and partition moves. */
import { TYPE_NAMES } from '#libs/commands';
import type { ErasedKeys } from '#libs/control/cluster';
import { EntryHeader, parseEntryBody } from '#libs/data/engine';
import {
  EVENT_KINDS,
  EventReader,
  type EventRecord,
  isAwaited,
  isInTransaction,
  isJoinedToNext,
  isLastChange,
  isStagingKey,
  keyOfRecord,
  readChangeNote,
  readEpochStarted,
  readKeyedBody,
  readSignature,
  readTransactionRecord,
  removalCauseOf,
  roleOfKind,
  signatureOf,
  STUB_RECORD_KIND,
  COMPRESSED_RECORD_KIND,
  DICTIONARY_RECORD_KIND,
} from '#libs/data/events';
import { ALL_DATABASES, hexText, latin1Bytes, TRACE_ID_BYTES } from '#libs/foundation/kernel';
import { bytesText } from '#libs/tools/client';
import { type Line, nameOf, timeText } from './printer.js';

const RECORD_KINDS = {
  ...EVENT_KINDS,
  entryOnDisk: STUB_RECORD_KIND,
  entryCompressed: COMPRESSED_RECORD_KIND,
  dictionary: DICTIONARY_RECORD_KIND,
};

export interface DecodeOptions {
  readonly showsValues: boolean;
  /** A store that is not listed prints as its id. */
  readonly storeNames: ReadonlyMap<number, string>;
  /** By store id. Erased values are never shown. */
  readonly erased?: ReadonlyMap<number, ErasedKeys>;
}

export interface ByteRange {
  readonly buffer: Uint8Array;
  readonly offset: number;
  readonly length: number;
  /** The time of the records, if it is known. */
  readonly wallMs?: number;
}

/** The bits of a record's detail without the flag for awaited writes. */
const DETAIL_BITS = 0x7f;

/** `common` holds the fields that precede each record's own. Throws DecodeError at the first malformed record. */
export function* eventLines(range: ByteRange, options: DecodeOptions, common: object = {}): Generator<Line> {
  const record = new EventReader();
  record.open(range.buffer, range.offset, range.length);
  for (let isHidden = false; record.advance();) {
    const { kind, storeId, partition, epoch, sequence } = record;
    const belongsToStore = roleOfKind(kind) === 'data' || roleOfKind(kind) === 'note';
    const signature = signatureOf(record);
    // A note has the previous value of the record before it.
    if (kind !== EVENT_KINDS.changeNoted)
      isHidden = mayBeErased(record, options.erased?.get(storeId), range.wallMs ?? 1);
    const fields = {
      ...common,
      kind: nameOf(RECORD_KINDS, kind),
      store: belongsToStore ? (options.storeNames.get(storeId) ?? storeId) : undefined,
      partition,
      epoch,
      sequence,
      awaited: isAwaited(record) || undefined,
      joinedToNext: isJoinedToNext(record) || undefined,
      inTransaction: isInTransaction(record) || undefined,
      lastChange: isLastChange(record) || undefined,
      author: signature && readSignature(signature).authorId,
      ...bodyFields(record, options.showsValues && !isHidden),
    };
    yield { type: 'event', fields, isDetail: true };
  }
}

function mayBeErased(record: EventRecord, erased: ErasedKeys | undefined, wallMs: number): boolean {
  if (erased === undefined || erased.lastMs < wallMs) return false;
  const key = keyOfRecord(record);
  if (key === undefined || isStagingKey(record.buffer, key)) return true;
  return erased.untilMs(key.database, record.buffer.subarray(key.keyOffset, key.keyOffset + key.keyLength), wallMs) > 0;
}

function bodyFields(record: EventRecord, showsValues: boolean): object {
  const { buffer, detail, bodyOffset, bodyLength } = record;
  switch (record.kind) {
    case COMPRESSED_RECORD_KIND:
      return entryFields(record, false);
    case STUB_RECORD_KIND:
    case EVENT_KINDS.entrySet:
    case EVENT_KINDS.collectionUnit:
    case EVENT_KINDS.elementsChanged:
    case EVENT_KINDS.collectionRelinked:
      return entryFields(record, showsValues);
    case EVENT_KINDS.entryRemoved:
      return { ...keyedFields(record), cause: removalCauseOf(detail & DETAIL_BITS) };
    case EVENT_KINDS.deletionMissed:
      return keyedFields(record);
    case EVENT_KINDS.entryExpirySet:
      return keyedFields(record, 'expires');
    case EVENT_KINDS.entryCreated:
    case EVENT_KINDS.entryModified:
      return keyedFields(record, 'at');
    case EVENT_KINDS.shardCleared:
      return { db: detail === ALL_DATABASES ? 'all' : detail };
    case EVENT_KINDS.epochStarted:
      return { previous: readEpochStarted(record) };
    case EVENT_KINDS.changeNoted:
      return noteFields(record, showsValues);
    case EVENT_KINDS.transactionAdvanced:
      return transactionFields(record);
    default: {
      const body = showsValues && bodyLength > 0 ? bytesText(buffer, bodyOffset, bodyLength) : undefined;
      return { detail, bodyBytes: bodyLength, body };
    }
  }
}

function entryFields({ buffer, bodyOffset, bodyLength }: EventRecord, showsValues: boolean): object {
  const entry = new EntryHeader();
  parseEntryBody(buffer, bodyOffset, bodyLength, entry, true);
  return {
    db: entry.database,
    key: bytesText(buffer, entry.keyOffset, entry.keyLength),
    valueType: TYPE_NAMES.get(entry.type) ?? entry.type,
    expires: entry.expiresAtMs === 0 ? undefined : timeText(entry.expiresAtMs),
    valueBytes: entry.valueLength + entry.savedBytes,
    value: showsValues ? bytesText(buffer, entry.valueOffset, entry.valueLength) : undefined,
  };
}

function keyedFields(record: EventRecord, timeField?: string): object {
  const body = { database: 0, timeMs: 0, keyOffset: 0, keyLength: 0 };
  readKeyedBody(record, body);
  const fields = { db: body.database, key: bytesText(record.buffer, body.keyOffset, body.keyLength) };
  return timeField === undefined
    ? fields
    : { ...fields, [timeField]: body.timeMs === 0 ? null : timeText(body.timeMs) };
}

function transactionFields(record: EventRecord): object {
  const step = readTransactionRecord(record);
  const fields = { stage: step.stage, transaction: hexText(latin1Bytes(step.id)) };
  if (step.stage === 'decided') return { ...fields, participants: step.participants };
  if (step.stage !== 'prepared') return fields;
  return { ...fields, home: step.home, lockedKeys: step.keys.length, recordBytes: step.records.length };
}

function noteFields(record: EventRecord, showsValues: boolean): object {
  const { hasTrace, traceOffset, hasValue, valueOffset, valueLength } = readChangeNote(record);
  return {
    trace: hasTrace ? hexText(record.buffer.subarray(traceOffset, traceOffset + TRACE_ID_BYTES)) : undefined,
    previousBytes: hasValue ? valueLength : undefined,
    previous: hasValue && showsValues ? bytesText(record.buffer, valueOffset, valueLength) : undefined,
  };
}
