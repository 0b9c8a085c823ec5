/**
 * One version of an entry: what happened to it, and its contents afterwards.
 *
 * Value in the ordered store: format u8, cause u8, epoch u32, in format 2 the record's signature without a definition,
 * then the payload. For `set` and `found` the payload is the engine's entry
 * body, and for `left-out` that body without key and value; for `expire` it is the expiry (u64, 0 for none), and for `forgotten`
 * the time up to which versions were erased (u64). The other causes have an entry body whose value is a link; see version-link.ts.
 */
import { encodeEntryBody, EntryHeader, parseEntryBody, type ValueType } from '#libs/data/engine';
import { SIGNATURE_FLAGS, SIGNATURE_FLAGS_AT, signatureLength } from '#libs/data/events';
import {
  ByteReader,
  ByteWriter,
  copyBytes,
  DecodeError,
  NO_BYTES,
  UnsupportedVersionError,
} from '#libs/foundation/kernel';
import { isPartKey, readVersionMoment, u32At, type VersionAddress, versionMs } from './history-keys.js';
import type { Moment } from './moment.js';
import { type LinkKind, readLink, type VersionLink } from './version-link.js';

/** `found`: the entry existed when the history began. `expire`: only the expiry changed. `left-out`: set to an unrecorded value. */
export const VERSION_CAUSES = {
  set: 1,
  deleted: 2,
  expired: 3,
  evicted: 4,
  expire: 5,
  found: 6,
  'left-out': 7,
  base: 8,
  unit: 9,
  elements: 10,
  relinked: 11,
  range: 12,
  /** Stands for the versions that HISTORY-FORGET has erased. It is older than all others. */
  forgotten: 13,
  /** A deletion that found nothing. It is never listed, and matters only to an undo. */
  missed: 14,
} as const;
export type VersionCause = keyof typeof VERSION_CAUSES;

const FORMAT = 1;
const SIGNED_FORMAT = 2;
const HEAD_BYTES = 6;
const CAUSES = new Map<number, VersionCause>(
  Object.entries(VERSION_CAUSES).map(([name, code]) => [code, name as VersionCause]),
);

/** A decoded version. */
export interface KeyVersion extends Moment {
  readonly cause: VersionCause;
  readonly epoch: number;
  /** 0 if there is no expiry. */
  readonly expiresAtMs: number;
  /** One of the engine's value types. */
  readonly type: number;
  readonly valueLength: number;
  /** Undefined if this version stores no value. */
  readonly value: Uint8Array | undefined;
  /** Only for the cause `forgotten`. */
  readonly forgottenUntilMs?: number | undefined;
  /** Present if the version is a part of a large value's chain. */
  readonly link?: VersionLink | undefined;
  /** Undefined if the change has no author. */
  readonly signature?: Uint8Array | undefined;
}

type VersionHead = Pick<KeyVersion, 'epoch' | 'type' | 'expiresAtMs' | 'signature'>;

/** A version that has been read from the log. Its buffers are valid only during the call that receives it. */
export interface NewVersion extends VersionAddress {
  readonly cause: VersionCause;
  readonly epoch: number;
  readonly payload: Uint8Array;
  readonly payloadOffset: number;
  readonly payloadLength: number;
  /** The range of the signature in `keyBuffer`. Its length is 0 if the change has no author. */
  readonly signatureOffset: number;
  readonly signatureLength: number;
}

export function versionLength(version: NewVersion): number {
  return HEAD_BYTES + version.signatureLength + version.payloadLength;
}

/** Writes {@link versionLength} bytes. */
export function writeVersion(target: Uint8Array, view: DataView, at: number, version: NewVersion): void {
  const signatureBytes = version.signatureLength;
  target[at] = signatureBytes === 0 ? FORMAT : SIGNED_FORMAT;
  target[at + 1] = VERSION_CAUSES[version.cause];
  view.setUint32(at + 2, version.epoch);
  if (signatureBytes > 0)
    copySignature(version.keyBuffer, version.signatureOffset, signatureBytes, target, at + HEAD_BYTES);
  copyBytes(version.payload, version.payloadOffset, target, at + HEAD_BYTES + signatureBytes, version.payloadLength);
}

/** Copies a signature that is cut before its definition. */
export function copySignature(
  source: Uint8Array,
  offset: number,
  length: number,
  target: Uint8Array,
  at: number,
): void {
  copyBytes(source, offset, target, at, length);
  target[at + SIGNATURE_FLAGS_AT] &= ~SIGNATURE_FLAGS.definition;
}

export function encodeVersion(version: NewVersion): Uint8Array {
  const bytes = new Uint8Array(versionLength(version));
  writeVersion(bytes, new DataView(bytes.buffer), 0, version);
  return bytes;
}

/** Encodes a version of a large collection, with its type and expiry but without its elements. */
export function encodeLeftOut(epoch: number, { type, expiresAtMs, signature }: Omit<VersionHead, 'epoch'>): Uint8Array {
  return encodeWithoutKey('left-out', { epoch, type, expiresAtMs, signature }, NO_BYTES);
}

