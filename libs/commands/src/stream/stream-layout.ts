/**
 * How a stream is stored in an ordered map. This is a stored and replicated format.
 *
 * | element       | key                             | value                                              |
 * | ------------- | ------------------------------- | -------------------------------------------------- |
 * | header        | 0                               | last id, greatest deleted id, entries added        |
 * | group         | 1, group                        | last delivered id, entries read + 1 (0 = unknown)  |
 * | consumer      | 2, [group], 0, consumer         | time last seen, time last active + 1 (0 = never)   |
 * | pending entry | 2, [group], 1, id               | delivery time, delivery count, consumer            |
 * | owned entry   | 2, [group], 2, [consumer], id   | empty; it indexes the pending entries by consumer  |
 * | entry         | 3, id                           | number of fields and values, then each as [bytes]  |
 *
 * Idempotent producers, released entries and the index of deliveries add these forms:
 *
 * | element        | key                              | value                                                          |
 * | -------------- | -------------------------------- | -------------------------------------------------------------- |
 * | header         | 0                                | as above, then the four numbers of {@link Idempotence}         |
 * | message        | 0, 1, [producer], name           | the id of the entry that XADD IDMP added for it                |
 * | sent message   | 0, 2, [producer], id, name       | empty; it orders the messages of one producer                  |
 * | aging message  | 0, 3, id, [producer], name       | empty; it orders the messages of all producers                 |
 * | group          | 1, group                         | as above, then 1 if the group has delivery elements            |
 * | pending entry  | 2, [group], 1, id                | for a released entry: byte 255, release number, delivery count |
 * | released entry | 2, [group], 3, release number, id | empty; it takes the place of the owned entry                  |
 * | delivery       | 2, [group], 4, delivery time, id | empty; it indexes the owned entries by time                    |
 *
 * An integer is one byte for its length followed by its big-endian bytes without leading zeros, so byte order equals
 * numeric order. An id is two integers. Brackets mean that the length precedes the bytes, as an integer.
 *
 * The header keeps an empty stream in existence. Entries come last, so XADD appends to the tree and fills its nodes.
 * Lengths and counts are not stored: they are differences of ranks. Names are Latin-1 text, one character per byte.
 */
import { ByteWriter, latin1Text } from '#libs/foundation/kernel';
import type { Int64 } from './int64.js';
import type { StreamId } from './stream-id.js';

/** The longest name of a group or consumer. Every pending entry repeats both names. */
export const MAX_NAME_BYTES = 1024;

export interface StreamHeader {
  readonly lastId: StreamId;
  /** The greatest id that XDEL has removed, or 0-0. */
  readonly maxDeletedId: StreamId;
  readonly entriesAdded: Int64;
  /** Undefined until the stream has had XADD IDMP or XCFGSET. */
  readonly idempotence?: Idempotence | undefined;
}

/** The settings and counters for the messages of idempotent producers. */
export interface Idempotence {
  /** How long a message is remembered, counted from the time in its entry's id. */
  readonly durationSeconds: number;
  /** How many messages are remembered per producer. */
  readonly maxMessages: number;
  readonly added: Int64;
  readonly duplicates: Int64;
}

/** A remembered message of an idempotent producer. */
export interface Message {
  readonly producer: string;
  readonly name: string;
  readonly id: StreamId;
}

export interface Group {
  readonly name: string;
  readonly lastId: StreamId;
  /** How many of the entries ever added are at or before `lastId`. Undefined if that is unknown. */
  readonly entriesRead: Int64 | undefined;
  /** Whether the owned entries are indexed by delivery time. Only groups that have had XREADGROUP CLAIM pay for that. */
  readonly isIndexed: boolean;
}

export interface Consumer {
  readonly name: string;
  /** When the consumer last tried to read or claim. */
  readonly seenAtMs: number;
  /** When the consumer last received an entry. Undefined if it never has. */
  readonly activeAtMs: number | undefined;
}

/** An entry that was delivered and is not acknowledged yet. */
export interface Pending {
  readonly id: StreamId;
  readonly consumer: string;
  readonly deliveredAtMs: number;
  readonly deliveries: Int64;
  /**
   * Set if XNACK has released the entry: its position among the group's released entries. Such an entry has no owner. Its
   * consumer is the empty name and its delivery time is 0, as Redis reports them.
   */
  readonly releaseNumber?: number | undefined;
}

/** The first byte of a released entry's value. No integer starts with it. */
export const RELEASED_MARK = 0xff;

export function released(id: StreamId, deliveries: Int64, releaseNumber: number): Pending {
  return { id, consumer: '', deliveredAtMs: 0, deliveries, releaseNumber };
}

/** A released entry counts as idle for any length of time. */
export function isIdleFor({ deliveredAtMs, releaseNumber }: Pending, minIdleMs: number, nowMs: number): boolean {
  return releaseNumber !== undefined || Math.max(0, nowMs - deliveredAtMs) >= minIdleMs;
}

/** A section is the common start of the keys of one kind of element, as Latin-1 text. An id or a name follows it. */
export const HEADER = '\x00';
export const MESSAGES = '\x00\x01';
export const SENT_MESSAGES = '\x00\x02';
export const AGING_MESSAGES = '\x00\x03';
export const GROUPS = '\x01';
export const ENTRIES = '\x03';

/** The section with all consumers, pending entries and owned entries of a group. */
export function groupSection(group: string): string {
  return `\x02${withLength(group)}`;
}

export function consumerSection(group: string): string {
  return `${groupSection(group)}\x00`;
}

export function pendingSection(group: string): string {
  return `${groupSection(group)}\x01`;
}

export function ownedSection(group: string, consumer: string): string {
  return `${groupSection(group)}\x02${withLength(consumer)}`;
}

