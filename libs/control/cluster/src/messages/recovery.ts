/** The messages that rebuild lost coordinators from the storage nodes. See docs/internals/raft.md. */
import type { ClusterTable } from '../table/cluster-table.js';

export interface RecoveryRequest {
  /** The storage nodes that cannot be read. */
  readonly lost: readonly string[];
  /** If false, nothing changes and the reply only describes the plan. */
  readonly isConfirmed: boolean;
}

export interface RecoveryReply {
  readonly ok: boolean;
  /** The plan, or the reason for the refusal. */
  readonly text: string;
}

/** What a storage node knows about its cluster. */
export interface SavedState {
  /** The newest table. Undefined if the node has never been in a cluster. */
  readonly table: ClusterTable | undefined;
  /** The highest epoch that the node has sealed in any partition. */
  readonly sealedEpoch: number;
  readonly fence: number;
  /** Why the node could not read its seals or save the fence. Empty if it could. */
  readonly problem: string;
  /** Set if the node has confirmed the copy of the table's pending relocation: its latest time at that moment. */
  readonly copiedAtMs?: number | undefined;
}

export const COORDINATOR_DATA_LOST = 'the coordinators have lost their data, so no failover is possible';
export const RECOVERY_ADVICE = 'run "hypercache backup" if the cluster still serves, then "hypercache recover"';
