/**
 * The parameters of the query `client-invalidate`: the cells of a {@link RedirectHeader}, and then records. A record is a client
 * id, a code, and as many keys as a positive code says. The reply is one row: 1 if the frame continues its stream, else 0, and
 * then the ids of the frame's clients that do not exist.
 */
import { DecodeError } from '#libs/foundation/kernel';
import { numberAt, type Row, textAt } from '../diagnostics/rows.js';

export const RECORD_CODES = {
  /** The client is a target of the stream from now on. Every record but `detach` implies this. */
  attach: 0,
  allKeys: -1,
  detach: -2,
} as const;
/** A stream sends a frame at least this often. */
export const HEARTBEAT_MS = 250;
const HEADER_CELLS = 6;

export interface RedirectHeader {
  readonly receiverId: string;
  readonly receiverIncarnation: number;
  readonly senderId: string;
  readonly senderIncarnation: number;
  /** Distinguishes the streams of one sender. */
  readonly stream: number;
  /** Counts from 0. */
  readonly sequence: number;
}

export interface RedirectRecord {
  readonly clientId: number;
  readonly code: number;
  readonly keys: readonly string[];
}

export function headerCells(header: RedirectHeader): Row {
  const { receiverId, receiverIncarnation, senderId, senderIncarnation, stream, sequence } = header;
  return [receiverId, receiverIncarnation, senderId, senderIncarnation, stream, sequence];
}

export function readHeader(row: Row): RedirectHeader {
  return {
    receiverId: textAt(row, 0),
    receiverIncarnation: numberAt(row, 1),
    senderId: textAt(row, 2),
    senderIncarnation: numberAt(row, 3),
    stream: numberAt(row, 4),
    sequence: numberAt(row, 5),
  };
}

/** Throws DecodeError. */
export function readRecords(row: Row): RedirectRecord[] {
  const records: RedirectRecord[] = [];
  for (let at = HEADER_CELLS; at < row.length;) {
    const code = numberAt(row, at + 1);
    const end = at + 2 + Math.max(code, 0);
    if (end > row.length) throw new DecodeError('a record of invalidations is truncated');
    records.push({ clientId: numberAt(row, at), code, keys: row.slice(at + 2, end).map(String) });
    at = end;
  }
  return records;
}
