/**
 * A change id links the records of one transaction or script. It is a name of 8 bytes and a divisor u32: the number of the
 * change's records in this partition, times the number of its partitions. The reciprocals of all its records' divisors add up
 * to 1, so a reader knows whether it has seen the whole change without reading any other key.
 *
 * Records are written with a blank id, which is filled in when the transaction commits or is prepared. If several transactions
 * share a commit, the first byte of a blank id is the number of the record's own.
 */
import { ByteReader, latin1Text } from '#libs/foundation/kernel';
import { EVENT_HEADER_BYTES, EventReader, isSigned } from './event-record.js';
import { CHANGE_ID_BYTES, SIGNATURE_BYTES, SIGNATURE_FLAGS, SIGNATURE_FLAGS_AT } from './signature.js';

export const BLANK_CHANGE_ID: Uint8Array = new Uint8Array(CHANGE_ID_BYTES);
const NAME_BYTES = 8;
const MAX_DIVISOR = 0xffff_ffff;
const ONE_PARTITION = [1];
const DIVISORS = new Float64Array(256);
const READER = new EventReader();

export function blankChangeId(change: number): Uint8Array {
  return change === 0 ? BLANK_CHANGE_ID : new Uint8Array(CHANGE_ID_BYTES).fill(change, 0, 1);
}

/** Returns the numbers in the records' blank ids, apart from 0. */
export function numberedChanges(records: Uint8Array): Set<number> {
  const changes = new Set<number>();
  READER.open(records);
  for (let at = nextId(); at >= 0; at = nextId()) if (records[at] > 0) changes.add(records[at]);
  return changes;
}

export function hasChangeIds(records: Uint8Array): boolean {
  READER.open(records);
  return nextId() >= 0;
}

/** For a transaction of one turn. Its name is the position of its first record. */
export function nameLocalChange(buffer: Uint8Array, offset: number, length: number): void {
  READER.open(buffer, offset, length);
  if (nextId() >= 0)
    fill(buffer, offset, length, (READER.epoch << 16) | READER.partition, READER.sequence, ONE_PARTITION);
}

/**
 * For a draft. A name is a hash of the transaction's id plus the change's number, which is also its index in `partitions`.
 * Two changes with one name both count as incomplete.
 */
export function nameDraftChange(records: Uint8Array, id: string, partitions: readonly number[]): void {
  let [high, low] = [0, 0];
  for (let i = 0; i < id.length; i++) {
    high = Math.imul(high ^ (low >>> 15) ^ id.charCodeAt(i), 0x9e37_79b1);
    low = Math.imul(low ^ (high >>> 13), 0x85eb_ca6b);
  }
  fill(records, 0, records.length, high, low, partitions);
}

export function changeNameAt(ids: Uint8Array, at: number): string {
  return latin1Text(ids, at, NAME_BYTES);
}

/** Returns 0 for a blank id. */
export function divisorAt(ids: Uint8Array, at: number): number {
  return new ByteReader(ids, at + NAME_BYTES).u32();
}

/**
 * The part of a change whose records have been seen. It is an exact fraction: one record can be as little as 2^-32 of its
 * change, and the rounding errors of millions of floating-point additions would exceed that.
 */
export class SeenShare {
  private numerator = 0n;
  /** The least common multiple of the divisors so far. A change has at most one divisor for each partition. */
  private denominator = 1n;

  get isComplete(): boolean {
    return this.numerator === this.denominator;
  }

  /** A change with a blank id is never complete. */
  addRecord(divisor: number): void {
    if (divisor === 0) return void (this.numerator += 2n * this.denominator);
    const parts = BigInt(divisor);
    const factor = parts / greatestCommonDivisor(this.denominator, parts);
    this.denominator *= factor;
    this.numerator = this.numerator * factor + this.denominator / parts;
  }
}

function greatestCommonDivisor(a: bigint, b: bigint): bigint {
  return b === 0n ? a : greatestCommonDivisor(b, a % b);
}

function fill(
  buffer: Uint8Array,
  offset: number,
  length: number,
  high: number,
  low: number,
  partitions: readonly number[],
): void {
  DIVISORS.fill(0, 0, partitions.length);
  READER.open(buffer, offset, length);
  for (let at = nextId(); at >= 0; at = nextId())
    DIVISORS[changeAt(at, partitions)] += partitions[changeAt(at, partitions)];
  READER.open(buffer, offset, length);
  for (let at = nextId(); at >= 0; at = nextId()) {
    const change = changeAt(at, partitions);
    READER.view.setUint32(at, low + change, true);
    READER.view.setUint32(at + 4, high, true);
    READER.view.setUint32(at + NAME_BYTES, Math.min(DIVISORS[change], MAX_DIVISOR), true);
  }
}

function changeAt(at: number, partitions: readonly number[]): number {
  return READER.buffer[at] < partitions.length ? READER.buffer[at] : 0;
}

/** Returns the offset of the next record's id, or -1. */
function nextId(): number {
  while (READER.advance()) {
    const at = READER.recordOffset + EVENT_HEADER_BYTES;
    if (isSigned(READER) && READER.buffer[at + SIGNATURE_FLAGS_AT] & SIGNATURE_FLAGS.changeId)
      return at + SIGNATURE_BYTES;
  }
  return -1;
}
