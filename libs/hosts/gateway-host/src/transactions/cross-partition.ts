import { errorText } from '#libs/foundation/kernel';
import type { CrossPartitionReply, CrossPartitionRequest } from './transaction-request.js';
import { errorReply } from './transaction-sender.js';

export type { CrossPartitionReply, CrossPartitionRequest };

/** Runs transactions whose keys are in several partitions. */
export class CrossPartition {
  /** Calls back exactly once, possibly before it returns. */
  run(_request: CrossPartitionRequest, onReply: (reply: CrossPartitionReply) => void): void {
    // TODO (two-phase commit follows): until then, keys in several partitions are refused.
    onReply({ ...errorReply(errorText('CROSS_SLOT')), written: [] });
  }
}
