/**
 * The replies that a gateway keeps, in a storage engine of their own. An entry's key is the read, and its value is a head and
 * the reply. When memory is short, the store that has the most gives some up.
 */
import type { Request } from '#libs/commands';
import {
  ABSENT,
  beginEntryBody,
  type EntryRef,
  EntryView,
  PrefetchBatch,
  StoreEngine,
  VALUE_TYPE,
} from '#libs/data/engine';
import { ALL_DATABASES, ByteWriter, viewFor } from '#libs/foundation/kernel';

/** The stores share this many partitions of the engine. */
const GROUPS = 64;
/** A read with longer arguments is not kept. */
const MAX_READ_BYTES = 1024;
/** The entries take at most this share of the limit. The engine needs the rest to reuse what they leave. */
const FILLED_SHARE = 7 / 8;
const EVICTED_PER_ROUND = 4;
const MAX_EVICTION_ROUNDS = 64;
/** An entry's key counts as used at its node once in this time. */
const TOUCH_MS = 1_000;

/** The offsets of the fields in an entry's head. */
const ORDINAL = 0;
const ENDS_AT_MS = 8;
const CELL = 16;
const TOUCHED = 20;
const IS_MISSING = 21;
const HEAD_BYTES = 22;

/** Everything that a reply depends on, apart from the key's value. */
export interface ReadName {
  readonly storeId: number;
  readonly database: number;
  readonly bytes: Uint8Array;
}

/** The connection that reads. */
export interface Reader {
  readonly storeId: number;
  readonly database: number;
  readonly protocol: number;
}

export interface ReplyLease {
  /** The ordinal from before the lease was asked for. */
  readonly ordinal: number;
  readonly endsAtMs: number;
  readonly cell: number;
  readonly isMissing: boolean;
}

export class LeasedReplies {
  /** Shows the entry that {@link find} has found, until the next call. */
  readonly entry = new EntryView();
  private view: DataView = new DataView(new ArrayBuffer(0));
  private viewed: Uint8Array | undefined = undefined;
  private readonly engine: StoreEngine;
  private readonly names = new ByteWriter(2 * MAX_READ_BYTES);
  /** The selected read's place in {@link names}. */
  private nameOffset = 0;
  private nameLength = 0;
  private readonly batch = new PrefetchBatch();
  private readonly body = new ByteWriter();
  private readonly groupBytes = new Float64Array(GROUPS);

  constructor(
    readonly limitBytes: number,
    hashSeed: number,
    private readonly onEvicted: () => void,
  ) {
    this.engine = new StoreEngine({ partitionCount: GROUPS, hashSeed, limitBytes });
  }

  get usedBytes(): number {
    return this.engine.usedBytes;
  }

  /** The hash of the selected read. */
  hash(database: number): number {
    return this.engine.hashOf(database, this.names.buffer, this.nameOffset, this.nameLength);
  }

  /** Selects the read that has the arguments from `first` up to `end`. Returns false if they are too long. */
  select(commandId: number, reader: Reader, request: Request, first: number, end: number): boolean {
    this.names.length = 0;
    return this.addName(commandId, reader, request, first, end);
  }

  /**
   * Names one read for each argument from `first` up to `end`, and loads their entries into the processor's cache together, so
   * that their cache misses overlap. Returns false if an argument is too long.
   */
  prefetch(commandId: number, reader: Reader, request: Request, first: number, end: number): boolean {
    const { names, batch } = this;
    names.length = 0;
    batch.clear();
    for (let i = first; i < end; i++) {
      if (!this.addName(commandId, reader, request, i, i + 1)) return false;
      batch.add(reader.storeId % GROUPS, reader.database, this.nameOffset, this.nameLength);
    }
    this.engine.prefetch(batch, names.buffer);
    return true;
  }

  /** Selects a read of the last {@link prefetch}. */
  selectPrefetched(index: number): void {
    this.nameOffset = this.batch.keyOffsets[index];
    this.nameLength = this.batch.keyLengths[index];
    this.engine.expectPrefetched(index, index + 1);
  }

  private addName(commandId: number, reader: Reader, request: Request, first: number, end: number): boolean {
    const { names } = this;
    const { buffer, offsets, lengths } = request;
    const start = names.length;
    names.u16(commandId);
    names.u16(reader.storeId);
    names.u8(reader.protocol);
    for (let i = first; i < end; i++) {
      if (names.length - start + lengths[i] > MAX_READ_BYTES) return false;
      names.u16(lengths[i]);
      names.bytes(buffer, offsets[i], lengths[i]);
    }
    this.nameOffset = start;
    this.nameLength = names.length - start;
    return true;
  }

