/**
 * The messages by which gateways lease keys from primaries. See docs/internals/hot-reads.md, and docs/reference/wire.md for the
 * layouts.
 */
import { type ByteReader, type ByteWriter, DecodeError, SLOT_COUNT } from '#libs/foundation/kernel';
import { FRAME_TYPES } from './frame.js';
import { beginMessage, endMessage, openMessage } from './message-frame.js';

/** A revocation names a cell. Keys share the first cells by their hash. Each store and partition has one, and so has the node. */
export const KEY_CELLS = 2 ** 20;
const FIRST_PARTITION_CELL = KEY_CELLS + 0x1_0000;
export const NODE_CELL = FIRST_PARTITION_CELL + SLOT_COUNT;
export const LEASE_CELLS = NODE_CELL + 1;

export function storeCell(storeId: number): number {
  return KEY_CELLS + storeId;
}

export function partitionCell(partition: number): number {
  return FIRST_PARTITION_CELL + partition;
}

/** This byte after a read asks for a lease on its key. */
export const LEASE_REQUEST = 0xb2;
/** A primary grants no lease for a longer reply. */
export const MAX_LEASED_REPLY_BYTES = 128 * 1024;
/** The records of one lease frame end at this length, so that any bus carries it whole. */
export const MAX_LEASE_RECORD_BYTES = 32 * 1024;

const GRANT_BYTES = 9;
const GRANT_KINDS = { declined: 0, found: 1, missing: 2 } as const;
const MAX_U32 = 0xffff_ffff;

/** It follows the reply to a read that has asked for a lease. */
export interface Grant {
  readonly cell: number;
  /** The time until the key or one of its fields may expire, or Infinity. */
  readonly lifetimeMs: number;
  readonly isMissing: boolean;
}

export function writeGrant(out: ByteWriter, { cell, lifetimeMs, isMissing }: Grant): void {
  out.u32(cell);
  out.u32(lifetimeMs === Infinity ? MAX_U32 : Math.min(Math.floor(lifetimeMs), MAX_U32 - 1));
  out.u8(isMissing ? GRANT_KINDS.missing : GRANT_KINDS.found);
}

/** Writes the whole reply to a read that gets no lease. */
export function writeDecline(out: ByteWriter): void {
  out.u8(GRANT_KINDS.declined);
}

/** Splits an operation's reply that is not an error. Returns undefined if the lease was declined. */
export function readGrant(bytes: Uint8Array): (Grant & { readonly reply: Uint8Array }) | undefined {
  const at = bytes.length - GRANT_BYTES;
  if (at <= 0) return undefined;
  const view = new DataView(bytes.buffer, bytes.byteOffset + at, GRANT_BYTES);
  const lifetimeMs = view.getUint32(4, true);
  return {
    reply: bytes.subarray(0, at),
    cell: view.getUint32(0, true) % KEY_CELLS,
    lifetimeMs: lifetimeMs === MAX_U32 ? Infinity : lifetimeMs,
    isMissing: view.getUint8(8) === GRANT_KINDS.missing,
  };
}

/** A position in the stream of revocations that a node sends on one link. */
interface StreamPosition {
  /** The incarnation of the gateway's link. */
  readonly link: number;
  readonly stream: number;
  readonly sequence: number;
}

/** A gateway acknowledges the revocations up to a position, and reports the reads that it has answered. */
export interface LeaseReport extends StreamPosition {
  /** Set to renew the lease. It is the gateway's monotonic time. */
  readonly askedAtMs: number | undefined;
  /** Records of {@link writeKeyUse} and {@link writeReadCounts}. */
  readonly uses: Uint8Array;
}

export interface Revocations extends StreamPosition {
  /** Set to confirm a renewal. The lease counts from the time that the renewal has named. */
  readonly lease: { readonly askedAtMs: number; readonly durationMs: number } | undefined;
  /** Whether the node waits for an acknowledgement. */
  readonly isAwaited: boolean;
  readonly cells: readonly number[];
}

