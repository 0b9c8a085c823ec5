/**
 * The only place where the cluster state changes. The leader decides on its speculative state, which is the committed
 * state plus its own proposals, and proposes the resulting events. All coordinators apply the committed events. A
 * coordinator that loses leadership drops its speculative state and its pending replies.
 */
import {
  CLIENT_EVENT_KINDS,
  CLUSTER_LIMITS,
  decide,
  evolveAll,
  isOldTable,
  kindOfEvent,
  OLDEST_FEATURE_LEVEL,
  retentionWarning,
  sharedFailoverWarning,
  type AnyEventNotice,
  type ClusterCommand,
  type ClusterEvent,
  type ClusterState,
  type Decision,
  type Refusal,
} from '#libs/control/cluster';
import type { Clock, Logger } from '#libs/foundation/ports';
import { COORDINATOR_BOUNDS } from '../context/bounds.js';
import type { Publisher } from './publisher.js';
import type { RaftMember } from '../raft/raft-member.js';
import { commandVersion, encodeCommand, type ReplicatedCommand } from './commands.js';
import { logEntriesOf } from './log-entries.js';
import { ReplicatedState } from './replicated-state.js';

/** `blocked` means that the state cannot be changed here at the moment. The command itself was not found invalid. */
export type Outcome = Decision | (Refusal & { readonly blocked: true });

export interface StateManagerListener {
  /** Called in order with the events of each decision, before they are committed. */
  onDecided(events: readonly ClusterEvent[]): void;
  /** The committed state has changed. */
  onAgreed(): void;
  /** This coordinator has become the leader, and its state is current. */
  onLeading(): void;
  onFollowing(): void;
  /** Called once for each event that the leader logs. */
  takeTraceIdOfEvent(index: number): string | undefined;
}

interface PendingReply {
  readonly eventIndex: number;
  readonly send: () => void;
}

export class StateManager {
  readonly replicated = new ReplicatedState();
  /** The storage nodes that should lead only the partitions that no other owner can lead, according to heartbeats. */
  unfitNodes: ReadonlySet<string> = new Set();
  /** Returns the latest store id that a storage node reports of its folder, or 0. */
  keptStoreId: () => number = () => 0;
  private member: RaftMember | undefined;
  /** Set only while this coordinator is the leader. */
  private speculative: ClusterState | undefined;
  private readonly struck = new Set<string>();
  private ledTerm = 0;
  private raisedInTerm = 0;
  private announced: ClusterState | undefined;
  private notices: { readonly notice: AnyEventNotice; readonly encoded: Uint8Array }[] = [];
  private replies: PendingReply[] = [];

  constructor(
    private readonly ports: { readonly clock: Clock; readonly logger: Logger },
    private readonly publisher: Publisher,
    private readonly listener: StateManagerListener,
  ) {
    this.replicated.onApplied = (event, notice, encoded) => {
      if (event.type === 'NodeForgotten') this.struck.delete(event.nodeId);
      this.note(notice, encoded);
    };
  }

  /** The speculative state on the leader, and the latest known committed state on a follower. */
  get state(): ClusterState {
    return this.speculative ?? this.replicated.cluster;
  }

  /** On the leader, returns true if forgetting the node is decided but not yet committed. */
  isBeingForgotten(nodeId: string): boolean {
    return this.struck.has(nodeId);
  }

  /** Becomes false as soon as another term begins, even before that term is persisted. */
  get isLeading(): boolean {
    return this.speculative !== undefined && this.member?.leadsIn(this.ledTerm) === true;
  }

  /** True if this coordinator has been elected with an old table. It leads once {@link raiseOldTable} is committed. */
  get mustRaise(): boolean {
    return isOldTable(this.replicated.cluster.table) && this.member?.isReadyLeader === true;
  }

  raiseOldTable(): void {
    const term = this.member?.status.term ?? 0;
    if (!this.mustRaise || term === this.raisedInTerm) return;
    const raise: ClusterEvent = { type: 'FeatureLevelRaised', level: OLDEST_FEATURE_LEVEL };
    if (this.propose([raise], this.replicated.cluster.eventIndex) === undefined) this.raisedInTerm = term;
  }

  /** Sets the Raft member that replicates the state. It must already have restored its snapshot. */
  attach(member: RaftMember): void {
    this.member = member;
    this.announce();
  }

  /** Called when the member may have applied entries or changed its role. */
  onProgress(): void {
    const leads = this.member?.isReadyLeader === true;
    if (this.speculative !== undefined && !this.isLeading) this.follow();
    this.announce();
    if (!this.isLeading && leads && !this.mustRaise) this.lead();
    this.settle();
  }

  /** Called when the member has stopped, after which nothing changes. */
  halt(): void {
    if (this.speculative !== undefined) this.follow();
  }

