/** The second pass over a node's log. It replays the partitions that the plan takes from this node, and reads their entries. */
import { type CutKey, CutReader } from '#libs/commands';
import type { TableStore } from '#libs/control/cluster';
import { DICTIONARY_RECORD_KIND, EventReader } from '#libs/data/events';
import type { PastVisitor, ShardStart } from '#libs/durability/event-log';
import { groupOf, partitionOf } from '#libs/durability/replication';
import { assert } from '#libs/foundation/kernel';
import type { Codec } from '#libs/foundation/ports';
import { EntryEncoder } from '../backup/entry-encoder.js';
import { SettledKeys } from '../backup/settled-keys.js';
import { ShardCut } from '../backup/shard-cut.js';
import type { StoreShards } from '../stores/store-shards.js';
import { DraftApplier } from '../transactions/draft-applier.js';
import { type DetachedNode, detachedNode } from './detached-node.js';
import { ErasedValues } from './erased-values.js';
import { factorAt, MomentFilter } from './moment-filter.js';
import type { MomentPlan } from './moment-plan.js';
import type { MomentScan } from './moment-scan.js';

export interface ShardKeys {
  readonly store: TableStore;
  readonly partition: number;
  readonly keys: readonly CutKey[];
  /** The keys whose values must not be shown. */
  readonly erased: readonly CutKey[];
}

export class MomentStores implements PastVisitor {
  /** The last sequence of each group that is taken from this node. */
  private readonly ends = new Map<number, number>();
  private readonly partitions: ReadonlySet<number>;
  private readonly node: DetachedNode;
  private readonly erased: ReadonlyMap<number, ErasedValues>;
  private filter!: MomentFilter;
  private readonly reader = new EventReader();

  constructor(
    private readonly plan: MomentPlan,
    scan: MomentScan,
    codec: Codec | undefined,
  ) {
    for (const [group, cut] of plan.cuts) if (cut.scan === scan) this.ends.set(group, cut.sequence);
    this.partitions = new Set([...this.ends.keys()].map(partitionOf));
    this.node = detachedNode(plan.table, plan.stores, codec);
    this.erased = new Map(plan.stores.map((store) => [store.id, new ErasedValues(store, plan.atMs)]));
  }

  get isNeeded(): boolean {
    return this.ends.size > 0;
  }

  onStart(): void {
    this.node.restorer.onStart();
    this.filter = new MomentFilter(this.plan.table, this.plan.atMs);
  }

  onShard(shard: ShardStart): void {
    this.node.restorer.onShard(shard);
  }

  onCheckpointRecords(buffer: Uint8Array, offset: number, length: number): void {
    const { reader } = this;
    for (reader.open(buffer, offset, length); reader.advance();) {
      // A dictionary also serves the later partitions.
      if (this.partitions.has(reader.partition) || reader.kind === DICTIONARY_RECORD_KIND)
        this.node.restorer.onCheckpointRecords(buffer, reader.recordOffset, reader.recordLength);
    }
  }

  onLogRecords(buffer: Uint8Array, offset: number, length: number, wallMs: number, logical: number): void {
    const { reader } = this;
    for (reader.open(buffer, offset, length); reader.advance();) {
      const { partition, group, sequence } = reader;
      if (!this.partitions.has(partition)) continue;
      const end = group > 0 ? this.ends.get(groupOf(partition, group)) : undefined;
      if (this.filter.admits(reader, wallMs) && sequence <= (end ?? Infinity))
        this.node.restorer.onLogRecords(buffer, reader.recordOffset, reader.recordLength, wallMs, logical);
      else this.erased.get(reader.storeId)?.noteLater(reader, wallMs);
    }
  }

  onProgress(): void {
    this.node.stores.plainValues?.endTurn();
  }

  /** Call this after the replay. Applies the committed transactions that were only prepared. Returns false if any change did not fit. */
  complete(): boolean {
    const { stores, restorer } = this.node;
    const drafts = new DraftApplier(stores.events, stores.pressured);
    let isWhole = restorer.short.size === 0;
    for (const store of stores.byId.values()) {
      for (const each of store.transactions.all()) {
        if (
          each.stage !== 'prepared' ||
          !this.has(store.definition, each.partition) ||
          !this.plan.committed.has(each.id)
        )
          continue;
        isWhole &&= drafts.apply(store, each.records, this.plan.atMs);
        stores.events.reset();
      }
    }
    return isWhole;
  }

  /** Yields the keys that had not expired at the moment, including strays. */
  *keys(): Generator<ShardKeys> {
    const { stores, cuts, atMs } = this.plan;
    for (const store of stores) {
      const values = this.erased.get(store.id)!;
      for (const partition of this.partitions) {
        if (!this.has(store, partition)) continue;
        const { knownUntilMs } = cuts.get(groupOf(partition, factorAt(store, atMs)))!;
        for (const found of this.read(this.node.stores.byId.get(store.id)!, partition)) {
          const erased = new Set(found.filter((key) => values.has(partition, key, knownUntilMs)));
          yield { store, partition, keys: found.filter((key) => !erased.has(key)), erased: [...erased] };
        }
      }
    }
  }

  private *read(store: StoreShards, partition: number): Generator<CutKey[]> {
    const { table, atMs } = this.plan;
    const encoder = new EntryEncoder(store, { nowMs: atMs, aheadMs: 0 });
    const settled = new SettledKeys(table.partitions.length, table.hashSeed);
    const shard = new ShardCut({ store, encoder, settled, charge: () => undefined, guard: (act) => act() }, partition);
    const reader = new CutReader('', 1);
    for (let requests = reader.requests(); requests.length > 0; requests = reader.requests()) {
      const chunk = shard.read(Number(requests[0].at(-1)));
      assert(typeof chunk !== 'string', 'chunks are read in order');
      this.node.stores.plainValues?.endTurn();
      yield reader.accept([chunk])[0];
    }
  }

  private has(store: TableStore, partition: number): boolean {
    return this.ends.has(groupOf(partition, factorAt(store, this.plan.atMs)));
  }
}
