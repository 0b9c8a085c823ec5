/**
 * Tracks the partitions in which this node makes the changes of unreplicated stores, and which of them came from other
 * nodes. Such changes are read from the node that made them. The only replica is at the partition's first owner, even
 * while another owner is the primary because the first is down.
 */
import type { ChangeId } from '#libs/data/change-feed';
import { NO_NODE, type RoutingTable } from '#libs/control/cluster';
import type { ForeignSpans } from '../../persistence/foreign-spans.js';
import { addPartition, noPartitions } from './partition-bits.js';

export class DecidedPartitions {
  private routing: RoutingTable | undefined;
  /** By partition, 1 if this node makes its changes. */
  private own = new Uint8Array(0);
  /** For `ChangesAnswer.partitions`. Empty before the first table. */
  bits: Uint8Array = new Uint8Array(0);
  /** Whether a table has listed this process. */
  private isListed = false;

  constructor(
    private readonly nodeId: string,
    private readonly incarnation: number,
    private readonly spans: () => ForeignSpans,
  ) {}

  has(partition: number): boolean {
    return this.own[partition] === 1;
  }

  /**
   * `at` is the highest id that a change up to now can have. `isNewLog` means that no earlier process of this node left
   * any data.
   */
  onTable(routing: RoutingTable, at: ChangeId, isNewLog: boolean): void {
    const { routing: before, own: had } = this;
    const self = routing.nodeIndexOf(this.nodeId);
    const isOwn = (partition: number): number => (self !== NO_NODE && deciderOf(routing, partition) === self ? 1 : 0);
    this.routing = routing;
    this.own = Uint8Array.from(routing.primaryOf, (_, partition) => isOwn(partition));
    this.bits = this.bitsFor(routing);
    // Until a table lists this process, it describes the partitions of an earlier process.
    if (!this.isListed && routing.nodes[self]?.incarnation !== this.incarnation) return;
    this.own.forEach((isNow, partition) => {
      if (!this.isListed || before === undefined) this.begin(partition, routing.epochOf[partition], at, isNewLog);
      else if (isNow < had[partition]) this.spans().left(partition, at);
      else if (isNow > had[partition]) this.arrive(partition, before, at);
    });
    this.isListed = true;
  }

  private bitsFor({ partitionCount }: RoutingTable): Uint8Array {
    const bits = noPartitions(partitionCount);
    this.own.forEach((isNow, partition) => {
      if (isNow === 1) addPartition(bits, partition);
    });
    return bits;
  }

  /** Handles the first table. The changes that an earlier process logged were made while it owned the partition. */
  private begin(partition: number, epoch: number, at: ChangeId, isNewLog: boolean): void {
    const spans = this.spans();
    const isLeft = spans.isLeft(partition);
    if (!this.has(partition)) {
      if (!isLeft) spans.left(partition, at);
    } else if (epoch > 1 && (isNewLog || isLeft)) spans.arrived(partition, '', at);
    else spans.resumed(partition);
  }

  private arrive(partition: number, before: RoutingTable, at: ChangeId): void {
    const earlier = before.nodes[deciderOf(before, partition)]?.nodeId;
    if (earlier === undefined) this.spans().resumed(partition);
    else this.spans().arrived(partition, earlier, at);
  }
}

function deciderOf(routing: RoutingTable, partition: number): number {
  return routing.ownersOf(partition)[0] ?? NO_NODE;
}
