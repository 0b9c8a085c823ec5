/**
 * Delays a cluster table until the gateways' leases that it concerns are revoked. A table can change what a read returns, and
 * begins every move and relocation. The protocols tolerate a late table, so none of them needs to know of leases.
 */
import { hasSameStore, isUsed, NO_NODE, type RoutingTable } from '#libs/control/cluster';
import { NODE_CELL, partitionCell, storeCell } from '#libs/protocol/wire';
import type { NodeState } from '../context/node-state.js';
import { PARTITION_STATES } from '../context/partition-ownership.js';
import type { KeyLeases } from '../leases/key-leases.js';
import { isHandover, isShared } from '../replication/group-roles.js';

/** A partition has had no earlier primary in this epoch. */
const FIRST_EPOCH = 1;

export class LeasedTables {
  private newest: RoutingTable | undefined;

  constructor(
    private readonly state: NodeState,
    private readonly leases: KeyLeases,
    private readonly isStandalone: boolean,
    private readonly apply: (routing: RoutingTable) => void,
  ) {}

  /** Of several tables that arrive while one waits, only the newest is applied. */
  take(routing: RoutingTable): void {
    this.newest = routing;
    if (!this.leases.isClosed) this.advance();
  }

  private readonly advance = (): void => {
    const { leases, state } = this;
    const routing = this.newest as RoutingTable;
    const awaited = this.concernedCells(routing).filter((cell) => !leases.revoke(cell));
    leases.isClosed = awaited.length > 0;
    if (leases.isClosed) return leases.whenRevoked(awaited[0], this.advance);
    const mayInherit =
      !this.isStandalone && isUsed('hotReads', routing.table.featureLevel) && state.isListedIn(routing);
    const inherited = mayInherit ? this.inheritedPartitions(routing) : [];
    if (inherited.length > 0) leases.inherit(inherited);
    this.apply(routing);
  };

  private concernedCells(routing: RoutingTable): readonly number[] {
    const { routing: before } = this.state;
    if (before === undefined || (!this.leases.has(NODE_CELL) && this.leases.inherited.size === 0)) return [];
    const { stores, settings } = before.table;
    const cells = stores.filter(({ id }) => !hasSameStore(before, routing, id)).map(({ id }) => storeCell(id));
    if (!this.state.isListedIn(routing) || JSON.stringify(settings) !== JSON.stringify(routing.table.settings))
      cells.push(NODE_CELL);
    before.epochOf.forEach((epoch, partition) => {
      if (epoch !== routing.epochOf[partition] || isHandover(routing, partition)) cells.push(partitionCell(partition));
    });
    return cells;
  }

  /** Returns the partitions that this process begins to lead alone, without a seal or a handover from the last primary. */
  private inheritedPartitions(routing: RoutingTable): readonly number[] {
    const { routing: before, nodeIndex, nodeId, ownership } = this.state;
    // The source of a handover sends nothing before it has revoked its leases.
    const wasOwner = (partition: number): boolean =>
      before !== undefined &&
      nodeIndex !== NO_NODE &&
      (before.primaryOf[partition] === nodeIndex || ownership.states[partition] === PARTITION_STATES.receiving);
    return [...routing.partitionsOf(routing.nodeIndexOf(nodeId))].filter(
      (partition) => routing.epochOf[partition] > FIRST_EPOCH && !isShared(routing, partition) && !wasOwner(partition),
    );
  }
}
