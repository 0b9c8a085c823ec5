/**
 * Translates a command's changes to a stream into element operations, which {@link StreamChanges.commit} applies
 * together. Until then, reads see the unchanged stream.
 */
import { ByteWriter } from '#libs/foundation/kernel';
import type { Request } from '../arguments/request.js';
import type { CollectionAccess, Mutation } from '../context/collections.js';
import { type Int64, plus } from './int64.js';
import { compareIds, type StreamId } from './stream-id.js';
import {
  agingKey,
  type Consumer,
  consumerSection,
  deliverySection,
  ENTRIES,
  type Group,
  GROUPS,
  HEADER,
  idBytes,
  integerBytes,
  integerText,
  type Message,
  messageKey,
  ownedSection,
  type Pending,
  pendingSection,
  RELEASED_MARK,
  releasedSection,
  sentKey,
  sizeBytes,
  type StreamHeader,
  writeId,
  writeInteger,
  writeKey,
  writeSize,
  writeText,
} from './stream-layout.js';
import { type RankRange, type Stream } from './stream.js';

const NO_COUNTERS: readonly Int64[] = [];

const key = new ByteWriter();
const value = new ByteWriter();

export class StreamChanges {
  /** Whether a group or a pending entry changes. */
  changesDeliveries = false;

  constructor(
    private readonly keyspace: CollectionAccess,
    private readonly mutation: Mutation,
  ) {}

  /** Ranks refer to the unchanged stream, so ranges must be the first changes, and the highest one comes first. */
  removeRange({ rank, count }: RankRange): void {
    if (count === 0) return;
    this.mutation.removeRange(rank, count);
    this.setFirstNodeEntries(0);
  }

  /** Like {@link removeRange}. No command removes a range after the oldest entry, so a change feed needs each of its ids. */
  removeEntries(stream: Stream, range: RankRange): void {
    if (!this.keyspace.hasCompleteFeed() || range.rank === stream.entries().rank) return this.removeRange(range);
    for (const id of stream.entryIds(range)) this.remove(ENTRIES, id);
    this.setFirstNodeEntries(0);
  }

  /** Sets `Stream.firstNodeEntries`. Call it after the removals, which reset that. */
  setFirstNodeEntries(count: number): void {
    this.mutation.setHint(count);
  }

  setHeader({ lastId, maxDeletedId, entriesAdded, idempotence }: StreamHeader): void {
    const counters =
      idempotence === undefined
        ? NO_COUNTERS
        : [idempotence.durationSeconds, idempotence.maxMessages, idempotence.added, idempotence.duplicates];
    let length = idBytes(lastId) + idBytes(maxDeletedId) + integerBytes(entriesAdded);
    for (let i = 0; i < counters.length; i++) length += integerBytes(counters[i]);
    const out = this.mutation.beginPut(HEADER.length, length);
    writeText(out, HEADER);
    writeId(out, lastId);
    writeId(out, maxDeletedId);
    writeInteger(out, entriesAdded);
    for (let i = 0; i < counters.length; i++) writeInteger(out, counters[i]);
  }

  /** Adds an entry whose fields and values are the request's arguments from `first` on. */
  addEntry(id: StreamId, { buffer, offsets, lengths, count }: Request, first: number): void {
    let stringBytes = 0;
    for (let index = first; index < count; index++) stringBytes += sizeBytes(lengths[index]) + lengths[index];
    const out = this.beginEntry(id, count - first, stringBytes);
    for (let index = first; index < count; index++) {
      writeSize(out, lengths[index]);
      out.bytes(buffer, offsets[index], lengths[index]);
    }
  }

  /** Adds an entry with `count` fields and values, which `stringAt` returns by index. */
  addEntryOf(id: StreamId, count: number, stringAt: (index: number) => Uint8Array): void {
    const strings = Array.from({ length: count }, (_, index) => stringAt(index));
    const stringBytes = strings.reduce((sum, { length }) => sum + sizeBytes(length) + length, 0);
    const out = this.beginEntry(id, count, stringBytes);
    for (const bytes of strings) {
      writeSize(out, bytes.length);
      out.bytes(bytes);
    }
  }

  /** Removes existing entries, and records the greatest id in the header. A full store accepts that. */
  deleteEntries(header: StreamHeader, ids: readonly StreamId[]): void {
    let { maxDeletedId } = header;
    for (const id of ids) {
      this.remove(ENTRIES, id);
      if (compareIds(id, maxDeletedId) > 0) maxDeletedId = id;
    }
    this.setHeader({ ...header, maxDeletedId });
    this.setFirstNodeEntries(0);
    this.allowWhenFull();
  }

