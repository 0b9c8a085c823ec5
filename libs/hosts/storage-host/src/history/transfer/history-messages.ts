/**
 * The frames with which an owner fetches a store's history in a partition from another owner. Numbers are
 * little-endian.
 *
 * HISTORY_REQUEST: 10: format version u8; 11: transfer id u32, chosen at random by the requester; 15: page u32, from 0;
 * 19: store id u16; 21: partition u16; 23: the last requested record: epoch u32, sequence 64 bits;
 * 35, only to compare histories: the start of the requester's history, 64 bits
 *
 * HISTORY_REPLY: 10: format version u8; 11: outcome u8, see {@link HISTORY_OUTCOMES}; 12: as much of a {@link
 * HistoryTransfer} piece as fits
 */
import { DecodeError } from '#libs/foundation/kernel';
import type { Position } from '#libs/durability/ownership';
import { beginMessage, endMessage, expectEnd, FRAME_HEADER_BYTES, FRAME_TYPES, openMessage } from '#libs/protocol/wire';

const WHAT = 'a message about a history';
export const HISTORY_HEAD_BYTES = FRAME_HEADER_BYTES + 2;

/**
 * `none`: no such history exists. `later`: try again later. `part`: the piece continues on the next page. `piece`: it
 * ends here. Only a comparison gets `earlier`, if the history begins earlier, or `unchanged` with its start (64 bits)
 * and the code of its loss (64 bits), if nothing has changed between the two starts.
 */
const HISTORY_OUTCOMES = { none: 0, later: 1, part: 2, piece: 3, earlier: 4, unchanged: 5 } as const;
type HistoryOutcome = keyof typeof HISTORY_OUTCOMES;

export interface HistoryRequest {
  readonly transfer: number;
  readonly page: number;
  readonly storeId: number;
  readonly partition: number;
  readonly upTo: Position;
  /** Set to ask only whether the history begins before this time. */
  readonly sinceMs?: number | undefined;
}

export interface HistoryReply {
  readonly outcome: HistoryOutcome;
  readonly bytes: Uint8Array;
}

export function encodeHistoryRequest({
  transfer,
  page,
  storeId,
  partition,
  upTo,
  sinceMs,
}: HistoryRequest): Uint8Array {
  const writer = beginMessage();
  writer.u32(transfer);
  writer.u32(page);
  writer.u16(storeId);
  writer.u16(partition);
  writer.u32(upTo.epoch);
  writer.u53(upTo.sequence);
  if (sinceMs !== undefined) writer.u53(sinceMs);
  return endMessage(writer, FRAME_TYPES.HISTORY_REQUEST);
}

/** Throws DecodeError. */
export function decodeHistoryRequest(frame: Uint8Array): HistoryRequest {
  const reader = openMessage(frame, FRAME_TYPES.HISTORY_REQUEST, WHAT);
  const head = { transfer: reader.u32(), page: reader.u32(), storeId: reader.u16(), partition: reader.u16() };
  const upTo = { epoch: reader.u32(), sequence: reader.u53() };
  const sinceMs = reader.remaining === 0 ? undefined : reader.u53();
  expectEnd(reader, WHAT);
  return { ...head, upTo, sinceMs };
}

export function encodeHistoryReply({ outcome, bytes }: HistoryReply): Uint8Array {
  const writer = beginMessage();
  writer.u8(HISTORY_OUTCOMES[outcome]);
  writer.bytes(bytes);
  return endMessage(writer, FRAME_TYPES.HISTORY_REPLY);
}

/** Throws DecodeError. The bytes are a view of the frame. */
export function decodeHistoryReply(frame: Uint8Array): HistoryReply {
  const reader = openMessage(frame, FRAME_TYPES.HISTORY_REPLY, WHAT);
  const code = reader.u8();
  const outcome = (Object.keys(HISTORY_OUTCOMES) as HistoryOutcome[]).find((name) => HISTORY_OUTCOMES[name] === code);
  if (outcome === undefined) throw new DecodeError(`unknown outcome ${code} of a question for a history`);
  const bytes = frame.subarray(HISTORY_HEAD_BYTES);
  if (outcome === 'part' && bytes.length === 0) throw new DecodeError('a part of a history is empty');
  return { outcome, bytes };
}
