/**
 * Exchanges the entries of two databases. The database is a part of each stored key, so every entry is removed and
 * stored again, with ordinary events. Replay, the change feed and the history therefore need no special case, and the
 * swap is atomic because the log stores the events of one turn as a unit. The price is that its size must be bounded.
 */
import {
  type EntryRef,
  encodeEntryBody,
  EntryHeader,
  EntryView,
  isCollectionRoot,
  parseEntryBody,
  type StoreEngine,
  VALUE_TYPE,
  type ValueType,
} from '#libs/data/engine';
import { encodePair, EVENT_KINDS } from '#libs/data/events';
import { assert, ByteWriter, errorText } from '#libs/foundation/kernel';
import { logUnits } from '../types/unit-records.js';
import type { KeyWriterParts } from './key-writer.js';

/** These limits keep a swap well within the node's lease. The first two are for both databases together. */
const MAX_SWAPPED_KEYS = 20_000;
const MAX_SWAPPED_BYTES = 16 * 1024 * 1024;
/** Finding a database's entries visits those of all databases in the same partitions. */
const MAX_VISITED_KEYS = 500_000;
const TOO_MANY_BYTES = `ERR SWAPDB is limited to ${MAX_SWAPPED_BYTES} bytes in both databases together`;

/** An entry on its way to the other database. */
interface MovedEntry {
  readonly partition: number;
  readonly oldDatabase: number;
  /** An expired entry is only removed. */
  readonly isExpired: boolean;
  /** The range of its new body in the swap's buffer. */
  readonly offset: number;
  readonly length: number;
  /** 0 if the store does not track it. */
  readonly createdAtMs: number;
}

export class DatabaseSwapper {
  private readonly entry = new EntryView();
  private readonly header = new EntryHeader();

  constructor(private readonly parts: KeyWriterParts) {}

  /** See `Keyspace.swapDatabases`. */
  swap(first: number, second: number): string | undefined {
    const { store, partitionCount, ownership } = this.parts.scope;
    if (store.journal?.isRecording === true) return 'ERR SWAPDB cannot run in a transaction that has a script';
    // The gateway splits the command while some partitions are not ready.
    if (partitionCount < ownership.partitionCount) return errorText('TRY_AGAIN');
    const partitions = Array.from({ length: partitionCount }, (_, partition) => partition).filter(
      (partition) => store.count(partition, first) + store.count(partition, second) > 0,
    );
    const refusal = this.checkCounts(partitions, first, second) ?? this.loadFromDisk(partitions, first, second);
    if (refusal !== undefined) return refusal;
    const refs = partitions.map((partition) => this.entriesOf(store.engine, partition, first, second));
    if (this.bytesOf(refs.flat()) > MAX_SWAPPED_BYTES) return TOO_MANY_BYTES;
    const bodies = new ByteWriter();
    const moved = partitions.flatMap((partition, i) => this.encode(partition, refs[i], first + second, bodies));
    if (store.observers.length > 0) for (const each of moved) this.notifyObservers(each, bodies.buffer);
    store.storeAgain(store.engine.savedBytes, () => {
      for (const each of moved) this.asMove(each, bodies.buffer, () => this.removeOld(each, bodies.buffer));
      for (const each of moved)
        if (!each.isExpired) this.asMove(each, bodies.buffer, () => this.storeNew(each, bodies.buffer));
    });
    return undefined;
  }

  private checkCounts(partitions: readonly number[], first: number, second: number): string | undefined {
    const { store } = this.parts.scope;
    let swapped = 0;
    let visited = 0;
    for (const partition of partitions) {
      if (store.engine.isFull(partition)) return errorText('PARTITION_FULL');
      swapped += store.count(partition, first) + store.count(partition, second);
      visited += store.count(partition);
    }
    if (swapped > MAX_SWAPPED_KEYS)
      return `ERR SWAPDB is limited to ${MAX_SWAPPED_KEYS} keys in both databases together`;
    if (visited > MAX_VISITED_KEYS) return `ERR SWAPDB is limited to stores with ${MAX_VISITED_KEYS} keys`;
    return undefined;
  }

  /** Blocks, because the store's limit may not let all values stay in memory while others are read. Returns the error, if any. */
  private loadFromDisk(partitions: readonly number[], first: number, second: number): string | undefined {
    const { tier } = this.parts.scope.store;
    if (tier === undefined) return undefined;
    const wanted = partitions.flatMap((partition) =>
      this.entriesOf(tier.keys, partition, first, second).map((ref) => tier.loader.wanted(partition, ref)),
    );
    if (wanted.reduce((bytes, { stub }) => bytes + stub.length, 0) > MAX_SWAPPED_BYTES) return TOO_MANY_BYTES;
    return wanted.every((each) => tier.loader.loadNow(each)) ? undefined : errorText('VALUE_UNREADABLE');
  }

  private entriesOf(engine: StoreEngine, partition: number, first: number, second: number): readonly EntryRef[] {
    const { entry } = this;
    const refs: EntryRef[] = [];
    engine.forEach(partition, (ref) => {
      engine.readHead(ref, entry);
      if (entry.database === first || entry.database === second) refs.push(ref);
    });
    return refs;
  }

