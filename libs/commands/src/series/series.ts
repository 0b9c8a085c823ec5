/**
 * A time series as the elements of an ordered map:
 *
 * | key                                | value                                                                 |
 * | ---------------------------------- | --------------------------------------------------------------------- |
 * | 0                                  | The head: the count, the newest sample, and how the last chunk ends   |
 * | 1                                  | The settings; see definition.ts                                       |
 * | 2                                  | The labels                                                            |
 * | 3, first timestamp u56, big-endian | A chunk; see chunk-codec.ts                                           |
 *
 * The newest sample is in no chunk, so that a counter can change it in place. An append moves it to the end of the last
 * chunk by setting bits, and so logs only those and the head.
 */
import { ByteWriter, copyBytes } from '#libs/foundation/kernel';
import { valueOfElement } from '../backup/key-commands.js';
import type { Element, Mutation, OrderedElements } from '../context/collections.js';
import { ChunkEncoder, decodeChunk, MAX_SAMPLE_BYTES, Samples } from './chunk-codec.js';
import { decodeLabels, encodeLabels, type Labels, Settings } from './definition.js';

const HEAD_KEY = Uint8Array.of(0);
const SETTINGS_KEY = Uint8Array.of(1);
const LABELS_KEY = Uint8Array.of(2);
const LABELS_RANK = 2;
/** The rank of the first chunk, and the first byte of each chunk's key. */
export const FIRST_CHUNK = 3;
const HEAD_BYTES = 59;
/** The engine stores values of up to 512 bytes most compactly. A chunk of this length takes no further sample. */
const FULL_BYTES = 512 - MAX_SAMPLE_BYTES;
/** An overfull chunk in the middle is split here, so that both parts can take more samples. */
const SPLIT_BYTES = 300;

const head = new DataView(new ArrayBuffer(HEAD_BYTES));
const headBytes = new Uint8Array(head.buffer);
const chunkKey = new Uint8Array(8);
const chunkKeyView = new DataView(chunkKey.buffer);
const encoded = new ByteWriter();
const positions = new Uint16Array(8 * MAX_SAMPLE_BYTES);
const middleEncoder = new ChunkEncoder();
const decoded = new Samples();
const kept = new Samples();

/** An open series is valid as long as its collection. A method that takes a mutation leaves only the head and the settings valid. */
class Series {
  readonly settings = new Settings();
  /** Includes the samples that are beyond the retention, but still stored. */
  count = 0;
  lastTime = 0;
  lastValue = 0;
  private elements!: OrderedElements;
  /** The first timestamp and the length of the last chunk. The length is 0 if there is none. */
  private tailTime = 0;
  private tailBytes = 0;
  private readonly tail = new ChunkEncoder();

  /** The collection must not be empty. */
  open(elements: OrderedElements): this {
    const { tail } = this;
    const first = elements.at(0)!;
    copyBytes(first.valueBuffer, first.valueOffset, headBytes, 0, HEAD_BYTES);
    this.elements = elements;
    this.count = head.getFloat64(0, true);
    this.lastTime = head.getFloat64(8, true);
    this.lastValue = head.getFloat64(16, true);
    this.tailTime = head.getFloat64(24, true);
    tail.time = head.getFloat64(32, true);
    tail.interval = head.getFloat64(40, true);
    tail.digits = head.getFloat64(48, true);
    tail.decimals = head.getUint8(56);
    this.tailBytes = head.getUint16(57, true);
    const { valueBuffer, valueOffset, valueLength } = elements.next()!;
    this.settings.read(valueBuffer, valueOffset, valueLength);
    return this;
  }

  /** Starts a series without samples. Only {@link append} and {@link extend} may follow in the same mutation. */
  create(mutation: Mutation, settings: Partial<Settings>, labels: Labels = new Map()): void {
    Object.assign(this.settings, new Settings(), settings);
    this.count = this.lastTime = this.lastValue = this.tailTime = this.tailBytes = 0;
    this.tail.begin(0);
    this.putHead(mutation);
    this.putSettings(mutation);
    putLabels(mutation, labels);
  }

