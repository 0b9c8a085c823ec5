/**
 * Compresses samples. A chunk has one tag byte for each sample, which is all that a regular sample of a slowly changing
 * gauge needs. Values are usually short decimals, so the codec keeps their digits as an integer, and stores its change.
 *
 * | tag       | followed by                                   | value                               |
 * | --------- | --------------------------------------------- | ----------------------------------- |
 * | 0 to 223  |                                               | The digits change by the signed tag |
 * | 224       | a signed varint                               | The digits change by it             |
 * | 226       | the number of decimals u8, a signed varint    | These digits                        |
 * | 228       | a little-endian f64                           | This value                          |
 *
 * A sample follows the previous one after the same interval. If it does not, its tag is 225, 227 or 229, and the new interval
 * comes first, as a varint. Signed numbers are in zigzag form. The first timestamp is stored outside the chunk.
 */
import { type ByteWriter, viewFor } from '#libs/foundation/kernel';

const CHANGE = 224;
const DIGITS = 226;
const RAW = 228;
const POWERS = Float64Array.from({ length: 10 }, (_, decimals) => 10 ** decimals);
/** In place of a number of decimals, for a value that has no short decimal form. */
const NO_DECIMALS = POWERS.length;
/** The difference of two such numbers is exact in zigzag form. */
const MAX_DIGITS = 2 ** 50;
export const MAX_SAMPLE_BYTES = 18;
const NEGATED_CHANGES = Float64Array.from({ length: CHANGE }, (_, tag) => negatedZigzag(tag));

const FLOAT = new DataView(new ArrayBuffer(8));

/** Samples in ascending order of time. */
export class Samples {
  times = new Float64Array(16);
  values = new Float64Array(16);
  count = 0;

  reserve(extra: number): void {
    const needed = this.count + extra;
    if (needed <= this.times.length) return;
    const { times, values } = this;
    (this.times = new Float64Array(2 * needed)).set(times);
    (this.values = new Float64Array(2 * needed)).set(values);
  }

  add(time: number, value: number): void {
    this.reserve(1);
    this.times[this.count] = time;
    this.values[this.count++] = value;
  }

