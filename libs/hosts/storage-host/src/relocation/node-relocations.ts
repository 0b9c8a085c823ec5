/** A primary's steps in a change of prefixes. See docs/internals/relocation.md. */
import type { PartitionRelocation, RelocationReply } from '#libs/commands';
import { CLUSTER_LIMITS, isTogetherPrefix } from '#libs/control/cluster';
import { ABSENT, EntryHeader, EntryView, parseEntryBody } from '#libs/data/engine';
import { type DatabaseKey, EVENT_KINDS, EventBatch, EventReader, FIRST_UNIT, keyOfRecord } from '#libs/data/events';
import {
  ALL_DATABASES,
  concatBytes,
  CURSOR_PREFIX_SPAN,
  DecodeError,
  errorText,
  latin1Bytes,
  latin1Text,
} from '#libs/foundation/kernel';
import type { Clock } from '#libs/foundation/ports';
import type { OperationScope } from '../keyspace/operation-scope.js';
import type { NodeStores } from '../node/node-stores.js';
import type { Freeze, KeyHomes } from '../stores/key-homes.js';
import type { StoreShards } from '../stores/store-shards.js';
import { DraftApplier } from '../transactions/draft-applier.js';
import { watchedKey, type WatchedKeys } from '../transactions/watched-keys.js';
import { versionText } from '../transactions/watched-version.js';
import type { Workspace } from '../transactions/workspace.js';
import { MovingKeys } from './moving-keys.js';
import { PartitionExport, SCANNED_ENTRIES } from './partition-export.js';

const ENDED = 'ERR a partition has changed its primary, or the change was aborted';
/** The list of moving keys is kept for this long after its last use. */
const LIST_LIFETIME_MS = 30_000;
/** The size of a collection with more elements is estimated. */
const MEASURED_ELEMENTS = 1_024;
const COPIED_KINDS: readonly number[] = [
  EVENT_KINDS.entrySet,
  EVENT_KINDS.collectionUnit,
  EVENT_KINDS.entryCreated,
  EVENT_KINDS.entryModified,
];

export interface NodeRelocationsParts {
  readonly stores: NodeStores;
  readonly workspace: Workspace;
  readonly watches: WatchedKeys;
  readonly clock: Clock;
  /** No change on this node is later than this time. */
  latestMs(): number;
}

type Site = Pick<OperationScope, 'store' | 'partition' | 'nowMs' | 'ownership'>;

interface Copy {
  readonly homes: KeyHomes;
  readonly freeze: Freeze;
  readonly batch: EventBatch;
  readonly exports: Map<number, PartitionExport>;
  /** By database and key, the stamps of the large collections that have arrived. */
  readonly stamps: Map<string, number>;
}

export class NodeRelocations {
  private readonly copies = new WeakMap<Freeze, Copy>();
  private readonly lists = new Map<StoreShards, MovingKeys>();

  constructor(private readonly parts: NodeRelocationsParts) {}

  /** Returns the view for the current operation. */
  of(site: Site): PartitionRelocation {
    return {
      survey: (together, cursor) => this.survey(site, together, cursor),
      export: (id, piece) => this.export(site, id, piece),
      import: (id, records) => this.import(site, id, records),
    };
  }

  /** Call this periodically. */
  tick(wallMs: number): void {
    for (const [store, list] of this.lists) {
      if (Math.abs(wallMs - list.usedAtMs) < LIST_LIFETIME_MS) continue;
      list.end();
      this.lists.delete(store);
    }
  }

  private listFor(store: StoreShards, together: readonly string[]): MovingKeys {
    const known = this.lists.get(store);
    if (known?.isFor(together) === true) return known;
    known?.end();
    const list = new MovingKeys(store, together);
    this.lists.set(store, list);
    return list;
  }

