/** Holds back the replies of operations that ask for more than the primary's word: see committed-replies.ts. */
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
import type { GroupLeadership } from './group-leadership.js';
import { ObservedGroups } from './observed-groups.js';
import type { WaitingReply } from './waiting-reply.js';

/** The part of its gateway's patience for which an operation waits here: the answer that it was in vain has to arrive as well. */
const PATIENCE = 0.8;

/** What WAIT asks for. */
export interface AwaitedReplicas {
  readonly count: number;
  readonly timeoutMs: number;
}

export class ReplyGate {
  /** Of the operation at hand. */
  private readonly observed = new ObservedGroups();

  constructor(
    private readonly leadership: GroupLeadership,
    private readonly positions: GroupPositions,
    private readonly replies: CommittedReplies,
    private readonly parts: { readonly clock: Clock; readonly traces: Pick<OperationTraces, 'current'> },
  ) {}

  /**
   * Takes an executed operation's reply, which lies in the writer from `at` on, out of it where the reply has to wait. False: it leaves
   * with its frame. Nothing waits at ONE, nor where the node that executed it is the only owner.
   */
  holds(
    reader: OperationsReader,
    store: StoreShards,
    link: GatewayLink,
    reply: ReplyWriter,
    at: number,
    hasChanged: boolean,
  ): boolean {
    const level = levelOf(reader, store);
    if (level === CONSISTENCY.one) return false;
    const waitLevel = level === CONSISTENCY.all ? WAIT_LEVELS.all : WAIT_LEVELS.quorum;
    const observed = this.observedBy(reader, store);
    if (observed.count === 0) return false;
    // After the execution: the lease must have held until then.
    const nowMs = this.parts.clock.monotonicMs();
    if (this.replies.mayLeave(observed, waitLevel, nowMs)) return false;
    const waiting = this.begin(reader, link, nowMs, reader.deadlineMs * PATIENCE);
    waiting.hasChanged = hasChanged;
    return this.hold(waiting, waitLevel, reply, at);
  }

  /**
   * Whether nobody but this node's own log can say that what the operation would show stays: it asks for more than the primary's word, and
   * this node is the only owner of one of its partitions.
   */
  reliesOnLog(reader: OperationsReader, store: StoreShards): boolean {
    return levelOf(reader, store) !== CONSISTENCY.one && this.observedBy(reader, store).count <= reader.routeCount;
  }

  /** Whether the reply to an operation of one partition may have to wait for replicas. */
  involvesReplicas(reader: OperationsReader, store: StoreShards): boolean {
    return levelOf(reader, store) !== CONSISTENCY.one && this.leadership.tracker.leads(store.groupIn(reader.partition));
  }

  /** Answers, once they have it or the time is over, how many replicas have everything that was written until now. */
  holdsForReplicas(
    reader: OperationsReader,
    store: StoreShards,
    link: GatewayLink,
    reply: ReplyWriter,
    at: number,
    { count, timeoutMs }: AwaitedReplicas,
  ): boolean {
    if (this.observedBy(reader, store).count === 0) return false;
    const waiting = this.begin(reader, link, this.parts.clock.monotonicMs(), count > 0 ? timeoutMs : 0);
    waiting.isCount = true;
    return this.hold(waiting, WAIT_LEVELS.replicas(count), reply, at);
  }

  /** The reply of a read of what has just been observed. */
  private begin(reader: OperationsReader, link: GatewayLink, executedAtMs: number, patienceMs: number): WaitingReply {
    const waiting = this.replies.begin(link, reader.operationId);
    waiting.observed.copyFrom(this.observed);
    waiting.trace = this.parts.traces.current;
    waiting.isCount = waiting.hasChanged = false;
    waiting.executedAtMs = executedAtMs;
    waiting.deadlineMs = executedAtMs + patienceMs;
    return waiting;
  }

  private hold(waiting: WaitingReply, level: number, reply: ReplyWriter, at: number): boolean {
    const { operationId } = waiting;
    waiting.takeRecord(reply, at);
    if (this.replies.add(waiting, level)) return true;
    const refusedAt = beginReply(reply);
    reply.error(`${errorText('NO_REPLICAS')}: too many replies wait for replicas`);
    endReply(reply, refusedAt, operationId, REPLY_STATUS.executed);
    return false;
  }

  /** Where the groups of the operation's partitions stand that this node leads with others; valid until the next call. */
  private observedBy(reader: OperationsReader, store: StoreShards): ObservedGroups {
    this.observed.count = 0;
    this.observe(reader.partition, store);
    for (let i = 0; i < reader.routeCount; i++) this.observe(reader.routePartition(i), store);
    return this.observed;
  }

  private observe(partition: number, store: StoreShards): void {
    const group = store.groupIn(partition);
    if (this.leadership.tracker.leads(group)) this.observed.add(group, this.positions.sequences[group]);
  }
}

function levelOf({ flags }: OperationsReader, store: StoreShards): Consistency {
  const asked = consistencyOf(flags);
  return asked === CONSISTENCY.store ? store.consistency : asked;
}
