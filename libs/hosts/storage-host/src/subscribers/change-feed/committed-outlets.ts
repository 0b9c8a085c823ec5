/** Publishes the committed changes of replicated stores to the bus, for each partition that this node leads. */
import { ChangeExtractor, FEED_LEVELS, feedStartOf, FIRST_ID, lastIdIn, laterId } from '#libs/data/change-feed';
import type { TableStore } from '#libs/control/cluster';
import type { Timers } from '#libs/foundation/ports';
import { partitionOf } from '#libs/durability/replication';
import { type ChangeSink, GroupOutlet } from './group-outlet.js';
import type { LedGroups } from './led-groups.js';

const FEED_FIELDS = ['changes', 'changesAfterMs', 'valuesAfterMs', 'replicas'] as const;

export interface CommittedOutletsParts {
  readonly groups: LedGroups;
  readonly partitionCount: number;
  readonly timers: Timers;
  /** Returns the sink for a store's changes in a partition. */
  sinkOf(store: TableStore, partition: number): ChangeSink;
  /** Returns a store's changes without its erased values. */
  shown(storeId: number, changes: Uint8Array): Uint8Array;
}

interface StoreOutlets {
  readonly store: TableStore;
  readonly extractor: ChangeExtractor;
  /** By group. */
  readonly open: Map<number, { readonly outlet: GroupOutlet; readonly generation: number }>;
}

export class CommittedOutlets {
  /** By store id. */
  private readonly stores = new Map<number, StoreOutlets>();
  private generation = -1;

  constructor(private readonly parts: CommittedOutletsParts) {}

  /** Call this for each table, with its replicated stores that have a feed. */
  follow(stores: readonly TableStore[]): void {
    const wanted = new Map(stores.map((store) => [store.id, store]));
    for (const [id, { store, open }] of this.stores) {
      const next = wanted.get(id);
      if (next !== undefined && FEED_FIELDS.every((field) => next[field] === store[field])) continue;
      for (const { outlet } of open.values()) outlet.stop();
      this.stores.delete(id);
    }
    for (const store of stores) if (!this.stores.has(store.id)) this.add(store);
    this.generation = -1;
    this.wake();
  }

  /** Call this whenever a group's commit position may have advanced. Without `group`, all groups are checked. */
  wake(group?: number): void {
    const { generation } = this.parts.groups;
    if (generation !== this.generation) {
      this.generation = generation;
      for (const outlets of this.stores.values()) this.adjust(outlets);
    }
    for (const { open } of this.stores.values()) {
      if (group !== undefined) open.get(group)?.outlet.wake();
      else for (const { outlet } of open.values()) outlet.wake();
    }
  }

  /** Whether the store's outlets have passed on every change. */
  isIdle(storeId: number): boolean {
    return [...(this.stores.get(storeId)?.open.values() ?? [])].every(({ outlet }) => outlet.isIdle);
  }

  stop(): void {
    this.follow([]);
  }

  private add(store: TableStore): void {
    const extractor = ChangeExtractor.ofStore(store.id, FEED_LEVELS[store.changes], this.parts.partitionCount);
    this.stores.set(store.id, { store, extractor, open: new Map() });
  }

  private adjust({ store, extractor, open }: StoreOutlets): void {
    const { groups, timers, sinkOf, shown } = this.parts;
    const raised = store.raises === undefined ? FIRST_ID : lastIdIn(store.raises[store.raises.length - 1].atMs);
    const from = laterId(raised, feedStartOf(store));
    const led = new Set(groups.of(store.replicas));
    for (const [group, { outlet, generation }] of open) {
      if (led.has(group) && groups.generationOf(group) === generation) continue;
      outlet.stop();
      open.delete(group);
    }
    for (const group of led) {
      if (open.has(group)) continue;
      const sink = sinkOf(store, partitionOf(group));
      const outlet = new GroupOutlet({
        group,
        groups,
        extractor,
        sink,
        timers,
        from,
        valuesAfterMs: store.valuesAfterMs ?? 0,
        shown: (changes) => shown(store.id, changes),
      });
      open.set(group, { outlet, generation: groups.generationOf(group) });
    }
  }
}