  /** The number of samples before a time. */
  countBelow(time: number): number {
    if (this.count > 0 && this.times[this.count - 1] < time) return this.count;
    let low = 0;
    for (let high = this.count; low < high;) {
      const middle = (low + high) >>> 1;
      if (this.times[middle] < time) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}

/** The fields are what the next sample is encoded against, so a chunk can be continued without decoding it. */
export class ChunkEncoder {
  time = 0;
  interval = 0;
  decimals = 0;
  /** The digits of the last value, or the value itself if it has no short decimal form. */
  digits = 0;

  begin(firstTime: number): void {
    this.time = firstTime;
    this.interval = this.decimals = this.digits = 0;
  }

  write(out: ByteWriter, time: number, value: number): void {
    const interval = time - this.time;
    this.time = time;
    const change = this.changeTo(value);
    if (!Number.isNaN(change)) {
      if (change !== 0) this.digits += change;
      if (zigzag(change) < CHANGE && interval === this.interval) return out.u8(zigzag(change));
      this.writeTag(out, CHANGE, interval);
      return writeVarint(out, zigzag(change));
    }
    for (this.decimals = 0; this.decimals < NO_DECIMALS; this.decimals++) {
      this.digits = digitsOf(value, this.decimals);
      if (Number.isNaN(this.digits)) continue;
      this.writeTag(out, DIGITS, interval);
      out.u8(this.decimals);
      return writeVarint(out, zigzag(this.digits));
    }
    this.digits = value;
    this.writeTag(out, RAW, interval);
    writeFloat(out, value);
  }

  /** Returns NaN if the value needs another form than the last one. */
  private changeTo(value: number): number {
    if (this.decimals !== NO_DECIMALS) return digitsOf(value, this.decimals) - this.digits;
    return Object.is(value, this.digits) ? 0 : Number.NaN;
  }

  private writeTag(out: ByteWriter, tag: number, interval: number): void {
    if (interval === this.interval) return out.u8(tag);
    out.u8(tag + 1);
    writeVarint(out, (this.interval = interval));
  }
}

/** Where the decoder continues after a tag. */
let position = 0;

/**
 * Appends the samples of a chunk. Damaged bytes give wrong samples, but never more than one for each byte. Each unary plus
 * tells V8 that a variable holds only numbers. Otherwise it would allocate one for each sample.
 */
export function decodeChunk(buffer: Uint8Array, offset: number, length: number, firstTime: number, out: Samples): void {
  out.reserve(length);
  const { times, values } = out;
  const view = viewFor(buffer);
  let { count } = out;
  let time = +firstTime;
  let interval = 0;
  // The last value is their quotient. One without a short decimal form has the power 1.
  let digits = 0;
  let power = 1;
  for (let at = offset, end = offset + length; at < end;) {
    const tag = buffer[at++];
    if (tag < CHANGE) digits -= NEGATED_CHANGES[tag];
    else {
      position = at;
      if ((tag & 1) === 1) interval = +readVarint(buffer, end);
      if (tag >= DIGITS) power = tag >= RAW ? 1 : +POWERS[buffer[position++]];
      if (tag >= RAW) digits = +readFloat(buffer, position);
      else digits = (tag >= DIGITS ? 0 : digits) - negatedZigzag(readVarint(buffer, end));
      at = position + (tag >= RAW ? 8 : 0);
    }
    times[count] = time += interval;
    values[count++] = digits / power;
    // Most samples are small changes. Four at a time, in a loop without calls, they take half as long.
    for (; at + 4 <= end; at += 4, count += 4) {
      const tags = view.getInt32(at, true);
      if ((tags & 0x80808080) !== 0) break;
      times[count] = time += interval;
      values[count] = (digits -= NEGATED_CHANGES[tags & 0x7f]) / power;
      times[count + 1] = time += interval;
      values[count + 1] = (digits -= NEGATED_CHANGES[(tags >> 8) & 0x7f]) / power;
      times[count + 2] = time += interval;
      values[count + 2] = (digits -= NEGATED_CHANGES[(tags >> 16) & 0x7f]) / power;
      times[count + 3] = time += interval;
      values[count + 3] = (digits -= NEGATED_CHANGES[tags >> 24]) / power;
    }
  }
  out.count = count;
}

function readVarint(buffer: Uint8Array, end: number): number {
  let number = 0;
  for (let unit = 1; position < end; unit *= 0x80) {
    number += (buffer[position] & 0x7f) * unit;
    if (buffer[position++] < 0x80) break;
  }
  return number;
}

export function writeFloat(out: ByteWriter, value: number): void {
  out.reserve(8);
  out.view.setFloat64(out.length, value, true);
  out.length += 8;
}

export function readFloat(buffer: Uint8Array, offset: number): number {
  for (let i = 0; i < 8; i++) FLOAT.setUint8(i, buffer[offset + i]);
  return FLOAT.getFloat64(0, true);
}

/** Returns NaN unless the digits give exactly the value. Adding 0 turns -0, which they cannot give, into 0. */
function digitsOf(value: number, decimals: number): number {
  const digits = Math.round(value * POWERS[decimals]) + 0;
  return Math.abs(digits) < MAX_DIGITS && Object.is(digits / POWERS[decimals], value) ? digits : Number.NaN;
}

function zigzag(number: number): number {
  return number < 0 ? -2 * number - 1 : 2 * number;
}

/** The decoder subtracts negated changes, because adding a change of 0 would turn -0 into 0. */
function negatedZigzag(number: number): number {
  return Math.ceil(number / 2) * (2 * (number & 1) - 1) + 0;
}

function writeVarint(out: ByteWriter, number: number): void {
  let rest = number;
  for (; rest >= 0x80; rest = Math.floor(rest / 0x80)) out.u8((rest % 0x80) | 0x80);
  out.u8(rest);
}
