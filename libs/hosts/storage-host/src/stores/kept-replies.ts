/**
 * The replies of a store's recent operations, by partition, sender and slot. They are shard state:
 * replyKept records carry them to the log, replicas and snapshots. Each owner discards them by age and size on its own. A reply's
 * age counts from when this process got it, because the time in its record is from another node's clock.
 *
 * The latest ticketed operation of a sender is removed only by age. Until then it stays without its reply, so that a repeated
 * operation whose reply was discarded is never taken for a new one.
 */
import type { KeptReply, KeptReplyHead } from '#libs/data/events';
import { BOUNDS } from '#libs/foundation/kernel';
import { NO_CELL, ReplyCells, type ReplyPlace } from './reply-cells.js';

/** An estimate of the memory of a kept reply, apart from its bytes. */
const OVERHEAD_BYTES = 384;
/** Blocking commands use the slots below this one. */
export const FIRST_TICKET_SLOT = 1 << 24;
/** A slot's room for a reply up to this length is reused for a shorter one. */
export const MAX_REUSED_REPLY_BYTES = 4_096;
/** A longer interval between two ticks counts as this long, because the replies may have arrived at its end. */
const MAX_TICK_MS = 10_000;
const NO_REPLIES: readonly KeptReply[] = [];

type ReplyName = Omit<KeptReplyHead, 'keptAtMs'>;

/** Operations seldom touch this object: the cell of the sender's first slot, if it has one, holds its latest number. */
class Sender {
  readonly entries = new Set<Entry>();
  first: Entry | undefined = undefined;
  marker: Entry | undefined = undefined;
  latestNumber = 0;
  readonly pending = new Set<Entry>();

  constructor(
    readonly partition: number,
    readonly incarnation: number,
  ) {}
}

class Entry {
  cell = NO_CELL;
  /** A reply that is too long for a cell. */
  longReply: Uint8Array | undefined = undefined;
  /** The memory that counts towards the limit. It is 0 for a marker: an operation that has lost its reply. */
  bytes = 0;
  /** The reply's time when the entries were last sorted. */
  sortedAtMs = 0;

  constructor(
    readonly sender: Sender,
    readonly slot: number,
  ) {}

  get hasReply(): boolean {
    return this.bytes > 0;
  }
}

export class KeptReplies {
  private readonly cells = new ReplyCells<Entry>();
  private readonly byPartition: (Map<number, Sender> | undefined)[] = [];
  /** Newest first, as of the last sort. Entries that were added or overwritten since then are newer than all of these. */
  private byAge: Entry[] = [];
  /** No reply is older than this. */
  private earliestMs = Infinity;
  private readonly markers = new Set<Entry>();
  private count = 0;
  private bytes = 0;
  /** The time by which replies age: the sum of the intervals between ticks. */
  private nowMs = 0;
  private tickedAtMs: number | undefined;
  /** The node's time at the last tick. Before the first, it is the latest time in a record. */
  private wallMs = 0;

  constructor(private readonly maxBytes: number = BOUNDS.maxKeptRepliesBytes) {}

  get size(): number {
    return this.count;
  }

  /** See {@link ReplyCells.expect}. */
  expect(partition: number, incarnation: number, slot: number): void {
    this.cells.expect(partition, incarnation, slot);
  }

  prefetch(): void {
    this.cells.prefetch();
  }

  find(place: ReplyPlace): KeptReply | undefined {
    const cell = this.cells.find(place);
    return cell === NO_CELL ? undefined : this.toKeptReply(this.cells.ownerOf(cell));
  }

  /** Whether the slot has this number or a higher one. */
  isTaken(head: ReplyName): boolean {
    const cell = this.cells.find(head);
    return cell !== NO_CELL && this.cells.numberOf(cell) >= head.number;
  }

  /** Whether the sender has had this number or a higher one kept in the partition. */
  hasReached(head: ReplyName): boolean {
    const sender = this.findSender(head);
    return sender !== undefined && this.latestOf(sender) >= head.number;
  }

  inPartition(partition: number): KeptReply[] {
    return this.entriesIn(partition).map((entry) => this.toKeptReply(entry));
  }

