/**
 * The payload of DUMP and RESTORE: a type byte, a value, an optional appendix, a 2-byte version and a CRC-64.
 *
 * Values have Redis 7.0's encodings. A hash with field expiries has that of Redis 7.4, so that a server either keeps the
 * expiries or refuses the payload.
 *
 * The appendix holds what Redis 7.0's encodings have no place for. Redis and Valkey ignore bytes between the value and the
 * version. It is the mark `HCT1` and then 8 bytes per stream consumer (its active time, or -1). Up to release 0.8.0, a hash
 * has it too, with 8 bytes per field (its expiry, or 0). A stream's idempotent producers come last, after the mark `HCP1`.
 * Clients store payloads, so the layout must not change.
 *
 * The payload of FUNCTION DUMP has a type byte and the code of each library, and the same version and checksum.
 */
import { equalBytes, latin1Bytes } from '#libs/foundation/kernel';
import { crc64 } from './crc64.js';
import {
  check,
  isKnownVersion,
  OPCODES,
  PRODUCERS_VERSION,
  RdbError,
  TYPES,
  VALKEY_VERSION,
  WRITTEN_VERSION,
} from './format.js';
import type { ListpackFormat } from './listpack.js';
import { MODULE_OPCODES, moduleNameOf } from './module-value.js';
import { readProducers, writeProducers } from './producers.js';
import { RdbReader, type ReadOptions, TRANSFER_LIMITS } from './rdb-reader.js';
import { RdbWriter } from './rdb-writer.js';
import { NEVER_ACTIVE, readActiveTime } from './read-groups.js';
import { checkedExpiry } from './read-hash.js';
import { readValue } from './read-value.js';
import { skipValue } from './skip-value.js';
import type { RdbConsumer, RdbStream, RdbValue } from './value.js';
import {
  FIELD_EXPIRY_VERSIONS,
  type FieldExpiryFormat,
  hasFieldExpiries,
  writeExpiringHash,
} from './write-expiring-hash.js';
import { needsMatchingFormat, writeStream } from './write-stream.js';
import { writeValue } from './write-value.js';

const CHECKSUM_BYTES = 8;
const FOOTER_BYTES = 2 + CHECKSUM_BYTES;
const TIMES_MARK = latin1Bytes('HCT1');
const PRODUCERS_MARK = latin1Bytes('HCP1');

/** The encodings that one server reads. */
export interface ServerFormats {
  readonly listpacks: ListpackFormat;
  /** Undefined if the server has no field expiry. */
  readonly fieldExpiries: FieldExpiryFormat | undefined;
  readonly hasProducers: boolean;
}

/** Without `formats`, the payload is that of DUMP. */
export function encodePayload(value: RdbValue, formats?: ServerFormats): Uint8Array {
  const out = new RdbWriter();
  if (value.type === 'hash' && hasFieldExpiries(value)) {
    const format = formats?.fieldExpiries ?? 'redis';
    writeExpiringHash(out, value, format);
    return withFooter(out, FIELD_EXPIRY_VERSIONS[format]);
  }
  if (formats !== undefined) out.listpackFormat = formats.listpacks;
  if (formats?.hasProducers === true && value.type === 'stream' && value.producers !== undefined) {
    out.u8(TYPES.streamV4);
    writeStream(out, value, value.producers);
    return withFooter(out, PRODUCERS_VERSION);
  }
  writeValue(out, value);
  const times = appendixTimes(value);
  if (times.length > 0) out.bytes(TIMES_MARK);
  for (const timeMs of times) out.i64(timeMs);
  if (value.type === 'stream' && value.producers !== undefined) {
    out.bytes(PRODUCERS_MARK);
    writeProducers(out, value.producers);
  }
  return withFooter(out);
}

/** Takes a payload of DUMP. Returns its value if some servers need another payload to read it correctly. */
export function valueNeedingFormats(payload: Uint8Array): RdbValue | undefined {
  const input = new RdbReader(payload.subarray(0, -FOOTER_BYTES), TRANSFER_LIMITS);
  const type = input.u8();
  const hasTimes = type === TYPES.hash && skipValue(input, type, WRITTEN_VERSION) && input.remaining > 0;
  if (!hasTimes && type !== TYPES.hashExpiring && type !== TYPES.streamV2) return undefined;
  const value = decodePayload(payload, TRANSFER_LIMITS);
  return value.type !== 'stream' || value.producers !== undefined || needsMatchingFormat(value) ? value : undefined;
}

/** Returns the payload of FUNCTION DUMP for libraries with this code. */
export function encodeFunctions(sources: readonly Uint8Array[]): Uint8Array {
  const out = new RdbWriter();
  for (const source of sources) {
    out.u8(TYPES.library);
    out.string(source);
  }
  return withFooter(out);
}

