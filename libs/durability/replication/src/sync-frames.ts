/**
 * SYNC asks a replica to sync its log, and SYNCED names the requested records that are then on its disk. Both hold one
 * position per group: partition u16, factor u8, epoch u32, sequence u64. A position identifies a record in the whole
 * cluster, so the frames belong to no link incarnation, and may be lost, late or repeated.
 */
import type { Position } from '#libs/durability/ownership';
import { ByteReader, type ByteWriter } from '#libs/foundation/kernel';
import { FRAME_HEADER_BYTES, writeFrameHeader } from '#libs/protocol/wire';
import { factorOf, partitionOf } from './group.js';
import { readGroup } from './replicate-reader.js';

export interface GroupRecord extends Position {
  readonly group: number;
}

export function encodeSyncFrame(writer: ByteWriter, type: number, records: readonly GroupRecord[]): Uint8Array {
  writer.reset();
  writer.reserve(FRAME_HEADER_BYTES);
  writer.length = FRAME_HEADER_BYTES;
  for (const { group, epoch, sequence } of records) {
    writer.u16(partitionOf(group));
    writer.u8(factorOf(group));
    writer.u32(epoch);
    writer.u53(sequence);
  }
  writeFrameHeader(writer.buffer, type, writer.length);
  return writer.toBytes();
}

/** Throws DecodeError. */
export function decodeSyncFrame(frame: Uint8Array, partitionCount: number): GroupRecord[] {
  const fields = new ByteReader(frame, FRAME_HEADER_BYTES);
  const records: GroupRecord[] = [];
  while (fields.remaining > 0)
    records.push({ group: readGroup(fields, partitionCount), epoch: fields.u32(), sequence: fields.u53() });
  return records;
}
