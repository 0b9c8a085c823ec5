import type { ClusterTable, RoutingTable } from '#libs/control/cluster';
import { GroupPositions } from '#libs/durability/replication';
import type { NodeState } from '../context/node-state.js';
import { PartitionOwnership } from '../context/partition-ownership.js';
import type { MoveSource } from '../migration/move-source.js';
import type { MoveTarget } from '../migration/move-target.js';
import type { NodeStores } from '../node/node-stores.js';
import type { NodeReplication } from '../replication/node-replication.js';
import type { ChangeTimes } from '../stores/change-times.js';
import { applyStores, applyTable, dropReleased, type NodeParts, settleRole } from './table-change.js';

export interface PartitionRolesParts {
  readonly state: NodeState;
  readonly stores: NodeStores;
  readonly changeTimes: ChangeTimes;
  readonly moveSource: MoveSource;
  readonly moveTarget: MoveTarget;
  readonly dropEntries: number;
}

/** Keeps this node's role in each partition consistent with the cluster table and with the agreement between the owners. */
export class PartitionRoles {
  private replication: NodeReplication | undefined;
  /** 0 until the first table is known. */
  private partitionCount = 0;

  constructor(private readonly parts: PartitionRolesParts) {}

  /** From now on, this node serves a partition only while `replication` confirms that it is the primary. */
  attachReplication(replication: NodeReplication): void {
    this.replication = replication;
  }

  /** Allocates the per-partition state. Does nothing if the partition count is unchanged. */
  resize(partitionCount: number): void {
    const { state, stores, moveTarget } = this.parts;
    if (this.partitionCount === partitionCount) return;
    this.partitionCount = partitionCount;
    state.ownership = new PartitionOwnership(partitionCount);
    stores.positions = new GroupPositions(partitionCount);
    stores.events.origin = { epochs: state.ownership.epochs, groups: stores.factors };
    moveTarget.reset();
  }

  /** Creates the partitions and stores of the table that the previous process saved, so that the WAL can be replayed. */
  prepareRecovery(table: ClusterTable): PartitionOwnership {
    const { state, stores } = this.parts;
    this.resize(table.partitions.length);
    applyStores(table, stores);
    stores.memory.balance();
    return state.ownership;
  }

  /** Applies the table that has just taken effect to every store and partition. */
  apply(routing: RoutingTable): void {
    const { state } = this.parts;
    const changed = applyTable(routing, state.nodeIndex, this.nodeParts);
    this.parts.changeTimes.reset();
    if (state.isMember) this.replication?.follow(routing);
    for (const partition of changed) this.update(partition);
    this.dropSome();
  }

  /**
   * Drops released partitions until a step's share of entries is gone. Dropping visits every entry, so a whole batch of
   * moves would stop the node for too long. Call this often.
   */
  dropSome(): void {
    const { state, stores } = this.parts;
    let leftEntries = this.parts.dropEntries;
    for (const partition of state.ownership.released) {
      if (leftEntries <= 0) return;
      for (const store of stores.byId.values()) leftEntries -= store.count(partition);
      dropReleased(partition, this.nodeParts);
    }
  }

  /** Recomputes the role in one partition, for example after its owners have agreed on a primary. */
  update(partition: number): void {
    const { routing, nodeIndex } = this.parts.state;
    this.parts.changeTimes.reset();
    if (routing !== undefined) settleRole(routing, nodeIndex, partition, this.nodeParts);
  }

  private get nodeParts(): NodeParts {
    const { state, stores, moveSource: source, moveTarget: target } = this.parts;
    return { ownership: state.ownership, stores, source, target, replication: this.replication };
  }
}