  /** The earliest time within the retention. */
  get retainedTime(): number {
    const { retentionMs, expiredUntil } = this.settings;
    return Math.max(expiredUntil, retentionMs === 0 ? 0 : this.lastTime - retentionMs);
  }

  /** The rank after the last chunk. It stands for the newest sample. */
  get endRank(): number {
    return this.elements.count;
  }

  /** Returns the rank of the last chunk that starts at or before a time, or else that of the first one. */
  rankAt(time: number): number {
    if (time >= this.lastTime) return this.endRank;
    return Math.max(FIRST_CHUNK, this.elements.countBelowKey(keyAt(Math.max(0, time + 1)), 0, chunkKey.length) - 1);
  }

  /** Appends the samples at a rank, and returns the bytes that they take. */
  decode(rank: number, out: Samples): number {
    if (rank === this.endRank) {
      if (this.count > 0) out.add(this.lastTime, this.lastValue);
      return 0;
    }
    const chunk = this.elements.at(rank)!;
    decodeChunk(chunk.valueBuffer, chunk.valueOffset, chunk.valueLength, firstTimeOf(chunk), out);
    return chunk.valueLength;
  }

  /** Counts the stored samples before a time. */
  countBelow(time: number): number {
    let count = 0;
    for (let rank = FIRST_CHUNK, last = this.rankAt(time); rank <= last; rank++) {
      decoded.count = 0;
      this.decode(rank, decoded);
      count += decoded.countBelow(time);
    }
    return count;
  }

  /** Adds a sample after the newest one, or replaces that. */
  append(mutation: Mutation, time: number, value: number): void {
    if (this.count > 0 && time > this.lastTime) this.storeNewest(mutation);
    if (this.count === 0 || time > this.lastTime) this.count++;
    this.lastTime = time;
    this.lastValue = value;
    this.putHead(mutation);
  }

  /** Adds at least one sample after the newest one, in chunks of their own. */
  extend(mutation: Mutation, samples: Samples): void {
    if (this.count > 0) this.storeNewest(mutation);
    this.count += samples.count;
    this.putEnd(mutation, samples);
    this.putHead(mutation);
  }

  /** Removes the samples of a period that starts at or before the newest one. With a value, it then adds a sample at `from`. */
  replace(mutation: Mutation, from: number, to: number, value?: number): void {
    // The first chunk has an earlier sample if any has, which may become the newest one.
    const first = this.rankAt(from - 1);
    const isAtEnd = this.rankAt(to) >= this.endRank - 1;
    const last = isAtEnd ? this.endRank : this.rankAt(to);
    let pending = value;
    kept.count = 0;
    for (let rank = first; rank <= last; rank++) {
      decoded.count = 0;
      this.decode(rank, decoded);
      this.count -= decoded.count;
      for (let i = 0; i < decoded.count; i++) {
        const time = decoded.times[i];
        if (pending !== undefined && time >= from) pending = void kept.add(from, pending);
        if (time < from || time > to) kept.add(time, decoded.values[i]);
      }
    }
    if (pending !== undefined) kept.add(from, pending);
    this.count += kept.count;
    mutation.removeRange(first, last + 1 - first);
    if (isAtEnd) this.putEnd(mutation, kept);
    else {
      const fits = encodeChunk(middleEncoder, kept, 0, kept.count, FULL_BYTES) === kept.count;
      putChunks(mutation, middleEncoder, kept, kept.count, fits ? FULL_BYTES : SPLIT_BYTES);
    }
    this.putHead(mutation);
  }

  /** Removes the chunks before the one that has the last sample before a time. {@link append} must follow. */
  trim(mutation: Mutation, time: number): void {
    const second = this.elements.at(FIRST_CHUNK + 1);
    if (second === undefined || firstTimeOf(second) >= time) return;
    const end = Math.min(this.rankAt(time - 1), this.endRank - 1);
    this.count -= this.countBelow(firstTimeOf(this.elements.at(end)!));
    mutation.removeRange(FIRST_CHUNK, end - FIRST_CHUNK);
  }

