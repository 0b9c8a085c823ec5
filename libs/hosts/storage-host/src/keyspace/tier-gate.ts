/**
 * Ensures that the entries of an operation on a tiered store are in memory before it executes. An operation with values
 * on disk waits until they have been read. All operations whose values have arrived then run again in one turn.
 */
import { type Command, holdsFor, KeyIndexes, type Request } from '#libs/commands';
import { ABSENT, VALUE_TYPE } from '#libs/data/engine';
import type { ErrorCode } from '#libs/foundation/kernel';
import type { Timers } from '#libs/foundation/ports';
import type { EntryRemover } from '../stores/entry-remover.js';
import type { PressuredWrite } from '../memory/pressured-write.js';
import type { StoreShards } from '../stores/store-shards.js';
import { keyName } from '../stores/key-name.js';
import { RecentReads } from '../tier/recent-reads.js';
import type { WantedValue } from '../tier/tier-loader.js';
import type { ValueDisk } from '../tier/value-disk.js';

/** The most value bytes being read from disk at once. A single operation may exceed it. */
const MAX_FETCHING_BYTES = 64 * 1024 * 1024;
/** Upper bound of an entry's memory besides its key and value. Page overhead is counted per store. */
const ENTRY_BYTES = 64;

type Admission = 'done' | 'wait-disk' | ErrorCode;

/** Where and when an operation runs. Its store has a tier. */
interface Site {
  readonly kind: 'alone' | 'replica-read' | 'transaction';
  readonly store: StoreShards;
  readonly nowMs: number;
}

/** An operation whose entries are being looked up. */
interface Lookup {
  readonly site: Site;
  readonly command: Command;
  readonly request: Request;
  readonly database: number;
}

export interface TierGateParts {
  readonly disk: ValueDisk;
  readonly timers: Timers;
  readonly remover: EntryRemover;
  readonly pressured: PressuredWrite;
  /** Runs the operations that wait for these keys. */
  wake(names: readonly string[]): void;
}

export class TierGate {
  /** The keys of the current operation. */
  private readonly keys = new KeyIndexes();
  private keyCount = 0;
  /** The results of reads by id, and the names of the keys that wait for them. Both last until the end of the turn. */
  private arrived = new Map<number, Uint8Array | undefined>();
  private readonly ready: string[] = [];
  private readonly recent = new RecentReads();
  private fetchingBytes = 0;
  /** The names of keys whose operations wait for the disk's write queue to drain. */
  private readonly stalled = new Set<string>();

  constructor(private readonly parts: TierGateParts) {
    parts.disk.onCapacity = () => {
      for (const name of this.stalled) this.wakeSoon(name);
      this.stalled.clear();
    };
  }

  /** Returns `done` if the operation may execute. Otherwise it must wait or gets the returned error. */
  admit(site: Site, command: Command, request: Request, database: number): Admission {
    const { store } = site;
    const tier = store.tier!;
    tier.unpinAll();
    store.engine.ignoredTouches = 0;
    this.keyCount = this.keys.find(command, request);
    if (this.keyCount === 0) return 'done';
    if (this.parts.disk.isBusy && command.flags.includes('denyoom')) {
      this.stalled.add(this.firstName({ site, command, request, database }));
      return 'wait-disk';
    }
    // Merging a conflict needs the previous value of each write.
    if (holdsFor(command.overwritesValue, request) && !store.isMerged) return 'done';
    if (command.name === 'get' && site.kind === 'alone' && this.readUnpromoted(site, request, database)) return 'done';
    if (tier.count > 0 && this.isAnyOnDisk(command, request, store, database)) {
      // A replica leaves the read to the primary.
      if (site.kind === 'replica-read') return 'wait-disk';
      const lookup = { site, command, request, database };
      // An expiry in the past deletes the key, and some stores note the previous value.
      const needsOldValue =
        command.flags.includes('write') && (store.isMerged || store.definition.changes === 'values');
      return command.ignoresValue === true && !needsOldValue ? this.useStubs(lookup) : this.loadValues(lookup);
    }
    if (command.flags.includes('write')) this.pinKeys(store, request);
    return 'done';
  }