/** Encodes a version of a large collection whose elements are in its parts. */
export function encodeBase(base: VersionHead & Omit<Extract<VersionLink, { kind: 'base' }>, 'kind'>): Uint8Array {
  const link = new ByteWriter();
  link.u53(base.stamp);
  link.u32(base.total);
  link.u53(base.partBytes);
  return encodeWithoutKey('base', base, link.written());
}

/** Encodes a version with a whole string. */
export function encodeString(head: VersionHead, value: Uint8Array): Uint8Array {
  return encodeWithoutKey('set', head, value);
}

export function encodeForgotten(untilMs: number): Uint8Array {
  const writer = new ByteWriter();
  writer.u8(FORMAT);
  writer.u8(VERSION_CAUSES.forgotten);
  writer.u32(0);
  writer.u53(untilMs);
  return writer.toBytes();
}

/** Returns the time by which the trim of a packed version is planned. Its value follows its key. */
export function trimTimeOf(row: Uint8Array, keyAt: number, keyLength: number): number {
  const ms = versionMs(row, keyAt);
  const valueAt = keyAt + keyLength;
  if (ms > 0 || row[valueAt + 1] !== VERSION_CAUSES.forgotten || isPartKey(row, keyAt, keyLength)) return ms;
  return new ByteReader(row, valueAt + HEAD_BYTES).u53();
}

function encodeWithoutKey(
  cause: VersionCause,
  { epoch, type, expiresAtMs, signature = NO_BYTES }: VersionHead,
  value: Uint8Array,
): Uint8Array {
  const writer = new ByteWriter();
  writer.u8(signature.length === 0 ? FORMAT : SIGNED_FORMAT);
  writer.u8(VERSION_CAUSES[cause]);
  writer.u32(0);
  writer.view.setUint32(2, epoch);
  writer.bytes(signature);
  encodeEntryBody(writer, 0, type as ValueType, expiresAtMs, NO_BYTES, 0, 0, value, 0, value.length);
  return writer.toBytes();
}

const header = new EntryHeader();

/** Decodes a version from its key and value in the ordered store. Throws DecodeError. */
export function readVersion(key: Uint8Array, bytes: Uint8Array): KeyVersion {
  const { ms, sequence } = readVersionMoment(key);
  if (bytes.length < HEAD_BYTES) throw new DecodeError('a version is of the wrong length');
  const cause = causeAt(bytes, 0);
  const at = HEAD_BYTES + (bytes[0] === FORMAT ? 0 : signatureLength(bytes, HEAD_BYTES, bytes.length));
  const version: { -readonly [Field in keyof KeyVersion]: KeyVersion[Field] } = {
    ms,
    sequence,
    cause,
    epoch: u32At(bytes, 2),
    expiresAtMs: 0,
    type: 0,
    valueLength: 0,
    value: undefined,
    link: undefined,
    signature: at === HEAD_BYTES ? undefined : bytes.subarray(HEAD_BYTES, at),
  };
  if (cause === 'forgotten') return { ...version, forgottenUntilMs: new ByteReader(bytes, at).u53() };
  if (cause === 'expire') {
    if (bytes.length !== at + 8) throw new DecodeError('a version is of the wrong length');
    version.expiresAtMs = new ByteReader(bytes, at).u53();
    return version;
  }
  if (!isLive(cause) || (cause === 'left-out' && bytes.length === at)) return version;
  parseEntryBody(bytes, at, bytes.length - at, header);
  version.expiresAtMs = header.expiresAtMs;
  version.type = header.type;
  if (isLinkKind(cause)) {
    const link = (version.link = readLink(cause, bytes, header, sequence));
    if (link.kind === 'range') version.valueLength = Math.max(link.previousLength, link.start + link.bytes.length);
  } else if (cause !== 'left-out') {
    version.valueLength = header.valueLength;
    version.value = bytes.subarray(header.valueOffset, header.valueOffset + header.valueLength);
  }
  return version;
}

/** Whether the entry exists after a version with this cause. */
export function isLive(cause: VersionCause): boolean {
  return (
    cause !== 'deleted' && cause !== 'expired' && cause !== 'evicted' && cause !== 'forgotten' && cause !== 'missed'
  );
}

export function isLinkKind(cause: VersionCause): cause is LinkKind {
  return VERSION_CAUSES[cause] >= VERSION_CAUSES.base && VERSION_CAUSES[cause] <= VERSION_CAUSES.range;
}

/** Returns the cause of the encoded version at `at`. Throws DecodeError. */
export function causeAt(bytes: Uint8Array, at: number): VersionCause {
  if (bytes[at] !== FORMAT && bytes[at] !== SIGNED_FORMAT)
    throw new UnsupportedVersionError('a history', bytes[at], SIGNED_FORMAT, FORMAT);
  const cause = CAUSES.get(bytes[at + 1]);
  if (cause === undefined) throw new DecodeError('a version of unknown cause');
  return cause;
}
