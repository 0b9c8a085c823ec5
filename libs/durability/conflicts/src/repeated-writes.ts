/**
 * Finds the writes of a former primary that a gateway has repeated at a later one. Both logs then have a kept reply with the same
 * sender and number. A gateway repeats only writes whose reply it has not received.
 */
import {
  EVENT_KINDS,
  EventReader,
  isInTransaction,
  isJoinedToNext,
  type KeptReply,
  readKeptReply,
} from '#libs/data/events';

/** The joined records of one plain command. */
export interface TicketedWrite {
  readonly replies: KeptReply[];
  state: 'open' | 'repeated' | 'adopted';
}

export class RepeatedWrites {
  private readonly bySequence = new Map<number, TicketedWrite>();
  private readonly byReply = new Map<string, TicketedWrite>();
  /** The write whose next record is to come. */
  private current: TicketedWrite | undefined;
  private readonly reader = new EventReader();

  /** Adds the former primary's next records. Throws DecodeError. */
  addTheirs(records: Uint8Array): void {
    const { reader } = this;
    reader.open(records);
    while (reader.advance()) {
      if (isInTransaction(reader)) continue;
      const write = this.current ?? { replies: [], state: 'open' };
      this.current = isJoinedToNext(reader) ? write : undefined;
      this.bySequence.set(reader.sequence, write);
      if (reader.kind !== EVENT_KINDS.replyKept) continue;
      const kept = readKeptReply(reader);
      write.replies.push(kept);
      this.byReply.set(nameOf(kept), write);
    }
  }

  /** Adds the current primary's next records. */
  addOurs(records: Uint8Array, offset: number, length: number): void {
    const { reader } = this;
    reader.open(records, offset, length);
    while (reader.advance()) {
      const write = reader.kind === EVENT_KINDS.replyKept ? this.byReply.get(nameOf(readKeptReply(reader))) : undefined;
      if (write?.state === 'open') write.state = 'repeated';
    }
  }

  /** Returns the write to which a record of the former primary belongs. */
  at(sequence: number): TicketedWrite | undefined {
    return this.bySequence.get(sequence);
  }
}

/** Returns the replies that the primary must keep with the settled writes, so that a later repeat finds them. */
export function adoptReplies(writes: Iterable<TicketedWrite>): KeptReply[] {
  const open = [...writes].filter(({ state }) => state === 'open');
  for (const write of open) write.state = 'adopted';
  return open.flatMap(({ replies }) => replies);
}

function nameOf({ incarnation, number }: KeptReply): string {
  return `${incarnation}/${number}`;
}
