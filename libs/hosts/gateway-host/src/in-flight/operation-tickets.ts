/**
 * The tickets of plain commands, by slot. Until an operation is repeated or deferred, its ticket is two integers. Reused objects
 * get shuffled in memory, and each would cost a cache miss when it is taken and when it is released.
 */
import type { Ticket } from '#libs/protocol/wire';
import type { HeldTicket } from '../sessions/reply-sink.js';
import type { ReplyTickets } from './reply-tickets.js';

const NO_TICKET = 0;
const HELD = -1;

interface TicketedOperations {
  readonly partitions: Uint16Array;
  readonly ordinals: Float64Array;
  readonly startedMs: Float64Array;
}

export class OperationTickets {
  /** The offset of the lane, or one of the constants. Then twice the slot in the lane, plus 1 if the ticket opens it. */
  private readonly places: Int32Array;
  private readonly held = new Map<number, HeldTicket>();

  constructor(
    private readonly operations: TicketedOperations,
    readonly lanes: ReplyTickets,
  ) {
    this.places = new Int32Array(2 * operations.ordinals.length);
  }

  /** Gives a new operation a ticket, unless no lane is left. The result is valid until the next ticket is taken. */
  issue(slot: number, owner: number): Ticket | undefined {
    const { partitions, ordinals, startedMs } = this.operations;
    const place = this.lanes.claim(owner, partitions[slot], ordinals[slot], startedMs[slot]);
    if (place === undefined) return undefined;
    this.places[2 * slot] = place.laneAt;
    this.places[2 * slot + 1] = 2 * place.slot + (place.opensLane ? 1 : 0);
    return place;
  }

  of(slot: number): HeldTicket | undefined {
    const { ordinals, startedMs } = this.operations;
    const laneAt = this.places[2 * slot];
    const place = this.places[2 * slot + 1];
    if (laneAt !== NO_TICKET && laneAt !== HELD)
      this.attach(slot, this.lanes.hold(laneAt, place >> 1, (place & 1) === 1, ordinals[slot], startedMs[slot]));
    return this.held.get(slot);
  }

  isRepeated(slot: number): boolean {
    return this.held.get(slot)?.isRepeated === true;
  }

  attach(slot: number, ticket: HeldTicket): void {
    this.places[2 * slot] = HELD;
    this.held.set(slot, ticket);
  }

  /** Passes the ticket to the caller, who must release it. */
  detach(slot: number): HeldTicket | undefined {
    const ticket = this.of(slot);
    this.places[2 * slot] = NO_TICKET;
    this.held.delete(slot);
    return ticket;
  }

  release(slot: number): void {
    const laneAt = this.places[2 * slot];
    if (laneAt === HELD) this.detach(slot)?.release();
    else if (laneAt !== NO_TICKET) this.lanes.release(laneAt, this.places[2 * slot + 1] >> 1);
    this.places[2 * slot] = NO_TICKET;
  }
}
