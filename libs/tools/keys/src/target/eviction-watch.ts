/** Detects evictions during a copy. A full store that may evict acknowledges every write, and drops other keys instead. */
import { fieldsOf } from '#libs/protocol/rdb';
import { type Connection, counted, ToolError } from '#libs/tools/client';

const CHECK_INTERVAL_MS = 1_000;

/** Keys that were written earlier may be gone. */
export class StoreEvicts extends ToolError {}

export class EvictionWatch {
  /** The eviction count of each store before the first write to it. */
  private readonly evictions = new Map<string, number>();
  private checkedAtMs = performance.now();

  constructor(private readonly target: Connection) {}

  get isDue(): boolean {
    return performance.now() - this.checkedAtMs >= CHECK_INTERVAL_MS;
  }

  /** Call it before writing to a store. */
  async add(store: string): Promise<void> {
    if (!this.evictions.has(store)) this.evictions.set(store, await this.evictionsOf(store));
  }

  async check(): Promise<void> {
    this.checkedAtMs = performance.now();
    for (const [store, before] of this.evictions) {
      const evicted = (await this.evictionsOf(store)) - before;
      if (evicted <= 0) continue;
      const problem = `the store ${store} is full and has evicted ${counted(evicted, 'key')}`;
      throw new StoreEvicts(`${this.target.server.name}: ${problem}; give it more memory, or pass --allow-eviction`);
    }
  }

  private async evictionsOf(store: string): Promise<number> {
    return Number(fieldsOf(await this.target.call(['HSTATS', store])).get('evicted'));
  }
}
