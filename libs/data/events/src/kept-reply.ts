/**
 * A replyKept record holds the reply of a command or transaction. A gateway that repeats the operation after an unknown outcome
 * receives this reply, from any later primary, instead of a second effect.
 *
 * Body: the sender u64 (a gateway's incarnation, or a lane), slot u32, number u64, time in ms u64, then the RESP reply.
 */
import { DecodeError, equalBytes, latin1Bytes } from '#libs/foundation/kernel';
import { EVENT_KINDS } from './event-kinds.js';
import type { EventBatch, EventRecord } from './event-record.js';

export const KEPT_REPLY_HEAD_BYTES = 28;
export const KEPT_REPLY_SLOT_AT = 8;
const HIGH = 0x1_0000_0000;

/** Kept in place of the reply of a write that conflict resolution has dropped. A repeat runs. */
export const DROPPED_WRITE = latin1Bytes('-TRYAGAIN a failover has dropped this write\r\n');

export function isDroppedWrite({ reply }: KeptReply): boolean {
  return reply.length === DROPPED_WRITE.length && equalBytes(reply, 0, DROPPED_WRITE, 0, reply.length);
}

/** The fields before the reply. The request path reuses one object. */
export interface KeptReplyHead {
  partition: number;
  incarnation: number;
  slot: number;
  number: number;
  keptAtMs: number;
}

export interface KeptReply extends Readonly<KeptReplyHead> {
  readonly reply: Uint8Array;
}

export function noKeptReplyHead(): KeptReplyHead {
  return { partition: 0, incarnation: 0, slot: 0, number: 0, keptAtMs: 0 };
}

export function writeKeptReply(
  batch: EventBatch,
  storeId: number,
  sequence: number,
  head: KeptReplyHead,
  reply: Uint8Array,
  offset = 0,
  length = reply.length,
): void {
  const at = batch.begin(EVENT_KINDS.replyKept, 0, storeId, head.partition, sequence);
  const { writer } = batch;
  writer.reserve(KEPT_REPLY_HEAD_BYTES);
  const { view } = writer;
  setU53(view, at, head.incarnation);
  view.setUint32(at + KEPT_REPLY_SLOT_AT, head.slot, true);
  setU53(view, at + 12, head.number);
  setU53(view, at + 20, head.keptAtMs);
  writer.length = at + KEPT_REPLY_HEAD_BYTES;
  writer.bytes(reply, offset, length);
  batch.end();
}

/** Parses the head of a replyKept record into `into`. Throws DecodeError. */
export function readKeptReplyHead(record: EventRecord, into: KeptReplyHead): void {
  const { view, bodyOffset: at } = record;
  if (record.bodyLength < KEPT_REPLY_HEAD_BYTES) throw new DecodeError('kept reply is truncated');
  into.partition = record.partition;
  into.incarnation = getU53(view, at);
  into.slot = view.getUint32(at + KEPT_REPLY_SLOT_AT, true);
  into.number = getU53(view, at + 12);
  into.keptAtMs = getU53(view, at + 20);
}

/** Parses a replyKept record and copies its reply. Throws DecodeError. */
export function readKeptReply(record: EventRecord): KeptReply {
  const { buffer, bodyOffset, bodyLength } = record;
  const head = noKeptReplyHead();
  readKeptReplyHead(record, head);
  return {
    ...head,
    reply: new Uint8Array(buffer.subarray(bodyOffset + KEPT_REPLY_HEAD_BYTES, bodyOffset + bodyLength)),
  };
}

function setU53(view: DataView, at: number, value: number): void {
  view.setUint32(at, value >>> 0, true);
  view.setUint32(at + 4, value / HIGH, true);
}

function getU53(view: DataView, at: number): number {
  const high = view.getUint32(at + 4, true);
  if (high > 0x1fffff) throw new DecodeError('number of a kept reply exceeds 53 bits');
  return high * HIGH + view.getUint32(at, true);
}
