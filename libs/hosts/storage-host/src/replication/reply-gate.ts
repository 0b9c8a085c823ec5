/** Holds the replies of operations that need more than the primary's acknowledgement. See committed-replies.ts. */
import type { Clock } from '#libs/foundation/ports';
import { type GroupPositions, WAIT_LEVELS } from '#libs/durability/replication';
import { errorText } from '#libs/foundation/kernel';
import type { ReplyWriter } from '#libs/protocol/resp';
import {
  beginReply,
  CONSISTENCY,
  type Consistency,
  consistencyOf,
  endReply,
  type OperationsReader,
  REPLY_STATUS,
} from '#libs/protocol/wire';
import type { GatewayLink } from '../gateways/gateway-link.js';
import type { StoreShards } from '../stores/store-shards.js';
import type { OperationTraces } from '../tracing/operation-traces.js';
import type { CommittedReplies } from './committed-replies.js';
import type { FullOwners } from './full-owners.js';
import type { GroupLeadership } from './group-leadership.js';
import type { IsolationWatch } from './isolation-watch.js';
import { ObservedGroups } from './observed-groups.js';
import type { OwnerSyncs, SyncNeed } from './owner-syncs.js';
import { WaitingReply } from './waiting-reply.js';

/**
 * The share of the gateway's timeout that an operation waits here. The rest leaves time for the error reply to arrive.
 */
const WAIT_SHARE = 0.8;
/** The wait in a group that cannot commit for lack of disk space. It suffices to renew a lease. */
const STALLED_WAIT_MS = 250;

/** The arguments of WAIT. */
export interface AwaitedReplicas {
  readonly count: number;
  readonly timeoutMs: number;
  /** The ids of the nodes that do not count. */
  readonly ignored: readonly string[];
}

export class ReplyGate {
  /** The reply of the current operation. */
  private readonly waiting = new WaitingReply();
  private readonly synced = new ObservedGroups();

  constructor(
    private readonly leadership: GroupLeadership,
    private readonly positions: GroupPositions,
    private readonly replies: CommittedReplies,
    private readonly parts: {
      readonly clock: Clock;
      readonly traces: Pick<OperationTraces, 'current'>;
      readonly fullOwners: FullOwners;
      readonly isolation: IsolationWatch;
      readonly syncs: OwnerSyncs;
    },
  ) {}

  /**
   * If an executed operation's reply must wait, moves it out of the writer, where it starts at `at`. Returns false if
   * it is sent with its frame. No reply waits at ONE. If this node is the only owner, a reply waits only if it
   * needs a sync, because it must hold after a power cut.
   */
  holds(
    reader: OperationsReader,
    store: StoreShards,
    link: GatewayLink,
    reply: ReplyWriter,
    at: number,
    hasChanged: boolean,
    syncNeed: SyncNeed,
  ): boolean {
    const level = levelOf(reader, store);
    if (level === CONSISTENCY.one) return false;
    const waitLevel = level === CONSISTENCY.all ? WAIT_LEVELS.all : WAIT_LEVELS.quorum;
    const observed = this.observedBy(reader, store);
    const synced =
      syncNeed !== 'none' && this.parts.syncs.isEnabled ? this.requestSyncs(reader, store, syncNeed) : undefined;
    if (observed.count === 0 && synced === undefined) return false;
    // Read the time after the execution, because the lease must have held until then.
    const nowMs = this.parts.clock.monotonicMs();
    if (synced === undefined && this.replies.mayLeave(observed, waitLevel, nowMs)) return false;
    const isStalled = observed.count > 0 && this.parts.fullOwners.isStalled(observed.groups[0]);
    const maxWaitMs = isStalled ? STALLED_WAIT_MS : Infinity;
    const waiting = this.begin(reader, link, nowMs, Math.min(reader.deadlineMs * WAIT_SHARE, maxWaitMs));
    waiting.hasChanged = hasChanged;
    waiting.needsReplica = store.isDurable && !store.refusesWrites;
    return this.hold(waiting, waitLevel, reply, at, synced);
  }

  /**
   * Whether only this node's log can guarantee that the operation's result lasts: its level is above ONE, and this node
   * is the only owner of one of its partitions.
   */
  reliesOnLog(reader: OperationsReader, store: StoreShards): boolean {
    return levelOf(reader, store) !== CONSISTENCY.one && this.observedBy(reader, store).count <= reader.routeCount;
  }

