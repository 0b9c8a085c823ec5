/**
 * A signature says who has made a change. It follows the header of a record of format 6, and a history stores it with the version.
 *
 * | field | present |
 * |---|---|
 * | author id u48, command id u16, flags u8 | always |
 * | a change id; see change-ids.ts | flag 4: the change is a part of a transaction or script |
 * | sequence u64 | flag 8: the change undoes its key's changes from that one on |
 * | length u32, then the source's database u8, the target's database u8, the source key's length u32, and both keys | flag 1: the change is undone together with these keys, as for a RENAME |
 * | length u32, then for how many ms records may omit the details u32, and the details; see author.ts | flag 2: the record defines its author |
 *
 * Flag 16 is always written, but records and histories that were stored below feature level 7 lack it.
 * Without it, a record that lacks a change id may still be a part of a transaction.
 * Flag 32 marks an incidental change, such as the time of a consumer's poll. An undo ignores it, so it has no change id.
 */
import { ByteReader, ByteWriter, MAX_DATABASES, DecodeError } from '#libs/foundation/kernel';
import { AUTHOR_ID_BYTES, SERVER_AUTHORS } from './author.js';

export const SIGNATURE_BYTES = 9;
export const SIGNATURE_FLAGS_AT = 8;
export const SIGNATURE_FLAGS = {
  pair: 1,
  definition: 2,
  changeId: 4,
  undone: 8,
  knowsIds: 16,
  incidental: 32,
} as const;
export const CHANGE_ID_BYTES = 12;
export const UNDONE_BYTES = 8;

const HIGH = 0x1_0000_0000;

export interface DatabaseKey {
  readonly database: number;
  readonly key: Uint8Array;
}

export interface Signature {
  readonly authorId: number;
  readonly commandId: number;
  readonly changeId: Uint8Array | undefined;
  /** The sequence of the first change that this one undoes, or 0. */
  readonly undone: number;
  readonly isIncidental: boolean;
  /** The encoded keys that are undone together with this change. */
  readonly pair: Uint8Array | undefined;
  readonly definition: { readonly validMs: number; readonly details: Uint8Array } | undefined;
}

/** Returns the length of the signature at `at`, without its definition if `withDefinition` is false. Throws DecodeError. */
export function signatureLength(bytes: Uint8Array, at: number, end: number, withDefinition = true): number {
  let length = SIGNATURE_BYTES;
  const flags = bytes[at + SIGNATURE_FLAGS_AT];
  if (flags & SIGNATURE_FLAGS.changeId) length += CHANGE_ID_BYTES;
  if (flags & SIGNATURE_FLAGS.undone) length += UNDONE_BYTES;
  if (flags & SIGNATURE_FLAGS.pair) length += 4 + u32At(bytes, at + length);
  if (flags & SIGNATURE_FLAGS.definition && withDefinition) length += 4 + u32At(bytes, at + length);
  if (at + length > end) throw new DecodeError('signature is truncated');
  return length;
}

export function authorIdAt(bytes: Uint8Array, at: number): number {
  return u32At(bytes, at) + (bytes[at + 4] | (bytes[at + 5] << 8)) * HIGH;
}

/** The result holds views of `bytes`. Throws DecodeError. */
export function readSignature(bytes: Uint8Array): Signature {
  const reader = new ByteReader(bytes);
  const authorId = authorIdAt(bytes, reader.skip(AUTHOR_ID_BYTES));
  const [commandId, flags] = [reader.u16(), reader.u8()];
  const nextPart = (): Uint8Array => bytes.subarray(reader.skip(reader.u32()), reader.offset);
  const changeId =
    flags & SIGNATURE_FLAGS.changeId ? bytes.subarray(reader.skip(CHANGE_ID_BYTES), reader.offset) : undefined;
  const undone = flags & SIGNATURE_FLAGS.undone ? reader.u53() : 0;
  const pair = flags & SIGNATURE_FLAGS.pair ? nextPart() : undefined;
  const defined = flags & SIGNATURE_FLAGS.definition ? nextPart() : undefined;
  const definition = defined && { validMs: new ByteReader(defined).u32(), details: defined.subarray(4) };
  const isIncidental = (flags & SIGNATURE_FLAGS.incidental) !== 0;
  return { authorId, commandId, changeId, undone, isIncidental, pair, definition };
}

/** Whether the signature at `at` is that of a key's copy to another partition, or of a copy's removal. Neither changes the key. */
export function isByRelocation(signature: Uint8Array | undefined, at = 0): boolean {
  return signature !== undefined && authorIdAt(signature, at) === SERVER_AUTHORS.relocation;
}

/** Whether the change is incidental, an expiry or a relocation. An undo neither selects it nor counts it as a conflict. */
export function isIgnoredByUndo(signature: Uint8Array | undefined): boolean {
  if (signature === undefined) return false;
  return (
    (signature[SIGNATURE_FLAGS_AT] & SIGNATURE_FLAGS.incidental) !== 0 ||
    authorIdAt(signature, 0) === SERVER_AUTHORS.expiry ||
    isByRelocation(signature)
  );
}

export function encodePair(source: DatabaseKey, target: DatabaseKey): Uint8Array {
  const writer = new ByteWriter();
  writer.u8(source.database);
  writer.u8(target.database);
  writer.u32(source.key.length);
  writer.bytes(source.key);
  writer.bytes(target.key);
  return writer.toBytes();
}

export function isPair(bytes: Uint8Array): boolean {
  return bytes[0] < MAX_DATABASES && bytes[1] < MAX_DATABASES && 6 + u32At(bytes, 2) <= bytes.length;
}

/** The result holds views of `bytes`. Throws DecodeError. */
export function decodePair(bytes: Uint8Array): readonly [source: DatabaseKey, target: DatabaseKey] {
  const reader = new ByteReader(bytes);
  const [from, to] = [reader.u8(), reader.u8()];
  const key = bytes.subarray(reader.skip(reader.u32()), reader.offset);
  return [
    { database: from, key },
    { database: to, key: bytes.subarray(reader.offset) },
  ];
}

function u32At(bytes: Uint8Array, at: number): number {
  return (bytes[at] | (bytes[at + 1] << 8) | (bytes[at + 2] << 16) | (bytes[at + 3] << 24)) >>> 0;
}
