/**
 * INFO memory. Tools divide `used_memory` by `maxmemory`, so both must have the same scope. `maxmemory` limits the store
 * `default` on each storage node; while it is set, the figures describe the node on which that store is largest.
 * Without a limit, they describe all stores on all nodes. `used_memory` never includes the runtime, so fragmentation is
 * measured against `allocator_allocated`, which does. A confined user sees its own store as if it were a limited `default`.
 */
import {
  DEFAULT_STORE_NAME,
  librariesBytes,
  type MemberStats,
  redisPolicyName,
  type TableLibrary,
  type TableStore,
} from '#libs/control/cluster';
import { NO_STORE_ID } from '../../sessions/client-state.js';
import { describesStore, figureOf, ratio, type Rows, sumOf } from './rows.js';

const UNITS = ['K', 'M', 'G', 'T', 'P'];

export class MemorySection {
  /** The highest usage seen of each store on one node, by store id. */
  private readonly peaks = new Map<number, number>();
  private peakOfAll = 0;

  observe(nodes: readonly MemberStats[]): void {
    for (const { storeId, usedBytes } of nodes.flatMap(({ stores }) => stores))
      this.peaks.set(storeId, Math.max(this.peaks.get(storeId) ?? 0, usedBytes));
    this.peakOfAll = Math.max(this.peakOfAll, usedBy(nodes));
  }

  resetPeaks(): void {
    this.peaks.clear();
    this.peakOfAll = 0;
  }

  render(nodes: readonly MemberStats[], stores: readonly TableStore[], ownStore?: string): Rows {
    this.observe(nodes);
    const store = stores.find(({ name }) => name === (ownStore ?? DEFAULT_STORE_NAME));
    const { id: storeId = NO_STORE_ID, memoryLimitBytes = 0 } = store ?? {};
    const isLimited = memoryLimitBytes > 0 || ownStore !== undefined;
    const ofStore = (node: MemberStats): number => bytesOf(node, storeId);
    const scope = isLimited ? nodes.toSorted((a, b) => ofStore(b) - ofStore(a)).slice(0, 1) : nodes;
    const used = isLimited ? sumOf(scope, ofStore) : usedBy(scope);
    const peak = isLimited ? (this.peaks.get(storeId) ?? 0) : this.peakOfAll;
    const described = scope.filter((node) => describesStore(node, storeId));
    const rss = sumOf(scope, ({ rssBytes }) => rssBytes);
    const overhead = Math.min(used, figureOf(described, isLimited ? 'defaultOverheadBytes' : 'overheadBytes'));
    const allocated = figureOf(scope, 'allocatedBytes');
    const active = figureOf(scope, 'activeBytes');
    const resident = figureOf(scope, 'residentBytes');
    return [
      ...withHuman('used_memory', used),
      ...withHuman('used_memory_rss', rss),
      ...withHuman('used_memory_peak', peak),
      ['used_memory_peak_perc', `${ratio(100 * used, peak)}%`],
      ['used_memory_overhead', overhead],
      ['used_memory_startup', 0],
      ['used_memory_dataset', used - overhead],
      ['used_memory_dataset_perc', `${ratio(100 * (used - overhead), used)}%`],
      ['allocator_allocated', allocated],
      ['allocator_active', active],
      ['allocator_resident', resident],
      ...withHuman('maxmemory', memoryLimitBytes),
      ['maxmemory_policy', store === undefined ? 'noeviction' : redisPolicyName(store)],
      ...excess('allocator_frag', active, allocated),
      ...excess('allocator_rss', resident, active),
      ...excess('rss_overhead', rss, resident),
      ...excess('mem_fragmentation', rss, allocated),
      // All of `used_memory` counts towards the limit, and no Redis replica can attach.
      ['mem_not_counted_for_evict', 0],
      ['mem_replication_backlog', 0],
      ['mem_clients_slaves', 0],
      ['mem_aof_buffer', figureOf(nodes, 'pendingLogBytes')],
      ['active_defrag_running', Number(figureOf(nodes, 'compactingStores') > 0)],
      ['lazyfree_pending_objects', figureOf(nodes, 'releasedTrees')],
      ...totalRows(nodes, stores),
    ];
  }
}

function totalRows(nodes: readonly MemberStats[], stores: readonly TableStore[]): Rows {
  return [
    ['storage_memory_used', usedBy(nodes)],
    ['storage_memory_limit', sumOf(nodes, ({ limitBytes }) => limitBytes)],
    ['storage_memory_rss', sumOf(nodes, ({ rssBytes }) => rssBytes)],
    ...stores.map(({ id, name }) => [`used_memory_store_${name}`, sumOf(nodes, (node) => bytesOf(node, id))] as const),
  ];
}

export interface ScriptFigures {
  readonly cache: { readonly count: number; readonly bytes: number; readonly evictions: number };
  readonly libraries: readonly TableLibrary[];
}

/** The source code that this gateway holds. It does not count towards `used_memory`. */
export function scriptRows({ cache, libraries }: ScriptFigures): Rows {
  const functionBytes = librariesBytes(libraries);
  return [
    ['number_of_cached_scripts', cache.count],
    ['number_of_functions', libraries.flatMap(({ functions }) => functions).length],
    ['number_of_libraries', libraries.length],
    ['used_memory_scripts_eval', cache.bytes],
    ['used_memory_functions', functionBytes],
    ...withHuman('used_memory_scripts', cache.bytes + functionBytes),
  ];
}

function usedBy(nodes: readonly MemberStats[]): number {
  return sumOf(nodes, ({ usedBytes }) => usedBytes);
}

function bytesOf({ stores }: MemberStats, id: number): number {
  return stores.find(({ storeId }) => storeId === id)?.usedBytes ?? 0;
}

function excess(field: string, bytes: number, baseBytes: number): Rows {
  return [
    [`${field}_ratio`, ratio(bytes, baseBytes)],
    [`${field}_bytes`, bytes - baseBytes],
  ];
}

/** A byte count, followed by the same count in Redis's short form, such as `1.50M`. */
export function withHuman(field: string, bytes: number): Rows {
  const power = UNITS.findLastIndex((_, index) => bytes >= 1024 ** (index + 1)) + 1;
  const human = power === 0 ? `${bytes}B` : `${(bytes / 1024 ** power).toFixed(2)}${UNITS[power - 1]}`;
  return [
    [field, bytes],
    [`${field}_human`, human],
  ];
}
