import { type Command, holdsFor, keyIndexes, type Request } from '#libs/commands';
import { ABSENT, encodeEntryBody, EntryView, type ValueType } from '#libs/data/engine';
import { ByteWriter, DATABASE_COUNT, type ErrorCode } from '#libs/foundation/kernel';
import type { EntryRemover } from '../stores/entry-remover.js';
import type { PressuredWrite } from '../memory/pressured-write.js';
import type { StoreShards } from '../stores/store-shards.js';
import { keyName } from '../stores/key-name.js';
import { diskKey, diskName } from '../tier/disk-keys.js';
import { FetchedValues, type WantedValue } from '../tier/fetched-values.js';
import type { StoreTier } from '../tier/store-tier.js';
import type { ValueDisk } from '../tier/value-disk.js';

/** Values on their way from the disk at once; a single operation may ask for more. */
const MAX_FETCHING_BYTES = 64 * 1024 * 1024;
/** What an entry takes beside key and value, at most; pages are a matter of the whole store. */
const ENTRY_BYTES = 64;

/** A key of an operation whose value is on disk. */
interface KeyOnDisk extends WantedValue {
  readonly partition: number;
  readonly database: number;
  readonly index: number;
}

/** An operation that looks for its entries. */
interface Lookup {
  readonly command: Command;
  /** Where its keys stand in the request. */
  readonly keys: Int32Array;
  readonly request: Request;
  readonly store: StoreShards;
  readonly tier: StoreTier;
  readonly database: number;
  readonly nowMs: number;
}

/**
 * What operations on tiered stores pass before they are executed: the entries of their keys have to be in memory. An operation whose
 * values are on disk waits for them, and is executed again when they have come; then they are put back, and stay.
 */
export class TierGate {
  private readonly entry = new EntryView();
  private readonly writer = new ByteWriter();
  private keys = new Int32Array(16);
  private fetched: FetchedValues | undefined;
  private fetchingBytes = 0;
  /** Names of keys whose operations wait until the disk has taken what it was given. */
  private stalled = new Set<string>();

  constructor(
    private readonly disk: ValueDisk,
    private readonly remover: EntryRemover,
    private readonly pressured: PressuredWrite,
    /** Executes what waits for a key. */
    private readonly wake: (name: string) => void,
  ) {
    disk.onCapacity = () => this.resume();
  }

  /** `done`: the operation may be executed. Otherwise it has to wait, or is answered with an error. */
  admit(
    command: Command,
    request: Request,
    store: StoreShards,
    tier: StoreTier,
    database: number,
    nowMs: number,
  ): 'done' | 'wait-disk' | ErrorCode {
    const count = this.readKeys(command, request);
    if (count === 0) return 'done';
    if (this.disk.isBusy && command.flags.includes('denyoom')) {
      this.stalled.add(nameOf(store, request, database, this.keys[0]));
      return 'wait-disk';
    }
    if (tier.count === 0) return 'done';
    if (holdsFor(command.overwritesValue, request)) return 'done';
    if (!this.isAnyOnDisk(command, count, request, store, database)) return 'done';
    const keys = this.keys.slice(0, count);
    return this.bringBack({ command, keys, request, store, tier, database, nowMs });
  }

  /** Whether one of the operation's keys, which have just been read, is on disk. For nearly all operations that is all, so it makes no objects. */
  private isAnyOnDisk(
    command: Command,
    count: number,
    request: Request,
    store: StoreShards,
    database: number,
  ): boolean {
    const tier = store.tier!;
    const { buffer, offsets, lengths } = request;
    const isAcross = command.crossesDatabases === true;
    const end = isAcross ? DATABASE_COUNT : database + 1;
    for (let i = 0; i < count; i++) {
      const index = this.keys[i];
      const partition = store.partitionOf(buffer, offsets[index], lengths[index]);
      for (let each = isAcross ? 0 : database; each < end; each++) {
        if (tier.find(partition, each, buffer, offsets[index], lengths[index]) !== ABSENT) return true;
      }
    }
    return false;
  }

  private readKeys(command: Command, request: Request): number {
    const count = keyIndexes(command, request, this.keys);
    if (count <= this.keys.length) return count;
    this.keys = new Int32Array(count);
    return keyIndexes(command, request, this.keys);
  }

  /** The operation's keys whose values are not in memory; what has expired goes. */
  private keysOnDisk(lookup: Lookup): readonly KeyOnDisk[] {
    // A key that is named several times is read once.
    const wanted = new Map<string, KeyOnDisk>();
    this.forEachKey(lookup, (partition, database, index) => {
      const key = this.keyOnDisk(lookup, partition, database, index);
      if (key !== undefined && !wanted.has(key.name)) wanted.set(key.name, key);
    });
    return [...wanted.values()];
  }

  /** What all of the operation's keys are called on disk, wherever they are. */
  private namesOnDisk(lookup: Lookup): ReadonlySet<string> {
    const { store, request } = lookup;
    const { buffer, offsets, lengths } = request;
    const names = new Set<string>();
    this.forEachKey(lookup, (partition, database, index) => {
      names.add(diskName(diskKey(store.definition.id, partition, database, buffer, offsets[index], lengths[index])));
    });
    return names;
  }

  private forEachKey(
    { command, keys, request, store, database }: Lookup,
    visit: (partition: number, database: number, index: number) => void,
  ): void {
    const isAcross = command.crossesDatabases === true;
    const [first, end] = isAcross ? [0, DATABASE_COUNT] : [database, database + 1];
    for (const index of keys) {
      const partition = store.partitionOf(request.buffer, request.offsets[index], request.lengths[index]);
      for (let each = first; each < end; each++) visit(partition, each, index);
    }
  }

