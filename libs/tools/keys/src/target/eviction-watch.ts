/** Guards a copy against evictions. A full store that may evict acknowledges every write, and drops other keys instead. */
import { type Connection, counted, ToolError } from '#libs/tools/client';
import { readStatistics, type StoreFields } from '../job/store-definitions.js';

const CHECK_INTERVAL_MS = 1_000;

/** Keys that were written earlier may be gone. */
export class StoreEvicts extends ToolError {}

/** Whether one of Redis's policies evicts keys that another one keeps. An unknown policy counts as Redis's default. */
export function evictsMore(policy = 'noeviction', than = 'noeviction'): boolean {
  const reachOf = (name: string): number => ['volatile', 'allkeys'].indexOf(name.split('-')[0]);
  return reachOf(policy) > reachOf(than);
}

/** Throws if the store may later evict keys that were safe in the source. */
export function checkPolicy(store: StoreFields, sourcePolicy: string | undefined): void {
  const policy = String(store['maxmemory_policy']);
  if (!evictsMore(policy, sourcePolicy)) return;
  const source = sourcePolicy === undefined ? 'is not known to be a cache' : `has the policy ${sourcePolicy}`;
  const change = evictsMore(sourcePolicy) ? 'SCOPE volatile' : 'POLICY noeviction';
  throw new ToolError(
    `the store ${store.name} evicts keys (${policy}), but the source ${source}; run STORE ALTER ${store.name} ${change}, or pass --allow-eviction`,
  );
}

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
    return (await readStatistics(this.target, store))('evicted');
  }
}
