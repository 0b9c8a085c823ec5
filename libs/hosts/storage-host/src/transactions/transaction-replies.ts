/**
 * Keeps the replies of transactions, so that a repeated one takes effect once. A transaction that changed nothing must not
 * run again behind a later change of its lane. Its reply therefore stays in memory, and is logged with that change.
 */
import { type EventBatch, type KeptReply, writeKeptReply } from '#libs/data/events';
import { BOUNDS, copyBytes } from '#libs/foundation/kernel';
import type { ReplyWriter } from '#libs/protocol/resp';
import type { Ticket } from '#libs/protocol/wire';
import type { Durability } from '../persistence/durability.js';
import {
  DISCARDED_REPLY,
  FIRST_TRANSACTION_SLOT,
  type KeptReplies,
  MAX_COPIED_REPLY_BYTES,
} from '../stores/kept-replies.js';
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
  recall(shard: Shard, { lane, slot, number, mode }: Ticket): Uint8Array | boolean {
    const { store, partition } = shard;
    const kept = store.keptReplies.find({ partition, incarnation: lane, slot: FIRST_TRANSACTION_SLOT + slot });
    if (kept !== undefined && kept.number >= number) return this.replyOf(kept, number);
    if (mode === 'first') return true;
    const unlogged = this.unloggedOf(shard).find({ partition, incarnation: lane, slot });
    if (unlogged?.number === number) return this.replyOf(unlogged, number);
    if (mode === 'lookup' || store.keptReplies.latestNumber(partition, lane) >= number) return false;
    // The lane's later transactions must run again too, or they would return an older state than this one.
    this.unloggedOf(shard).take(partition, lane, number);
    return true;
  }

  /** Keeps the reply that begins at `at`. Call this before the transaction's records are joined. */
  keep(shard: Shard, ticket: Ticket, at: number, zeroCopyBytesBefore: number): void {
    // A slot is reused only after the gateway has had its reply.
    for (const earlier of this.unloggedOf(shard).take(shard.partition, ticket.lane, 0))
      if (earlier.slot !== ticket.slot) this.log(shard, { ...earlier, slot: FIRST_TRANSACTION_SLOT + earlier.slot });
    const bytes = this.copyReply(at, zeroCopyBytesBefore, BOUNDS.maxKeptReplyBytes) ?? DISCARDED_REPLY;
    this.log(shard, keptReplyOf(shard, ticket, FIRST_TRANSACTION_SLOT + ticket.slot, bytes));
  }

  /** Like {@link keep}, for a transaction that changed nothing. */
  keepUnlogged(shard: Shard, ticket: Ticket, at: number, zeroCopyBytesBefore: number): void {
    const bytes = this.copyReply(at, zeroCopyBytesBefore, BOUNDS.maxUnloggedReplyBytes);
    if (bytes !== undefined) this.unloggedOf(shard).add(keptReplyOf(shard, ticket, ticket.slot, bytes));
  }

  private replyOf(kept: KeptReply, number: number): Uint8Array | false {
    return kept.number === number && kept.reply.length > 0 && !this.parts.durability.lacksChanges && kept.reply;
  }

  private unloggedOf({ store, partition }: Shard): KeptReplies {
    return store.unloggedReplies.inEpoch(partition, this.parts.events.origin.epochs[partition]);
  }

  private copyReply(at: number, zeroCopyBytesBefore: number, maxBytes: number): Uint8Array | undefined {
    const { reply } = this.parts;
    const fits = reply.zeroCopyBytes === zeroCopyBytesBefore && reply.length - at <= maxBytes;
    return fits ? bytesFrom(reply, at) : undefined;
  }

  private log({ store, partition }: Shard, kept: KeptReply): void {
    const { events } = this.parts;
    store.keptReplies.add(kept);
    writeKeptReply(events, store.definition.id, store.nextSequence(partition), kept);
    // The record changes no entry.
    events.count--;
  }
}

function keptReplyOf(
  { partition, nowMs }: Shard,
  { lane, number }: Ticket,
  slot: number,
  reply: Uint8Array,
): KeptReply {
  return { partition, incarnation: lane, slot, number, keptAtMs: Math.floor(nowMs), reply };
}

function bytesFrom({ buffer, length }: ReplyWriter, at: number): Uint8Array {
  if (length - at > MAX_COPIED_REPLY_BYTES) return buffer.slice(at, length);
  const bytes = SHORT_REPLIES[length - at];
  copyBytes(buffer, at, bytes, 0, bytes.length);
  return bytes;
}
