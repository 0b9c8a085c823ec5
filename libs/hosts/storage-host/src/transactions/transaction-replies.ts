/** Keeps the replies of transactions that have changed a shard, so that a repeated one takes effect once. */
import { type EventBatch, writeKeptReply } from '#libs/data/events';
import { BOUNDS, copyBytes } from '#libs/foundation/kernel';
import type { ReplyWriter } from '#libs/protocol/resp';
import type { Ticket } from '#libs/protocol/wire';
import type { Durability } from '../persistence/durability.js';
import { DISCARDED_REPLY, FIRST_TRANSACTION_SLOT, MAX_COPIED_REPLY_BYTES } from '../stores/kept-replies.js';
import type { StoreShards } from '../stores/store-shards.js';

/** Scratch space for the replies that the store copies, by length. */
const SHORT_REPLIES = Array.from({ length: MAX_COPIED_REPLY_BYTES + 1 }, (_, length) => new Uint8Array(length));

interface Shard {
  readonly store: StoreShards;
  readonly partition: number;
  readonly nowMs: number;
}

export interface TransactionRepliesParts {
  readonly events: EventBatch;
  readonly reply: ReplyWriter;
  readonly durability: Pick<Durability, 'lacksChanges'>;
}

export class TransactionReplies {
  constructor(private readonly parts: TransactionRepliesParts) {}

  /** Returns the kept reply, or whether the transaction may run. It may not if it may have run, or would follow a later one. */
  recall({ store, partition }: Shard, { lane, slot, number, mode }: Ticket): Uint8Array | boolean {
    const kept = store.keptReplies.find({ partition, incarnation: lane, slot: FIRST_TRANSACTION_SLOT + slot });
    if (kept !== undefined && kept.number >= number)
      return kept.number === number && kept.reply.length > 0 && !this.parts.durability.lacksChanges && kept.reply;
    return mode === 'first' || (mode === 'repeat' && store.keptReplies.latestNumber(partition, lane) < number);
  }

  /** Keeps the reply that begins at `at`. Call this before the transaction's records are joined. */
  keep({ store, partition, nowMs }: Shard, ticket: Ticket, at: number, zeroCopyBytesBefore: number): void {
    const { events, reply } = this.parts;
    const fits = reply.zeroCopyBytes === zeroCopyBytesBefore && reply.length - at <= BOUNDS.maxKeptReplyBytes;
    const kept = {
      partition,
      incarnation: ticket.lane,
      slot: FIRST_TRANSACTION_SLOT + ticket.slot,
      number: ticket.number,
      keptAtMs: Math.floor(nowMs),
      reply: fits ? bytesFrom(reply, at) : DISCARDED_REPLY,
    };
    store.keptReplies.add(kept);
    writeKeptReply(events, store.definition.id, store.nextSequence(partition), kept);
    // The record changes no entry.
    events.count--;
  }
}

function bytesFrom({ buffer, length }: ReplyWriter, at: number): Uint8Array {
  if (length - at > MAX_COPIED_REPLY_BYTES) return buffer.slice(at, length);
  const bytes = SHORT_REPLIES[length - at];
  copyBytes(buffer, at, bytes, 0, bytes.length);
  return bytes;
}
