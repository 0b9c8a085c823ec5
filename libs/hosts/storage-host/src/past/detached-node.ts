import { CommandTable } from '#libs/commands';
import type { ClusterTable, TableStore } from '#libs/control/cluster';
import { EventBatch } from '#libs/data/events';
import { GroupPositions } from '#libs/durability/replication';
import type { Codec } from '#libs/foundation/ports';
import { STORAGE_DEFAULTS } from '../context/options.js';
import { PartitionOwnership } from '../context/partition-ownership.js';
import { NodeStores } from '../node/node-stores.js';
import { HybridClock } from '../persistence/hybrid-clock.js';
import { ReplayMemory } from '../persistence/replay-memory.js';
import { Restorer } from '../persistence/restorer.js';
import { StorageStatistics } from '../stats/statistics.js';

/** More than any machine has. Memory is allocated only as entries need it. */
const MEMORY_BYTES = 2 ** 44;

const COMMANDS = new CommandTable([]);

export interface DetachedNode {
  readonly stores: NodeStores;
  readonly restorer: Restorer;
}

/** Creates stores outside a node, into which a log can be replayed. Without definitions, only the groups' positions are restored. */
export function detachedNode(table: ClusterTable, definitions: readonly TableStore[], codec?: Codec): DetachedNode {
  const nothing = (): void => undefined;
  const options = { ...STORAGE_DEFAULTS, nodeMemoryBytes: MEMORY_BYTES };
  const ports = { codec, logger: { isEnabled: () => false, log: nothing }, clock: { monotonicMs: () => 0 } };
  const stores = new NodeStores(new EventBatch(), new StorageStatistics(0), options, ports, COMMANDS);
  stores.positions = new GroupPositions(table.partitions.length);
  for (const definition of definitions) stores.add(withoutRemovals(definition), table.hashSeed);
  stores.memory.balance();
  const restorer = new Restorer({
    stores,
    memory: new ReplayMemory(stores, { replayBytes: Infinity, acceptsLoss: false }),
    ownership: new PartitionOwnership(table.partitions.length),
    clock: new HybridClock(),
    nowMs: 0,
    onBlank: (resume) => resume(),
    onEnd: () => true,
    onProgress: nothing,
  });
  return { stores, restorer };
}

/** The log has every removal that the store's rules have caused. The present rules may differ, and reads, which prolong a session, are not logged. */
function withoutRemovals({ placement: _, ...definition }: TableStore): TableStore {
  const filter = { ...definition.filter, enabled: false };
  return { ...definition, policy: 'noeviction', memoryLimitBytes: 0, idleTtlMs: 0, maxTtlMs: 0, filter };
}
