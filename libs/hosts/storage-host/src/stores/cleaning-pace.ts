import type { StoreEngine } from '#libs/data/engine';

/** A store counts as idle after this many sweeps without a change of its memory or a page to clean. */
const SWEEPS_UNTIL_IDLE = 16;
/** An idle store is searched in one of this many sweeps, because a search samples only some of its pages. */
const SWEEPS_PER_IDLE_SEARCH = 64;

/** Cleans a store's pages in the background, and seldom searches those of an idle store. */
export class CleaningPace {
  private usedBytes = 0;
  private reclaimableBytes = 0;
  private fruitlessSweeps = 0;

  constructor(private readonly engine: Pick<StoreEngine, 'usedBytes' | 'reclaimableBytes' | 'hasUpkeep' | 'reclaim'>) {}

  /** Returns the work done, in pages. */
  sweep(maxPages: number): number {
    const { engine } = this;
    const { usedBytes, reclaimableBytes } = engine;
    const hasChanged = usedBytes !== this.usedBytes || reclaimableBytes !== this.reclaimableBytes;
    this.usedBytes = usedBytes;
    this.reclaimableBytes = reclaimableBytes;
    this.fruitlessSweeps = hasChanged || engine.hasUpkeep ? 0 : this.fruitlessSweeps + 1;
    if (this.fruitlessSweeps > SWEEPS_UNTIL_IDLE && this.fruitlessSweeps % SWEEPS_PER_IDLE_SEARCH !== 0) return 0;
    return engine.reclaim(maxPages);
  }
}
