import { type StoreEngine } from '#libs/data/engine';
import { ALL_DATABASES } from '#libs/foundation/kernel';
import type { StoreShards } from './store-shards.js';

/** Log pages that one step cleans at most, or as much of the collections that are gone. */
const STEP_PAGES = 4;

interface DroppedStore {
  readonly engine: StoreEngine;
  /** Partitions that are empty already. */
  emptied: number;
}

/**
 * Gives the memory of stores that are no more back to the process. They are emptied partition by partition as by a FLUSHALL: a
 * checkpoint or a move that is still walking over one finds fewer entries, and never memory that is gone.
 */
export class DroppedStores {
  private readonly stores: DroppedStore[] = [];

  add({ engine }: StoreShards): void {
    this.stores.push({ engine, emptied: 0 });
  }

  /** Empties one partition, or gives back some of what is free; whether there is more to do. Only between operations. */
  step(): boolean {
    const store = this.stores.at(-1);
    if (store === undefined) return false;
    const { engine } = store;
    if (store.emptied < engine.partitionCount) engine.applyClear(store.emptied++, ALL_DATABASES);
    else if (engine.reclaim(STEP_PAGES) === 0 && !engine.compact()) this.stores.pop();
    return this.stores.length > 0;
  }
}
