/**
 * The replies of a store's recent blocking pops and transactions, by partition, sender and slot. They are shard state:
 * replyKept records carry them to the log, replicas and snapshots. Each owner discards them by age and size on its own.
 *
 * The latest transaction of a sender is removed only by age. Until then it stays without its reply, so that a repeated
 * transaction whose reply was discarded is never taken for a new one.
 */
import type { KeptReply } from '#libs/data/events';
import { BOUNDS, copyBytes } from '#libs/foundation/kernel';

/** An estimate of the memory of a kept reply, apart from its bytes. */
const OVERHEAD_BYTES = 384;
/** Blocking commands use the slots below this one. */
export const FIRST_TRANSACTION_SLOT = 1 << 24;
/** A reply up to this length is copied when it is added. A longer one must not change afterwards. */
export const MAX_COPIED_REPLY_BYTES = 64;
export const DISCARDED_REPLY = new Uint8Array(0);
const NO_REPLIES: readonly KeptReply[] = [];

type Place = Pick<KeptReply, 'partition' | 'incarnation' | 'slot'>;

class Sender {
  readonly bySlot = new Map<number, Entry>();
  latestNumber = 0;
  /** The entry that was added last. Most senders use one slot. */
  last: Entry | undefined = undefined;

  constructor(
    readonly partition: number,
    readonly incarnation: number,
  ) {}

  entryAt(slot: number): Entry | undefined {
    return this.last?.slot === slot ? this.last : this.bySlot.get(slot);
  }
}

/** A slot's reply. The next reply overwrites it, because a new object would live long enough to be promoted. */
class Entry {
  number = 0;
  keptAtMs = 0;
  reply: Uint8Array = DISCARDED_REPLY;
  older: Entry | undefined = undefined;
  newer: Entry | undefined = undefined;
  isMarker = false;

  constructor(
    readonly sender: Sender,
    readonly slot: number,
  ) {}

  overwrite({ number, keptAtMs, reply }: KeptReply): void {
    this.number = number;
    this.keptAtMs = keptAtMs;
    if (reply.length > MAX_COPIED_REPLY_BYTES) this.reply = reply;
    else if (reply.length === this.reply.length) copyBytes(reply, 0, this.reply, 0, reply.length);
    else this.reply = new Uint8Array(reply);
  }

  toKeptReply(): KeptReply {
    const { sender, slot, number, keptAtMs, reply } = this;
    return { partition: sender.partition, incarnation: sender.incarnation, slot, number, keptAtMs, reply };
  }
}

export class KeptReplies {
  private readonly byPartition: (Map<number, Sender> | undefined)[] = [];
  /** A transaction looks its sender up before it runs and again afterwards. */
  private lastSender: Sender | undefined = undefined;
  /** The ends of the list of all entries that are not markers. */
  private oldest: Entry | undefined = undefined;
  private newest: Entry | undefined = undefined;
  /** The transactions that have lost their replies. There is at most one per sender. */
  private readonly markers = new Set<Entry>();
  private count = 0;
  private bytes = 0;

  constructor(private readonly maxBytes: number = BOUNDS.maxKeptRepliesBytes) {}

  get size(): number {
    return this.count;
  }

  /** The reply's bytes are valid until the next {@link add}. */
  find({ partition, incarnation, slot }: Place): KeptReply | undefined {
    return this.findSender(partition, incarnation)?.entryAt(slot)?.toKeptReply();
  }

  /** Returns the highest number that the sender has had kept in the partition, or 0. */
  latestNumber(partition: number, incarnation: number): number {
    return this.findSender(partition, incarnation)?.latestNumber ?? 0;
  }

  /** The replies' bytes are valid until the next {@link add}. */
  inPartition(partition: number): KeptReply[] {
    return this.entriesIn(partition).map((entry) => entry.toKeptReply());
  }

