/**
 * A ChangeNoted that says of the event before it that it repeats what happened elsewhere and at another time: the primary has taken
 * it over from a node that had led the partition. So whoever compares times later goes by those of the change itself, and nothing is
 * taken over twice.
 *
 * Body: flags u8; time and position of the first and of the last change that it stands for (ms 64 bits, logical u16, epoch u32,
 * sequence 64 bits); a count u8 and so many epochs u32, each with the sequence (64 bits) up to which it contains the key's changes.
 */
import { ByteReader, DecodeError } from '#libs/foundation/kernel';
import { EVENT_KINDS, type EventBatch, type EventReader } from './event-record.js';

/** Beside the flags of change-note.ts, whose readers find nothing for them here. */
const ORIGIN = 8;
const MAX_EPOCHS = 16;

/** When something happened, in an order that all nodes agree on: hybrid logical time, then the position of the event. */
export interface Moment {
  readonly wallMs: number;
  readonly logical: number;
  readonly epoch: number;
  readonly sequence: number;
}

export interface ChangeOrigin {
  readonly first: Moment;
  readonly last: Moment;
  /** By epoch. */
  readonly contains: ReadonlyMap<number, number>;
}

/** To be called behind the event, and behind what {@link writeChangeNote} has to say of it. */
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
  // It has changed no entry.
  batch.count--;
}

/** Undefined where the reader's ChangeNoted says something else. Throws DecodeError. */
export function readChangeOrigin({ buffer, bodyOffset, bodyLength }: EventReader): ChangeOrigin | undefined {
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
