/**
 * Makes changes of event records, for the stores that have a feed. Records come as they were appended, a batch at a time with its
 * hybrid logical time; from a node's memory, from its log or from another node alike, so that a change has the same id everywhere.
 */
import { EntryHeader, parseEntryBody, VALUE_TYPE } from '#libs/data/engine';
import {
  EVENT_KINDS,
  EventReader,
  type KeyedBody,
  readChangeNote,
  readKeyedBody,
  REMOVAL_CAUSES,
} from '#libs/data/events';
import { type ByteWriter, MAX_REPLICATION_FACTOR } from '#libs/foundation/kernel';
import { MAX_CHANGE_VALUE_BYTES } from './bounds.js';
import { type ChangeId, placeInTime, sequenceOf } from './change-id.js';
import { CHANGE_CAUSES, CHANGE_FLAGS, ChangeFields, writeChange } from './change-record.js';

/** What a store's feed says, by store id. */
export const FEED_LEVELS = { off: 0, keys: 1, values: 2 } as const;

/** Whether another node decided about the partition at that time: a copy brings such events into a node's log. */
export type IsForeign = (partition: number, wallMs: number, logical: number) => boolean;

interface FoundChange {
  /** Place among the changes of the same time. */
  readonly place: number;
  readonly record: number;
  readonly end: number;
  /** Where the record that adds to it lies; -1 for none. */
  note: number;
}

export class ChangeExtractor {
  private readonly reader = new EventReader();
  private readonly header = new EntryHeader();
  private readonly body: KeyedBody = { database: 0, timeMs: 0, keyOffset: 0, keyLength: 0 };
  private readonly fields = new ChangeFields();
  /** By group: how many records it has had so far at the time of its last one. */
  private readonly places: Uint32Array;
  private readonly timesMs: Float64Array;
  private readonly logicals: Uint16Array;
  private wallMs = 0;
  private logical = 0;
  /** The last record of a group that was read; 0 where the last batch had none. */
  lastEpoch = 0;
  lastSequence = 0;
  /** The last batch had more, behind where it was to be read to. */
  isCut = false;
  private lastPlace = 0;

  constructor(
    partitionCount: number,
    private readonly levels: Uint8Array,
    private readonly isForeign: IsForeign,
  ) {
    const groupCount = partitionCount * MAX_REPLICATION_FACTOR;
    this.places = new Uint32Array(groupCount);
    this.timesMs = new Float64Array(groupCount).fill(-1);
    this.logicals = new Uint16Array(groupCount);
  }

  /**
   * Appends the batch's changes in the order of their ids and answers how many there are; none of records behind `until`, where the batch is
   * of one group. Throws DecodeError.
   */
  extract(
    records: Uint8Array,
    offset: number,
    length: number,
    wallMs: number,
    logical: number,
    into: ByteWriter,
    until = Infinity,
  ): number {
    this.wallMs = wallMs;
    this.logical = logical;
    const found = this.find(records, offset, length, until);
    if (found.length > 1) found.sort((a, b) => a.place - b.place);
    for (const change of found) this.write(records, offset + length, change, into);
    return found.length;
  }

  /** What comes next of the partition's group begins with the first record of a time. */
  restart(partition: number, group: number): void {
    this.timesMs[partition * MAX_REPLICATION_FACTOR + group - 1] = -1;
  }

  /** The id that the last record has, or would have. */
  get lastId(): ChangeId {
    return { ms: this.wallMs, sequence: sequenceOf(this.logical, this.lastPlace) };
  }

  private find(records: Uint8Array, offset: number, length: number, until: number): FoundChange[] {
    const { reader, levels } = this;
    const found: FoundChange[] = [];
    this.lastSequence = 0;
    this.isCut = false;
    reader.open(records, offset, length);
    while (reader.advance()) {
      const { group, partition, kind } = reader;
      this.isCut = reader.sequence > until;
      if (this.isCut) break;
      // Of a copy, or of this node alone: no event of the partition.
      if (group === 0 || kind === EVENT_KINDS.copyBegun || kind === EVENT_KINDS.copyEnded) continue;
      const place = placeInTime(this.takePlace(partition, group), partition);
      this.lastEpoch = reader.epoch;
      this.lastSequence = reader.sequence;
      this.lastPlace = place;
      if (levels[reader.storeId] === FEED_LEVELS.off || kind === EVENT_KINDS.epochStarted) continue;
      if (kind === EVENT_KINDS.changeNoted) {
        const last = found.at(-1);
        if (last !== undefined && last.end === reader.recordOffset) last.note = reader.recordOffset;
      } else if (kind <= EVENT_KINDS.shardCleared && !this.isForeign(partition, this.wallMs, this.logical)) {
        found.push({
          place,
          record: reader.recordOffset,
          end: reader.recordOffset + reader.recordLength,
          note: -1,
        });
      }
    }
    return found;
  }