  /** Replaces the slot's reply, unless that belongs to a later attempt. */
  add(kept: KeptReply): void {
    const { partition, incarnation, slot, number } = kept;
    const sender = this.findSender(partition, incarnation) ?? this.addSender(partition, incarnation);
    let entry = sender.entryAt(slot);
    if (entry === undefined) sender.bySlot.set(slot, (entry = new Entry(sender, slot)));
    else if (entry.number > number) return;
    else this.unlink(entry);
    entry.overwrite(kept);
    sender.last = entry;
    sender.latestNumber = Math.max(sender.latestNumber, number);
    this.append(entry);
    while (this.bytes > this.maxBytes) this.discard(this.oldest as Entry);
  }

  /** Removes and returns the sender's replies whose numbers are above `afterNumber`. */
  take(partition: number, incarnation: number, afterNumber: number): readonly KeptReply[] {
    const sender = this.findSender(partition, incarnation);
    if (sender === undefined) return NO_REPLIES;
    const entries = [...sender.bySlot.values()].filter(({ number }) => number > afterNumber);
    for (const entry of entries) this.remove(entry);
    return entries.map((entry) => entry.toKeptReply());
  }

  expire(nowMs: number): void {
    const untilMs = nowMs - BOUNDS.keptReplyMs;
    while (this.oldest !== undefined && this.oldest.keptAtMs <= untilMs) this.remove(this.oldest);
    for (const marker of this.markers) {
      if (marker.keptAtMs > untilMs) break;
      this.remove(marker);
    }
  }

  /** Discards the replies of a shard that a client has flushed. */
  flush(partition: number): void {
    // Discarding an entry can remove an earlier marker of its sender.
    for (const entry of this.entriesIn(partition)) if (entry.sender.bySlot.has(entry.slot)) this.discard(entry);
  }

  clear(partition: number): void {
    for (const entry of this.entriesIn(partition)) this.remove(entry);
  }

  private entriesIn(partition: number): Entry[] {
    return [...(this.byPartition[partition]?.values() ?? [])].flatMap(({ bySlot }) => [...bySlot.values()]);
  }

  private findSender(partition: number, incarnation: number): Sender | undefined {
    const { lastSender } = this;
    if (lastSender?.partition === partition && lastSender.incarnation === incarnation) return lastSender;
    return (this.lastSender = this.byPartition[partition]?.get(incarnation));
  }

  private addSender(partition: number, incarnation: number): Sender {
    const sender = new Sender(partition, incarnation);
    (this.byPartition[partition] ??= new Map()).set(incarnation, sender);
    return sender;
  }

  private discard(entry: Entry): void {
    const { sender } = entry;
    if (entry.slot < FIRST_TRANSACTION_SLOT || entry.number !== sender.latestNumber) return this.remove(entry);
    this.unlink(entry);
    for (const other of sender.bySlot.values()) if (other.isMarker) this.remove(other);
    entry.reply = DISCARDED_REPLY;
    entry.isMarker = true;
    this.markers.add(entry);
  }

  private remove(entry: Entry): void {
    const { sender } = entry;
    this.unlink(entry);
    sender.bySlot.delete(entry.slot);
    sender.last = this.lastSender = undefined;
    if (sender.bySlot.size === 0) this.byPartition[sender.partition]?.delete(sender.incarnation);
  }

  private append(entry: Entry): void {
    entry.older = this.newest;
    if (this.newest === undefined) this.oldest = entry;
    else this.newest.newer = entry;
    this.newest = entry;
    this.count++;
    this.bytes += entry.reply.length + OVERHEAD_BYTES;
  }

  /** Takes the entry out of the list or the markers. */
  private unlink(entry: Entry): void {
    if (entry.isMarker) {
      entry.isMarker = false;
      this.markers.delete(entry);
      return;
    }
    const { older, newer } = entry;
    if (older === undefined) this.oldest = newer;
    else older.newer = newer;
    if (newer === undefined) this.newest = older;
    else newer.older = older;
    entry.older = entry.newer = undefined;
    this.count--;
    this.bytes -= entry.reply.length + OVERHEAD_BYTES;
  }
}