  /** Lets the operation use the entries where they are. It first removes the hashes whose fields have all expired. */
  private useStubs(lookup: Lookup): Admission {
    const { store, nowMs } = lookup.site;
    const tier = store.tier!;
    const hashes = this.valuesOnDisk(lookup).filter(
      ({ stub, partition }) => stub.type === VALUE_TYPE.HASH && store.decides(partition),
    );
    const unknown = hashes.filter(({ stub }) => tier.hidesFieldExpiries(stub));
    const values = this.readAll(lookup, unknown);
    if (typeof values === 'string') return values;
    const valueOf = new Map(unknown.map((hash, i) => [hash, values[i]]));
    for (const hash of hashes) {
      if (tier.isEmptyHash(hash, valueOf.get(hash), nowMs))
        this.parts.remover.removeFromDisk(store, tier, hash.partition, tier.loader.current(hash), 'expired');
    }
    tier.findsStubs = true;
    return 'done';
  }

  /** Lets a GET use a value from the disk's cache without displacing other entries. Returns false if it does not. */
  private readUnpromoted({ store, nowMs }: Site, { buffer, offsets, lengths }: Request, database: number): boolean {
    const tier = store.tier!;
    const partition = store.partitionOf(buffer, offsets[1], lengths[1]);
    const ref = tier.find(partition, database, buffer, offsets[1], lengths[1]);
    if (ref === ABSENT || store.isExpired(partition, -ref, nowMs)) return false;
    const stub = tier.stubOf(ref);
    if (stub.type !== VALUE_TYPE.STRING || this.arrived.has(stub.id) || this.recent.note(stub.id)) return false;
    const value = this.parts.disk.readCached(stub);
    if (value === undefined) return false;
    // A subclass of Uint8Array would slow down the code that reads entries.
    tier.unpromoted = new Uint8Array(value.buffer, value.byteOffset, value.length);
    tier.findsStubs = true;
    tier.statistics.hits++;
    return true;
  }

  /** Nearly all operations need only this check, so it does not allocate. */
  private isAnyOnDisk(command: Command, request: Request, store: StoreShards, database: number): boolean {
    const tier = store.tier!;
    const { buffer, offsets, lengths } = request;
    const across = command.crossesDatabases === true ? tier.keys.databases() : undefined;
    for (let i = 0; i < this.keyCount; i++) {
      const index = this.keys.at(i);
      const partition = store.partitionOf(buffer, offsets[index], lengths[index]);
      for (let nth = 0; nth < (across?.length ?? 1); nth++) {
        if (tier.find(partition, across?.[nth] ?? database, buffer, offsets[index], lengths[index]) !== ABSENT)
          return true;
      }
    }
    return false;
  }

  private pinKeys({ tier }: StoreShards, { buffer, offsets, lengths }: Request): void {
    for (let i = 0; i < this.keyCount; i++) tier!.pin(buffer, offsets[this.keys.at(i)], lengths[this.keys.at(i)]);
  }

  /** Returns the operation's values on disk, each once. Removes expired entries. */
  private valuesOnDisk({ site: { store, nowMs }, command, request, database }: Lookup): readonly WantedValue[] {
    const tier = store.tier!;
    const { buffer, offsets, lengths } = request;
    const databases = command.crossesDatabases === true ? tier.keys.databases() : [database];
    const wanted: WantedValue[] = [];
    for (let i = 0; i < this.keyCount; i++) {
      const index = this.keys.at(i);
      const partition = store.partitionOf(buffer, offsets[index], lengths[index]);
      for (const each of databases) {
        const ref = tier.find(partition, each, buffer, offsets[index], lengths[index]);
        if (ref === ABSENT) continue;
        if (!store.isExpired(partition, -ref, nowMs) || !store.decides(partition))
          wanted.push(tier.loader.wanted(partition, ref));
        else this.parts.remover.removeFromDisk(store, tier, partition, ref, 'expired');
      }
    }
    return wanted.length < 2 ? wanted : [...new Map(wanted.map((each) => [each.stub.id, each])).values()];
  }

  /**
   * Puts the operation's values back into memory. Memory for all of them is freed first, by the store's policy. That
   * may demote other keys of the operation, which are then loaded too. Once the first value is back, the operation's
   * keys are pinned, because a policy that only considers expiry would pick the same keys again and again.
   */
  private loadValues(lookup: Lookup): Admission {
    const { store, nowMs } = lookup.site;
    let wanted = this.valuesOnDisk(lookup);
    // A single key frees its memory when it is put back.
    let continues = wanted.length > 0 && this.keyCount > 1;
    while (continues) {
      const before = wanted.length;
      const hasCapacity = this.parts.pressured.freeMemory(store, totalBytes(wanted), nowMs);
      // Some keys may have been demoted even if not enough memory was freed for all.
      wanted = this.valuesOnDisk(lookup);
      continues = hasCapacity && wanted.length > before;
    }
    return this.putAllBack(lookup, wanted);
  }

