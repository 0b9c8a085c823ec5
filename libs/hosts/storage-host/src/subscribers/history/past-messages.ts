/**
 * What an owner asks another one for a store's history in a partition, and what that answers, as frames. Numbers are little-endian.
 *
 * PAST_ASKED: 10: format version u8; 11: loan u32, drawn by who asks; 15: page u32, from 0 on; 19: store id u16; 21: partition u16; 23: the
 * last record that is asked about: epoch u32, sequence 64 bits
 *
 * PAST: 10: format version u8; 11: outcome u8, see {@link PAST_OUTCOMES}; 12: of a piece as {@link PastCopy} makes them so much as fits
 */
import { DecodeError } from '#libs/foundation/kernel';
import type { Position } from '#libs/durability/ownership';
import { beginMessage, endMessage, expectEnd, FRAME_HEADER_BYTES, FRAME_TYPES, openMessage } from '#libs/protocol/wire';

const WHAT = 'a message about a history';
export const PAST_HEAD_BYTES = FRAME_HEADER_BYTES + 2;

/** `none`: there is no such history; `later`: not now; `part`: the next page goes on with this piece; `piece`: it ends here. */
const PAST_OUTCOMES = { none: 0, later: 1, part: 2, piece: 3 } as const;
type PastOutcome = keyof typeof PAST_OUTCOMES;

export interface PastAsked {
  readonly loan: number;
  readonly page: number;
  readonly storeId: number;
  readonly partition: number;
  readonly upTo: Position;
}

export interface PastAnswer {
  readonly outcome: PastOutcome;
  readonly bytes: Uint8Array;
}

export function encodePastAsked({ loan, page, storeId, partition, upTo }: PastAsked): Uint8Array {
  const writer = beginMessage();
  writer.u32(loan);
  writer.u32(page);
  writer.u16(storeId);
  writer.u16(partition);
  writer.u32(upTo.epoch);
  writer.u53(upTo.sequence);
  return endMessage(writer, FRAME_TYPES.PAST_ASKED);
}

/** Throws DecodeError. */
export function decodePastAsked(frame: Uint8Array): PastAsked {
  const reader = openMessage(frame, FRAME_TYPES.PAST_ASKED, WHAT);
  const head = { loan: reader.u32(), page: reader.u32(), storeId: reader.u16(), partition: reader.u16() };
  const upTo = { epoch: reader.u32(), sequence: reader.u53() };
  expectEnd(reader, WHAT);
  return { ...head, upTo };
}

export function encodePast({ outcome, bytes }: PastAnswer): Uint8Array {
  const writer = beginMessage();
  writer.u8(PAST_OUTCOMES[outcome]);
  writer.bytes(bytes);
  return endMessage(writer, FRAME_TYPES.PAST);
}

/** Throws DecodeError. The bytes are a view of the frame. */
export function decodePast(frame: Uint8Array): PastAnswer {
  const reader = openMessage(frame, FRAME_TYPES.PAST, WHAT);
  const code = reader.u8();
  const outcome = (Object.keys(PAST_OUTCOMES) as PastOutcome[]).find((name) => PAST_OUTCOMES[name] === code);
  if (outcome === undefined) throw new DecodeError(`unknown outcome ${code} of a question for a history`);
  const bytes = frame.subarray(PAST_HEAD_BYTES);
  if (outcome === 'part' && bytes.length === 0) throw new DecodeError('a part of a history is empty');
  return { outcome, bytes };
}
