/**
 * The replies of a store's recent operations, by partition, sender and slot. They are shard state:
 * replyKept records carry them to the log, replicas and snapshots. Each owner discards them by age and size on its own.
 *
 * The latest ticketed operation of a sender is removed only by age. Until then it stays without its reply, so that a repeated
 * operation whose reply was discarded is never taken for a new one.
 */
import type { KeptReply, KeptReplyHead } from '#libs/data/events';
import { BOUNDS, copyBytes } from '#libs/foundation/kernel';

/** An estimate of the memory of a kept reply, apart from its bytes. */
const OVERHEAD_BYTES = 384;
/** Blocking commands use the slots below this one. */
export const FIRST_TICKET_SLOT = 1 << 24;
/** A slot's buffer up to this length is reused for a shorter reply. */
export const MAX_REUSED_REPLY_BYTES = 4_096;
const DISCARDED_REPLY = new Uint8Array(0);
const NO_REPLIES: readonly KeptReply[] = [];
/** The size of the cache in front of the maps of senders. A gateway's lanes have consecutive ids, so they rarely collide. */
const CACHED_SENDERS = 8_192;

type Place = Pick<KeptReply, 'partition' | 'incarnation' | 'slot'>;

class Sender {
  readonly bySlot = new Map<number, Entry>();
  latestNumber = 0;
  /** The entry that was added last. Most senders use one slot. */
  last: Entry | undefined = undefined;
  /** The entries that {@link KeptReplies.takePending} has yet to return, unless their numbers are below `neededFrom`. */
  readonly pending: Entry[] = [];
  neededFrom = 0;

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
  buffer: Uint8Array = DISCARDED_REPLY;
  length = 0;
  pendingIndex = -1;
  older: Entry | undefined = undefined;
  newer: Entry | undefined = undefined;
  isMarker = false;

  constructor(
    readonly sender: Sender,
    readonly slot: number,
  ) {}

  overwrite({ number, keptAtMs }: KeptReplyHead, reply: Uint8Array, offset: number, length: number): void {
    const capacity = this.buffer.length;
    if (length > capacity || (length < capacity && capacity > MAX_REUSED_REPLY_BYTES))
      this.buffer = new Uint8Array(length);
    copyBytes(reply, offset, this.buffer, 0, length);
    this.length = length;
    this.number = number;
    this.keptAtMs = keptAtMs;
  }

  toKeptReply(): KeptReply {
    const { sender, slot, number, keptAtMs, buffer, length } = this;
    const reply = length === buffer.length ? buffer : buffer.slice(0, length);
    return { partition: sender.partition, incarnation: sender.incarnation, slot, number, keptAtMs, reply };
  }
}

export class KeptReplies {
  private readonly byPartition: (Map<number, Sender> | undefined)[] = [];
  private cache: (Sender | undefined)[] | undefined = undefined;
  /** The ends of the list of all entries that are not markers. */
  private oldest: Entry | undefined = undefined;
  private newest: Entry | undefined = undefined;
  /** The operations that have lost their replies. There is at most one per sender. */
  private readonly markers = new Set<Entry>();
  private count = 0;
  private bytes = 0;

  constructor(private readonly maxBytes: number = BOUNDS.maxKeptRepliesBytes) {}

  get size(): number {
    return this.count;
  }

  /** The reply's bytes are valid until the next {@link add}. */
  find(place: Place): KeptReply | undefined {
    return this.findSender(place)?.entryAt(place.slot)?.toKeptReply();
  }

  /** Whether the sender has had this number or a higher one kept in the partition. */
  hasReached(head: Omit<KeptReplyHead, 'keptAtMs'>): boolean {
    const sender = this.findSender(head);
    return sender !== undefined && sender.latestNumber >= head.number;
  }

  /** The replies' bytes are valid until the next {@link add}. */
  inPartition(partition: number): KeptReply[] {
    return this.entriesIn(partition).map((entry) => entry.toKeptReply());
  }

