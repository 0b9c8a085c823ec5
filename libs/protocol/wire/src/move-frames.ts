import { ByteReader, type ByteWriter, DecodeError } from '#libs/foundation/kernel';
import { FRAME_HEADER_BYTES, FRAME_TYPES, writeFrameHeader } from './frame.js';

/**
 * MOVE frames transfer a partition's entries from its primary to the next primary, one chunk at a time. A MOVE_ACK
 * acknowledges each chunk.
 *
 * | MOVE payload field | type |
 * |---|---|
 * | kind | u8 |
 * | partition | u16 |
 * | epoch of the source's ownership | u32 |
 * | token: the table version that started the move | u32 |
 * | index | u32 |
 * | body | by kind |
 *
 * | kind | body |
 * |---|---|
 * | `records` | event records |
 * | `history` | a piece of history (`libs/hosts/storage-host/src/history/transfer/history-transfer.ts`) |
 * | `end` | the shards' sequences: count u16, then per store: id u16, sequence u64 |
 *
 * | MOVE_ACK payload field | type |
 * |---|---|
 * | partition | u16 |
 * | epoch | u32 |
 * | token | u32 |
 * | index | u32 |
 * | accepted | u8 |
 * | incarnation | u64 |
 *
 * The incarnation identifies the receiving process, because a later process with the same node id has none of the
 * entries.
 */
export const MOVE_KINDS = { begin: 1, records: 2, end: 3, history: 4 } as const;

export const MOVE_HEADER_BYTES = FRAME_HEADER_BYTES + 15;

export interface MoveHeader {
  readonly kind: number;
  readonly partition: number;
  readonly epoch: number;
  readonly token: number;
  readonly index: number;
}

export interface MoveAck extends Omit<MoveHeader, 'kind'> {
  readonly accepted: boolean;
  /** The incarnation of the acknowledging process. */
  readonly incarnation: number;
}

/** Begins a MOVE frame in an empty writer; its content follows, then {@link finishMoveFrame}. */
export function beginMoveFrame(writer: ByteWriter, header: MoveHeader): void {
  writer.reset();
  writer.reserve(FRAME_HEADER_BYTES);
  writer.length = FRAME_HEADER_BYTES;
  writer.u8(header.kind);
  writer.u16(header.partition);
  writer.u32(header.epoch);
  writer.u32(header.token);
  writer.u32(header.index);
}

export function finishMoveFrame(writer: ByteWriter): Uint8Array {
  writeFrameHeader(writer.buffer, FRAME_TYPES.MOVE, writer.length);
  return writer.toBytes();
}

export function readMoveHeader(frame: Uint8Array): MoveHeader {
  const reader = new ByteReader(frame, FRAME_HEADER_BYTES);
  const header = {
    kind: reader.u8(),
    partition: reader.u16(),
    epoch: reader.u32(),
    token: reader.u32(),
    index: reader.u32(),
  };
  if (header.kind < MOVE_KINDS.begin || header.kind > MOVE_KINDS.history)
    throw new DecodeError('unknown kind of move frame');
  return header;
}

/** Decodes the sequences in the `end` frame of a move, by store id. */
export function readMoveEnd(frame: Uint8Array): Map<number, number> {
  const reader = new ByteReader(frame, MOVE_HEADER_BYTES);
  const sequences = new Map<number, number>();
  for (let rest = reader.u16(); rest > 0; rest--) {
    const storeId = reader.u16();
    sequences.set(storeId, reader.u53());
  }
  return sequences;
}

export function encodeMoveAck(writer: ByteWriter, ack: MoveAck): Uint8Array {
  writer.reset();
  writer.reserve(FRAME_HEADER_BYTES);
  writer.length = FRAME_HEADER_BYTES;
  writer.u16(ack.partition);
  writer.u32(ack.epoch);
  writer.u32(ack.token);
  writer.u32(ack.index);
  writer.u8(ack.accepted ? 1 : 0);
  writer.u53(ack.incarnation);
  writeFrameHeader(writer.buffer, FRAME_TYPES.MOVE_ACK, writer.length);
  return writer.toBytes();
}

export function decodeMoveAck(frame: Uint8Array): MoveAck {
  const reader = new ByteReader(frame, FRAME_HEADER_BYTES);
  return {
    partition: reader.u16(),
    epoch: reader.u32(),
    token: reader.u32(),
    index: reader.u32(),
    accepted: reader.u8() === 1,
    incarnation: reader.u53(),
  };
}
