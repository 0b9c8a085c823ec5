import type { CommandTable } from '#libs/commands';
import type { ReplyWriter } from '#libs/protocol/resp';
import { beginReply, endReply, type OperationsReader, REPLY_STATUS } from '#libs/protocol/wire';
import type { ReplyBudget } from '../gateways/reply-budget.js';
import type { NodeStores } from '../node/node-stores.js';
import type { ReplicaReads } from '../replica-reads/replica-reads.js';
import type { StorageStatistics } from '../stats/statistics.js';
import type { StoreShards } from '../stores/store-shards.js';
import type { OperationExecutor } from './operation-executor.js';
import type { TableView } from './table-view.js';

export interface ReplicaReadHandlerParts {
  readonly table: TableView;
  readonly commands: CommandTable;
  readonly nodeStores: NodeStores;
  readonly executor: OperationExecutor;
  readonly reply: ReplyWriter;
  readonly statistics: StorageStatistics;
}

/**
 * Serves reads that a gateway sends to this node as a replica. Such a read never waits. If it cannot be served at once,
 * it is rejected as stale and the gateway retries on the primary, so the route needs no fence.
 */
export class ReplicaReadHandler {
  private reads: ReplicaReads | undefined;

  constructor(private readonly parts: ReplicaReadHandlerParts) {}

  attachReplication(reads: ReplicaReads): void {
    this.reads = reads;
  }

  /** Writes exactly one reply and returns true, or returns false if the read must be deferred. */
  handle(reader: OperationsReader, nowMs: number, budget: ReplyBudget): boolean {
    const { table, nodeStores, executor, reply, statistics } = this.parts;
    const store = nodeStores.byId.get(reader.storeId);
    if (table.allows(reader) && store !== undefined && this.mayServe(reader, store)) {
      const { scope } = executor.keyspace;
      const replyAt = reply.length;
      scope.hasMetExpired = false;
      const outcome = executor.run(reader, store, nowMs, budget);
      if (outcome === 'deferred') return false;
      if (outcome === 'done' && !scope.hasMetExpired) {
        statistics.replicaReads++;
        return true;
      }
      reply.truncate(replyAt);
    }
    statistics.replicaReadsRefused++;
    endReply(reply, beginReply(reply), reader.operationId, REPLY_STATUS.stale);
    return true;
  }

  /** The operation must be read-only, on one partition, and this node must hold a sufficiently fresh replica. */
  private mayServe({ commandId, partition, routeCount }: OperationsReader, store: StoreShards): boolean {
    const { table, commands } = this.parts;
    if (routeCount > 0 || commands.byId(commandId)?.flags.includes('readonly') !== true) return false;
    return table.ownership.places[partition] < store.factor && this.reads?.mayAnswer(store, partition) === true;
  }
}
