import { DecodeError, UnsupportedVersionError } from '#libs/foundation/kernel';

/**
 * The envelope of every binary bus message. One bus message holds one frame.
 *
 * | offset | field |
 * |---|---|
 * | 0 | magic `HYPC` |
 * | 4 | version u8 |
 * | 5 | type u8 |
 * | 6 | payload length u32, little-endian |
 * | 10 | payload |
 */
export const FRAME_HEADER_BYTES = 10;
export const FRAME_VERSION = 1;

/**
 * The frame types. The numbers are part of the protocol. These are used by other libs:
 *
 * | types | used for |
 * |---|---|
 * | 0x04 | replication |
 * | 0x05–0x08 | Raft |
 * | 0x16–0x1b | ownership |
 * | 0x20, 0x21 | change feeds |
 * | 0x24–0x27 | repair |
 * | 0x2a, 0x2b | history |
 */
export const FRAME_TYPES = {
  REPLICATE: 0x04,
  HEARTBEAT: 0x05,
  ELECTION: 0x06,
  APPEND: 0x07,
  SNAPSHOT: 0x08,
  OPERATIONS: 0x10,
  REPLIES: 0x11,
  PART: 0x12,
  PART_ACK: 0x13,
  MOVE: 0x14,
  MOVE_ACK: 0x15,
  SEAL: 0x16,
  SEALED: 0x17,
  RENEW: 0x18,
  GRANTED: 0x19,
  MISSED: 0x1f,
  CHANGES_ASKED: 0x20,
  CHANGES: 0x21,
  RELEASED: 0x1a,
  FETCH: 0x1b,
  RECEIPT: 0x1c,
  SYNC: 0x1d,
  SYNCED: 0x1e,
  COMPARE: 0x24,
  COMPARED: 0x25,
  REPAIR: 0x26,
  REPAIRING: 0x27,
  SUFFIX_ASKED: 0x28,
  SUFFIX: 0x29,
  HISTORY_REQUEST: 0x2a,
  HISTORY_REPLY: 0x2b,
  POSITIONS: 0x2c,
  REQUESTS: 0x2d,
  TIMINGS: 0x2e,
  COST: 0x2f,
  PUBLICATIONS: 0x30,
  HINTS: 0x32,
  CANCELLATIONS: 0x33,
  UNRESOLVED: 0x34,
  TRACKING: 0x3a,
  INVALIDATIONS: 0x3b,
  LEASE: 0x3c,
  REVOCATIONS: 0x3d,
  SUBSCRIBERS: 0x3e,
  SUBSCRIBERS_ACK: 0x3f,
  COMPRESSED: 0x40,
} as const;

const MAGIC_H = 0x48;
const MAGIC_Y = 0x59;
const MAGIC_P = 0x50;
const MAGIC_C = 0x43;

/** Writes the envelope of a frame of `totalBytes` (header included) at the start of `buffer`. */
export function writeFrameHeader(buffer: Uint8Array, type: number, totalBytes: number): void {
  const payloadBytes = totalBytes - FRAME_HEADER_BYTES;
  buffer[0] = MAGIC_H;
  buffer[1] = MAGIC_Y;
  buffer[2] = MAGIC_P;
  buffer[3] = MAGIC_C;
  buffer[4] = FRAME_VERSION;
  buffer[5] = type;
  buffer[6] = payloadBytes & 0xff;
  buffer[7] = (payloadBytes >>> 8) & 0xff;
  buffer[8] = (payloadBytes >>> 16) & 0xff;
  buffer[9] = payloadBytes >>> 24;
}

/** Returns the frame type. Throws DecodeError unless `message` is exactly one well-formed frame. */
export function readFrameType(message: Uint8Array): number {
  if (message.length < FRAME_HEADER_BYTES) throw new DecodeError('frame shorter than its header');
  if (message[0] !== MAGIC_H || message[1] !== MAGIC_Y || message[2] !== MAGIC_P || message[3] !== MAGIC_C) {
    throw new DecodeError('frame without the magic HYPC');
  }
  if (message[4] !== FRAME_VERSION) throw new UnsupportedVersionError('a frame', message[4], FRAME_VERSION);
  const payloadBytes = (message[6] | (message[7] << 8) | (message[8] << 16) | (message[9] << 24)) >>> 0;
  if (payloadBytes !== message.length - FRAME_HEADER_BYTES) throw new DecodeError('frame length does not match');
  return message[5];
}