  setGroup({ name, lastId, entriesRead, isIndexed }: Group): void {
    this.changesDeliveries = true;
    value.reset();
    writeId(value, lastId);
    writeInteger(value, entriesRead === undefined ? 0 : plus(entriesRead, 1));
    if (isIndexed) writeInteger(value, 1);
    this.put(GROUPS + name);
  }

  /** The caller must also remove the group's section. */
  removeGroup(name: string): void {
    this.remove(GROUPS + name);
  }

  setConsumer(group: string, { name, seenAtMs, activeAtMs }: Consumer): void {
    value.reset();
    writeInteger(value, seenAtMs);
    writeInteger(value, activeAtMs === undefined ? 0 : activeAtMs + 1);
    this.put(consumerSection(group) + name);
  }

  /** The caller must also remove the consumer's pending entries. */
  removeConsumer(group: string, name: string): void {
    this.remove(consumerSection(group) + name);
  }

  /** `previous` is the current pending entry of the same id, if there is one. */
  setPending(group: Group, pending: Pending, previous: Pending | undefined): void {
    const { id, consumer, deliveredAtMs, deliveries, releaseNumber } = pending;
    this.changesDeliveries = true;
    value.reset();
    if (releaseNumber !== undefined) value.u8(RELEASED_MARK);
    writeInteger(value, releaseNumber ?? deliveredAtMs);
    writeInteger(value, deliveries);
    writeText(value, consumer);
    this.put(pendingSection(group.name), id);
    if (previous !== undefined) this.unindexDelivery(group, previous);
    this.indexDelivery(group, pending);
    if (previous?.consumer === consumer && previous.releaseNumber === releaseNumber) return;
    if (previous !== undefined) this.remove(holderOf(group, previous), id);
    value.reset();
    this.put(holderOf(group, pending), id);
  }

  removePending(group: Group, pending: Pending): void {
    this.changesDeliveries = true;
    this.remove(pendingSection(group.name), pending.id);
    this.remove(holderOf(group, pending), pending.id);
    this.unindexDelivery(group, pending);
  }

  /** Adds a pending entry to the group's index of delivery times, if the group has one. */
  indexDelivery({ name, isIndexed }: Group, { id, deliveredAtMs, releaseNumber }: Pending): void {
    if (!isIndexed || releaseNumber !== undefined) return;
    value.reset();
    this.put(deliverySection(name) + integerText(deliveredAtMs), id);
  }

  /** The caller must first remove a message of the same producer and name. */
  addMessage(message: Message): void {
    value.reset();
    this.put(sentKey(message));
    this.put(agingKey(message));
    writeId(value, message.id);
    this.put(messageKey(message.producer, message.name));
  }

  removeMessage(message: Message): void {
    this.remove(sentKey(message));
    this.remove(agingKey(message));
    this.remove(messageKey(message.producer, message.name));
  }

  hideFromUndo(): void {
    this.mutation.hideFromUndo();
  }

  /** Lets a full store accept the changes. Removals alone are always accepted. */
  allowWhenFull(): void {
    this.mutation.assumeNoGrowth();
  }

  /** Like {@link allowWhenFull}, for changes that add elements. They are refused if the node cannot hold them. */
  growWhenFull(): void {
    this.mutation.ignoreStoreLimit();
  }

  /**
   * Applies all changes or none, and sends the named keyspace notifications. Returns false as `Keyspace.setString` does:
   * the command must then return without replying.
   */
  commit(notifications: readonly string[]): boolean {
    const { mutation } = this;
    mutation.silence();
    for (let i = 0; i < notifications.length; i++) mutation.notify(notifications[i]);
    return this.keyspace.mutate(mutation);
  }

  /** The caller must append `count` strings with their lengths, which take `stringBytes` together. */
  private beginEntry(id: StreamId, count: number, stringBytes: number): ByteWriter {
    const out = this.mutation.beginPut(ENTRIES.length + idBytes(id), sizeBytes(count) + stringBytes);
    writeText(out, ENTRIES);
    writeId(out, id);
    writeSize(out, count);
    return out;
  }

  private unindexDelivery({ name, isIndexed }: Group, { id, deliveredAtMs, releaseNumber }: Pending): void {
    if (isIndexed && releaseNumber === undefined) this.remove(deliverySection(name) + integerText(deliveredAtMs), id);
  }

  private put(start: string, id?: StreamId): void {
    writeKey(key, start, id);
    this.mutation.put(key.buffer, 0, key.length, value.buffer, 0, value.length);
  }

  private remove(start: string, id?: StreamId): void {
    writeKey(key, start, id);
    this.mutation.remove(key.buffer, 0, key.length);
  }
}

/** Returns the start of the key that lists a pending entry under its consumer, or among the released entries. */
function holderOf({ name }: Group, { consumer, releaseNumber }: Pending): string {
  return releaseNumber === undefined
    ? ownedSection(name, consumer)
    : releasedSection(name) + integerText(releaseNumber);
}
