import type { ClusterTable } from '../table/cluster-table.js';
import { RememberedRequests } from './remembered-requests.js';

/** A coordinator's durable state: the result of all cluster events so far. Immutable. */
export interface ClusterState {
  /** The number of events applied so far. */
  readonly eventIndex: number;
  /** Undefined until a cluster has been formed. */
  readonly table: ClusterTable | undefined;
  /** By node id: incarnations that a later process replaced, oldest first. They are never readmitted. */
  readonly superseded: ReadonlyMap<string, readonly number[]>;
  /** The most recently assigned store id. The next store gets the next free id, so that ids are not reused soon. */
  readonly lastStoreId: number;
  /** Nodes that are being drained, regardless of their status. The value is true once the node owns nothing. */
  readonly draining: ReadonlyMap<string, boolean>;
  /** By request id: the table version that contains the requested changes. */
  readonly requests: RememberedRequests;
}

export const EMPTY_CLUSTER_STATE: ClusterState = {
  eventIndex: 0,
  table: undefined,
  superseded: new Map(),
  lastStoreId: 0,
  draining: new Map(),
  requests: RememberedRequests.NONE,
};
