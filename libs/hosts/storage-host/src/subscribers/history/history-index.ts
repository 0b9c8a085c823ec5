/** What a node knows of its histories without reading them: since when each is whole, what it takes, what was cleared. */
import {
  type Cleared,
  clearedKey,
  isAfter,
  type Moment,
  orderKey,
  rangeOf,
  readCleared,
  readShard,
  shardKey,
  storeKey,
} from '#libs/data/history';
import { ByteReader, ByteWriter } from '#libs/foundation/kernel';
import type { OrderedEntry, OrderedWrite } from '#libs/foundation/ports';
import type { HistoryDisk } from './history-disk.js';

/** One store's history in one partition. */
export class ShardHistory {
  /** From then on it can tell what was; 0 until all that it began with has been noted. */
  sinceMs = 0;
  bytes = 0;
  /** In their order. */
  clears: Cleared[] = [];
  /** How often what it had was void. */
  endings = 0;
  /** Other owners may have what was before: it does not begin with what is in memory until they have been asked. */
  awaitsHistory = true;
  /** While another owner's history arrives: the last record that it tells of, and this node's log need not. */
  inheritedUpTo = 0;
}

export class StoreHistory {
  /** What was only needed for earlier times is gone. */
  floorMs = 0;
  bytes = 0;
  readonly shards: readonly ShardHistory[];

  constructor(
    readonly storeId: number,
    partitionCount: number,
  ) {
    this.shards = Array.from({ length: partitionCount }, () => new ShardHistory());
  }

  /** The earliest time that may be asked for; undefined where the history is only beginning. */
  reachMs(partition: number): number | undefined {
    const { sinceMs } = this.shards[partition];
    return sinceMs === 0 ? undefined : Math.max(sinceMs, this.floorMs);
  }
}

export class HistoryIndex {
  readonly stores = new Map<number, StoreHistory>();
  /** Stores of which there is something on disk, and that keep no history any more. */
  readonly orphans = new Set<number>();

  constructor(private readonly disk: HistoryDisk) {}

  /** Begins to keep a store's history, as other owners do now: what an earlier process may have left of another one goes. */
  begin(storeId: number, partitionCount: number, isOwner: (partition: number) => boolean): void {
    this.drop(storeId);
    this.add(storeId, partitionCount).shards.forEach((shard, partition) => {
      shard.awaitsHistory = !isOwner(partition);
    });
  }

  /** Goes on with a store's history: what there is of it counts. */
  add(storeId: number, partitionCount: number): StoreHistory {
    const store = new StoreHistory(storeId, partitionCount);
    this.stores.set(storeId, store);
    return store;
  }

  drop(storeId: number): void {
    this.stores.delete(storeId);
    for (const kind of ['store', 'shard', 'cleared', 'version', 'order'] as const) {
      this.disk.dropRange(rangeOf(kind, storeId));
    }
  }

  /** What the shard has is void: its history begins anew. */
  endShard(store: StoreHistory, partition: number): void {
    const shard = store.shards[partition];
    store.bytes -= shard.bytes;
    end(shard);
    for (const kind of SHARD_KINDS) this.disk.dropRange(rangeOf(kind, store.storeId, partition));
  }

  /** Shards whose histories an earlier process had not begun yet: what there is of them may have gaps. */
  endUnfinished(): void {
    for (const store of this.stores.values()) {
      store.shards.forEach(({ sinceMs, bytes }, partition) => {
        if (sinceMs === 0 && bytes > 0) this.endShard(store, partition);
      });
    }
  }

  /** The same for all of the store's. */
  endStore(store: StoreHistory): void {
    store.bytes = 0;
    store.shards.forEach(end);
    for (const kind of [...SHARD_KINDS, 'order'] as const) this.disk.dropRange(rangeOf(kind, store.storeId));
  }

  /** One entry of the kinds `store`, `shard` and `cleared`, as an earlier process wrote it. */
  restore({ key, value }: OrderedEntry): void {
    const { storeId, partition } = key.length > 3 ? readShard(key) : { storeId: key[1] * 256 + key[2], partition: -1 };
    const store = this.stores.get(storeId);
    if (store === undefined) this.orphans.add(storeId);
    if (store === undefined || partition >= store.shards.length) return;
    const reader = new ByteReader(value);
    if (partition < 0) {
      store.floorMs = reader.u53();
      return;
    }
    const shard = store.shards[partition];
    if (key.length > 5) {
      shard.clears.push({ ...readCleared(key), database: value[0] });
      return;
    }
    shard.sinceMs = reader.u53();
    shard.bytes = reader.u53();
    store.bytes += shard.bytes;
  }
}

