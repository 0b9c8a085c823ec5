/**
 * The tickets of plain commands, by entry: one for each partition. Until an operation is repeated or deferred, a ticket is two
 * integers. Reused objects get shuffled in memory, and each would cost a cache miss when it is taken and when it is released.
 */
import { emptyList } from '#libs/foundation/kernel';
import type { Ticket } from '#libs/protocol/wire';
import { type HeldTicket, NO_TICKETS } from '../sessions/reply-sink.js';
import type { ReplyTickets } from './reply-tickets.js';

const NO_TICKET = 0;
const HELD = -1;

interface TicketedOperations {
  readonly ordinals: Float64Array;
  readonly startedMs: Float64Array;
  readonly multi: Uint8Array;
}

export class OperationTickets {
  /** The offset of the lane, or one of the constants. Then twice the entry in the lane, plus 1 if the ticket opens it. */
  private readonly places: Int32Array;
  /** The same pairs for an operation's further partitions. The lists are reused. */
  private readonly further: (number[] | undefined)[];
  private readonly held = new Map<number, readonly HeldTicket[]>();

  constructor(
    private readonly operations: TicketedOperations,
    readonly lanes: ReplyTickets,
  ) {
    this.places = new Int32Array(2 * operations.ordinals.length);
    this.further = new Array<number[] | undefined>(operations.ordinals.length).fill(undefined);
  }

  /** Gives a new operation its next ticket, unless no lane is left. The result is valid until the next ticket is taken. */
  issue(entry: number, owner: number, partition: number): Ticket | undefined {
    const { ordinals, startedMs } = this.operations;
    const ticket = this.lanes.claim(owner, partition, ordinals[entry], startedMs[entry]);
    if (ticket === undefined) return undefined;
    const place = 2 * ticket.slot + (ticket.opensLane ? 1 : 0);
    if (this.places[2 * entry] === NO_TICKET) {
      this.places[2 * entry] = ticket.laneAt;
      this.places[2 * entry + 1] = place;
    } else (this.further[entry] ??= []).push(ticket.laneAt, place);
    return ticket;
  }

  of(entry: number): readonly HeldTicket[] {
    const laneAt = this.places[2 * entry];
    if (laneAt === NO_TICKET || laneAt === HELD) return this.held.get(entry) ?? NO_TICKETS;
    const { ordinals, startedMs } = this.operations;
    const pairs = [laneAt, this.places[2 * entry + 1], ...(this.further[entry]?.splice(0) ?? [])];
    const tickets: HeldTicket[] = [];
    for (let i = 0; i < pairs.length; i += 2) {
      const place = pairs[i + 1];
      tickets.push(this.lanes.hold(pairs[i], place >> 1, (place & 1) === 1, ordinals[entry], startedMs[entry]));
    }
    this.attach(entry, tickets);
    return tickets;
  }

  isRepeated(entry: number): boolean {
    return this.held.get(entry)?.[0].isRepeated === true;
  }

  /** There must be at least one ticket. */
  attach(entry: number, tickets: readonly HeldTicket[]): void {
    this.places[2 * entry] = HELD;
    this.held.set(entry, tickets);
  }

  /** Passes the tickets to the caller, who must release them. */
  detach(entry: number): readonly HeldTicket[] {
    const tickets = this.of(entry);
    this.places[2 * entry] = NO_TICKET;
    this.held.delete(entry);
    return tickets;
  }

  release(entry: number): void {
    const laneAt = this.places[2 * entry];
    if (laneAt === HELD) for (const ticket of this.detach(entry)) ticket.release();
    if (laneAt === HELD || laneAt === NO_TICKET) return;
    this.lanes.release(laneAt, this.places[2 * entry + 1] >> 1);
    this.places[2 * entry] = NO_TICKET;
    const further = this.operations.multi[entry] === 1 ? this.further[entry] : undefined;
    if (further === undefined) return;
    for (let i = 0; i < further.length; i += 2) this.lanes.release(further[i], further[i + 1] >> 1);
    emptyList(further);
  }
}