/** Returns the code of each library in a payload of FUNCTION DUMP, possibly as views of it. Throws an `RdbError`. */
export function decodeFunctions(
  payload: Uint8Array,
  limits: Pick<ReadOptions, 'maxElements' | 'maxBytes'>,
): Uint8Array[] {
  verifiedVersion(payload);
  const options = { ...limits, maxStringBytes: limits.maxBytes, maxNameBytes: 0, hashSeed: 0 };
  const input = new RdbReader(payload.subarray(0, -FOOTER_BYTES), options);
  const sources: Uint8Array[] = [];
  while (input.remaining > 0) {
    if (input.u8() !== TYPES.library) throw new RdbError('unsupported', 'the payload holds more than libraries');
    input.countElement();
    sources.push(input.admit(input.item()));
  }
  return sources;
}

function withFooter(out: RdbWriter, version: number = WRITTEN_VERSION): Uint8Array {
  out.u16(version);
  out.i64(crc64(out.written()));
  return out.written();
}

/** Throws an `RdbError`. A string value may be a view of the payload. */
export function decodePayload(payload: Uint8Array, options: ReadOptions): RdbValue {
  const version = verifiedVersion(payload);
  const input = new RdbReader(payload.subarray(0, -FOOTER_BYTES), options);
  const first = input.u8();
  const value = readValue(
    input,
    first === OPCODES.noEviction && version < VALKEY_VERSION ? input.u8() : first,
    version,
  );
  if (takesMark(input, TIMES_MARK)) readTimes(input, value);
  if (value.type === 'stream' && takesMark(input, PRODUCERS_MARK)) value.producers = readProducers(input);
  check(input.remaining === 0, 'bytes follow the value');
  return value;
}

/** Whether the payload has one of the types with which Redis and Valkey store the expiries of hash fields. */
export function mayHaveFieldExpiries([first, second]: Uint8Array): boolean {
  const type = first === OPCODES.noEviction ? second : first;
  return type >= TYPES.hashExpiringPreview && type <= TYPES.hashListpackExpiring;
}

/** Returns the first string of a value of the module type with this name, unless it is malformed. The rest is not checked. */
export function firstModuleString(payload: Uint8Array, name: string, maxBytes: number): Uint8Array | undefined {
  const start = payload[0] === OPCODES.noEviction ? 1 : 0;
  if (payload[start] !== TYPES.module) return undefined;
  const input = new RdbReader(payload.subarray(start + 1), { ...TRANSFER_LIMITS, maxStringBytes: maxBytes, maxBytes });
  try {
    const hasString = moduleNameOf(BigInt(input.unsigned())) === name && input.unsigned() === MODULE_OPCODES.string;
    return hasString ? input.string() : undefined;
  } catch (error) {
    if (error instanceof RdbError) return undefined;
    throw error;
  }
}

/** Redis writes the checksum 0 in the payloads of an atomic slot migration. Returns other payloads as they are. */
export function withChecksum(payload: Uint8Array): Uint8Array {
  if (payload.length < FOOTER_BYTES || payload.subarray(-CHECKSUM_BYTES).some((byte) => byte !== 0)) return payload;
  const out = new RdbWriter();
  out.bytes(payload.subarray(0, -CHECKSUM_BYTES));
  out.i64(crc64(out.written()));
  return out.written();
}

function verifiedVersion(payload: Uint8Array): number {
  if (payload.length < FOOTER_BYTES) throw new RdbError('footer', 'the payload is too short');
  const footer = new DataView(payload.buffer, payload.byteOffset + payload.length - FOOTER_BYTES, FOOTER_BYTES);
  const version = footer.getUint16(0, true);
  if (!isKnownVersion(version)) throw new RdbError('footer', `RDB version ${version} is not supported`);
  if (footer.getBigUint64(2, true) !== crc64(payload.subarray(0, -CHECKSUM_BYTES))) {
    throw new RdbError('footer', 'the checksum is wrong');
  }
  return version;
}

/** Returns no times if a reader's defaults are right: an active time that equals the seen time. */
function appendixTimes(value: RdbValue): readonly number[] {
  if (value.type !== 'stream') return [];
  const consumers = consumersOf(value);
  if (consumers.every(({ seenAtMs, activeAtMs }) => activeAtMs === seenAtMs)) return [];
  return consumers.map(({ activeAtMs }) => activeAtMs ?? NEVER_ACTIVE);
}

/** Moves past the mark if it comes next. */
function takesMark(input: RdbReader, mark: Uint8Array): boolean {
  const isNext = input.remaining >= mark.length && equalBytes(input.buffer, input.at, mark, 0, mark.length);
  if (isNext) input.bytes(mark.length);
  return isNext;
}

function readTimes(input: RdbReader, value: RdbValue): void {
  if (value.type === 'hash') {
    for (let i = 0; i < value.expiries.length; i++) value.expiries[i] = checkedExpiry(input.signed(8));
  } else {
    check(value.type === 'stream', 'bytes follow the value');
    for (const consumer of consumersOf(value)) consumer.activeAtMs = readActiveTime(input);
  }
}

function consumersOf({ groups }: RdbStream): RdbConsumer[] {
  return groups.flatMap((group) => group.consumers);
}
