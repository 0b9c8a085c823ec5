import type { ReplyWriter } from '#libs/protocol/resp';
import { beginReply, endReply, REPLY_STATUS } from '#libs/protocol/wire';
import type { Call } from '../gateways/call.js';
import type { ReplyBudget } from '../gateways/reply-budget.js';
import type { ReplicaReads } from '../replica-reads/replica-reads.js';
import type { StorageStatistics } from '../stats/statistics.js';
import type { StoreShards } from '../stores/store-shards.js';
import type { OperationExecutor } from './operation-executor.js';
import { isFenced } from './placement-fence.js';
import type { TableView } from './table-view.js';

export interface ReplicaReadHandlerParts {
  readonly table: TableView;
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
  handle(call: Call, nowMs: number, budget: ReplyBudget): boolean {
    const { table, executor, reply, statistics } = this.parts;
    const { store } = call;
    if (table.allows(call) && store !== undefined && this.mayServe(call, store)) {
      const { scope } = executor.keyspace;
      const replyAt = reply.length;
      scope.hasMetExpired = false;
      const outcome = executor.run(call, nowMs, budget);
      if (outcome === 'deferred') return false;
      if (outcome === 'done' && !scope.hasMetExpired) {
        if (call.command?.includesReplicaNodes !== true) statistics.replicaReads++;
        return true;
      }
      reply.truncate(replyAt);
    }
    statistics.replicaReadsRefused++;
    endReply(reply, beginReply(reply), call.operationId, REPLY_STATUS.stale);
    return true;
  }

  /** The operation must be read-only, on one partition, and this node must hold a sufficiently fresh replica. */
  private mayServe(call: Call, store: StoreShards): boolean {
    const { command, partition, routeCount } = call;
    const { table } = this.parts;
    if (command?.includesReplicaNodes === true) return true;
    if (routeCount > 0 || command?.flags.includes('readonly') !== true || isFenced(call, command, store)) return false;
    return table.ownership.places[partition] < store.factor && this.reads?.mayAnswer(store, partition) === true;
  }
}