  /** Replaces the slot's reply with a copy of this one, unless that belongs to a later attempt. */
  add(head: KeptReplyHead, reply: Uint8Array, offset = 0, length = reply.length, isPending = false): void {
    const { cells } = this;
    let cell = cells.find(head);
    const isSlotKnown = cell !== NO_CELL;
    if (isSlotKnown && cells.numberOf(cell) > head.number) return;
    if (isSlotKnown && cells.fits(cell, length)) cells.write(cell, head.number, this.nowMs, reply, offset, length);
    else cell = this.allocate(cell, head, reply, offset, length);
    if (!isFirstSlot(head.slot)) this.noteInSender(cell, head, isPending);
    if (isPending) cells.setPending(cell, true);
    while (this.bytes > this.maxBytes) this.discard(this.oldest() as Entry);
  }

  /** Notes, in a sender's first slot, that it needs no reply with a lower number. */
  dismissBefore(head: KeptReplyHead): void {
    const cell = this.cells.find(head);
    if (cell !== NO_CELL) this.cells.raiseNeededFrom(cell, head.number);
  }

  /** Returns each of the sender's pending replies once, unless it is known not to be needed. */
  takePending(place: ReplyPlace): readonly KeptReply[] {
    const { cells } = this;
    const sender = this.findSender(place);
    if (sender === undefined) return NO_REPLIES;
    const { first, pending } = sender;
    if (first !== undefined && cells.isPending(first.cell)) pending.add(first);
    if (pending.size === 0) return NO_REPLIES;
    const neededFrom = first === undefined ? 0 : cells.neededFromOf(first.cell);
    const taken: KeptReply[] = [];
    for (const entry of pending) {
      cells.setPending(entry.cell, false);
      if (cells.numberOf(entry.cell) >= neededFrom) taken.push(this.toKeptReply(entry));
    }
    pending.clear();
    return taken;
  }

  /** Removes the sender's replies with higher numbers. */
  removeAfter(head: KeptReplyHead): void {
    const sender = this.findSender(head);
    if (sender === undefined || this.latestOf(sender) <= head.number) return;
    for (const entry of sender.entries) if (this.cells.numberOf(entry.cell) > head.number) this.remove(entry);
    sender.latestNumber = head.number;
    if (sender.first !== undefined) this.cells.setLatest(sender.first.cell, head.number);
  }

  /** Removes old replies. Call this periodically. `wallMs` only dates the replies in snapshots. */
  tick(monotonicMs: number, wallMs: number): void {
    this.nowMs += Math.min(monotonicMs - (this.tickedAtMs ?? monotonicMs), MAX_TICK_MS);
    this.tickedAtMs = monotonicMs;
    this.wallMs = wallMs;
    const untilMs = this.nowMs - BOUNDS.keptReplyMs;
    while (this.earliestMs <= untilMs) {
      const oldest = this.oldest();
      this.earliestMs = oldest?.sortedAtMs ?? Infinity;
      if (this.earliestMs <= untilMs) this.remove(oldest as Entry);
    }
    for (const marker of this.markers) {
      if (this.cells.timeOf(marker.cell) > untilMs) break;
      this.remove(marker);
    }
    this.cells.shrink();
    if (this.count + this.markers.size === 0) this.byPartition.length = 0;
  }

  /** Returns a function that tells whether one of the present replies may still be kept. */
  watchPresent(): () => boolean {
    const { nowMs } = this;
    return () => this.earliestMs <= nowMs;
  }

  /** Discards the replies of a shard that a client has flushed. */
  flush(partition: number): void {
    for (const entry of this.entriesIn(partition)) if (entry.hasReply) this.discard(entry);
  }

  clear(partition: number): void {
    for (const entry of this.entriesIn(partition)) this.remove(entry);
  }

  /** Writes a reply that does not fit the slot's cell, if it has one. Returns the new cell. */
  private allocate(cell: number, head: KeptReplyHead, reply: Uint8Array, offset: number, length: number): number {
    const { cells } = this;
    const entry = cell === NO_CELL ? this.addEntry(head) : cells.ownerOf(cell);
    const isLong = length > MAX_REUSED_REPLY_BYTES;
    this.uncount(entry);
    cells.allocate(entry, head, isLong ? 0 : length);
    cells.write(entry.cell, head.number, this.nowMs, reply, offset, isLong ? 0 : length);
    if (isLong) {
      entry.longReply = new Uint8Array(reply.subarray(offset, offset + length));
      cells.close(entry.cell);
    }
    entry.bytes = length + OVERHEAD_BYTES;
    this.bytes += entry.bytes;
    this.count++;
    this.earliestMs = Math.min(this.earliestMs, this.nowMs);
    if (this.tickedAtMs === undefined) this.wallMs = Math.max(this.wallMs, head.keptAtMs);
    return entry.cell;
  }

