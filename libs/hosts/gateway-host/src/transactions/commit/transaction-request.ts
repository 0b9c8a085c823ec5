import type { TransactionItem, TransactionReply } from '#libs/protocol/wire';
import type { TransactionKind } from '../../context/transaction-statistics.js';
import type { TransactionFields } from '../requests/transaction-sender.js';

export interface CrossPartitionRequest extends Omit<TransactionFields, 'flow'> {
  readonly kind: TransactionKind;
  /** Watch items, then commands and scripts, with keys in any partition. Their bytes must not change until the reply. */
  readonly items: readonly TransactionItem[];
  /** See `Submission.messages`. */
  readonly messages?: Uint8Array | undefined;
  /** Delays the reply until all participants have applied their changes, for a client that reads from replicas or its own cache. */
  readonly awaitsParticipants?: boolean;
  /** An item that replies with an error undoes the transaction. */
  readonly abortsOnError?: boolean;
  /** Such a commit fails if it has to wait for long, because most of its clients need not. */
  readonly hasSeveralClients?: boolean;
  /** Called, possibly several times, if the transaction waits for a lock or a node for long. */
  readonly onStuck?: (() => void) | undefined;
  /** See `RunRequest.onlyReads`. */
  readonly onlyReads?: boolean;
  /** True if neither the replies nor the changes depend on what the keys hold, as for MSET. */
  readonly isBlind?: boolean;
  /** The transactions that share the commit, if there are several. The items of the first have the `change` 1. */
  readonly members?: readonly Pick<CrossPartitionRequest, 'kind' | 'author'>[] | undefined;
}

/** The status is `done`, `watch-failed` or `error`. The bytes may be kept. */
export interface CrossPartitionReply extends TransactionReply {
  /** The partitions that were changed or, if the outcome is unknown, may have been. */
  readonly written: readonly number[];
  /** Set if the transaction is done, and the commands of its scripts have used exactly one partition. */
  readonly onlyPartition?: number | undefined;
}
