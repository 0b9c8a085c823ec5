/**
 * Reads one stream: its header, entries, groups, consumers and pending entries. A missing key reads as an empty stream
 * that does not exist. An instance is valid until the keyspace changes.
 */
import { ByteWriter } from '#libs/foundation/kernel';
import type { ReplyWriter } from '#libs/protocol/resp';
import type { Element, OrderedElements } from '../context/collections.js';
import type { StreamExtent } from './group-progress.js';
import { plus } from './int64.js';
import { NODE_ENTRIES, RedisNodes } from './redis-nodes.js';
import { MIN_ID, nextId, replyId, type StreamId } from './stream-id.js';
import {
  type Consumer,
  consumerSection,
  ENTRIES,
  type Group,
  GROUPS,
  HEADER,
  type Idempotence,
  ownedSection,
  PartReader,
  type Pending,
  pendingSection,
  RELEASED_MARK,
  released,
  sectionEnd,
  type StreamHeader,
  writeKey,
} from './stream-layout.js';

/** Consecutive elements of the ordered map. */
export interface RankRange {
  readonly rank: number;
  readonly count: number;
}

/** The entries at the start of a range that make up whole nodes in Redis. */
export interface WholeNodes {
  readonly count: number;
  /** The number of entries in the node that follows them, or 0 if that is unknown. */
  readonly nextNodeEntries: number;
}

export const EMPTY_HEADER: StreamHeader = { lastId: MIN_ID, maxDeletedId: MIN_ID, entriesAdded: 0 };

const key = new ByteWriter();
const parts = new PartReader();

export class Stream {
  /** `firstNodeEntries` is the number of entries in the first node (redis-nodes.ts) if another node follows it, or 0 if unknown. */
  constructor(
    private readonly elements: OrderedElements,
    readonly firstNodeEntries = 0,
  ) {}

  /** An upper bound of the number of entries that needs no search. */
  get maxLength(): number {
    return Math.max(0, this.elements.count - 1);
  }

  get exists(): boolean {
    return this.elements.count > 0;
  }

  header(): StreamHeader {
    // The header has the smallest key, so it needs no search.
    const first = this.elements.at(0);
    if (first?.keyLength !== HEADER.length || first.keyBuffer[first.keyOffset] !== 0) return EMPTY_HEADER;
    const value = valueOf(first);
    return {
      lastId: value.id(),
      maxDeletedId: value.id(),
      entriesAdded: value.integer(),
      idempotence: value.isAtEnd ? undefined : readIdempotence(value),
    };
  }

  extent(): StreamExtent {
    const entries = this.entries();
    const firstId = entries.count === 0 ? MIN_ID : this.entryIdAt(entries.rank);
    return { ...this.header(), length: entries.count, firstId };
  }

  /** Returns the entries with ids from `start` to `end`, both included. */
  entries(start: StreamId = MIN_ID, end?: StreamId): RankRange {
    return this.idRange(ENTRIES, start, end);
  }

  entriesAfter(id: StreamId): RankRange {
    const start = nextId(id);
    return start === undefined ? { rank: this.elements.count, count: 0 } : this.entries(start);
  }

  hasEntry(id: StreamId): boolean {
    return this.find(ENTRIES, id) !== undefined;
  }

  entryIdAt(rank: number): StreamId {
    return this.entryIds({ rank, count: 1 })[0];
  }

  /** Returns the id of the last entry, or undefined if there is none. It can be below the header's last id. */
  lastEntryId(): StreamId | undefined {
    return this.entries().count === 0 ? undefined : this.entryIdAt(this.elements.count - 1);
  }

  entryIds(range: RankRange): StreamId[] {
    return this.map(range, (element) => keyAfter(ENTRIES, element).id());
  }

  /** For each entry, visits its fields and values and then its id. The visitors must not use the stream. */
  forEachEntry(
    visitString: (buffer: Uint8Array, offset: number, length: number) => void,
    visitId: (id: StreamId) => void,
  ): void {
    const { elements } = this;
    for (let element = elements.at(this.entries().rank); element !== undefined; element = elements.next()) {
      const value = valueOf(element);
      for (let left = value.size(); left > 0; left--) {
        const length = value.size();
        visitString(value.buffer, value.at, length);
        value.at += length;
      }
      visitId(keyAfter(ENTRIES, element).id());
    }
  }

