/**
 * A changeNoted record that marks the previous event as adopted from a former primary of the partition. It keeps the times of the
 * original changes, so that later conflict resolution compares those times and adopts no change twice.
 *
 * Body: flags u8; the first and the last original change (each: ms u64, logical u16, epoch u32, sequence u64); a count u8; and that
 * many pairs of an epoch u32 and the sequence u64 up to which the event includes that epoch's changes to the key.
 */
import { ByteReader, DecodeError } from '#libs/foundation/kernel';
import { EVENT_KINDS } from './event-kinds.js';
import type { EventBatch, EventRecord } from './event-record.js';

/** Distinct from the flags in change-note.ts, so readers of those notes find no trace id and no value. */
const ORIGIN = 8;
const MAX_EPOCHS = 16;

/** The time of an event, in an order that all nodes agree on: hybrid logical time first, then log position. */
export interface Moment {
  readonly wallMs: number;
  readonly logical: number;
  readonly epoch: number;
  readonly sequence: number;
}

/** The original changes that an adopted event stands for. */
export interface ChangeOrigin {
  readonly first: Moment;
  readonly last: Moment;
  /** For each epoch, the last sequence that is included. */
  readonly contains: ReadonlyMap<number, number>;
}

/** Appends the origin of the batch's last event. If the event also has a change note, write that first. */
export function writeChangeOrigin(
  batch: EventBatch,
  storeId: number,
  partition: number,
  sequence: number,
  { first, last, contains }: ChangeOrigin,
): void {
  batch.begin(EVENT_KINDS.changeNoted, 0, storeId, partition, sequence);
  const { writer } = batch;
  writer.u8(ORIGIN);
  for (const { wallMs, logical, epoch, sequence: at } of [first, last]) {
    writer.u53(wallMs);
    writer.u16(logical);
    writer.u32(epoch);
    writer.u53(at);
  }
  const newest = [...contains].sort(([a], [b]) => b - a).slice(0, MAX_EPOCHS);
  writer.u8(newest.length);
  for (const [epoch, last] of newest) {
    writer.u32(epoch);
    writer.u53(last);
  }
  batch.end();
  // A note changes no entry.
  batch.count--;
}

/** Parses a changeNoted record. Returns undefined if it is not an origin. Throws DecodeError. */
export function readChangeOrigin({ buffer, bodyOffset, bodyLength }: EventRecord): ChangeOrigin | undefined {
  const reader = new ByteReader(buffer, bodyOffset, bodyLength);
  if (bodyLength === 0 || reader.u8() !== ORIGIN) return undefined;
  const [first, last] = [readMoment(reader), readMoment(reader)];
  const contains = new Map<number, number>();
  const count = reader.u8();
  if (count > MAX_EPOCHS) throw new DecodeError('an origin names too many epochs');
  for (let i = 0; i < count; i++) contains.set(reader.u32(), reader.u53());
  return { first, last, contains };
}

function readMoment(reader: ByteReader): Moment {
  return { wallMs: reader.u53(), logical: reader.u16(), epoch: reader.u32(), sequence: reader.u53() };
}
