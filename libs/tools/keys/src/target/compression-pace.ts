/**
 * Slows a copy down to the rate at which a cache compresses. A cache spends only a share of its time on that, and would evict
 * what arrives faster, although all of it fits.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { RespValue } from '#libs/protocol/resp';
import type { Connection, Place, Unit } from '#libs/tools/client';
import { readStatistics, type StoreFields } from '../job/store-definitions.js';
import { countWithin, type UnitSender } from './unit-sender.js';

/** Beyond the first share of its limit, a store gets the second at a time. That is less than lies between its pressure levels. */
const UNPACED_SHARE = 0.8;
const STEP_SHARE = 1 / 32;
/** A node compresses at least once in this time. */
const PAUSE_MS = 60;
const MAX_PAUSES = 100;

export class CompressionPace implements UnitSender {
  constructor(
    private readonly target: Connection,
    private readonly stores: readonly StoreFields[],
    private readonly next: UnitSender,
    private readonly signal: AbortSignal,
  ) {}

  async run(units: readonly Unit[], place: Place): Promise<RespValue[][]> {
    const store = this.stores.find(({ name }) => name === place.store);
    if (store === undefined || store['policy'] === 'noeviction' || store.engine === 'tiered')
      return this.next.run(units, place);
    const results: RespValue[][] = [];
    while (results.length < units.length) {
      const open = units.slice(results.length);
      const count = Math.max(1, countWithin(open, (await this.awaitRoom(store.name)) / store.replicas));
      results.push(...(await this.next.run(open.slice(0, count), place)));
    }
    return results;
  }

  /** Waits until the store has stopped compressing, but not for long, because other writers may keep it busy. Returns how many bytes its nodes may get together. */
  private async awaitRoom(name: string): Promise<number> {
    for (let savedBytes = -1, pauses = 0; ; pauses++) {
      const statistic = await readStatistics(this.target, name);
      const freeBytes = statistic('limit_bytes') * UNPACED_SHARE - statistic('used_bytes');
      if (freeBytes >= 0 || statistic('compression_saved_bytes') <= savedBytes || pauses === MAX_PAUSES)
        return Math.max(freeBytes, statistic('limit_bytes') * STEP_SHARE);
      savedBytes = statistic('compression_saved_bytes');
      await sleep(PAUSE_MS);
      this.signal.throwIfAborted();
    }
  }
}
