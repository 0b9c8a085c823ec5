/** Decides whether a value is worth compressing, and encodes the compressed body (record.ts). */
import { ByteWriter } from '#libs/foundation/kernel';
import { isRoot } from '../collections/owned-trees.js';
import { EntryView } from '../records/entry-view.js';
import {
  beginEntryBody,
  COMPRESSED_TYPE,
  type EntryHeader,
  parseEntryBody,
  TRAILER_BYTES,
  type ValueType,
} from '../records/record.js';
import type { Dictionaries, Dictionary } from './dictionaries.js';
import { DictionaryZones } from './dictionary-zones.js';
import { plainStartBytes, type PlainValues } from './plain-values.js';

const MIN_VALUE_BYTES = 64;
const MAX_VALUE_BYTES = 64 * 1024;
const MAX_KEY_BYTES = 16 * 1024;
/** A value stays plain unless its frame is shorter than this share of it, less the bytes that the format adds. */
const SHRUNK_SHARE = 7 / 8;
const FORMAT_BYTES = 8;
/** After this many values of a class in a row have not shrunk, only one in RETRY_EVERY is tried. */
const MAX_FAILURES = 64;
const RETRY_EVERY = 16;
/** A value is noise if this many bytes from its middle are at least this share as varied as random bytes. */
const PROBE_BYTES = 256;
const NOISE_SHARE = 0.85;
/** The estimated time of a call of the codec. Work is counted instead of timed, so that the engine stays deterministic. */
const CALL_MICROS = 40;
const BYTES_PER_MICRO = 80;

export class ValueCompressor {
  /** The result of the last successful {@link compress}. Its body starts at offset 0. */
  readonly result = new EntryView();
  readonly zones: DictionaryZones;
  /** The estimated time of all work so far. */
  workMicros = 0;
  /** For tests: compresses every value that the format allows, even if it grows. */
  isForced = false;
  private readonly body = new ByteWriter();
  private readonly seen = new Uint8Array(256);

  constructor(
    private readonly dictionaries: Dictionaries,
    private readonly plain: PlainValues,
  ) {
    this.zones = new DictionaryZones(dictionaries, plain, (value, dictionary) => this.callCodec(value, dictionary));
  }

  /**
   * Returns the dictionary of {@link result}, which the caller must release, or undefined if the value is to stay plain.
   * `isNeeded` is set for a value that the store has accepted before, and could not hold plain.
   */
  compress(buffer: Uint8Array, header: EntryHeader, isNeeded: boolean): Dictionary | undefined {
    const { isForced } = this;
    const { keyLength, valueOffset, valueLength } = header;
    if (valueLength < (isForced ? 1 : MIN_VALUE_BYTES) || valueLength > MAX_VALUE_BYTES) return undefined;
    if (keyLength > MAX_KEY_BYTES || isRoot(buffer, header)) return undefined;
    if (!isForced && this.isNoise(buffer, valueOffset, valueLength)) return undefined;
    const classes = this.zones.classesOf(buffer, header, isNeeded);
    if (classes === undefined) return undefined;
    const owner = classes.of(buffer, header);
    if (!isForced && owner.failures >= MAX_FAILURES && ++owner.failures % RETRY_EVERY !== 0) return undefined;
    const start = plainStartBytes(buffer, header);
    const value = buffer.subarray(valueOffset + start, valueOffset + valueLength);
    const { dictionary } = owner;
    const frame = this.callCodec(value, dictionary.bytes);
    const isKept = isForced || frame.length + FORMAT_BYTES <= value.length * SHRUNK_SHARE;
    if (isKept) {
      owner.failures = 0;
      this.dictionaries.retain(dictionary);
      this.encode(buffer, header, start, frame, dictionary);
    } else if (owner.failures < MAX_FAILURES) owner.failures++;
    classes.learn(owner, value, frame.length);
    return isKept ? dictionary : undefined;
  }

  private encode(
    buffer: Uint8Array,
    header: EntryHeader,
    start: number,
    frame: Uint8Array,
    { number }: Dictionary,
  ): void {
    const { body, result } = this;
    const { database, expiresAtMs, keyOffset, keyLength, valueOffset, valueLength } = header;
    const type = (header.type + COMPRESSED_TYPE) as ValueType;
    body.reset();
    beginEntryBody(
      body,
      database,
      type,
      expiresAtMs,
      buffer,
      keyOffset,
      keyLength,
      start + frame.length + TRAILER_BYTES,
    );
    body.bytes(buffer, valueOffset, start);
    body.bytes(frame);
    body.u8(number);
    body.u16(valueLength - 1);
    result.buffer = body.buffer;
    parseEntryBody(body.buffer, 0, body.length, result, true);
  }

  private callCodec(value: Uint8Array, dictionary: Uint8Array): Uint8Array {
    this.workMicros += CALL_MICROS + value.length / BYTES_PER_MICRO;
    return this.plain.codec.compress(value, dictionary);
  }

  /** Recognizes encrypted or already compressed data at a hundredth of the cost of the codec. */
  private isNoise(buffer: Uint8Array, offset: number, length: number): boolean {
    const probeBytes = Math.min(length, PROBE_BYTES);
    const from = offset + ((length - probeBytes) >>> 1);
    const seen = this.seen.fill(0);
    let distinct = 0;
    for (let at = from; at < from + probeBytes; at++) {
      distinct += 1 - seen[buffer[at]];
      seen[buffer[at]] = 1;
    }
    return distinct >= NOISE_SHARE * seen.length * (1 - Math.exp(-probeBytes / seen.length));
  }
}
