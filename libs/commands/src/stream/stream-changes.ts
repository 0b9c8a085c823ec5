/**
 * Translates a command's changes to a stream into element operations, which {@link StreamChanges.commit} applies
 * together. Until then, reads see the unchanged stream.
 */
import { ByteWriter } from '#libs/foundation/kernel';
import type { Request } from '../arguments/request.js';
import type { CollectionAccess, Mutation } from '../context/collections.js';
import { plus } from './int64.js';
import type { StreamId } from './stream-id.js';
import {
  type Consumer,
  consumerSection,
  ENTRIES,
  type Group,
  GROUPS,
  HEADER,
  ownedSection,
  type Pending,
  pendingSection,
  type StreamHeader,
  writeId,
  writeInteger,
  writeKey,
  writeText,
} from './stream-layout.js';
import type { RankRange } from './stream.js';

/** The buffer for values is released when an entry has grown it beyond this. */
const RETAINED_BYTES = 64 * 1024;

const key = new ByteWriter();
let value = new ByteWriter();

export class StreamChanges {
  constructor(
    private readonly keyspace: CollectionAccess,
    private readonly mutation: Mutation,
  ) {}

  /** Ranks refer to the unchanged stream, so this must be the first change. */
  removeRange({ rank, count }: RankRange): void {
    if (count > 0) this.mutation.removeRange(rank, count);
  }

  setHeader({ lastId, maxDeletedId, entriesAdded }: StreamHeader): void {
    value.reset();
    writeId(value, lastId);
    writeId(value, maxDeletedId);
    writeInteger(value, entriesAdded);
    this.put(HEADER);
  }

  /** Adds an entry whose fields and values are the request's arguments from `first` on. */
  addEntry(id: StreamId, { buffer, offsets, lengths, count }: Request, first: number): void {
    value.reset();
    writeInteger(value, count - first);
    for (let index = first; index < count; index++) {
      writeInteger(value, lengths[index]);
      value.bytes(buffer, offsets[index], lengths[index]);
    }
    this.put(ENTRIES, id);
    if (value.length > RETAINED_BYTES) value = new ByteWriter();
  }

  /** Adds an entry with `count` fields and values, which `stringAt` returns by index. */
  addEntryOf(id: StreamId, count: number, stringAt: (index: number) => Uint8Array): void {
    value.reset();
    writeInteger(value, count);
    for (let index = 0; index < count; index++) {
      const bytes = stringAt(index);
      writeInteger(value, bytes.length);
      value.bytes(bytes);
    }
    this.put(ENTRIES, id);
    if (value.length > RETAINED_BYTES) value = new ByteWriter();
  }

  removeEntry(id: StreamId): void {
    this.remove(ENTRIES, id);
  }

  setGroup({ name, lastId, entriesRead }: Group): void {
    value.reset();
    writeId(value, lastId);
    writeInteger(value, entriesRead === undefined ? 0 : plus(entriesRead, 1));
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
  setPending(group: string, { id, consumer, deliveredAtMs, deliveries }: Pending, previous: Pending | undefined): void {
    value.reset();
    writeInteger(value, deliveredAtMs);
    writeInteger(value, deliveries);
    writeText(value, consumer);
    this.put(pendingSection(group), id);
    if (previous?.consumer === consumer) return;
    if (previous !== undefined) this.remove(ownedSection(group, previous.consumer), id);
    value.reset();
    this.put(ownedSection(group, consumer), id);
  }

  removePending(group: string, { id, consumer }: Pending): void {
    this.remove(pendingSection(group), id);
    this.remove(ownedSection(group, consumer), id);
  }

  /** Lets a full store accept the changes. Removals alone are always accepted. */
  allowWhenFull(): void {
    this.mutation.assumeNoGrowth();
  }

  /**
   * Applies all changes or none, and sends the named keyspace notifications. Returns false as `Keyspace.setString` does:
   * the command must then return without replying.
   */
  commit(notifications: readonly string[]): boolean {
    const { mutation } = this;
    mutation.silence();
    for (const name of notifications) mutation.notify(name);
    return this.keyspace.mutate(mutation);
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
