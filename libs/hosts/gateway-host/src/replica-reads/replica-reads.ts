/**
 * Sends reads to replicas for stores that set `replica_staleness_ms`. Reads are spread over the partition's owners by
 * response time and load, and owners in the gateway's zone are preferred. A replica that may be too stale rejects the
 * read, which then goes to the primary. This has no cost while no store allows replica reads.
 */
import { CLUSTER_LIMITS, type RoutingTable, type TableStore } from '#libs/control/cluster';
import type { Clock, Rng } from '#libs/foundation/ports';
import { appendOperation, CONSISTENCY, consistencyOf, OPERATION_FLAGS, redirectToPrimary } from '#libs/protocol/wire';
import type { GatewaySession } from '../sessions/gateway-session.js';
import { READ_PLACES } from '../in-flight/in-flight-operations.js';
import type { InFlightRecords } from '../in-flight/in-flight-records.js';
import type { OperationRoutes } from '../in-flight/large-operations.js';
import type { InFlightFrame, NodeLink } from '../in-flight/node-link.js';
import type { ReplySink } from '../sessions/reply-sink.js';
import { SessionReads } from '../sessions/session-reads.js';

/** After a replica has rejected a read, the partition's reads go to the primary for this long. */
const PRIMARY_ONLY_MS = 100;
/** A node that has not replied for this long may be down. Its pending replica reads are then sent to the primaries. */
const SILENT_MS = 100;
/** A node without primaries that has not sent its report within this time is left out. */
const MAX_REPORT_WAIT_MS = 500;

/** The router's common functions, and those for rerouting an operation. */
export interface ReadRoutes extends OperationRoutes {
  readonly records: InFlightRecords;
  readonly repeats: { noteWithoutTicket(entry: number, partitions: ArrayLike<number>, count: number): void };
  placed(entry: number, link: NodeLink, recordOffset: number): void;
  resend(entry: number, partition: number, nowMs: number): void;
  settlePartition(partition: number, nowMs: number): void;
}

export class ReplicaReads {
  /** The stores that allow replica reads, by id. */
  private stores = new Map<number, TableStore>();
  private primaryOnlyUntilMs = new Float64Array(0);
  private avoided: ReadonlySet<string> = new Set();
  /** The operations of {@link askReplicaNodes} within the last {@link MAX_REPORT_WAIT_MS}, oldest first. */
  private readonly reports: { readonly id: number; readonly dueMs: number }[] = [];
  private readonly partition = [0];
  private readonly candidates = new Int16Array(CLUSTER_LIMITS.maxOwners);

  constructor(
    private readonly router: ReadRoutes,
    private readonly zone: string,
    private readonly clock: Clock,
    private readonly rng: Rng,
  ) {}

  get isActive(): boolean {
    return this.stores.size > 0;
  }

  onTable({ table, partitionCount }: RoutingTable): void {
    const permitting = table.stores.filter(
      ({ replicas, replicaStalenessMs }) => replicas > 1 && replicaStalenessMs > 0,
    );
    this.stores = new Map(permitting.map((store) => [store.id, store]));
    if (this.primaryOnlyUntilMs.length !== partitionCount) this.primaryOnlyUntilMs = new Float64Array(partitionCount);
  }

  /** Sends no further replica reads to these nodes, in place of those given earlier. */
  avoid(nodeIds: ReadonlySet<string>): void {
    this.avoided = nodeIds;
  }

  /** Sends the single-key read in `router.fields` to a replica. Returns false if the primary must answer it. */
  send(session: GatewaySession, sink: ReplySink, position: number, partition: number, startedMs: number): boolean {
    const { router } = this;
    const store = this.stores.get(session.storeId);
    if (store === undefined || !this.mayBeOld(session, store) || router.routes.isHeld(partition)) return false;
    const reads = (session.reads ??= new SessionReads(session.written === undefined ? undefined : position));
    const nowMs = this.clock.monotonicMs();
    if (!reads.hasSettled(partition, session.head, store.replicaStalenessMs, nowMs)) return false;
    if (nowMs < this.primaryOnlyUntilMs[partition]) return false;
    const { storageNodeId } = router.options;
    const link =
      storageNodeId === undefined
        ? this.choose(partition, store.replicas)
        : this.ownReplica(session, partition, storageNodeId);
    if (link === undefined) return false;
    reads.noteRead(partition, position);
    this.place(link, sink, position, partition, startedMs);
    return true;
  }