  private survey({ store, partition, nowMs }: Site, together: readonly string[], cursor: number): RelocationReply {
    if (
      cursor >= CURSOR_PREFIX_SPAN ||
      together.length > CLUSTER_LIMITS.maxTogetherPrefixes ||
      !together.every(isTogetherPrefix)
    )
      return errorText('SYNTAX');
    if (store.homes?.mayHaveStrays(partition) === true)
      return 'TRYAGAIN the copies of an earlier change of prefixes are still being removed';
    const list = this.listFor(store, together);
    list.usedAtMs = nowMs;
    if (cursor === 0) list.begin(partition);
    const [entry, sizes] = [new EntryView(), new Map<number, number>()];
    let [scannedKeys, keys] = [0, 0];
    const next = store.scan(partition, ALL_DATABASES, cursor, SCANNED_ENTRIES, (ref) => {
      store.readHead(ref, entry);
      scannedKeys++;
      const { database, buffer, keyOffset, keyLength } = entry;
      const home = list.homeOf(buffer, keyOffset, keyLength);
      if (home === partition) return;
      list.beforeChange(partition, database, buffer.subarray(keyOffset, keyOffset + keyLength));
      const budget = { elements: MEASURED_ELEMENTS, exactBelowBytes: 0, estimatedTrees: 0 };
      const bytes = ref < 0 ? entry.keyLength + entry.valueLength : Math.ceil(store.engine.bytesOf(ref, budget));
      sizes.set(home, (sizes.get(home) ?? 0) + bytes);
      keys++;
    });
    const isListed = list.noteScanned(partition, cursor, next);
    return [next, this.roomBytes(store), isListed ? 0 : scannedKeys, keys, ...[...sizes].flat()];
  }

  /** Copies evict nothing, and count only against the node's limit. A disk tier has its own limits, which only the copy can find. */
  private roomBytes({ tier }: StoreShards): number {
    const { limitBytes, usedBytes } = this.parts.stores.memory;
    return tier === undefined ? Math.max(0, Math.floor(limitBytes - usedBytes)) : Number.MAX_SAFE_INTEGER;
  }

  private export(site: Site, id: number, index: number): RelocationReply {
    const { store, partition } = site;
    const copy = this.freeze(site, id);
    if (copy === undefined) return ENDED;
    if (hasMovingLock(site, copy.homes)) return 'TRYAGAIN the outcome of a transaction is not known yet';
    const serialOf = (database: number, key: Uint8Array): number =>
      this.parts.watches.serialOf(watchedKey(store, site.ownership, database, key));
    const reader =
      copy.exports.get(partition) ?? new PartitionExport(store, partition, copy.batch, this.listed(site), serialOf);
    copy.exports.set(partition, reader);
    copy.freeze.begun.add(partition);
    if (index !== reader.pieces) return 'ERR a piece of the copy was lost';
    const piece = reader.next(copy.homes, copy.freeze);
    if (piece === undefined) return errorText('VALUE_UNREADABLE');
    const records = [...piece.records].flatMap(([home, parts]) => [home, concatBytes(parts)]);
    return [Number(reader.isDone), this.parts.latestMs(), piece.keys, ...records];
  }

  private listed({ store, partition }: Site): DatabaseKey[] | undefined {
    const [list, pending] = [this.lists.get(store), store.homes?.placement.pending];
    return pending !== undefined && list?.isFor(pending.together) === true ? list.of(partition) : undefined;
  }

  /** Throws DecodeError. */
  private import(site: Site, id: number, records: Uint8Array): RelocationReply {
    const { store, nowMs } = site;
    const { stores, workspace } = this.parts;
    const copy = this.freeze(site, id);
    if (copy === undefined) return ENDED;
    // A tiered store makes room by moving values to its disk.
    const fits =
      store.tier === undefined
        ? records.length <= this.roomBytes(store)
        : store.hasCapacityFor(2 * records.length) ||
          stores.pressured.freeMemoryForAll(store, 2 * records.length, 0, nowMs, false) === 'made';
    if (!fits || store.tier?.refusesGrowth === true) return errorText('OUT_OF_MEMORY');
    const keys = adopt(site, copy, records);
    workspace.begin(store, nowMs, false);
    try {
      const apply = (): boolean => new DraftApplier(stores.events, stores.pressured).apply(store, records, nowMs);
      if (!stores.events.signer.asServer('relocation', store.definition, apply)) return errorText('PARTITION_FULL');
    } finally {
      workspace.keep();
    }
    this.noteWatched(site, records);
    return [keys, this.parts.latestMs()];
  }

