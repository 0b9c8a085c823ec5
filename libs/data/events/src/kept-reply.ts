/**
 * A replyKept record holds the reply of a blocking command that changed a shard. A gateway that retries the command after an
 * unknown outcome receives this reply, from any later primary, instead of taking more elements.
 *
 * Body: the gateway's incarnation u64, slot u32, attempt number u64, time in ms u64, then the RESP reply.
 */
import { ByteReader } from '#libs/foundation/kernel';
import { EVENT_KINDS } from './event-kinds.js';
import type { EventBatch, EventRecord } from './event-record.js';

export interface KeptReply {
  readonly partition: number;
  readonly incarnation: number;
  readonly slot: number;
  readonly number: number;
  readonly keptAtMs: number;
  readonly reply: Uint8Array;
}

export function writeKeptReply(batch: EventBatch, storeId: number, sequence: number, kept: KeptReply): void {
  batch.begin(EVENT_KINDS.replyKept, 0, storeId, kept.partition, sequence);
  const { writer } = batch;
  writer.u53(kept.incarnation);
  writer.u32(kept.slot);
  writer.u53(kept.number);
  writer.u53(kept.keptAtMs);
  writer.bytes(kept.reply);
  batch.end();
}

/** Parses a replyKept record and copies its reply. Throws DecodeError. */
export function readKeptReply({ buffer, bodyOffset, bodyLength, partition }: EventRecord): KeptReply {
  const reader = new ByteReader(buffer, bodyOffset, bodyLength);
  const head = { incarnation: reader.u53(), slot: reader.u32(), number: reader.u53(), keptAtMs: reader.u53() };
  return { ...head, partition, reply: new Uint8Array(buffer.subarray(reader.offset, bodyOffset + bodyLength)) };
}
