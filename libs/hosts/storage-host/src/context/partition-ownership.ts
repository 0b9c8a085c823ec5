import type { ClusterTable } from '#libs/control/cluster';

/** The role of this node for a partition. */
export const PARTITION_STATES = {
  /** No role. Operations are sent back. */
  none: 0,
  /** Primary: operations are executed. */
  serving: 1,
  /** Primary, but the entries are being copied to the next primary. No reads or writes are allowed meanwhile. */
  sealed: 2,
  /** The partition's entries are arriving from the primary. */
  receiving: 3,
  /**
   * This node's log had entries of the partition. The first table that lists this process decides whether it keeps
   * them.
   */
  restored: 4,
  /** Becomes the primary once the owners have agreed, or once a switch of replication factors has ended. */
  starting: 5,
  /** A current or future owner that follows the primary. */
  replica: 6,
} as const;

export type RouteVerdict = 'serve' | 'stale' | 'moving' | 'newer';

/** This node's partition states and epochs, according to the last cluster table and the moves since then. */
export class PartitionOwnership {
  readonly states: Uint8Array;
  readonly epochs: Uint32Array;
  /**
   * This node's index among the owners, or 0 if it is no owner. It holds the stores whose replication factor is larger.
   */
  readonly places: Uint8Array;
  /**
   * For partitions that this node is to lead, the index of the first owner that can lead now. Stores with a larger
   * replication factor can be served, possibly by another node.
   */
  readonly firstPlaces: Uint8Array;
  /**
   * The highest owner index from which this node leads a partition. It holds stores with a larger replication factor in
   * all partitions that it serves.
   */
  lastPlace = 0;
  /** The partitions in which this node has no role any more, but still has data. They are dropped a few at a time. */
  readonly released = new Set<number>();
  /** The table that was applied last. */
  applied: ClusterTable | undefined;

  constructor(readonly partitionCount: number) {
    this.states = new Uint8Array(partitionCount);
    this.epochs = new Uint32Array(partitionCount);
    this.places = new Uint8Array(partitionCount);
    this.firstPlaces = new Uint8Array(partitionCount);
  }

  isServing(partition: number): boolean {
    return this.states[partition] === PARTITION_STATES.serving;
  }

  /** Whether this node is the partition's primary for stores with this replication factor. */
  decides(partition: number, factor: number): boolean {
    return this.states[partition] === PARTITION_STATES.serving && this.places[partition] < factor;
  }

  /** Whether an operation that was routed under `epoch` may run here. */
  check(partition: number, epoch: number): RouteVerdict {
    if (partition >= this.partitionCount) return 'stale';
    const own = this.epochs[partition];
    const state = this.states[partition];
    if (epoch === own && state === PARTITION_STATES.serving) return 'serve';
    if (epoch > own) return 'newer';
    const isSoonServed = state === PARTITION_STATES.sealed || state === PARTITION_STATES.starting;
    return epoch === own && isSoonServed ? 'moving' : 'stale';
  }

  /**
   * Whether this node accepts records from the partition's primary. That includes a node that considers itself the
   * primary: the records then have a later epoch, which shows that it was replaced.
   */
  isOwner(partition: number): boolean {
    const { replica, starting, serving, sealed } = PARTITION_STATES;
    const state = this.states[partition];
    return state === replica || state === starting || state === serving || state === sealed;
  }
}
