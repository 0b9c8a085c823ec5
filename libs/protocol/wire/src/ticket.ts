/**
 * A ticket names the reply that a shard keeps, so that an operation takes effect once however often it is sent.
 * Format: lane u64, slot u32, number u64, mode u8. The mode's top bit is {@link Ticket.opensLane}.
 */
import { type ByteWriter, DecodeError } from '#libs/foundation/kernel';

/**
 * Every mode first returns the kept reply of the same operation, if there is one. Otherwise:
 * - `first`: runs the operation.
 * - `repeat`: runs it, unless its reply was discarded or a later operation of its lane has changed the shard.
 * - `lookup`: reports that the outcome is unknown.
 */
const TICKET_MODES = ['first', 'repeat', 'lookup'] as const;
export type TicketMode = (typeof TICKET_MODES)[number];

export const TICKET_BYTES = 21;
export const TICKET_SLOT_AT = 8;
const MODE_AT = 20;
const OPENS_LANE = 0x80;
const HIGH = 0x1_0000_0000;

export interface Ticket {
  /** A unique number, shared by the operations that one connection has in flight on one partition. */
  lane: number;
  slot: number;
  /** Grows with each operation of the gateway. A repeat has the same number. */
  number: number;
  mode: TicketMode;
  /** True if the gateway needs none of the lane's earlier replies. */
  opensLane?: boolean;
}

export function writeTicket(out: ByteWriter, { lane, slot, number, mode }: Ticket, opensLane = false): void {
  out.reserve(TICKET_BYTES);
  const { view, length: at } = out;
  view.setUint32(at, lane >>> 0, true);
  view.setUint32(at + 4, lane / HIGH, true);
  view.setUint32(at + TICKET_SLOT_AT, slot, true);
  view.setUint32(at + 12, number >>> 0, true);
  view.setUint32(at + 16, number / HIGH, true);
  view.setUint8(at + MODE_AT, (mode === 'first' ? 0 : TICKET_MODES.indexOf(mode)) | (opensLane ? OPENS_LANE : 0));
  out.length = at + TICKET_BYTES;
}

/** Fills and returns `into`. Throws DecodeError. */
export function readTicket(
  view: DataView,
  at: number,
  into: Ticket = { lane: 0, slot: 0, number: 0, mode: 'first' },
): Ticket {
  const laneHigh = view.getUint32(at + 4, true);
  const numberHigh = view.getUint32(at + 16, true);
  const mode = view.getUint8(at + MODE_AT) & ~OPENS_LANE;
  if (mode >= TICKET_MODES.length) throw new DecodeError('ticket of an unknown mode');
  if ((laneHigh | numberHigh) >>> 21 !== 0) throw new DecodeError('ticket exceeds 53 bits');
  into.lane = laneHigh * HIGH + view.getUint32(at, true);
  into.slot = view.getUint32(at + TICKET_SLOT_AT, true);
  into.number = numberHigh * HIGH + view.getUint32(at + 12, true);
  into.mode = TICKET_MODES[mode];
  if (into.opensLane !== undefined) into.opensLane = view.getUint8(at + MODE_AT) >= OPENS_LANE;
  return into;
}

/** Changes the mode of the ticket at `at`. That of a transaction request is at the end of its record. */
export function markTicket(record: Uint8Array, mode: TicketMode, at = record.length - TICKET_BYTES): void {
  record[at + MODE_AT] = TICKET_MODES.indexOf(mode);
}