  /**
   * Measures the nodes of a range whose first entry starts one. `addedBytes` is the length of the fields and values of the
   * entry that follows the stream's last one. With `measuresNext`, it reads on to the end of the last node, if that is sure to exist.
   */
  wholeNodes({ rank, count }: RankRange, addedBytes: number, measuresNext: boolean): WholeNodes {
    const { elements } = this;
    const nodes = new RedisNodes();
    const readsOn = measuresNext && rank + count + NODE_ENTRIES < elements.count;
    let whole = 0;
    for (let index = 0; index <= count || readsOn; index++) {
      const entry = index === 0 ? elements.at(rank) : elements.next();
      if (entry === undefined) return { count: nodes.isFullFor(addedBytes) ? index : whole, nextNodeEntries: 0 };
      if (!nodes.add(entry)) continue;
      if (index > count) return { count: whole, nextNodeEntries: index - whole };
      whole = index;
    }
    return { count: whole, nextNodeEntries: 0 };
  }

  /** Writes an array of the range's first `limit` entries, or of its last ones in reverse order. */
  replyEntries(reply: ReplyWriter, range: RankRange, limit: number, isReversed = false): void {
    const count = Math.min(range.count, limit);
    const { elements } = this;
    reply.arrayHeader(count);
    if (count === 0) return;
    replyEntry(reply, elements.at(isReversed ? range.rank + range.count - 1 : range.rank)!);
    for (let i = 1; i < count; i++) replyEntry(reply, (isReversed ? elements.previous() : elements.next())!);
  }

  /** Writes an array of the entries with these ids, or of the ids alone. */
  replyByIds(reply: ReplyWriter, ids: readonly StreamId[], isIdOnly: boolean): void {
    reply.arrayHeader(ids.length);
    for (const id of ids) {
      if (isIdOnly) replyId(reply, id);
      else this.replyEntry(reply, id);
    }
  }

  /** Writes one entry. An entry that no longer exists has nil in place of its fields. The caller adds the extra items. */
  replyEntry(reply: ReplyWriter, id: StreamId, extraItems = 0): void {
    writeKey(key, ENTRIES, id);
    const element = this.elements.find(key.buffer, 0, key.length);
    if (element !== undefined) return replyEntry(reply, element, extraItems);
    reply.arrayHeader(2 + extraItems);
    replyId(reply, id);
    reply.nullArray();
  }

  group(name: string): Group | undefined {
    const value = this.find(GROUPS + name);
    return value === undefined ? undefined : readGroup(name, value);
  }

  /** Returns the groups in the order of their names. */
  groups(): Group[] {
    return this.map(this.section(GROUPS), (element) => readGroup(keyAfter(GROUPS, element).name(), valueOf(element)));
  }

  consumer(group: string, name: string): Consumer | undefined {
    const value = this.find(consumerSection(group) + name);
    return value === undefined ? undefined : readConsumer(name, value);
  }

  /** Returns a group's consumers in the order of their names. */
  consumers(group: string): Consumer[] {
    const section = consumerSection(group);
    const read = (element: Element): Consumer => readConsumer(keyAfter(section, element).name(), valueOf(element));
    return this.map(this.section(section), read);
  }

  pending(group: string, id: StreamId): Pending | undefined {
    const value = this.find(pendingSection(group), id);
    return value === undefined ? undefined : readPending(id, value);
  }

  /** Returns the pending entries of a group, or of one of its consumers, with ids from `start` to `end`. */
  pendingList(group: string, consumer?: string, start: StreamId = MIN_ID, end?: StreamId): PendingList {
    const section = consumer === undefined ? pendingSection(group) : ownedSection(group, consumer);
    const range = this.idRange(section, start, end);
    const slice = (from: number, limit: number): Pending[] => {
      const part = { rank: range.rank + from, count: Math.min(limit, range.count - from) };
      if (consumer === undefined) {
        return this.map(part, (element) => readPending(keyAfter(section, element).id(), valueOf(element)));
      }
      return this.map(part, (element) => keyAfter(section, element).id()).map((id) => this.pending(group, id)!);
    };
    return { ...range, slice };
  }

