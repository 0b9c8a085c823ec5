import { FRAME_TYPES } from './frame.js';
import { beginMessage, endMessage, expectEnd, openMessage } from './message-frame.js';
import { readText, writeText } from './transaction-items.js';
import { readPartitions, writePartitions } from './transaction-requests.js';

/**
 * An UNRESOLVED frame asks a gateway to finish a transaction whose own gateway has not. The primary of a prepared
 * participant sends it with its own partition, and the primary of a home with the participants of its decision.
 */
export interface UnresolvedTransaction {
  readonly storeId: number;
  readonly id: string;
  readonly home: number;
  readonly participants: readonly number[];
  /** Whether the home has sent the frame. Only then are the participants complete, and may the decision be removed. */
  readonly isDecided: boolean;
}

export function encodeUnresolved({ storeId, id, home, participants, isDecided }: UnresolvedTransaction): Uint8Array {
  const writer = beginMessage();
  writer.u16(storeId);
  writeText(writer, id);
  writer.u16(home);
  writePartitions(writer, participants);
  writer.u8(isDecided ? 1 : 0);
  return endMessage(writer, FRAME_TYPES.UNRESOLVED);
}

/** Throws DecodeError. */
export function decodeUnresolved(frame: Uint8Array): UnresolvedTransaction {
  const reader = openMessage(frame, FRAME_TYPES.UNRESOLVED, 'an unresolved transaction');
  const head = { storeId: reader.u16(), id: readText(reader), home: reader.u16() };
  const unresolved = { ...head, participants: readPartitions(reader), isDecided: reader.u8() === 1 };
  expectEnd(reader, 'an unresolved transaction');
  return unresolved;
}
