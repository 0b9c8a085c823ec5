/**
 * A replica's acknowledgement: a REPLICATE frame of kind ACKNOWLEDGED. After the link header (replicate-format.ts):
 *
 * | offset | field |
 * |---|---|
 * | 24 | durable u64: all frames up to this one are durable, except in refused groups |
 * | 32 | received u64: all frames up to this one have arrived |
 * | 40 | flags u8: 1 resend the frames after `received`; 2 memory pressure |
 * | 41 | refusal count u16 |
 * | 43 | refusals, in frame order |
 *
 * Each refusal:
 *
 * | offset | field |
 * |---|---|
 * | 0 | frame u64 |
 * | 8 | partition u16 |
 * | 10 | replication factor u8 |
 * | 11 | reason u8 |
 * | 12 | sealed epoch u32; 0 unless the reason is `sealed` |
 * | 16 | epoch u32 of the group's last record; 0 if there is none |
 * | 20 | sequence u64 of that record; 0 if there is none |
 *
 * An acknowledgement includes every refusal up to `durable` that the primary has not confirmed. Without them, it would
 * claim that refused records are durable.
 */
import { ByteWriter, DecodeError } from '#libs/foundation/kernel';
import type { Position } from '#libs/durability/ownership';
import { REPLICATION_BOUNDS } from './bounds.js';
import { factorOf, partitionOf } from './group.js';
import { LINK_HEADER_BYTES, type LinkIncarnation, REPLICATE_KINDS, writeLinkHeader } from './replicate-format.js';
import { openReplicate, readGroup } from './replicate-reader.js';

/** Why a replica accepts no more records of a group on this link, until the primary restarts the group. */
export const REFUSAL_REASONS = {
  /** The replica has sealed a later epoch. */
  sealed: 1,
  /** The received records do not follow the replica's last record. */
  gap: 2,
  /** The replica holds part of a snapshot whose transfer will not finish. */
  incomplete: 3,
  /** The replica is not an owner of the group, as far as it knows. */
  notOwner: 4,
  outOfMemory: 5,
} as const;

export type RefusalReason = (typeof REFUSAL_REASONS)[keyof typeof REFUSAL_REASONS];

export interface Refusal {
  /** The first frame in which the group is refused. */
  readonly frame: number;
  readonly group: number;
  readonly reason: RefusalReason;
  readonly sealedEpoch: number;
  /** The replica's last record of the group at the time of the refusal. It is durable before the refusal is sent. */
  readonly last: Position;
}

export interface Acknowledgement extends LinkIncarnation {
  readonly durable: number;
  readonly received: number;
  readonly isResendWanted: boolean;
  readonly isPressed: boolean;
  readonly refusals: readonly Refusal[];
}

const RESEND = 1;
const PRESSED = 2;
const LAST_REASON = REFUSAL_REASONS.outOfMemory;

export function encodeAcknowledgement(writer: ByteWriter, acknowledgement: Acknowledgement): Uint8Array {
  const { durable, received, isResendWanted, isPressed, refusals } = acknowledgement;
  writer.reset();
  writer.reserve(LINK_HEADER_BYTES);
  writer.length = LINK_HEADER_BYTES;
  writer.u53(durable);
  writer.u53(received);
  writer.u8((isResendWanted ? RESEND : 0) | (isPressed ? PRESSED : 0));
  writer.u16(refusals.length);
  for (const refusal of refusals) writeRefusal(writer, refusal);
  writeLinkHeader(writer.buffer, writer.view, REPLICATE_KINDS.acknowledged, acknowledgement, writer.length);
  return writer.toBytes();
}

function writeRefusal(writer: ByteWriter, { frame, group, reason, sealedEpoch, last }: Refusal): void {
  writer.u53(frame);
  writer.u16(partitionOf(group));
  writer.u8(factorOf(group));
  writer.u8(reason);
  writer.u32(sealedEpoch);
  writer.u32(last.epoch);
  writer.u53(last.sequence);
}

export function decodeAcknowledgement(message: Uint8Array, partitionCount: number): Acknowledgement {
  const { kind, fields } = openReplicate(message);
  if (kind !== REPLICATE_KINDS.acknowledged) throw new DecodeError(`REPLICATE of kind ${kind} from a replica`);
  const incarnation = fields.u32();
  const generation = fields.u32();
  const session = fields.u32();
  if (session === 0) throw new DecodeError('session 0');
  const durable = fields.u53();
  const received = fields.u53();
  const flags = fields.u8();
  const count = fields.u16();
  if (durable > received) throw new DecodeError(`frame ${durable} is durable, and none after ${received} has arrived`);
  if (count > REPLICATION_BOUNDS.maxRefusals) throw new DecodeError(`${count} refusals`);
  const refusals: Refusal[] = [];
  let previous = 0;
  for (let i = 0; i < count; i++) {
    const frame = fields.u53();
    if (frame === 0 || frame < previous || frame > durable) throw new DecodeError(`refusal of frame ${frame}`);
    previous = frame;
    const group = readGroup(fields, partitionCount);
    const reason = fields.u8();
    if (!isReason(reason)) throw new DecodeError(`refusal for reason ${reason}`);
    const sealedEpoch = fields.u32();
    refusals.push({ frame, group, reason, sealedEpoch, last: { epoch: fields.u32(), sequence: fields.u53() } });
  }
  if (fields.remaining > 0) throw new DecodeError(`${fields.remaining} bytes after the last refusal`);
  const isResendWanted = (flags & RESEND) !== 0;
  const isPressed = (flags & PRESSED) !== 0;
  return { incarnation, generation, session, durable, received, isResendWanted, isPressed, refusals };
}

function isReason(reason: number): reason is RefusalReason {
  return reason > 0 && reason <= LAST_REASON;
}
