/**
 * Helpers shared by the control plane's decoders, which turn protobuf bytes into a validated plain object or throw
 * DecodeError. Fields are counted before anything is built, because a hostile message with a few bytes per element
 * would otherwise create a large number of objects.
 */
import { fromBinary, type DescMessage, type MessageShape } from '@bufbuild/protobuf';
import { DecodeError, UnsupportedVersionError } from '#libs/foundation/kernel';
import { isSubjectToken } from '#libs/protocol/wire';
import { CLUSTER_LIMITS } from '../limits.js';
import { FORMAT_VERSION, OLDEST_FORMAT_VERSION } from '../versions.js';

const VISIBLE = /^[\x21-\x7e]*$/;

export interface MessageBounds {
  readonly maxBytes: number;
  /** The maximum number of elements of each field, by field number. Unlisted fields may occur a few times. */
  readonly maxOccurrences: Readonly<Record<number, number>>;
}

const MAX_OCCURRENCES_OF_OTHERS = 16;

/** Decodes the protobuf layer without retaining `bytes`. */
export function decodeMessage<Schema extends DescMessage>(
  schema: Schema,
  bytes: Uint8Array,
  bounds: MessageBounds,
): MessageShape<Schema> {
  if (bytes.length > bounds.maxBytes) {
    throw new DecodeError(`${schema.name}: ${bytes.length} bytes, at most ${bounds.maxBytes} are read`);
  }
  checkOccurrences(schema.name, bytes, bounds.maxOccurrences);
  try {
    return fromBinary(schema, bytes, { readUnknownFields: false });
  } catch (cause) {
    throw new DecodeError(`${schema.name}: not a protobuf message`, { cause });
  }
}

function checkOccurrences(name: string, bytes: Uint8Array, maximum: Readonly<Record<number, number>>): void {
  const seen = new Map<number, number>();
  eachField(name, bytes, (field) => {
    const count = (seen.get(field) ?? 0) + 1;
    if (count > (maximum[field] ?? MAX_OCCURRENCES_OF_OTHERS)) {
      throw new DecodeError(`${name}: too many elements of field ${field}`);
    }
    seen.set(field, count);
    return true;
  });
}

/** Calls back with each field's number, start (including its tag) and end, until the callback returns false. */
export function eachField(
  name: string,
  bytes: Uint8Array,
  visit: (field: number, begin: number, end: number) => boolean,
): void {
  for (let at = 0; at < bytes.length;) {
    const tagEnd = endOfVarint(name, bytes, at);
    const tag = varint32(bytes, at, tagEnd);
    const end = endOfField(name, bytes, tagEnd, tag & 7);
    if (!visit(tag >>> 3, at, end)) return;
    at = end;
  }
}

function endOfField(name: string, bytes: Uint8Array, at: number, wireType: number): number {
  if (wireType === 0) return endOfVarint(name, bytes, at);
  if (wireType === 1) return at + 8;
  if (wireType === 5) return at + 4;
  if (wireType !== 2) throw new DecodeError(`${name}: unexpected wire type ${wireType}`);
  const lengthEnd = endOfVarint(name, bytes, at);
  return lengthEnd + varint32(bytes, at, lengthEnd);
}

function endOfVarint(name: string, bytes: Uint8Array, start: number): number {
  for (let at = start; at < bytes.length && at < start + 10; at++) if (bytes[at] < 0x80) return at + 1;
  throw new DecodeError(`${name}: truncated`);
}

/** Returns the low 32 bits. The protobuf decoder rejects longer values. */
function varint32(bytes: Uint8Array, start: number, end: number): number {
  let value = 0;
  for (let at = start, shift = 0; at < end && shift < 35; at++, shift += 7) value |= (bytes[at] & 0x7f) << shift;
  return value >>> 0;
}

/** Like {@link decodeMessage}, for a message that has the field `format_version`. */
export function decodeVersioned<Schema extends DescMessage>(
  schema: Schema,
  bytes: Uint8Array,
  bounds: MessageBounds,
): MessageShape<Schema> {
  const message = decodeMessage(schema, bytes, bounds);
  const version = Number(Reflect.get(message, 'formatVersion'));
  check(version > 0, `${schema.name}: without a format version`);
  if (version >= OLDEST_FORMAT_VERSION && version <= FORMAT_VERSION) return message;
  throw new UnsupportedVersionError(schema.name, version, FORMAT_VERSION, OLDEST_FORMAT_VERSION);
}

export function check(condition: boolean, message: string): asserts condition {
  if (!condition) throw new DecodeError(message);
}

/** Converts a 64-bit value, which must be exactly representable as a JavaScript number. */
export function toNumber(value: bigint, what: string): number {
  check(value <= BigInt(Number.MAX_SAFE_INTEGER), `${what}: exceeds 53 bits`);
  return Number(value);
}

/** Validates a name that must be one subject token. */
export function toToken(text: string, what: string): string {
  check(isSubjectToken(text), `${what}: use 1 to 64 letters, digits, "-" and "_"`);
  return text;
}

/** Validates text for log lines and replies: visible ASCII without spaces, possibly empty. */
export function toVisibleText(text: string, what: string, maxLength: number = CLUSTER_LIMITS.maxLabelLength): string {
  check(text.length <= maxLength && VISIBLE.test(text), `${what}: not short visible ASCII`);
  return text;
}

export function toReason(text: string, what: string): string {
  check(text.length <= CLUSTER_LIMITS.maxReasonLength, `${what}: too long`);
  return text;
}

export function toOptionalToken(text: string, what: string): string {
  return text === '' ? '' : toToken(text, what);
}

export function toIncarnation(value: bigint): number {
  check(value > 0n, 'incarnation: 0');
  return toNumber(value, 'incarnation');
}

export function toPartitionNumber(partition: number): number {
  check(partition < CLUSTER_LIMITS.maxPartitions, `partition ${partition}: out of range`);
  return partition;
}

export function toPort(port: number, what: string): number {
  check(port <= 65535, `${what}: not a port`);
  return port;
}

/** Returns the name of an enum number. Rejects 0 and unknown numbers. */
export function toName<Name extends string>(
  names: readonly ('unspecified' | Name)[],
  index: number,
  what: string,
): Exclude<Name, 'unspecified'> {
  const name = index === 0 ? undefined : names[index];
  check(name !== undefined, `${what}: unknown value ${index}`);
  return name as Exclude<Name, 'unspecified'>;
}

/** Validates a name that is sent as text. */
export function toChoice<Name extends string>(names: readonly Name[], text: string, what: string): Name {
  const name = names.find((each) => each === text);
  check(name !== undefined, `${what} ${JSON.stringify(text.slice(0, 64))}: unknown`);
  return name;
}