  /** Replaces the slot's reply with a copy of this one, unless that belongs to a later attempt. */
  add(head: KeptReplyHead, reply: Uint8Array, offset = 0, length = reply.length, isPending = false): void {
    const { slot, number } = head;
    const sender = this.findSender(head) ?? this.addSender(head);
    let entry = sender.entryAt(slot);
    if (entry === undefined) sender.bySlot.set(slot, (entry = new Entry(sender, slot)));
    else if (entry.number > number) return;
    else this.unlink(entry);
    entry.overwrite(head, reply, offset, length);
    if (isPending && entry.pendingIndex < 0) entry.pendingIndex = sender.pending.push(entry) - 1;
    if (sender.last !== entry) sender.last = entry;
    if (number > sender.latestNumber) sender.latestNumber = number;
    this.append(entry);
    while (this.bytes > this.maxBytes) this.discard(this.oldest as Entry);
  }

  /** Notes that the sender needs no reply with a lower number. */
  dismissBefore(head: KeptReplyHead): void {
    const sender = this.findSender(head);
    if (sender !== undefined && head.number > sender.neededFrom) sender.neededFrom = head.number;
  }

  /** Returns each of the sender's pending replies once, if it is still needed. */
  takePending(place: Place): readonly KeptReply[] {
    const sender = this.findSender(place);
    let taken: KeptReply[] | undefined;
    while (sender !== undefined && sender.pending.length > 0) {
      const entry = sender.pending.pop() as Entry;
      entry.pendingIndex = -1;
      if (entry.number >= sender.neededFrom) (taken ??= []).push(entry.toKeptReply());
    }
    return taken ?? NO_REPLIES;
  }

  /** Removes the sender's replies with higher numbers. */
  removeAfter(head: KeptReplyHead): void {
    const sender = this.findSender(head);
    if (sender === undefined || sender.latestNumber <= head.number) return;
    for (const entry of sender.bySlot.values()) if (entry.number > head.number) this.remove(entry);
    sender.latestNumber = head.number;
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

  private findSender({ partition, incarnation }: Place): Sender | undefined {
    const { cache } = this;
    if (cache === undefined) return undefined;
    const index = incarnation & (CACHED_SENDERS - 1);
    const cached = cache[index];
    if (cached !== undefined && cached.incarnation === incarnation && cached.partition === partition) return cached;
    const sender = this.byPartition[partition]?.get(incarnation);
    if (sender !== undefined) cache[index] = sender;
    return sender;
  }

  private addSender({ partition, incarnation }: Place): Sender {
    this.cache ??= new Array<Sender | undefined>(CACHED_SENDERS).fill(undefined);
    const sender = new Sender(partition, incarnation);
    (this.byPartition[partition] ??= new Map()).set(incarnation, sender);
    return sender;
  }

  private discard(entry: Entry): void {
    const { sender } = entry;
    if (entry.slot < FIRST_TICKET_SLOT || entry.number !== sender.latestNumber) return this.remove(entry);
    this.unlink(entry);
    for (const other of sender.bySlot.values()) if (other.isMarker) this.remove(other);
    entry.buffer = DISCARDED_REPLY;
    entry.length = 0;
    entry.isMarker = true;
    this.markers.add(entry);
  }

  private remove(entry: Entry): void {
    const { sender } = entry;
    this.unlink(entry);
    sender.bySlot.delete(entry.slot);
    sender.last = undefined;
    if (entry.pendingIndex >= 0) {
      const moved = sender.pending.pop() as Entry;
      if (moved !== entry) sender.pending[(moved.pendingIndex = entry.pendingIndex)] = moved;
    }
    if (sender.bySlot.size > 0) return;
    this.byPartition[sender.partition]?.delete(sender.incarnation);
    this.cache![sender.incarnation & (CACHED_SENDERS - 1)] = undefined;
  }

  private append(entry: Entry): void {
    entry.older = this.newest;
    if (this.newest === undefined) this.oldest = entry;
    else this.newest.newer = entry;
    this.newest = entry;
    this.count++;
    this.bytes += entry.buffer.length + OVERHEAD_BYTES;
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
    this.bytes -= entry.buffer.length + OVERHEAD_BYTES;
  }
}