  apply(command: ClusterCommand): Outcome {
    if (this.speculative === undefined || !this.isLeading) return blocked('this coordinator does not lead');
    const informed =
      command.type === 'Change' ? { ...command, wallMs: this.wallMs(), keptStoreId: this.keptStoreId() } : command;
    const decision = decide(this.speculative, informed, this.unfitNodes);
    if (!decision.ok || decision.events.length === 0) return decision;
    const pending = this.speculative.eventIndex - this.replicated.cluster.eventIndex;
    if (pending >= COORDINATOR_BOUNDS.maxPendingEvents) return blocked('too many changes wait to be agreed on');
    for (const events of logEntriesOf(decision.events)) {
      const problem = this.propose(events, this.speculative.eventIndex);
      if (problem !== undefined) return blocked(problem);
      const before: ClusterState = this.speculative;
      this.speculative = evolveAll(before, events);
      this.warnOfStores(before, this.speculative);
      for (const event of events) if (event.type === 'NodeForgotten') this.struck.add(event.nodeId);
      this.listener.onDecided(events);
    }
    return decision;
  }

  /**
   * Calls back once all events up to `eventIndex` are committed. If they already are, it calls back once a quorum has
   * confirmed this leader. It never calls back if leadership is lost first, or if too many replies are waiting.
   */
  whenAgreed(eventIndex: number, send: () => void): void {
    if (this.replicated.cluster.eventIndex >= eventIndex) this.member?.confirm(send);
    else if (this.replies.length < COORDINATOR_BOUNDS.maxPendingReplies) this.replies.push({ eventIndex, send });
  }

  private propose(events: readonly ClusterEvent[], baseEventIndex: number): string | undefined {
    if (events.length > CLUSTER_LIMITS.maxEventsAtOnce) return 'these are too many changes at once';
    const atMs = this.wallMs();
    const command: ReplicatedCommand = { type: 'events', batch: { baseEventIndex, atMs, events } };
    const proposal = this.member?.propose(encodeCommand(command), commandVersion(command));
    if (proposal === undefined) return 'this coordinator belongs to no group';
    return proposal.ok ? undefined : `the change cannot be proposed now: ${proposal.problem ?? proposal.reason}`;
  }

  private wallMs(): number {
    return Math.max(0, Math.floor(this.ports.clock.wallMs()));
  }

  /** Logs the warnings of new and changed stores that they did not have before. */
  private warnOfStores(before: ClusterState, after: ClusterState): void {
    const [earlier, stores] = [before, after].map(({ table }) => table?.stores ?? []);
    if (earlier === stores) return;
    for (const store of stores.filter((each) => !earlier.includes(each))) {
      const former = earlier.find(({ id }) => id === store.id);
      for (const warningOf of [retentionWarning, sharedFailoverWarning]) {
        const warning = warningOf(store, stores);
        if (warning === undefined || (former !== undefined && warningOf(former, earlier) === warning)) continue;
        this.ports.logger.log('WARN', 'COORDINATOR', `store "${store.name}": ${warning}`);
      }
    }
  }

  private note(notice: AnyEventNotice, encoded: Uint8Array): void {
    if (this.member?.isLeader !== true) return;
    this.notices.push({ notice, encoded });
    const traceId = this.listener.takeTraceIdOfEvent(notice.index);
    // The gateway logs the commands behind these events, at a limited rate.
    const level = CLIENT_EVENT_KINDS.includes(kindOfEvent(notice.name) ?? '') ? 'DEBUG' : 'INFO';
    this.ports.logger.log(level, 'COORDINATOR', notice.name, { traceId, details: notice.fields });
  }

  private lead(): void {
    this.speculative = this.replicated.cluster;
    this.ledTerm = this.member?.status.term ?? 0;
    this.listener.onLeading();
    this.publisher.publishTable();
  }

  private follow(): void {
    this.speculative = undefined;
    this.struck.clear();
    this.replies = [];
    this.notices = [];
    this.listener.onFollowing();
  }

  /** Passes newly committed state to the publisher and the listener. Only the leader publishes it on the bus. */
  private announce(): void {
    const { cluster } = this.replicated;
    if (cluster !== this.announced) {
      this.announced = cluster;
      this.publisher.onAgreed(cluster, this.isLeading, this.state.eventIndex > cluster.eventIndex);
      this.listener.onAgreed();
    }
    for (const { notice, encoded } of this.notices.splice(0)) this.publisher.publishEvent(notice, encoded);
  }

  private settle(): void {
    const { eventIndex } = this.replicated.cluster;
    const due = this.replies.filter((reply) => reply.eventIndex <= eventIndex);
    if (due.length === 0) return;
    this.replies = this.replies.filter((reply) => reply.eventIndex > eventIndex);
    for (const reply of due) reply.send();
  }
}

function blocked(reason: string): Outcome {
  return { ok: false, reason, code: 'unavailable', blocked: true };
}