export function encodeLeaseReport(report: LeaseReport): Uint8Array {
  const writer = beginStream(report, report.uses.length);
  writer.u8(report.askedAtMs === undefined ? 0 : 1);
  writer.u53(report.askedAtMs ?? 0);
  writer.bytes(report.uses);
  return endMessage(writer, FRAME_TYPES.LEASE);
}

/** Throws DecodeError. */
export function decodeLeaseReport(frame: Uint8Array): LeaseReport {
  const reader = openMessage(frame, FRAME_TYPES.LEASE, 'a lease report');
  const [link, stream, sequence] = [reader.u32(), reader.u32(), reader.u32()];
  const [isRenewal, askedAtMs] = [reader.u8() === 1, reader.u53()];
  return { link, stream, sequence, askedAtMs: isRenewal ? askedAtMs : undefined, uses: frame.subarray(reader.offset) };
}

export function encodeRevocations(revocations: Revocations): Uint8Array {
  const { lease, isAwaited, cells } = revocations;
  const writer = beginStream(revocations, 4 * cells.length);
  writer.u8(isAwaited ? 1 : 0);
  writer.u53(lease?.askedAtMs ?? 0);
  writer.u16(lease?.durationMs ?? 0);
  for (const cell of cells) writer.u32(cell);
  return endMessage(writer, FRAME_TYPES.REVOCATIONS);
}

/** Throws DecodeError. */
export function decodeRevocations(frame: Uint8Array): Revocations {
  const reader = openMessage(frame, FRAME_TYPES.REVOCATIONS, 'revocations');
  const [link, stream, sequence] = [reader.u32(), reader.u32(), reader.u32()];
  const [isAwaited, askedAtMs, durationMs] = [reader.u8() === 1, reader.u53(), reader.u16()];
  const cells: number[] = [];
  while (reader.remaining > 0) cells.push(reader.u32());
  if (cells.some((cell) => cell >= LEASE_CELLS)) throw new DecodeError('a revocation names no cell');
  return { link, stream, sequence, isAwaited, lease: durationMs > 0 ? { askedAtMs, durationMs } : undefined, cells };
}

const STREAM_HEAD_BYTES = 40;

function beginStream({ link, stream, sequence }: StreamPosition, recordBytes: number): ByteWriter {
  const writer = beginMessage(undefined, STREAM_HEAD_BYTES + recordBytes);
  writer.u32(link);
  writer.u32(stream);
  writer.u32(sequence);
  return writer;
}

const USE_KINDS = { key: 0, counts: 1 } as const;

export interface UseVisitor {
  /** The key is in the reader's buffer. */
  onKey(storeId: number, database: number, partition: number, keyOffset: number, keyLength: number): void;
  onCounts(storeId: number, hits: number, misses: number): void;
}

/** The key's bytes must follow. */
export function writeKeyUse(
  out: ByteWriter,
  storeId: number,
  database: number,
  partition: number,
  keyLength: number,
): void {
  out.u8(USE_KINDS.key);
  out.u16(storeId);
  out.u8(database);
  out.u16(partition);
  out.u16(keyLength);
}

export function writeReadCounts(out: ByteWriter, storeId: number, hits: number, misses: number): void {
  out.u8(USE_KINDS.counts);
  out.u16(storeId);
  out.u32(hits);
  out.u32(misses);
}

/** Throws DecodeError. */
export function readUses(reader: ByteReader, visitor: UseVisitor): void {
  while (reader.remaining > 0) {
    const kind = reader.u8();
    const storeId = reader.u16();
    if (kind === USE_KINDS.counts) visitor.onCounts(storeId, reader.u32(), reader.u32());
    else if (kind === USE_KINDS.key) {
      const database = reader.u8();
      const partition = reader.u16();
      const length = reader.u16();
      visitor.onKey(storeId, database, partition, reader.skip(length), length);
    } else throw new DecodeError(`unknown kind of use ${kind}`);
  }
}