  /**
   * Sends the command in `router.fields` to each node that holds replicas but is no primary. If such a node rejects the
   * command or is silent, a primary replies a second time in its place.
   */
  askReplicaNodes(gather: ReplySink & { addPart(): number }, startedMs: number): void {
    const { router } = this;
    const routing = router.routing as RoutingTable;
    const dueMs = this.clock.monotonicMs() + MAX_REPORT_WAIT_MS;
    for (let node = 0; node < routing.nodes.length; node++) {
      const link = router.links.at(node);
      if (link === undefined || routing.reachable[node] !== 1 || routing.partitionsOf(node).length > 0) continue;
      const partition = routing.table.partitions.findIndex(
        ({ owners }, each) => owners.includes(node) && !router.routes.isHeld(each),
      );
      if (partition < 0 || router.operations.count === router.operations.capacity) continue;
      this.reports.push({ id: this.place(link, gather, gather.addPart(), partition, startedMs), dueMs });
    }
  }

  /** Whether a node holds a replica of the partition from which the session may read. */
  allowsAt(session: GatewaySession, partition: number, node: number): boolean {
    const store = this.stores.get(session.storeId);
    const place = this.router.routing?.ownersOf(partition).indexOf(node) ?? -1;
    return store !== undefined && place >= 0 && place < store.replicas && this.mayBeOld(session, store);
  }

  /** A cluster port reads only from the replica in its own process, and only after READONLY. */
  private ownReplica(session: GatewaySession, partition: number, nodeId: string): NodeLink | undefined {
    const { routing, links } = this.router;
    if (routing === undefined || !session.isReadOnly) return undefined;
    const node = routing.nodeIndexOf(nodeId);
    return node !== routing.servingOf[partition] && this.allowsAt(session, partition, node)
      ? links.at(node)
      : undefined;
  }

  /**
   * Call this before the connection writes to the partition, or to any partition if it is undefined. The connection's
   * earlier replica reads must not see the write, so writes wait until those reads have been answered.
   */
  beforeWrite(session: GatewaySession, partition?: number): void {
    const { reads, head } = session;
    const { routes } = this.router;
    if (reads === undefined) return;
    const [from, to] = partition === undefined ? [0, routes.partitionCount] : [partition, partition + 1];
    for (let each = from; each < to; each++) {
      if (routes.outstanding[each] > 0 && reads.awaitsRead(each, head)) routes.hold(each, 0);
    }
  }

  /**
   * If the operation is an unanswered replica read, redirects it to the primary and returns true. The read keeps its
   * position in the partition's order.
   */
  retryAtPrimary(entry: number): boolean {
    const { operations, routes, records, links } = this.router;
    if (operations.readPlaces[entry] !== READ_PLACES.replica) return false;
    const nowMs = this.clock.monotonicMs();
    const frame = operations.frames[entry] as InFlightFrame;
    const partition = operations.partitions[entry];
    const record = records.copyOf(entry);
    redirectToPrimary(record);
    // The bus may still hold the frame's bytes.
    frame.isLost = true;
    this.primaryOnlyUntilMs[partition] = nowMs + PRIMARY_ONLY_MS;
    operations.readPlaces[entry] = READ_PLACES.returned;
    operations.renew(entry);
    const id = operations.ids[entry];
    this.router.hold(entry, record);
    // If too much was held already, `hold` has failed the operation.
    if (!routes.isHeld(partition) && operations.entryOf(id) === entry) this.router.resend(entry, partition, nowMs);
    links.settle(frame);
    this.router.settlePartition(partition, nowMs);
    return true;
  }