const SHARD_KINDS = ['shard', 'cleared', 'version'] as const;

function end(shard: ShardHistory): void {
  const { endings } = shard;
  Object.assign(shard, {
    sinceMs: 0,
    bytes: 0,
    clears: [],
    endings: endings + 1,
    awaitsHistory: true,
    inheritedUpTo: 0,
  });
}

/** Changes of histories that are written together, with what the book then says of their shards. */
export class HistoryWrites {
  /** About, so that those who add can stop. */
  bytes = 0;
  private entries: { readonly shard: ShardHistory | undefined; readonly write: OrderedWrite }[] = [];
  private readonly touched = new Map<ShardHistory, Uint8Array>();

  /** A version, and the way to it by its time; what a history began with has none. */
  putVersion(store: StoreHistory, partition: number, moment: Moment, version: OrderedEntry): void {
    this.count(store, partition, sizeOfVersion(version), version);
    if (moment.ms === 0) return;
    const write = { key: orderKey(store.storeId, partition, moment), value: version.key };
    this.entries.push({ shard: store.shards[partition], write });
  }

  removeVersion(store: StoreHistory, partition: number, version: OrderedEntry): void {
    this.count(store, partition, -sizeOfVersion(version), { key: version.key, value: undefined });
  }

  putCleared(store: StoreHistory, partition: number, cleared: Cleared): void {
    const { clears } = store.shards[partition];
    // Earlier ones come later where a history moves.
    const later = clears.findIndex((each) => !isAfter(cleared, each));
    if (later >= 0 && !isAfter(clears[later], cleared)) return;
    clears.splice(later < 0 ? clears.length : later, 0, cleared);
    const key = clearedKey(store.storeId, partition, cleared);
    this.count(store, partition, key.length + 1, { key, value: Uint8Array.of(cleared.database) });
  }

  /** The first of them is of no more use. */
  removeCleared(store: StoreHistory, partition: number): void {
    const cleared = store.shards[partition].clears.shift();
    if (cleared === undefined) return;
    const key = clearedKey(store.storeId, partition, cleared);
    this.count(store, partition, -key.length - 1, { key, value: undefined });
  }

  /** What was to be written of a shard is void. */
  forget(shard: ShardHistory): void {
    this.entries = this.entries.filter((entry) => entry.shard !== shard);
    this.touched.delete(shard);
  }

  /** The book's lines of the shard are to be written. */
  touch(store: StoreHistory, partition: number): void {
    this.touched.set(store.shards[partition], shardKey(store.storeId, partition));
  }

  /** Of no shard, and not counted. */
  putOther(write: OrderedWrite): void {
    this.entries.push({ shard: undefined, write });
  }

  putFloor({ storeId, floorMs }: StoreHistory): void {
    this.putOther({ key: storeKey(storeId), value: numbers(floorMs) });
  }

  finish(): readonly OrderedWrite[] {
    const lines = Array.from(this.touched, ([{ sinceMs, bytes }, key]) => ({ key, value: numbers(sinceMs, bytes) }));
    return [...this.entries.map(({ write }) => write), ...lines];
  }

  private count(store: StoreHistory, partition: number, bytes: number, write: OrderedWrite): void {
    const shard = store.shards[partition];
    shard.bytes += bytes;
    store.bytes += bytes;
    this.bytes += Math.abs(bytes);
    this.entries.push({ shard, write });
    this.touch(store, partition);
  }
}

/** What a version takes, with the way to it. */
function sizeOfVersion({ key, value }: OrderedEntry): number {
  return 2 * key.length + value.length + ORDER_BYTES;
}

const ORDER_BYTES = orderKey(0, 0, { ms: 0, sequence: 0 }).length;

export function numbers(...values: readonly number[]): Uint8Array {
  const writer = new ByteWriter();
  for (const value of values) writer.u53(value);
  return writer.toBytes();
}
