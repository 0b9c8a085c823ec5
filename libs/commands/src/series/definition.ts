/**
 * What a series has besides its samples, and how that is stored. Numbers are little-endian, and a text has a length u32.
 * Keys and labels are texts with one character for each byte.
 *
 *     settings   retention f64 | IGNORE's time f64 and value f64 | chunk size f64 | expired until f64 | policy u8 |
 *                uncompressed u8 | links
 *     links      nothing, or 0 and the source's key, or 1 and rules
 *     rule       destination | aggregator u8 | bucket f64 | alignment f64 | the last skipped timestamp f64
 *     labels     name and value of each
 */
import { BOUNDS, ByteReader, ByteWriter, latin1Bytes, unlessMalformed } from '#libs/foundation/kernel';
import { textOf } from '#libs/protocol/rdb';
import { readString, writeString } from '#libs/protocol/wire';
import { AGGREGATORS, type Aggregator, type BucketGrid } from './aggregators.js';
import { readFloat, writeFloat } from './chunk-codec.js';

/** Series store the indexes, so only append to this list. */
export const POLICIES = ['block', 'first', 'last', 'min', 'max', 'sum'] as const;
export type Policy = (typeof POLICIES)[number];

export const MAX_LABELS_BYTES = 64 * 1024;
export const MAX_RULES = 256;
const MIN_CHUNK_SIZE = 48;
const MAX_CHUNK_SIZE = 1_048_576;
const FIXED_BYTES = 42;

export interface Rule extends BucketGrid {
  readonly destination: string;
  readonly aggregator: Aggregator;
  /** The newest timestamp when the rule was created, or -1. Its bucket leaves out the samples up to it, until a change other than an append. */
  readonly skippedTime: number;
}

export type Labels = ReadonlyMap<string, string>;

const NO_RULES: readonly Rule[] = [];

export class Settings {
  retentionMs = 0;
  /** The samples before this time have expired, whatever the retention is now. */
  expiredUntil = 0;
  ignoredMs = 0;
  ignoredChange = 0;
  policy: Policy = 'block';
  /** These two are only reported, because all chunks are small and compressed. */
  chunkSize = 4096;
  isUncompressed = false;
  /** A link holds only while the series at its other end names this one too. */
  source: string | undefined = undefined;
  rules = NO_RULES;

  /** Throws DecodeError. */
  read(buffer: Uint8Array, offset: number, length: number): this {
    this.retentionMs = readFloat(buffer, offset);
    this.ignoredMs = readFloat(buffer, offset + 8);
    this.ignoredChange = readFloat(buffer, offset + 16);
    this.chunkSize = readFloat(buffer, offset + 24);
    this.expiredUntil = readFloat(buffer, offset + 32);
    this.policy = POLICIES[buffer[offset + 40]];
    this.isUncompressed = buffer[offset + 41] === 1;
    this.source = undefined;
    this.rules = NO_RULES;
    if (length !== FIXED_BYTES) this.readLinks(buffer.subarray(offset, offset + length));
    return this;
  }

  toBytes(): Uint8Array {
    const out = new ByteWriter();
    for (const number of [this.retentionMs, this.ignoredMs, this.ignoredChange, this.chunkSize, this.expiredUntil])
      writeFloat(out, number);
    out.u8(POLICIES.indexOf(this.policy));
    out.u8(Number(this.isUncompressed));
    if (this.source !== undefined) {
      out.u8(0);
      writeString(out, latin1Bytes(this.source));
    } else if (this.rules.length > 0) out.u8(1);
    for (const { destination, aggregator, bucketMs, alignment, skippedTime } of this.rules) {
      writeString(out, latin1Bytes(destination));
      out.u8(AGGREGATORS.indexOf(aggregator));
      for (const number of [bucketMs, alignment, skippedTime]) writeFloat(out, number);
    }
    return out.written();
  }

  /** The keys at the other ends of the links. */
  get partners(): string[] {
    return this.source === undefined ? this.rules.map(({ destination }) => destination) : [this.source];
  }

  /** Gives each link the key that the function returns, or removes it. */
  mapLinks(map: (key: string) => string | undefined): void {
    if (this.source !== undefined) this.source = map(this.source);
    this.rules = this.rules.flatMap((rule) => {
      const destination = map(rule.destination);
      return destination === undefined ? [] : { ...rule, destination };
    });
  }

  private readLinks(bytes: Uint8Array): void {
    const input = new ByteReader(bytes);
    input.skip(FIXED_BYTES);
    if (input.u8() === 0) return void (this.source = textOf(readString(input)));
    const rules: Rule[] = [];
    while (input.remaining > 0) {
      rules.push({
        destination: textOf(readString(input)),
        aggregator: AGGREGATORS[input.u8()],
        bucketMs: readFloat(bytes, input.skip(8)),
        alignment: readFloat(bytes, input.skip(8)),
        skippedTime: readFloat(bytes, input.skip(8)),
      });
    }
    this.rules = rules;
  }
}

/** Returns undefined unless the bytes are settings that the commands could have stored. */
export function checkedSettings(bytes: Uint8Array): Settings | undefined {
  const settings = unlessMalformed(() => new Settings().read(bytes, 0, bytes.length));
  if (settings === undefined) return undefined;
  const { retentionMs, ignoredMs, ignoredChange, chunkSize, policy, rules, partners } = settings;
  const times = rules.flatMap(({ bucketMs, alignment, skippedTime }) => [bucketMs - 1, alignment, skippedTime + 1]);
  const isValid =
    [retentionMs, ignoredMs, settings.expiredUntil, ...times].every(
      (time) => Number.isSafeInteger(time) && time >= 0,
    ) &&
    ignoredChange >= 0 &&
    isChunkSize(chunkSize) &&
    policy !== undefined &&
    rules.length <= MAX_RULES &&
    rules.every(({ aggregator }) => aggregator !== undefined) &&
    partners.every(({ length }) => length <= BOUNDS.maxKeyBytes);
  return isValid ? settings : undefined;
}

export function isChunkSize(size: number): boolean {
  return size % 8 === 0 && size >= MIN_CHUNK_SIZE && size <= MAX_CHUNK_SIZE;
}

export function encodeLabels(labels: Labels): Uint8Array {
  const out = new ByteWriter();
  for (const label of labels) for (const text of label) writeString(out, latin1Bytes(text));
  return out.written();
}

/** Throws DecodeError. */
export function decodeLabels(bytes: Uint8Array): Labels {
  const labels = new Map<string, string>();
  for (const input = new ByteReader(bytes); input.remaining > 0;)
    labels.set(textOf(readString(input)), textOf(readString(input)));
  return labels;
}
