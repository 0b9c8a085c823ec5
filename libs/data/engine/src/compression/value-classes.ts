/**
 * Chooses the dictionary for each value of one zone, and keeps the dictionaries in line with the data.
 *
 * Values are classed by their type, the start of their key and the start of a JSON text, so that a node which receives
 * several kinds at once gives each its own dictionary. The classes take turns at a trial: it samples their values, builds
 * a candidate, and compresses the next values with both dictionaries. The better one stays.
 */
import { type EntryHeader, VALUE_TYPE } from '../records/record.js';
import { buildDictionary, MAX_SAMPLE_BYTES } from './build-dictionary.js';
import type { Dictionaries, Dictionary } from './dictionaries.js';

const CLASS_BITS = 5;
const KEY_START_BYTES = 16;
const JSON_START_BYTES = 6;
const MAX_DICTIONARY_BYTES = 32 * 1024;
/** A sample has this share of the limit, within the bounds. */
const SAMPLE_SHARE = 1 / 64;
const MIN_SAMPLE_BYTES = 4 * 1024;
/** A sample has at least this many values, and is at least this many times as long as its dictionary. */
const MIN_SAMPLED_VALUES = 32;
const SAMPLE_PER_DICTIONARY = 4;
/** In samples' worth of values of any class: the longest time of sampling, and the pause before a class's next trial. */
const SAMPLING_SPAN = 8;
const TRIAL_PAUSE = 16;
const COMPARED_VALUES = 32;
/** A candidate must shorten the compared values to this share. */
const BETTER_SHARE = 15 / 16;

export class ValueClass {
  /** The values in a row that have not shrunk. */
  failures = 0;
  trialAtBytes = 0;

  constructor(public dictionary: Dictionary) {}
}

interface Trial {
  readonly owner: ValueClass;
  /** The sample, and then the candidate that is built from it. */
  bytes: Uint8Array;
  sampledBytes: number;
  /** When the present stage ends at the latest. */
  endsAtBytes: number;
  isComparing: boolean;
  compared: number;
  currentBytes: number;
  candidateBytes: number;
}

export class ValueClasses {
  /** The zone's share of the store's memory limit. */
  limitBytes = 0;
  /** The newest dictionary, which a class without one borrows. */
  latest: Dictionary;
  private readonly classes = new Map<number, ValueClass>();
  private trial: Trial | undefined = undefined;
  /** The length of all values so far, which serves as the clock. */
  private seenBytes = 0;

  constructor(
    private readonly dictionaries: Dictionaries,
    private readonly create: (bytes: Uint8Array) => Dictionary,
    private readonly compress: (value: Uint8Array, dictionary: Uint8Array) => Uint8Array,
  ) {
    this.latest = dictionaries.none;
  }

  of(buffer: Uint8Array, header: EntryHeader): ValueClass {
    const { classes, dictionaries, latest } = this;
    const number = classNumber(buffer, header);
    let found = classes.get(number);
    if (found === undefined) {
      classes.set(number, (found = new ValueClass(dictionaries.none)));
      dictionaries.retain(found.dictionary);
    }
    if (found.dictionary === dictionaries.none && latest.users > 0 && latest !== found.dictionary)
      this.assign(found, latest);
    return found;
  }

  /** Call this with each value and the length that its class's dictionary gave it. It may change that dictionary. */
  learn(owner: ValueClass, value: Uint8Array, length: number): void {
    this.seenBytes += value.length;
    if (this.trial === undefined && this.seenBytes < owner.trialAtBytes) return;
    const trial = (this.trial ??= this.begin(owner));
    const isOver = this.seenBytes >= trial.endsAtBytes;
    if (trial.isComparing) {
      if (trial.owner === owner) {
        trial.currentBytes += Math.min(length, value.length);
        trial.candidateBytes += Math.min(this.compress(value, trial.bytes).length, value.length);
        trial.compared++;
      }
      if (isOver || trial.compared === COMPARED_VALUES) this.end(trial);
      return;
    }
    if (trial.owner === owner) {
      const taken = Math.min(
        value.length,
        trial.bytes.length / MIN_SAMPLED_VALUES,
        trial.bytes.length - trial.sampledBytes,
      );
      trial.bytes.set(value.subarray(0, taken), trial.sampledBytes);
      trial.sampledBytes += taken;
    }
    if (isOver || trial.sampledBytes === trial.bytes.length) this.build(trial);
  }

  /** Forgets all that has been learned. */
  clear(): void {
    for (const { dictionary } of this.classes.values()) this.dictionaries.release(dictionary);
    this.classes.clear();
    this.latest = this.dictionaries.none;
    this.trial = undefined;
  }

  private get sampleBytes(): number {
    const bytes = Math.min(Math.max(this.limitBytes * SAMPLE_SHARE, MIN_SAMPLE_BYTES), MAX_SAMPLE_BYTES);
    return Math.floor(bytes / MIN_SAMPLED_VALUES) * MIN_SAMPLED_VALUES;
  }

  private begin(owner: ValueClass): Trial {
    const bytes = new Uint8Array(this.sampleBytes);
    const endsAtBytes = this.seenBytes + SAMPLING_SPAN * bytes.length;
    const counts = { sampledBytes: 0, compared: 0, currentBytes: 0, candidateBytes: 0 };
    return { owner, bytes, endsAtBytes, isComparing: false, ...counts };
  }

  private build(trial: Trial): void {
    const { bytes, sampledBytes } = trial;
    if (sampledBytes < MIN_SAMPLE_BYTES / 2) return this.end(trial);
    const maxBytes = Math.min(sampledBytes / SAMPLE_PER_DICTIONARY, MAX_DICTIONARY_BYTES);
    trial.bytes = buildDictionary(bytes.subarray(0, sampledBytes), maxBytes);
    trial.endsAtBytes = this.seenBytes + SAMPLING_SPAN * bytes.length;
    trial.isComparing = true;
  }

  private end({ owner, bytes, currentBytes, candidateBytes }: Trial): void {
    this.trial = undefined;
    owner.trialAtBytes = this.seenBytes + TRIAL_PAUSE * this.sampleBytes;
    if (candidateBytes < currentBytes * BETTER_SHARE) this.assign(owner, this.create(bytes));
  }

  private assign(owner: ValueClass, dictionary: Dictionary): void {
    if (!this.dictionaries.retain(dictionary)) return;
    this.dictionaries.release(owner.dictionary);
    owner.dictionary = this.latest = dictionary;
    owner.failures = 0;
  }
}

function classNumber(buffer: Uint8Array, { type, keyOffset, keyLength, valueOffset }: EntryHeader): number {
  let hash = type;
  const keyEnd = keyOffset + Math.min(keyLength, KEY_START_BYTES);
  let at = keyOffset;
  for (; at < keyEnd && isLetter(buffer[at]); at++) hash = mix(hash, buffer[at]);
  const first = buffer[valueOffset];
  // Braces and brackets differ only in bit 5.
  if (type === VALUE_TYPE.STRING && (first | 0x20) === 0x7b) {
    for (at = valueOffset; at < valueOffset + JSON_START_BYTES; at++)
      if (isLetter(buffer[at])) hash = mix(hash, buffer[at]);
    hash = mix(hash, first);
  }
  return mix(hash, 0) >>> (32 - CLASS_BITS);
}

function isLetter(byte: number): boolean {
  return (byte | 0x20) >= 0x61 && (byte | 0x20) <= 0x7a;
}

function mix(hash: number, byte: number): number {
  return Math.imul(hash ^ (hash >>> 15) ^ byte, 0x9e3779b1);
}