  /** Returns all elements of a section of stream-layout.ts. */
  section(section: string): RankRange {
    const rank = this.countBelow(section);
    return { rank, count: this.endOf(section) - rank };
  }

  /** Returns the elements of a section whose keys are below `end`. */
  sectionBefore(section: string, end: string): RankRange {
    const rank = this.countBelow(section);
    return { rank, count: this.countBelow(end) - rank };
  }

  /** Reads what follows the section in each key of a range. `read` must not use the stream. */
  keys<T>(section: string, range: RankRange, read: (key: PartReader) => T): T[] {
    return this.map(range, (element) => read(keyAfter(section, element)));
  }

  /** Returns the id that is the value of an element, if it exists. */
  idAt(elementKey: string): StreamId | undefined {
    return this.find(elementKey)?.id();
  }

  private idRange(section: string, start: StreamId, end: StreamId | undefined): RankRange {
    const rank = this.countBelow(section, start);
    const afterEnd = end === undefined ? undefined : nextId(end);
    const endRank = afterEnd === undefined ? this.endOf(section) : this.countBelow(section, afterEnd);
    return { rank, count: Math.max(0, endRank - rank) };
  }

  /** Returns the rank after a section. Entries come last, so their end needs no search. */
  private endOf(section: string): number {
    return section === ENTRIES ? this.elements.count : this.countBelow(sectionEnd(section));
  }

  private countBelow(start: string, id?: StreamId): number {
    writeKey(key, start, id);
    return this.elements.countBelowKey(key.buffer, 0, key.length);
  }

  /** Returns a reader for the value of an element, if it exists. */
  private find(start: string, id?: StreamId): PartReader | undefined {
    writeKey(key, start, id);
    const element = this.elements.find(key.buffer, 0, key.length);
    return element === undefined ? undefined : valueOf(element);
  }

  private map<T>({ rank, count }: RankRange, read: (element: Element) => T): T[] {
    const results: T[] = [];
    for (let i = 0; i < count; i++) results.push(read((i === 0 ? this.elements.at(rank) : this.elements.next())!));
    return results;
  }
}

/** Pending entries in the order of their ids. They are read only on request. */
export interface PendingList extends RankRange {
  /** Reads up to `limit` entries, after skipping the first `from`. */
  slice(from: number, limit: number): Pending[];
}

function keyAfter(section: string, { keyBuffer, keyOffset, keyLength }: Element): PartReader {
  return parts.open(keyBuffer, keyOffset + section.length, keyOffset + keyLength);
}

function valueOf({ valueBuffer, valueOffset, valueLength }: Element): PartReader {
  return parts.open(valueBuffer, valueOffset, valueOffset + valueLength);
}

function readGroup(name: string, value: PartReader): Group {
  const lastId = value.id();
  const stored = value.integer();
  return { name, lastId, entriesRead: stored === 0 ? undefined : plus(stored, -1), isIndexed: !value.isAtEnd };
}

function readIdempotence(value: PartReader): Idempotence {
  return {
    durationSeconds: Number(value.integer()),
    maxMessages: Number(value.integer()),
    added: value.integer(),
    duplicates: value.integer(),
  };
}

function readConsumer(name: string, value: PartReader): Consumer {
  const seenAtMs = Number(value.integer());
  const stored = Number(value.integer());
  return { name, seenAtMs, activeAtMs: stored === 0 ? undefined : stored - 1 };
}

function readPending(id: StreamId, value: PartReader): Pending {
  if (value.buffer[value.at] === RELEASED_MARK) {
    value.at++;
    const releaseNumber = Number(value.integer());
    return released(id, value.integer(), releaseNumber);
  }
  return { id, deliveredAtMs: Number(value.integer()), deliveries: value.integer(), consumer: value.name() };
}

function replyEntry(reply: ReplyWriter, element: Element, extraItems = 0): void {
  reply.arrayHeader(2 + extraItems);
  replyId(reply, keyAfter(ENTRIES, element).id());
  const value = valueOf(element);
  const count = value.size();
  reply.arrayHeader(count);
  for (let i = 0; i < count; i++) {
    const length = value.size();
    reply.bulk(value.buffer, value.at, length);
    value.at += length;
  }
}
