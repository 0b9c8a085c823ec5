/**
 * Finds the writes of a former primary that a gateway has repeated at a later one. Both logs then have a kept reply with the same
 * sender and number. A gateway repeats only writes whose reply it has not received.
 */
import { NO_BYTES } from '#libs/foundation/kernel';
import {
  DROPPED_WRITE,
  EVENT_KINDS,
  EventReader,
  isInTransaction,
  isJoinedToNext,
  type KeptReply,
  readKeptReply,
} from '#libs/data/events';

/** The joined records of one plain command. */
export interface TicketedWrite {
  /** Its own reply is the last. The others belong to earlier operations of its lane that changed nothing. */
  readonly replies: KeptReply[];
  /** `settled`: the current primary keeps something for it. */
  state: 'open' | 'repeated' | 'settled';
  unsettledKeys: number;
  hasDroppedKey: boolean;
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
      const write = this.current ?? { replies: [], state: 'open', unsettledKeys: 0, hasDroppedKey: false };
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

/**
 * Call this with the writes of a key that has been settled. Returns the replies that the primary must keep for a later repeat. That
 * gets its reply if the whole write is there, runs if none of it is, and otherwise gets TIMEOUT.
 */
export function settleWrites(writes: Iterable<TicketedWrite>, isDropped: boolean): KeptReply[] {
  return [...writes].flatMap((write) => {
    const isLastKey = --write.unsettledKeys === 0;
    write.hasDroppedKey ||= isDropped;
    if (write.state === 'settled' && isLastKey && !write.hasDroppedKey) return write.replies.slice(-1);
    if (write.state !== 'open' || (isDropped && !isLastKey)) return [];
    write.state = 'settled';
    if (isLastKey && !write.hasDroppedKey) return write.replies;
    const reply = isDropped ? DROPPED_WRITE : NO_BYTES;
    return write.replies.map((kept, i) => (i === write.replies.length - 1 ? { ...kept, reply } : kept));
  });
}

function nameOf({ incarnation, number }: KeptReply): string {
  return `${incarnation}/${number}`;
}
