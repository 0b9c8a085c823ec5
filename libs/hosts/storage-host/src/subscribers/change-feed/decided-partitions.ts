/**
 * Which partitions this node decides about, in stores whose changes are read where they were made, and which were another's before. Those stores
 * have one copy, at the partition's first owner, also while another one is the primary because that owner is away.
 */
import type { ChangeId } from '#libs/data/change-feed';
import { isUsed, NO_NODE, type RoutingTable } from '#libs/control/cluster';
import type { ForeignSpans } from '../../persistence/foreign-spans.js';
import { addPartition, noPartitions } from './partition-bits.js';

export class DecidedPartitions {
  private routing: RoutingTable | undefined;
  /** By partition: 1 where this node decides. */
  private own = new Uint8Array(0);
  /** For `ChangesAnswer.partitions`; empty while there are members of a release that sends none for stores with one copy. */
  bits: Uint8Array = new Uint8Array(0);
  /** A table has counted this process. */
  private isCounted = false;

  constructor(
    private readonly nodeId: string,
    private readonly incarnation: number,
    private readonly spans: () => ForeignSpans,
  ) {}

  has(partition: number): boolean {
    return this.own[partition] === 1;
  }

  /** `at`: the last id that a change until now may have. `isNewLog`: nothing of an earlier process of this node is there. */
  onTable(routing: RoutingTable, at: ChangeId, isNewLog: boolean): void {
    const { routing: before, own: had } = this;
    const self = routing.nodeIndexOf(this.nodeId);
    const isOwn = (partition: number): number => (self !== NO_NODE && deciderOf(routing, partition) === self ? 1 : 0);
    this.routing = routing;
    this.own = Uint8Array.from(routing.primaryOf, (_, partition) => isOwn(partition));
    this.bits = this.bitsFor(routing);
    // Until a table has this process, it says what an earlier one had.
    if (!this.isCounted && routing.nodes[self]?.incarnation !== this.incarnation) return;
    this.own.forEach((isNow, partition) => {
      if (!this.isCounted || before === undefined) this.begin(partition, routing.epochOf[partition], at, isNewLog);
      else if (isNow < had[partition]) this.spans().left(partition, at);
      else if (isNow > had[partition]) this.arrive(partition, before, at);
    });
    this.isCounted = true;
  }

  private bitsFor({ table, partitionCount }: RoutingTable): Uint8Array {
    if (!isUsed('committedChanges', table.featureLevel)) return new Uint8Array(0);
    const bits = noPartitions(partitionCount);
    this.own.forEach((isNow, partition) => {
      if (isNow === 1) addPartition(bits, partition);
    });
    return bits;
  }

  /** With the first table: what an earlier process has in the log, it made while it decided. */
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
  const isUnreplicated = isUsed('committedChanges', routing.table.featureLevel);
  return isUnreplicated ? (routing.ownersOf(partition)[0] ?? NO_NODE) : routing.primaryOf[partition];
}