  /** Returns the values, with undefined for unreadable ones, or the outcome of an operation that must fetch them first. */
  private readAll(lookup: Lookup, wanted: readonly WantedValue[]): (Uint8Array | undefined)[] | Admission {
    const { arrived } = this;
    const { disk } = this.parts;
    const isResumed = wanted.some(({ stub }) => arrived.has(stub.id));
    const cached = !isResumed && wanted.length === 1 ? disk.readCached(wanted[0].stub) : undefined;
    if (!isResumed && cached === undefined && wanted.some(({ stub }) => disk.peek(stub) === undefined))
      return this.fetch(lookup, wanted);
    // Waiting again for keys that were demoted during the wait might never end.
    const values = wanted.map(({ stub }) =>
      arrived.has(stub.id) ? arrived.get(stub.id) : (cached ?? disk.readNow(stub)),
    );
    const failed = values.indexOf(undefined);
    return failed < 0 || arrived.has(wanted[failed].stub.id) ? values : this.fetch(lookup, wanted);
  }

  private putAllBack(lookup: Lookup, wanted: readonly WantedValue[]): Admission {
    const { site, command, request } = lookup;
    const tier = site.store.tier!;
    const values = this.readAll(lookup, wanted);
    if (typeof values === 'string') return values;
    if (values.includes(undefined)) {
      tier.statistics.errors++;
      return 'VALUE_UNREADABLE';
    }
    if (this.keyCount > 1 || command.flags.includes('write')) this.pinKeys(site.store, request);
    tier.pinsAll = true;
    const isWhole = wanted.every((each, i) => this.putBack(site, each, values[i] as Uint8Array));
    tier.pinsAll = false;
    if (!isWhole) return 'OUT_OF_MEMORY';
    tier.statistics.hits += wanted.length;
    // Only a second use counts for the eviction policy, so that a scan does not displace entries in regular use.
    site.store.engine.ignoredTouches = wanted.length;
    return 'done';
  }

  /** Starts reading the values. The operation runs again when all have arrived. */
  private fetch(lookup: Lookup, wanted: readonly WantedValue[]): Admission {
    const bytes = totalBytes(wanted);
    if (this.fetchingBytes > 0 && this.fetchingBytes + bytes > MAX_FETCHING_BYTES) return 'NODE_BUSY';
    const name = this.firstName(lookup);
    this.fetchingBytes += bytes;
    lookup.site.store.tier!.loader.fetchAll(wanted, (values) => {
      this.fetchingBytes -= bytes;
      for (const [id, value] of values) this.arrived.set(id, value);
      this.wakeSoon(name);
    });
    return 'wait-disk';
  }

  /** Moves an entry from disk back into memory, which may demote other entries. */
  private putBack({ store, nowMs }: Site, wanted: WantedValue, value: Uint8Array): boolean {
    const { pressured } = this.parts;
    const tier = store.tier!;
    const apply = (): boolean => {
      // If the disk is at its limit, demoting other entries may evict this very entry from it.
      const ref = tier.loader.current(wanted);
      return ref === ABSENT || tier.promote(wanted.partition, ref, value, nowMs);
    };
    const bytes = bytesOf(wanted);
    // The size of a collection's trees is known only once they are built.
    if (wanted.stub.isLarge) return pressured.freeMemoryForDecided(store, bytes, nowMs) && tier.beyondLimit(apply);
    const isUnderPressure = store.engine.usedBytes >= store.marks.backPressureBytes;
    return (!isUnderPressure && apply()) || pressured.freeMemoryAndApply(store, bytes, nowMs, apply) === 'made';
  }

  private wakeSoon(name: string): void {
    if (this.ready.push(name) > 1) return;
    this.parts.timers.endOfTurn(() => {
      try {
        this.parts.wake(this.ready.splice(0));
      } finally {
        // A cleared map's old table would keep the values until a full garbage collection.
        this.arrived = new Map();
      }
    });
  }

  private firstName({ site, request, database }: Lookup): string {
    const index = this.keys.at(0);
    return keyName(site.store.definition.id, database, request.buffer, request.offsets[index], request.lengths[index]);
  }
}

function bytesOf({ stub, key }: WantedValue): number {
  return stub.length + key.length + ENTRY_BYTES;
}

function totalBytes(wanted: readonly WantedValue[]): number {
  return wanted.reduce((sum, each) => sum + bytesOf(each), 0);
}