  /** Redirects the unanswered reads of silent replicas to the primaries. */
  sweep(nowMs: number): void {
    const { operations, links, records } = this.router;
    while (this.reports.length > 0 && this.reports[0].dueMs <= nowMs) {
      const entry = operations.entryOf(this.reports[0].id);
      this.reports.shift();
      if (entry >= 0) this.retryAtPrimary(entry);
    }
    if (!this.isActive) return;
    const isOverdue = (entry: number): boolean => nowMs - operations.startedMs[entry] >= SILENT_MS;
    for (const link of links.all()) {
      if (link.frames.size === 0 || nowMs - link.lastReplyAtMs < SILENT_MS) continue;
      for (const frame of link.frames.toArray()) {
        for (const entry of records.entriesIn(frame)) {
          if (isOverdue(entry) && this.retryAtPrimary(entry)) link.noteDelay(SILENT_MS);
        }
      }
    }
  }

  private mayBeOld(
    { levelFlags, readsPrimary, tracking, watches }: GatewaySession,
    { consistency }: TableStore,
  ): boolean {
    const level = consistencyOf(levelFlags);
    // A read that is older than a WATCH would hide a change from the client.
    if (readsPrimary || tracking !== undefined || watches !== undefined) return false;
    return level === CONSISTENCY.one || (level === CONSISTENCY.store && consistency === 'one');
  }

  /** Returns the operation's id. */
  private place(link: NodeLink, sink: ReplySink, position: number, partition: number, startedMs: number): number {
    const { router } = this;
    const { operations, fields, routes, options } = router;
    const ordinal = operations.nextOrdinal();
    const entry = operations.allocate(sink, position, fields.commandId, partition, startedMs, ordinal, fields.flow);
    operations.readPlaces[entry] = READ_PLACES.replica;
    this.partition[0] = partition;
    router.repeats.noteWithoutTicket(entry, this.partition, 1);
    fields.flags |= OPERATION_FLAGS.replica;
    const id = operations.ids[entry];
    const epoch = router.routing?.epochOf[partition] ?? 0;
    const generation = routes.generation[partition];
    const at = appendOperation(link.writer, fields, id, partition, epoch, generation, options.requestTimeoutMs);
    routes.outstanding[partition]++;
    router.placed(entry, link, at);
    return id;
  }

  /**
   * Returns the cheaper of two randomly chosen owners, or undefined if that is the primary or there is no candidate.
   */
  private choose(partition: number, replicas: number): NodeLink | undefined {
    const { routing, links } = this.router;
    if (routing === undefined) return undefined;
    const near = this.findCandidates(routing, partition, replicas, true);
    const count = near > 0 ? near : this.findCandidates(routing, partition, replicas, false);
    if (count === 0) return undefined;
    const { candidates, rng } = this;
    const first = count === 1 ? 0 : rng.nextU32() % count;
    const second = count <= 2 ? count - 1 - first : (first + 1 + (rng.nextU32() % (count - 1))) % count;
    const one = links.at(candidates[first]);
    const other = links.at(candidates[second]);
    const isOther = one === undefined || (other !== undefined && other.cost < one.cost);
    const chosen = isOther ? candidates[second] : candidates[first];
    return chosen === routing.servingOf[partition] ? undefined : links.at(chosen);
  }

  /** Finds the reachable owners that hold a replica, either in this gateway's zone or in any zone. */
  private findCandidates(
    { nodes, reachable, table }: RoutingTable,
    partition: number,
    replicas: number,
    isNear: boolean,
  ): number {
    const { owners } = table.partitions[partition];
    const { candidates, zone, avoided } = this;
    const places = Math.min(replicas, owners.length);
    let count = 0;
    for (let place = 0; place < places; place++) {
      const node = owners[place];
      if (avoided.size > 0 && avoided.has(nodes[node].nodeId)) continue;
      if (reachable[node] === 1 && (!isNear || nodes[node].zone === zone)) candidates[count++] = node;
    }
    return count;
  }
}
