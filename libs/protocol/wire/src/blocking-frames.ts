/**
 * The messages of blocking commands; see docs/internals/blocking.md.
 *
 * An attempt is an ordinary operation with a trailer after its command: the marker u8, mode u8, gateway incarnation u64,
 * waiter u64, target u32, slot u32, number u64, start time u64, and the gateway's id as a length u8 and text. An undo
 * may end with an expiry u64. The reply of a pop from a key with an expiry begins with that time, as a RESP integer.
 *
 * HINTS and CANCELLATIONS frames have the same body: the gateway's incarnation u64, the sender's id as a length u8 and
 * text, and then pairs of a waiter u64 and a target u32.
 */
import { ByteReader, ByteWriter, DecodeError, latin1Bytes, latin1Text } from '#libs/foundation/kernel';
import type { FRAME_TYPES } from './frame.js';
import { beginMessage, endMessage, expectEnd, openMessage } from './message-frame.js';
import { isSubjectToken } from './subjects.js';

const MARKER = 0xb1;
const COLON = 0x3a;
const LINE_FEED = 0x0a;
/** Keeps a frame below the smallest payload limit of a bus. */
const MAX_WAITERS_PER_FRAME = 4096;

/**
 * Every mode first returns the kept reply of the same attempt, if there is one. Otherwise:
 * - `first`: runs the command, and registers the waiter if it finds nothing or older waiters have priority.
 * - `take`: the same after a hint, except that a key of another type counts as empty.
 * - `renew`: only registers the waiter or extends its lease.
 * - `undo`: runs a command that returns elements which no client received.
 * - `probe`: registers the waiter as `first` does, but only reports that the command would have a result.
 */
const MODES = ['first', 'take', 'renew', 'undo', 'probe'] as const;
export type AttemptMode = (typeof MODES)[number];

/** The first word of the simple string with which a primary confirms a registration. */
export const BLOCKED_REPLY = 'BLOCKED';
/** Confirms the registration of a `probe` whose command may run now. */
export const READY_REPLY = 'READY';

export interface WaiterAddress {
  /** Identifies a blocked command within one incarnation of a gateway. */
  readonly waiter: number;
  /** The index of one of the requests into which the command was divided. */
  readonly target: number;
}

export interface Attempt extends WaiterAddress {
  readonly mode: AttemptMode;
  readonly gatewayId: string;
  readonly incarnation: number;
  /** A shard keeps one reply per slot. A gateway reuses a slot when it no longer needs that reply. */
  readonly slot: number;
  /** Grows with each attempt of the gateway. A retry after an unknown outcome has the same number. */
  readonly number: number;
  /** When the client blocked, in Unix milliseconds. It restores the order of waiters at a new primary. */
  readonly sinceMs: number;
  /** For an undo: the expiry that the key gets if it has to be created again. */
  readonly expiresAtMs?: number | undefined;
}

/** Returns the command followed by the attempt's trailer. */
export function encodeAttempt(command: Uint8Array, attempt: Attempt): Uint8Array {
  const writer = new ByteWriter(command.length + 128);
  writer.bytes(command);
  writer.u8(MARKER);
  writer.u8(MODES.indexOf(attempt.mode));
  writer.u53(attempt.incarnation);
  writer.u53(attempt.waiter);
  writer.u32(attempt.target);
  writer.u32(attempt.slot);
  writer.u53(attempt.number);
  writer.u53(attempt.sinceMs);
  writeNodeId(writer, attempt.gatewayId);
  if (attempt.expiresAtMs !== undefined) writer.u53(attempt.expiresAtMs);
  return writer.written();
}

/** Decodes the bytes that follow an operation's command. Throws DecodeError. */
export function decodeAttempt(buffer: Uint8Array, offset: number, length: number): Attempt {
  const reader = new ByteReader(buffer, offset, length);
  if (reader.u8() !== MARKER) throw new DecodeError('operation does not hold exactly one command');
  const mode = MODES.at(reader.u8());
  if (mode === undefined) throw new DecodeError('attempt of an unknown mode');
  const attempt = {
    mode,
    incarnation: reader.u53(),
    waiter: reader.u53(),
    target: reader.u32(),
    slot: reader.u32(),
    number: reader.u53(),
    sinceMs: reader.u53(),
    gatewayId: readNodeId(reader, buffer),
    expiresAtMs: mode === 'undo' && reader.remaining > 0 ? reader.u53() : undefined,
  };
  expectEnd(reader, 'an attempt');
  return attempt;
}

/** Separates the result of an attempt into the client's reply and the expiry before it, if any. */
export function splitResult(result: Uint8Array): { reply: Uint8Array; expiresAtMs?: number } {
  if (result[0] !== COLON) return { reply: result };
  const replyAt = result.indexOf(LINE_FEED) + 1;
  return { reply: result.subarray(replyAt), expiresAtMs: Number(latin1Text(result, 1, replyAt - 3)) };
}

/**
 * Hints list the waiters that can proceed, for a gateway. Cancellations list the waiters that have ended, for a
 * primary.
 */
export interface WaiterList {
  readonly senderId: string;
  /** The incarnation of the gateway that holds the waiters. */
  readonly incarnation: number;
  readonly waiters: readonly WaiterAddress[];
}

type WaiterFrameType = (typeof FRAME_TYPES)['HINTS' | 'CANCELLATIONS'];

/** Returns as many frames as the list needs. */
export function encodeWaiters(type: WaiterFrameType, { senderId, incarnation, waiters }: WaiterList): Uint8Array[] {
  const frames: Uint8Array[] = [];
  for (let first = 0; first < waiters.length; first += MAX_WAITERS_PER_FRAME) {
    const writer = beginMessage();
    writer.u53(incarnation);
    writeNodeId(writer, senderId);
    for (const { waiter, target } of waiters.slice(first, first + MAX_WAITERS_PER_FRAME)) {
      writer.u53(waiter);
      writer.u32(target);
    }
    frames.push(endMessage(writer, type));
  }
  return frames;
}

/** Throws DecodeError. */
export function decodeWaiters(type: WaiterFrameType, frame: Uint8Array): WaiterList {
  const reader = openMessage(frame, type, 'a list of waiters');
  const incarnation = reader.u53();
  const senderId = readNodeId(reader, frame);
  const waiters: WaiterAddress[] = [];
  while (reader.remaining > 0) waiters.push({ waiter: reader.u53(), target: reader.u32() });
  return { senderId, incarnation, waiters };
}

export function writeNodeId(writer: ByteWriter, nodeId: string): void {
  writer.u8(nodeId.length);
  writer.bytes(latin1Bytes(nodeId));
}

export function readNodeId(reader: ByteReader, buffer: Uint8Array): string {
  const length = reader.u8();
  const nodeId = latin1Text(buffer, reader.skip(length), length);
  if (!isSubjectToken(nodeId)) throw new DecodeError('invalid node id');
  return nodeId;
}