  private bytesOf(refs: readonly EntryRef[]): number {
    const { entry } = this;
    const { engine } = this.parts.scope.store;
    return refs.reduce((bytes, ref) => {
      engine.readHead(ref, entry);
      const isString = entry.type === VALUE_TYPE.STRING;
      return (
        bytes + entry.bodyLength + (isString ? 0 : engine.collections.treeBytesOf(entry.buffer, entry.valueOffset))
      );
    }, 0);
  }

  /** Encodes the entries for their new databases. References are valid only until the first change, so this comes first. */
  private encode(partition: number, refs: readonly EntryRef[], databaseSum: number, out: ByteWriter): MovedEntry[] {
    const { entry } = this;
    const { store, nowMs } = this.parts.scope;
    return refs.map((ref) => {
      store.read(ref, entry);
      const { database, expiresAtMs, buffer, keyOffset, keyLength, valueOffset, valueLength } = entry;
      const offset = out.length;
      const type = entry.type as ValueType;
      encodeEntryBody(
        out,
        databaseSum - database,
        type,
        expiresAtMs,
        buffer,
        keyOffset,
        keyLength,
        buffer,
        valueOffset,
        valueLength,
      );
      const createdAtMs = store.engine.times.createdAtMs(partition, ref);
      const isExpired = store.isExpired(partition, ref, nowMs);
      return { partition, oldDatabase: database, offset, length: out.length - offset, createdAtMs, isExpired };
    });
  }

  private notifyObservers({ partition, oldDatabase, offset, length }: MovedEntry, bodies: Uint8Array): void {
    const { header } = this;
    parseEntryBody(bodies, offset, length, header);
    for (const database of [oldDatabase, header.database]) {
      this.parts.scope.store.notifyObservers(partition, database, bodies, header.keyOffset, header.keyLength);
    }
  }

  private asMove({ oldDatabase, offset, length }: MovedEntry, bodies: Uint8Array, action: () => void): void {
    const { header } = this;
    const { signer } = this.parts.events;
    parseEntryBody(bodies, offset, length, header);
    const key = bodies.subarray(header.keyOffset, header.keyOffset + header.keyLength);
    signer.asPaired(
      signer.author && encodePair({ database: oldDatabase, key }, { database: header.database, key }),
      action,
    );
  }

  private removeOld({ partition, oldDatabase, offset, length, isExpired }: MovedEntry, bodies: Uint8Array): void {
    const { entry, header } = this;
    const { store } = this.parts.scope;
    parseEntryBody(bodies, offset, length, header);
    const { keyOffset, keyLength } = header;
    const ref = store.engine.find(partition, oldDatabase, bodies, keyOffset, keyLength);
    if (!isExpired && isCollectionRoot(bodies, header)) {
      // The new entry takes over the trees of a large collection.
      store.read(ref, entry);
      store.engine.disown(partition, entry);
    }
    const cause = isExpired ? 'expired' : 'deleted';
    this.parts.remover.remove(store, partition, ref, cause, oldDatabase, bodies, keyOffset, keyLength);
  }

  private storeNew({ partition, offset, length, createdAtMs }: MovedEntry, bodies: Uint8Array): void {
    const { header } = this;
    const { scope, events, remover } = this.parts;
    const { store, nowMs } = scope;
    const { engine, definition } = store;
    const body = bodies.subarray(offset, offset + length);
    const isStored = store.entries.setBuilt(partition, (store.sequenceIn(partition) + 1) & 0xffff, body, length, nowMs);
    assert(isStored, 'an entry fits in the partition from which it was removed');
    parseEntryBody(body, 0, length, header);
    const { database, keyOffset, keyLength } = header;
    if (isCollectionRoot(body, header)) this.recordLargeCollection(partition, body);
    else {
      events.begin(EVENT_KINDS.entrySet, 0, definition.id, partition, store.nextSequence(partition));
      events.writer.bytes(body);
      events.end();
      if (store.isNoted) remover.notes.add(store, partition, undefined);
    }
    if (createdAtMs === 0) return;
    engine.times.setCreated(partition, engine.find(partition, database, body, keyOffset, keyLength), createdAtMs);
    const sequence = store.nextSequence(partition);
    events.entryTime(
      EVENT_KINDS.entryCreated,
      definition.id,
      partition,
      sequence,
      database,
      createdAtMs,
      body,
      keyOffset,
      keyLength,
    );
  }

  private recordLargeCollection(partition: number, body: Uint8Array): void {
    const { database, keyOffset, keyLength, expiresAtMs } = this.header;
    const { store } = this.parts.scope;
    const { engine } = store;
    const collection = engine.collectionEntry();
    collection.bind(partition, database, body, keyOffset, keyLength);
    logUnits(this.parts.events, store, partition, collection);
    // Replay gives the entry the version of its last unit.
    const ref = engine.find(partition, database, body, keyOffset, keyLength);
    engine.applyExpiry(partition, ref, store.sequenceIn(partition) & 0xffff, expiresAtMs);
    this.parts.remover.notes.addCopy(store, partition, database, body.subarray(keyOffset, keyOffset + keyLength));
  }
}
