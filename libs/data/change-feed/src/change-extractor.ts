/**
 * Turns event records into changes for the stores that have a feed. Records arrive in their original batches, each with its hybrid
 * logical time. A change therefore gets the same id whether it is read from memory, from the log or from another node.
 */
import {
  EVENT_KINDS,
  EventDecoder,
  EventReader,
  FIRST_UNIT,
  isRelocationRecord,
  isStagingKey,
  roleOfKind,
} from '#libs/data/events';
import { type ByteWriter, MAX_REPLICATION_FACTOR } from '#libs/foundation/kernel';
import { ChangeBuilder } from './change-builder.js';
import { type ChangeId, placeInTime, sequenceOf } from './change-id.js';
import { writeChange } from './change-record.js';
import { ReplayBuilder } from './replay-builder.js';
import { ValuesBuilder } from './values-builder.js';

/** The levels of a store's feed: nothing, keys only, or keys and values. A reader can also ask any store for a replay feed. */
export const FEED_LEVELS = { off: 0, keys: 1, values: 2, replay: 3 } as const;

/** Whether another node was the partition's primary at that time. Snapshot transfers put such events into a node's log. */
export type IsForeign = (partition: number, wallMs: number, logical: number) => boolean;

/** A record of a store with a feed. {@link ChangeBuilder} decides whether it is a change. */
interface Candidate {
  /** The rank among the records with the same hybrid time. */
  readonly place: number;
  /** The offsets at which the record starts, and at which it or the last unit of its collection ends. */
  readonly record: number;
  end: number;
  /** Whether a note starts at `end`. */
  hasNote: boolean;
}

/** Assigns ids to the changes in batches of event records and encodes them as change records. */
export class ChangeExtractor {
  private readonly reader = new EventReader();
  /** By feed level, from `keys` on. */
  private readonly builders = [new ChangeBuilder(), new ValuesBuilder(), new ReplayBuilder()].map((builder) => ({
    builder,
    decoder: new EventDecoder<boolean, void>(builder),
  }));
  /** For each group: the hybrid time of its last record, and how many records it has had at that time. */
  private readonly places: Uint32Array;
  private readonly timesMs: Float64Array;
  private readonly logicals: Uint16Array;
  private wallMs = 0;
  private logical = 0;
  /** The position of the last group record that was read. The sequence is 0 if the last batch had none. */
  lastEpoch = 0;
  lastSequence = 0;
  /** Whether the last batch had records after `until`. */
  isCut = false;
  private lastPlace = 0;

  /** `levels` holds one of {@link FEED_LEVELS} for each store id. */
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

  /** Returns an extractor of one store's changes. */
  static ofStore(
    storeId: number,
    level: number,
    partitionCount: number,
    isForeign: IsForeign = () => false,
  ): ChangeExtractor {
    const levels = new Uint8Array(0x1_0000);
    levels[storeId] = level;
    return new ChangeExtractor(partitionCount, levels, isForeign);
  }

  /**
   * Appends the batch's changes to `into` in id order and returns their number. For a batch of a single group, `until` is the last
   * sequence to read. Throws DecodeError.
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
    const candidates = this.findCandidates(records, offset, length, until);
    if (candidates.length > 1) candidates.sort((a, b) => a.place - b.place);
    let count = 0;
    for (const candidate of candidates) if (this.write(records, offset + length, candidate, into)) count++;
    return count;
  }

  /** Declares that the group's next record is the first one of its hybrid time. */
  restart(partition: number, group: number): void {
    this.timesMs[partition * MAX_REPLICATION_FACTOR + group - 1] = -1;
  }

  /** The id of the last record that was read, whether or not it was a change. */
  get lastId(): ChangeId {
    return { ms: this.wallMs, sequence: sequenceOf(this.logical, this.lastPlace) };
  }

  private findCandidates(records: Uint8Array, offset: number, length: number, until: number): Candidate[] {
    const { reader, levels } = this;
    const candidates: Candidate[] = [];
    this.lastSequence = 0;
    this.isCut = false;
    reader.open(records, offset, length);
    while (reader.advance()) {
      const { group, partition, recordOffset } = reader;
      const role = roleOfKind(reader.kind);
      this.isCut = reader.sequence > until;
      if (this.isCut) break;
      // Snapshot records and node-local records are not part of the group's log, so they get no id.
      if (group === 0 || role === 'snapshot-begin' || role === 'snapshot-end') continue;
      const place = placeInTime(this.takePlace(partition, group), partition);
      this.lastEpoch = reader.epoch;
      this.lastSequence = reader.sequence;
      this.lastPlace = place;
      if (levels[reader.storeId] === FEED_LEVELS.off || isRelocationRecord(reader)) continue;
      const last = candidates.at(-1);
      if (role === 'note') {
        if (last?.end === recordOffset) last.hasNote = true;
      } else if (reader.kind === EVENT_KINDS.collectionUnit && reader.detail !== FIRST_UNIT) {
        if (last?.end === recordOffset) last.end += reader.recordLength;
      } else if (!this.isForeign(partition, this.wallMs, this.logical)) {
        candidates.push({ place, record: recordOffset, end: recordOffset + reader.recordLength, hasNote: false });
      }
    }
    return candidates;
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

  /** Returns false, and writes nothing, if the record is not a change. */
  private write(records: Uint8Array, batchEnd: number, candidate: Candidate, into: ByteWriter): boolean {
    const { reader } = this;
    const { place, record, end, hasNote } = candidate;
    reader.open(records, record, batchEnd - record);
    reader.advance();
    const { builder, decoder } = this.builders[this.levels[reader.storeId] - FEED_LEVELS.keys];
    builder.begin(reader, this.wallMs, sequenceOf(this.logical, place));
    if (!decoder.decode(reader) || isStagingKey(records, builder.fields)) return false;
    if (hasNote) {
      reader.open(records, end, batchEnd - end);
      reader.advance();
      decoder.decode(reader);
    }
    writeChange(into, builder.fields);
    return true;
  }
}