  putSettings(mutation: Mutation): void {
    put(mutation, SETTINGS_KEY, this.settings.toBytes());
  }

  private storeNewest(mutation: Mutation): void {
    const { tail, lastTime } = this;
    if (this.tailBytes === 0 || this.tailBytes >= FULL_BYTES) {
      tail.begin((this.tailTime = lastTime));
      this.tailBytes = 0;
    }
    encoded.reset();
    tail.write(encoded, lastTime, this.lastValue);
    let count = 0;
    for (let i = 0; i < encoded.length; i++, this.tailBytes++) {
      for (let bits = encoded.buffer[i]; bits !== 0; bits &= bits - 1)
        positions[count++] = 8 * this.tailBytes + 31 - Math.clz32(bits & -bits);
    }
    mutation.setBits(keyAt(this.tailTime), chunkKey.length, this.tailBytes, positions, count);
  }

  /** Stores samples as the last ones of the series. */
  private putEnd(mutation: Mutation, samples: Samples): void {
    const last = samples.count - 1;
    this.lastTime = last < 0 ? 0 : samples.times[last];
    this.lastValue = last < 0 ? 0 : samples.values[last];
    this.tailTime = putChunks(mutation, this.tail, samples, last, FULL_BYTES);
    this.tailBytes = last > 0 ? encoded.length : 0;
  }

  private putHead(mutation: Mutation): void {
    const { tail } = this;
    head.setFloat64(0, this.count, true);
    head.setFloat64(8, this.lastTime, true);
    head.setFloat64(16, this.lastValue, true);
    head.setFloat64(24, this.tailTime, true);
    head.setFloat64(32, tail.time, true);
    head.setFloat64(40, tail.interval, true);
    head.setFloat64(48, tail.digits, true);
    head.setUint8(56, tail.decimals);
    head.setUint16(57, this.tailBytes, true);
    put(mutation, HEAD_KEY, headBytes);
  }
}

/** The commands share this one. */
export const series = new Series();

/** The result is valid as long as the collection. */
export function labelBytesOf(elements: OrderedElements): Uint8Array {
  return valueOfElement(elements.at(LABELS_RANK)!);
}

export function labelsOf(elements: OrderedElements): Labels {
  return decodeLabels(labelBytesOf(elements));
}

export function putLabels(mutation: Mutation, labels: Labels): void {
  put(mutation, LABELS_KEY, encodeLabels(labels));
}

/** A packed value would be logged whole. */
function put(mutation: Mutation, key: Uint8Array, value: Uint8Array): void {
  mutation.put(key, 0, key.length, value, 0, value.length);
  mutation.keepLarge();
}

/** Stores the first `count` samples. Returns the first timestamp of the last chunk, whose bytes stay in `encoded`. */
function putChunks(mutation: Mutation, encoder: ChunkEncoder, samples: Samples, count: number, bytes: number): number {
  let firstTime = 0;
  for (let start = 0; start < count;) {
    firstTime = samples.times[start];
    start = encodeChunk(encoder, samples, start, count, bytes);
    put(mutation, keyAt(firstTime), encoded.written());
  }
  return firstTime;
}

/** Fills `encoded` until it has `bytes`, and returns the index of the first sample that is left. */
function encodeChunk(encoder: ChunkEncoder, samples: Samples, start: number, end: number, bytes: number): number {
  let index = start;
  encoded.reset();
  encoder.begin(samples.times[start]);
  for (; index < end && encoded.length < bytes; index++)
    encoder.write(encoded, samples.times[index], samples.values[index]);
  return index;
}

/** The next call overwrites the result. */
function keyAt(time: number): Uint8Array {
  chunkKeyView.setUint32(0, (FIRST_CHUNK << 24) | Math.floor(time / 2 ** 32));
  chunkKeyView.setUint32(4, time >>> 0);
  return chunkKey;
}

function firstTimeOf({ keyBuffer, keyOffset }: Element): number {
  let time = 0;
  for (let i = 1; i < chunkKey.length; i++) time = time * 256 + keyBuffer[keyOffset + i];
  return time;
}