  private takePlace(partition: number, group: number): number {
    const { places, timesMs, logicals, wallMs, logical } = this;
    const at = partition * MAX_REPLICATION_FACTOR + group - 1;
    if (timesMs[at] !== wallMs || logicals[at] !== logical) {
      timesMs[at] = wallMs;
      logicals[at] = logical;
      places[at] = 0;
    }
    return places[at]++;
  }

  private write(records: Uint8Array, end: number, { place, record, note }: FoundChange, into: ByteWriter): void {
    const { reader, fields } = this;
    reader.open(records, record, end - record);
    reader.advance();
    const hasValues = this.levels[reader.storeId] === FEED_LEVELS.values;
    fields.buffer = records;
    fields.flags = 0;
    fields.storeId = reader.storeId;
    fields.partition = reader.partition;
    fields.epoch = reader.epoch;
    fields.sequence = reader.sequence;
    fields.idMs = this.wallMs;
    fields.idSequence = sequenceOf(this.logical, place);
    fields.valueLength = 0;
    fields.oldLength = 0;
    fields.expiresAtMs = 0;
    if (reader.kind === EVENT_KINDS.entrySet) this.readEntry(hasValues);
    else if (reader.kind === EVENT_KINDS.shardCleared) this.readCleared();
    else this.readKeyed();
    if (note >= 0) this.readNote(records, note, end, hasValues);
    writeChange(into, fields);
  }

  private readEntry(hasValues: boolean): void {
    const { reader, header, fields } = this;
    parseEntryBody(reader.buffer, reader.bodyOffset, reader.bodyLength, header);
    fields.cause = CHANGE_CAUSES.set;
    fields.database = header.database;
    fields.expiresAtMs = header.expiresAtMs;
    fields.keyOffset = header.keyOffset;
    fields.keyLength = header.keyLength;
    if (!hasValues) return;
    if (header.type !== VALUE_TYPE.STRING || header.valueLength > MAX_CHANGE_VALUE_BYTES) {
      fields.flags |= CHANGE_FLAGS.leftOut;
      return;
    }
    fields.flags |= CHANGE_FLAGS.value;
    fields.valueOffset = header.valueOffset;
    fields.valueLength = header.valueLength;
  }

  private readCleared(): void {
    const { reader, fields } = this;
    fields.cause = CHANGE_CAUSES.cleared;
    fields.database = reader.detail;
    fields.keyLength = 0;
  }

  private readKeyed(): void {
    const { reader, body, fields } = this;
    readKeyedBody(reader, body);
    fields.cause = reader.kind === EVENT_KINDS.entryRemoved ? causeOfRemoval(reader.detail) : CHANGE_CAUSES.expire;
    fields.database = body.database;
    fields.expiresAtMs = body.timeMs;
    fields.keyOffset = body.keyOffset;
    fields.keyLength = body.keyLength;
  }

  private readNote(records: Uint8Array, note: number, end: number, hasValues: boolean): void {
    const { reader, fields } = this;
    reader.open(records, note, end - note);
    reader.advance();
    const { hasTrace, hasValue, valueOffset, valueLength, traceOffset, isLeftOut } = readChangeNote(reader);
    if (hasTrace) {
      fields.flags |= CHANGE_FLAGS.trace;
      fields.traceOffset = traceOffset;
    }
    if (!hasValues) return;
    if (isLeftOut || valueLength > MAX_CHANGE_VALUE_BYTES) fields.flags |= CHANGE_FLAGS.leftOut;
    else if (hasValue) {
      fields.flags |= CHANGE_FLAGS.oldValue;
      fields.oldOffset = valueOffset;
      fields.oldLength = valueLength;
    }
  }
}

function causeOfRemoval(detail: number): number {
  if (detail === REMOVAL_CAUSES.expired) return CHANGE_CAUSES.expired;
  return detail === REMOVAL_CAUSES.evicted ? CHANGE_CAUSES.evicted : CHANGE_CAUSES.deleted;
}