  private keyOnDisk(
    { request, store, tier, nowMs }: Lookup,
    partition: number,
    database: number,
    index: number,
  ): KeyOnDisk | undefined {
    const { entry } = this;
    const { buffer, offsets, lengths } = request;
    const [offset, length] = [offsets[index], lengths[index]];
    const ref = tier.find(partition, database, buffer, offset, length);
    if (ref === ABSENT) return undefined;
    tier.read(ref, entry);
    if (entry.expiresAtMs !== 0 && entry.expiresAtMs <= nowMs) {
      this.remover.removeFromDisk(store, tier, partition, ref, 'expired');
      return undefined;
    }
    const key = diskKey(store.definition.id, partition, database, buffer, offset, length);
    const { version, valueLength } = entry;
    const name = diskName(key);
    return { partition, database, index, diskKey: key, name, version, length: valueLength };
  }

  /**
   * Puts the values that are not there back into memory. Room is made for all of them first, by whatever the store's policy gives up, which may
   * be others of the operation's keys: those come back too. Once the first one is back, these stay: a policy that goes by expiry
   * alone would name the same ones again and again.
   */
  private bringBack(lookup: Lookup): 'done' | 'wait-disk' | ErrorCode {
    let wanted = this.keysOnDisk(lookup);
    // A single key makes its room as it comes.
    let continues = wanted.length > 0 && lookup.keys.length > 1;
    while (continues) {
      const before = wanted.length;
      const hasCapacity = this.freeMemory(lookup, wanted);
      // Also where there is too little room for all together, some may have made way.
      wanted = this.keysOnDisk(lookup);
      continues = hasCapacity && wanted.length > before;
    }
    return wanted.length === 0 ? 'done' : this.putAllBack(lookup, wanted);
  }

  private freeMemory({ store, nowMs }: Lookup, wanted: readonly KeyOnDisk[]): boolean {
    const bytes = wanted.reduce((sum, { length, diskKey: key }) => sum + length + key.length + ENTRY_BYTES, 0);
    return this.pressured.freeMemory(store, bytes, nowMs);
  }

  private putAllBack(lookup: Lookup, wanted: readonly KeyOnDisk[]): 'done' | 'wait-disk' | ErrorCode {
    const { tier } = lookup;
    // What went to disk while others were read is still in the disk's queue, as a rule.
    const values = wanted.map((key) => this.fetched?.take(key) ?? this.disk.peek(key.diskKey));
    if (values.some((value) => value === undefined)) return this.fetch(wanted, lookup);
    if (values.some((value) => !(value instanceof Uint8Array))) {
      tier.statistics.errors++;
      return 'VALUE_UNREADABLE';
    }
    tier.held = this.namesOnDisk(lookup);
    try {
      const isWhole = wanted.every((key, i) => this.putBack(lookup, key, values[i] as Uint8Array));
      if (!isWhole) return 'OUT_OF_MEMORY';
    } finally {
      tier.held = undefined;
    }
    tier.statistics.hits += wanted.length;
    return 'done';
  }

  /** Has the values read; the operation is executed again when all have come. */
  private fetch(wanted: readonly KeyOnDisk[], { request, store, database }: Lookup): 'wait-disk' | ErrorCode {
    const bytes = wanted.reduce((sum, { length }) => sum + length, 0);
    if (this.fetchingBytes > 0 && this.fetchingBytes + bytes > MAX_FETCHING_BYTES) return 'NODE_BUSY';
    const names = wanted.map(({ index }) => nameOf(store, request, database, index));
    const fetched = new FetchedValues(this.disk, wanted);
    this.fetchingBytes += bytes;
    fetched.begin(() => {
      this.fetchingBytes -= bytes;
      this.fetched = fetched;
      try {
        for (const name of names) this.wake(name);
      } finally {
        this.fetched = undefined;
      }
    });
    return 'wait-disk';
  }

  /** Puts an entry back into memory, which may move others to disk; the disk has it no more then. */
  private putBack(
    { request, store, tier, nowMs }: Lookup,
    { partition, database, index }: KeyOnDisk,
    value: Uint8Array,
  ): boolean {
    const { entry, writer } = this;
    const { buffer, offsets, lengths } = request;
    const [offset, length] = [offsets[index], lengths[index]];
    const ref = tier.find(partition, database, buffer, offset, length);
    if (ref === ABSENT) return true;
    tier.read(ref, entry);
    const { version, expiresAtMs } = entry;
    const type = entry.type as ValueType;
    writer.reset();
    encodeEntryBody(writer, database, type, expiresAtMs, buffer, offset, length, value, 0, value.length);
    // Where the disk is at its limit, what makes way there for others may be this very entry.
    const apply = (): boolean =>
      tier.find(partition, database, buffer, offset, length) === ABSENT ||
      store.entries.set(partition, version, writer.buffer, 0, writer.length, nowMs);
    const isUnderPressure = store.engine.usedBytes >= store.marks.backPressureBytes;
    return (
      (!isUnderPressure && apply()) || this.pressured.freeMemoryAndApply(store, writer.length, nowMs, apply) === 'made'
    );
  }

  private resume(): void {
    if (this.stalled.size === 0) return;
    const names = this.stalled;
    this.stalled = new Set();
    for (const name of names) this.wake(name);
  }
}

function nameOf(store: StoreShards, { buffer, offsets, lengths }: Request, database: number, index: number): string {
  return keyName(store.definition.id, database, buffer, offsets[index], lengths[index]);
}
