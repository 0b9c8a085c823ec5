/**
 * Ids of changes, which grow over all partitions and nodes: `<ms>-<sequence>`, as Redis writes those of streams. The milliseconds
 * are a hybrid logical clock's. The sequence holds that clock's logical part (16 bits), the place among the records that the
 * change's group had at that time (22 bits) and the partition (14 bits): below 2^52, so clients may keep it as a number.
 */

import type { ByteReader, ByteWriter } from '#libs/foundation/kernel';

export interface ChangeId {
  readonly ms: number;
  readonly sequence: number;
}

const PARTITION_SPAN = 2 ** 14;
const PLACE_SPAN = 2 ** 22;
const LOGICAL_SPAN = PLACE_SPAN * PARTITION_SPAN;

/** The highest sequence that an id of ours has. */
export const LAST_SEQUENCE = 2 ** 52 - 1;
export const FIRST_ID: ChangeId = { ms: 0, sequence: 0 };
export const LAST_ID: ChangeId = { ms: Number.MAX_SAFE_INTEGER, sequence: Number.MAX_SAFE_INTEGER };

/** No turn has more records of one partition than fit; beyond, the last place counts for all. */
export function placeInTime(place: number, partition: number): number {
  return Math.min(place, PLACE_SPAN - 1) * PARTITION_SPAN + partition;
}

export function sequenceOf(logical: number, place: number): number {
  return logical * LOGICAL_SPAN + place;
}

/** The last id that is earlier than all of this time. */
export function idBefore(wallMs: number, logical: number): ChangeId {
  if (logical > 0) return { ms: wallMs, sequence: logical * LOGICAL_SPAN - 1 };
  return { ms: wallMs - 1, sequence: LAST_SEQUENCE };
}

/** The last id that this time may have. */
export function idAtEnd(wallMs: number, logical: number): ChangeId {
  return { ms: wallMs, sequence: (logical + 1) * LOGICAL_SPAN - 1 };
}

export function compareIds(a: ChangeId, b: ChangeId): number {
  return a.ms === b.ms ? a.sequence - b.sequence : a.ms - b.ms;
}

export function earlierId(a: ChangeId, b: ChangeId): ChangeId {
  return compareIds(a, b) <= 0 ? a : b;
}

export function laterId(a: ChangeId, b: ChangeId): ChangeId {
  return compareIds(a, b) >= 0 ? a : b;
}

/** The one before it; the first has none. */
export function idPreceding({ ms, sequence }: ChangeId): ChangeId {
  if (sequence > 0) return { ms, sequence: sequence - 1 };
  return ms === 0 ? FIRST_ID : { ms: ms - 1, sequence: Number.MAX_SAFE_INTEGER };
}

export function idText({ ms, sequence }: ChangeId): string {
  return `${ms}-${sequence}`;
}

const ID = /^([0-9]{1,20})(?:-([0-9]{1,20}))?$/;

/** Where the sequence is left out, `missing` is taken for it. Numbers above what ids have count as the highest that there is. */
export function parseId(text: string, missing = 0): ChangeId | undefined {
  const found = ID.exec(text);
  if (found === null) return undefined;
  const [, ms, sequence] = found;
  return { ms: bounded(ms), sequence: sequence === undefined ? missing : bounded(sequence) };
}

function bounded(digits: string): number {
  return Math.min(Number(digits), Number.MAX_SAFE_INTEGER);
}

/** The last id that a change may have that is made before `nowMs`, or in the last batch, which has this time. */
export function latestId(wallMs: number, logical: number, nowMs: number): ChangeId {
  return laterId(idAtEnd(wallMs, logical), { ms: nowMs - 1, sequence: LAST_SEQUENCE });
}

export function writeId(writer: ByteWriter, { ms, sequence }: ChangeId): void {
  writer.u53(ms);
  writer.u53(sequence);
}

/** Throws DecodeError. */
export function readId(reader: ByteReader): ChangeId {
  return { ms: reader.u53(), sequence: reader.u53() };
}
