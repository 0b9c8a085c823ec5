import type { ReceivedItem, RunRequest } from '#libs/protocol/wire';
import type { PartitionOwnership } from '../context/partition-ownership.js';
import type { SyncNeed } from '../replication/owner-syncs.js';
import type { StoreShards } from '../stores/store-shards.js';
import type { CommandHandlers, ItemExecution } from './item-runner.js';

/** The transaction request that the node is executing. Requests do not nest, so one object stands for each in turn. */
export class TransactionExecution implements ItemExecution {
  readonly kind = 'transaction';
  store!: StoreShards;
  ownership!: PartitionOwnership;
  partition = 0;
  /** Set if the request is for several partitions. */
  partitions: readonly number[] | undefined = undefined;
  nowMs = 0;
  startedMs = 0;
  gatewayId = '';
  /** Identifies the client at its gateway. 0 if the request belongs to no flow. */
  flowId = 0;
  /** How long the gateway waits for the reply. */
  timeoutMs = 0;
  /** These five are set before the request's items run. */
  aheadMs = 0;
  spansAll = false;
  abortsOnError = false;
  step: RunRequest<ReceivedItem> | undefined = undefined;
  isOutOfMemory = false;
  /** Set with a reply that must hold after a power cut. */
  syncNeed: SyncNeed = 'none';

  constructor(readonly handlers: CommandHandlers) {}
}
