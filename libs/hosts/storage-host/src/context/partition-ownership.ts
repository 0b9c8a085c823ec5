import type { ClusterTable } from '#libs/control/cluster';

/** What this node is to a partition. */
export const PARTITION_STATES = {
  /** Nothing: operations are sent back. */
  none: 0,
  /** Primary: operations are executed. */
  serving: 1,
  /** Primary, but its entries are being copied to the next one: nothing may change or be read meanwhile. */
  sealed: 2,
  /** A copy is arriving from the primary. */
  receiving: 3,
  /** This node's log had entries of it; the first table that counts this process says whether they are still its own. */
  restored: 4,
  /** To be the primary, once the owners have agreed. */
  starting: 5,
  /** One of the owners, or to become one: it follows the primary. */
  replica: 6,
} as const;

export type RouteVerdict = 'serve' | 'stale' | 'moving' | 'newer';

/** Partition states and epochs of this node, as the last cluster table and the moves since have made them. */
export class PartitionOwnership {
  readonly states: Uint8Array;
  readonly epochs: Uint32Array;
  /** This node's place among the owners, 0 where it is none: it has copies of stores of a larger factor. */
  readonly places: Uint8Array;
  /**
   * The first place whose owner is there, of partitions that this node is to lead: stores of a larger factor have a copy that can be
   * reached, if not here.
   */
  readonly firstPlaces: Uint8Array;
  /** The last place from which this node leads a partition: stores of a larger factor are whole wherever it serves. */
  lastPlace = 0;
  /** The table that was followed last. */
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

  /** Whether this node decides about the entries that a store of this replication factor has there. */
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
   * Whether records of the partition's primary are taken here. Also where this node takes itself for that: they are of a later
   * epoch then, and it hears of it by them.
   */
  isOwner(partition: number): boolean {
    const { replica, starting, serving, sealed } = PARTITION_STATES;
    const state = this.states[partition];
    return state === replica || state === starting || state === serving || state === sealed;
  }
}