  /** Whether the reply would be sent at once, although this node is cut off in one of the operation's partitions. */
  isCutOff(reader: OperationsReader, store: StoreShards, nowMs: number): boolean {
    if (levelOf(reader, store) !== CONSISTENCY.one) return false;
    const { isolation } = this.parts;
    for (let i = 0; i < reader.routeCount; i++)
      if (isolation.isCutOff(store.groupIn(reader.routePartition(i)), nowMs)) return true;
    return isolation.isCutOff(store.groupIn(reader.partition), nowMs);
  }

  /** Whether the reply to an operation of one partition may have to wait for replicas. */
  involvesReplicas(reader: OperationsReader, store: StoreShards): boolean {
    return levelOf(reader, store) !== CONSISTENCY.one && this.leadership.tracker.leads(store.groupIn(reader.partition));
  }

  /** Whether the reply to an operation of one partition would wait for replicas whose disks are full. */
  isStalled(reader: OperationsReader, store: StoreShards | undefined): boolean {
    if (store === undefined || levelOf(reader, store) === CONSISTENCY.one) return false;
    return this.parts.fullOwners.isStalled(store.groupIn(reader.partition));
  }

  /** Implements WAIT: replies with the number of replicas that have all writes so far, once enough do or on timeout. */
  holdsForReplicas(
    reader: OperationsReader,
    store: StoreShards,
    link: GatewayLink,
    reply: ReplyWriter,
    at: number,
    { count, timeoutMs, ignored }: AwaitedReplicas,
  ): boolean {
    if (this.observedBy(reader, store).count === 0) return false;
    const waiting = this.begin(reader, link, this.parts.clock.monotonicMs(), count > 0 ? timeoutMs : 0);
    waiting.isCount = true;
    waiting.ignored = ignored.flatMap((nodeId) => this.leadership.numbers.find(nodeId) ?? []);
    return this.hold(waiting, WAIT_LEVELS.replicas(count), reply, at);
  }

  /** Prepares a waiting reply for the groups just observed, as for a read. */
  private begin(reader: OperationsReader, link: GatewayLink, executedAtMs: number, waitMs: number): WaitingReply {
    const { waiting } = this;
    waiting.link = link;
    waiting.incarnation = link.incarnation;
    waiting.operationId = reader.operationId;
    waiting.trace = this.parts.traces.current;
    waiting.isCount = waiting.hasChanged = waiting.needsReplica = false;
    waiting.executedAtMs = executedAtMs;
    waiting.deadlineMs = executedAtMs + waitMs;
    return waiting;
  }

  private hold(waiting: WaitingReply, level: number, reply: ReplyWriter, at: number, synced?: ObservedGroups): boolean {
    if (this.replies.add(waiting, level, reply, at, synced)) return true;
    const refusedAt = beginReply(reply);
    reply.error(`${errorText('NO_REPLICAS')}: too many replies wait for replicas`);
    endReply(reply, refusedAt, waiting.operationId, REPLY_STATUS.executed);
    return false;
  }

  /**
   * Returns the positions of the operation's groups that this node leads with other owners. Valid until the next call.
   */
  private observedBy(reader: OperationsReader, store: StoreShards): ObservedGroups {
    this.waiting.observed.count = 0;
    this.observe(reader.partition, store);
    for (let i = 0; i < reader.routeCount; i++) this.observe(reader.routePartition(i), store);
    return this.waiting.observed;
  }

  /** Returns the positions of all the operation's groups. Valid until the next call. */
  private requestSyncs(reader: OperationsReader, store: StoreShards, need: SyncNeed): ObservedGroups {
    const { synced } = this;
    synced.count = 0;
    for (let i = 0; i <= reader.routeCount; i++) {
      const group = store.groupIn(i === 0 ? reader.partition : reader.routePartition(i - 1));
      synced.add(group, this.positions.sequences[group]);
      this.parts.syncs.request(group, need === 'later');
    }
    return synced;
  }

  private observe(partition: number, store: StoreShards): void {
    const group = store.groupIn(partition);
    if (this.leadership.tracker.leads(group)) this.waiting.observed.add(group, this.positions.sequences[group]);
  }
}

export function levelOf({ flags }: OperationsReader, store: StoreShards): Consistency {
  const asked = consistencyOf(flags);
  return asked === CONSISTENCY.store ? store.consistency : asked;
}