  /** A copy has a new version, with which EXEC must compare the key after the switch. */
  private noteWatched({ store, partition, ownership }: Site, records: Uint8Array): void {
    const { watches, clock } = this.parts;
    const reader = new EventReader();
    for (reader.open(records); reader.advance();) {
      const named = reader.sequence === 0 ? undefined : keyOfRecord(reader);
      if (named === undefined) continue;
      const { database, keyOffset, keyLength } = named;
      const old = watchedKey(store, ownership, database, records.subarray(keyOffset, keyOffset + keyLength));
      const moved = { ...old, partition, epoch: ownership.epochs[partition], switches: old.switches + 1 };
      const ref = store.find(partition, database, old.key);
      if (ref === ABSENT) continue;
      watches.addArrival(old, reader.sequence, {
        partition,
        version: versionText(store, moved, ref),
        watchedAtMs: clock.monotonicMs(),
      });
    }
  }

  /** Freezes the store's moving keys in all partitions. Returns undefined if the relocation cannot succeed. */
  private freeze({ store, partition }: Site, id: number): Copy | undefined {
    const { homes, transactions } = store;
    if (homes?.placement.pending?.id !== id || homes.unswept.has(partition) || !store.decides(partition))
      return undefined;
    if (homes.freeze !== undefined) return homes.freeze.isSpoiled ? undefined : this.copies.get(homes.freeze);
    // No transaction may have steps on both sides of the switch. Its gateway starts it again.
    for (const holder of transactions.all()) if (holder.stage === 'draft') transactions.release(holder);
    const copy: Copy = {
      homes,
      freeze: homes.beginFreeze(),
      batch: new EventBatch(),
      exports: new Map(),
      stamps: new Map(),
    };
    this.copies.set(copy.freeze, copy);
    return copy;
  }
}

function hasMovingLock({ store, partition }: Site, homes: KeyHomes): boolean {
  for (const [key, holder] of store.transactions.locks)
    if (holder.partition === partition && homes.moves(latin1Bytes(key), 0, key.length)) return true;
  return false;
}

/** Checks and counts arriving records, and returns the keys that they begin. Stamps become sequences of the new home, which no later change has. */
function adopt({ store, partition }: Site, { homes, stamps }: Copy, records: Uint8Array): number {
  const [reader, header] = [new EventReader(), new EntryHeader()];
  let [keys, sequence] = [0, store.sequenceIn(partition)];
  for (reader.open(records); reader.advance();) {
    const key = COPIED_KINDS.includes(reader.kind) && reader.partition === partition ? keyOfRecord(reader) : undefined;
    if (
      key === undefined ||
      homes.nextHomeOf(records, key.keyOffset, key.keyLength) !== partition ||
      !homes.moves(records, key.keyOffset, key.keyLength)
    )
      throw new DecodeError('a record is no copy for this partition');
    const isUnit = reader.kind === EVENT_KINDS.collectionUnit;
    const isFirst = isUnit ? reader.detail === FIRST_UNIT : reader.kind === EVENT_KINDS.entrySet;
    homes.strays.add(partition, key.database, Number(isFirst));
    keys += Number(isFirst);
    sequence++;
    if (!isUnit) continue;
    const name = `${key.database}:${latin1Text(records, key.keyOffset, key.keyLength)}`;
    if (isFirst) stamps.set(name, sequence);
    parseEntryBody(records, reader.bodyOffset, reader.bodyLength, header);
    reader.view.setBigUint64(header.valueOffset, BigInt(stamps.get(name) ?? 0), true);
  }
  return keys;
}