  private addEntry({ partition, incarnation, slot }: ReplyPlace): Entry {
    const senders = (this.byPartition[partition] ??= new Map<number, Sender>());
    const sender = senders.get(incarnation) ?? new Sender(partition, incarnation);
    const entry = new Entry(sender, slot);
    senders.set(incarnation, sender);
    sender.entries.add(entry);
    if (isFirstSlot(slot)) sender.first = entry;
    return entry;
  }

  /** Records the number of a reply in a further slot as its sender's latest, and lists the reply if it is pending. */
  private noteInSender(cell: number, head: KeptReplyHead, isPending: boolean): void {
    const { cells } = this;
    const first = cells.find(head, head.slot & FIRST_TICKET_SLOT);
    if (first === NO_CELL) {
      const { sender } = cells.ownerOf(cell);
      sender.latestNumber = Math.max(sender.latestNumber, head.number);
    } else if (head.number > cells.latestOf(first)) cells.setLatest(first, head.number);
    const becomesPending = isPending && !cells.isPending(cell);
    if (!becomesPending) return;
    const entry = cells.ownerOf(cell);
    entry.sender.pending.add(entry);
  }

  private latestOf({ first, latestNumber }: Sender): number {
    return first === undefined ? latestNumber : Math.max(latestNumber, this.cells.latestOf(first.cell));
  }

  private toKeptReply({ sender: { partition, incarnation }, slot, cell, longReply }: Entry): KeptReply {
    const { cells } = this;
    const reply = longReply ?? cells.copyOfReply(cell);
    const keptAtMs = Math.max(0, Math.floor(this.wallMs - (this.nowMs - cells.timeOf(cell))));
    return { partition, incarnation, slot, number: cells.numberOf(cell), keptAtMs, reply };
  }

  private entriesIn(partition: number): Entry[] {
    return [...(this.byPartition[partition]?.values() ?? [])].flatMap(({ entries }) => [...entries]);
  }

  private findSender({ partition, incarnation }: ReplyPlace): Sender | undefined {
    return this.byPartition[partition]?.get(incarnation);
  }

  /** Returns the entry with the oldest reply. */
  private oldest(): Entry | undefined {
    const { cells, byAge } = this;
    for (; byAge.length > 0; byAge.pop()) {
      const entry = byAge[byAge.length - 1];
      const isUnchangedSinceSort = entry.hasReply && cells.timeOf(entry.cell) === entry.sortedAtMs;
      if (isUnchangedSinceSort) return entry;
    }
    const entries = cells.allOwners().filter(({ hasReply }) => hasReply);
    for (const entry of entries) entry.sortedAtMs = cells.timeOf(entry.cell);
    this.byAge = entries.toReversed().toSorted((a, b) => b.sortedAtMs - a.sortedAtMs);
    return this.byAge.at(-1);
  }

  private discard(entry: Entry): void {
    const { sender, slot, cell } = entry;
    const isLatestOfLane = slot >= FIRST_TICKET_SLOT && this.cells.numberOf(cell) === this.latestOf(sender);
    if (!isLatestOfLane) return this.remove(entry);
    this.uncount(entry);
    if (sender.marker !== undefined) this.remove(sender.marker);
    this.cells.close(cell);
    this.markers.add((sender.marker = entry));
  }

  private remove(entry: Entry): void {
    const { sender } = entry;
    sender.latestNumber = this.latestOf(sender);
    if (sender.first === entry) sender.first = undefined;
    this.uncount(entry);
    this.cells.free(entry);
    sender.pending.delete(entry);
    sender.entries.delete(entry);
    if (sender.entries.size === 0) this.byPartition[sender.partition]?.delete(sender.incarnation);
  }

  /** Takes the entry out of the replies or the markers. */
  private uncount(entry: Entry): void {
    if (entry.hasReply) this.count--;
    else if (this.markers.delete(entry)) entry.sender.marker = undefined;
    this.bytes -= entry.bytes;
    entry.bytes = 0;
    entry.longReply = undefined;
  }
}

function isFirstSlot(slot: number): boolean {
  return (slot & ~FIRST_TICKET_SLOT) === 0;
}