export function releasedSection(group: string): string {
  return `${groupSection(group)}\x03`;
}

export function deliverySection(group: string): string {
  return `${groupSection(group)}\x04`;
}

export function sentSection(producer: string): string {
  return SENT_MESSAGES + withLength(producer);
}

export function messageKey(producer: string, name: string): string {
  return MESSAGES + withLength(producer) + name;
}

export function sentKey({ producer, id, name }: Message): string {
  return sentSection(producer) + integerText(id.ms) + integerText(id.sequence) + name;
}

export function agingKey({ producer, id, name }: Message): string {
  return AGING_MESSAGES + integerText(id.ms) + integerText(id.sequence) + withLength(producer) + name;
}

const MAX_INTEGER_BYTES = 9;
/** A safe integer has this many bits above its low 32. */
const SAFE_HIGH_BITS = 21;
const digits = new ByteWriter();

/** Returns an integer as a part of a key. */
export function integerText(value: Int64): string {
  digits.reset();
  writeInteger(digits, value);
  return latin1Text(digits.buffer, 0, digits.length);
}

/** Returns the smallest key that is greater than all keys of a section. */
export function sectionEnd(section: string): string {
  let last = section.length - 1;
  while (section.charCodeAt(last) === 0xff) last--;
  return section.slice(0, last) + String.fromCharCode(section.charCodeAt(last) + 1);
}

function withLength(name: string): string {
  const { length } = name;
  if (length === 0) return '\x00';
  return (length < 0x100 ? String.fromCharCode(1, length) : String.fromCharCode(2, length >>> 8, length & 0xff)) + name;
}

/** Replaces the writer's contents with a key. */
export function writeKey(out: ByteWriter, start: string, id?: StreamId): void {
  out.length = 0;
  writeText(out, start);
  if (id !== undefined) writeId(out, id);
}

export function writeText(out: ByteWriter, text: string): void {
  for (let i = 0; i < text.length; i++) out.u8(text.charCodeAt(i));
}

export function writeId(out: ByteWriter, { ms, sequence }: StreamId): void {
  writeInteger(out, ms);
  writeInteger(out, sequence);
}

/** Like {@link integerBytes}, for a length or a count. */
export function sizeBytes(size: number): number {
  return 5 - (Math.clz32(size) >>> 3);
}

/** Like {@link writeInteger}, for a length or a count. */
export function writeSize(out: ByteWriter, size: number): void {
  const length = sizeBytes(size) - 1;
  out.reserve(MAX_INTEGER_BYTES);
  const { view, length: at } = out;
  view.setUint8(at, length);
  view.setInt32(at + 1, size << (32 - 8 * length));
  out.length = at + 1 + length;
}

export function idBytes({ ms, sequence }: StreamId): number {
  return integerBytes(ms) + integerBytes(sequence);
}

/** The length of what {@link writeInteger} appends. */
export function integerBytes(value: Int64): number {
  if (typeof value !== 'number') return value < 2n ** 48n ? integerBytes(Number(value)) : value < 2n ** 56n ? 8 : 9;
  if (value < 2 ** 32) return value < 0 ? 1 : sizeBytes(value | 0);
  return 9 - (Math.clz32(value / 2 ** 32) >>> 3);
}

export function writeInteger(out: ByteWriter, value: Int64): void {
  if (typeof value === 'number' && value < 2 ** 32) return writeSize(out, value < 0 ? 0 : value | 0);
  const length = integerBytes(value) - 1;
  out.reserve(MAX_INTEGER_BYTES);
  const { view, length: at } = out;
  view.setUint8(at, length);
  if (typeof value !== 'number') view.setBigUint64(at + 1, value << BigInt(64 - 8 * length));
  else {
    view.setInt32(at + 1, (value / 2 ** 32) << (64 - 8 * length));
    view.setInt32(at + length - 3, value | 0);
  }
  out.length = at + 1 + length;
}

/** Reads the parts of one key or value in sequence. */
export class PartReader {
  buffer: Uint8Array = new Uint8Array(0);
  at = 0;
  private end = 0;

  open(buffer: Uint8Array, start: number, end: number): this {
    this.buffer = buffer;
    this.at = start;
    this.end = end;
    return this;
  }

  get isAtEnd(): boolean {
    return this.at >= this.end;
  }

  integer(): Int64 {
    const { buffer, at } = this;
    const length = buffer[at];
    if (length < 4) return this.size();
    const end = at + 1 + length;
    this.at = end;
    let high = 0;
    for (let i = at + 1; i < end - 4; i++) high = (high << 8) | buffer[i];
    const low = ((buffer[end - 4] << 24) | (buffer[end - 3] << 16) | (buffer[end - 2] << 8) | buffer[end - 1]) >>> 0;
    return high >>> SAFE_HIGH_BITS === 0 ? high * 2 ** 32 + low : (BigInt(high >>> 0) << 32n) | BigInt(low);
  }

  /** Reads an integer that is a length or a count, and so is below 2^31. */
  size(): number {
    const { buffer } = this;
    const end = this.at + 1 + buffer[this.at];
    let value = 0;
    for (let i = this.at + 1; i < end; i++) value = (value << 8) | buffer[i];
    this.at = end;
    return value;
  }

  id(): StreamId {
    return { ms: this.integer(), sequence: this.integer() };
  }

  /** Returns a name that follows its length. */
  countedName(): string {
    const length = this.size();
    this.at += length;
    return latin1Text(this.buffer, this.at - length, length);
  }

  /** Returns the remaining bytes as a name. */
  name(): string {
    return latin1Text(this.buffer, this.at, this.end - this.at);
  }
}
