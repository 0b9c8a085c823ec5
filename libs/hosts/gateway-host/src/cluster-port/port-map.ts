/**
 * Assigns each partition to the one cluster port that advertises it: that of its primary, or a substitute if the primary
 * has no reachable port. The assignment follows from the cluster table alone, so all ports with the same table agree.
 */
import { isReachable, NO_NODE, portOf, type RoutingTable, type TableNode } from '#libs/control/cluster';
import { PartitionSet } from '../sessions/partition-set.js';

export class PortMap {
  /** The index of this port's storage node. */
  readonly self: number;
  /** By the index of a storage node: its port, if that is reachable. */
  readonly ports: readonly (TableNode | undefined)[];
  /** The partitions that this port advertises. */
  readonly advertised = new PartitionSet();
  private readonly substitutes: readonly number[];

  constructor(
    readonly routing: RoutingTable,
    storageNodeId: string,
  ) {
    const { nodes } = routing;
    this.self = routing.nodeIndexOf(storageNodeId);
    this.ports = nodes.map((node) => {
      const port = node.role === 'storage-node' && isReachable(node.status) ? portOf(nodes, node) : undefined;
      return port !== undefined && isReachable(port.status) ? port : undefined;
    });
    const withPorts = [...nodes.keys()].filter((node) => this.ports[node] !== undefined);
    const staying = withPorts.filter((node) => nodes[node].status !== 'draining');
    this.substitutes = [staying, withPorts].find(({ length }) => length > 0) ?? [this.self];
    routing.primaryOf.forEach((primary, partition) => {
      if (this.advertiserOf(primary) === this.self) this.advertised.add(partition);
    });
  }

  advertisesSlot(slot: number): boolean {
    return this.advertised.has(slot >>> this.routing.partitionShift);
  }

  hasLostPartitionsOf({ routing, advertised }: PortMap): boolean {
    return routing.primaryOf.some((_, partition) => advertised.has(partition) && !this.advertised.has(partition));
  }

  /** Returns the storage node whose port advertises the partitions that a node leads. */
  advertiserOf(primary: number): number {
    if (primary === NO_NODE) return this.substitutes[0];
    return this.ports[primary] === undefined ? this.substitutes[primary % this.substitutes.length] : primary;
  }

  /** Whether this port reports the keys and the memory of a storage node. */
  covers(nodeId: string): boolean {
    return this.advertiserOf(this.routing.nodeIndexOf(nodeId)) === this.self;
  }
}