  /** Returns a copy of the selected read's name. */
  selected({ storeId, database }: Reader): ReadName {
    return { storeId, database, bytes: this.names.buffer.slice(this.nameOffset, this.nameOffset + this.nameLength) };
  }

  /** Looks the selected read up. The accessors below then describe its entry. */
  find({ storeId, database }: Reader): boolean {
    const { engine, entry } = this;
    const group = storeId % GROUPS;
    const ref = engine.find(group, database, this.names.buffer, this.nameOffset, this.nameLength);
    if (ref === ABSENT) return false;
    engine.read(ref, entry);
    engine.touch(group, ref, 0);
    if (entry.buffer !== this.viewed) this.view = viewFor((this.viewed = entry.buffer));
    return true;
  }

  get ordinal(): number {
    return this.view.getFloat64(this.entry.valueOffset + ORDINAL, true);
  }

  get endsAtMs(): number {
    return this.view.getFloat64(this.entry.valueOffset + ENDS_AT_MS, true);
  }

  get cell(): number {
    return this.view.getInt32(this.entry.valueOffset + CELL, true);
  }

  get isMissing(): boolean {
    return this.entry.buffer[this.entry.valueOffset + IS_MISSING] === 1;
  }

  get replyOffset(): number {
    return this.entry.valueOffset + HEAD_BYTES;
  }

  get replyLength(): number {
    return this.entry.valueLength - HEAD_BYTES;
  }

  /** Returns true if the node has not been told of this entry's use lately. */
  takeTouch(nowMs: number): boolean {
    const { buffer, valueOffset } = this.entry;
    const period = (nowMs / TOUCH_MS) & 0xff;
    if (buffer[valueOffset + TOUCHED] === period) return false;
    buffer[valueOffset + TOUCHED] = period;
    return true;
  }

  /** Keeps a reply, unless no memory can be freed for it. */
  add({ storeId, database, bytes }: ReadName, lease: ReplyLease, reply: Uint8Array, nowMs: number): void {
    const { engine, body } = this;
    const group = storeId % GROUPS;
    const old = engine.find(group, database, bytes, 0, bytes.length);
    if (old !== ABSENT) this.remove(group, old);
    body.reset();
    beginEntryBody(body, database, VALUE_TYPE.STRING, 0, bytes, 0, bytes.length, HEAD_BYTES + reply.length);
    body.view.setFloat64(body.length + ORDINAL, lease.ordinal, true);
    body.view.setFloat64(body.length + ENDS_AT_MS, lease.endsAtMs, true);
    body.length += CELL;
    body.u32(lease.cell);
    body.u8((nowMs / TOUCH_MS) & 0xff);
    body.u8(lease.isMissing ? 1 : 0);
    body.bytes(reply);
    this.makeRoom(body.length);
    if (engine.applySet(group, 0, body.buffer, 0, body.length)) this.groupBytes[group] += body.length;
    else engine.reclaim(1);
  }

  /** Removes a store's entries, and those of the stores that share its group. */
  clear(storeId: number): void {
    this.engine.applyClear(storeId % GROUPS, ALL_DATABASES);
    this.groupBytes[storeId % GROUPS] = 0;
  }

  private makeRoom(bytes: number): void {
    const { engine, groupBytes } = this;
    const mostBytes = this.limitBytes * FILLED_SHARE - bytes;
    for (
      let round = 0;
      round < MAX_EVICTION_ROUNDS && engine.usedBytes - engine.reclaimableBytes > mostBytes;
      round++
    ) {
      const largest = groupBytes.indexOf(Math.max(...groupBytes));
      for (let group = 0; group < GROUPS; group++) engine.setEvictable(group, group === largest);
      if (engine.evict(EVICTED_PER_ROUND, 0, this.evict) === 0) return;
    }
  }

  private readonly evict = (group: number, ref: EntryRef): void => {
    this.remove(group, ref);
    this.onEvicted();
  };

  private remove(group: number, ref: EntryRef): void {
    this.engine.read(ref, this.entry);
    this.groupBytes[group] -= this.entry.bodyLength;
    this.engine.applyRemove(group, ref);
  }
}
