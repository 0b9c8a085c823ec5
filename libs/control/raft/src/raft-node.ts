/**
 * One member of a Raft group (Ongaro, "Consensus: Bridging Theory and Practice", 2014). It has no disk, network or
 * clock: messages and ticks go in, and everything to write, send and apply comes out as a {@link Ready}. The API
 * follows etcd's raft library.
 *
 * `tick` is the only source of time. Before a message or a read, the caller must deliver all ticks that have elapsed on
 * a monotonic clock, including after a process pause. Lease safety depends on this.
 */
import { assert, assertNever } from '#libs/foundation/kernel';
import { RAFT_BOUNDS } from './bounds.js';
import { NO_ID, type Configuration, type NodeId } from './configuration.js';
import { Core, type Role } from './core.js';
import type { RaftCounters } from './counters.js';
import { Elections } from './elections.js';
import type { Entry } from './entry.js';
import { Follower } from './follower.js';
import { Leader } from './leader.js';
import type { HardState, Snapshot } from './log-storage.js';
import type { MemberChange } from './member-changes.js';
import type { Message, VoteRequest } from './messages.js';
import { settingsOf, type RaftOptions } from './options.js';
import { hasQuorum } from './quorum.js';
import type { Acknowledgement, Proposal, Refusal } from './proposal.js';
import type { ReadState } from './reads.js';
import type { Ready } from './ready.js';
import { SAFETY_RULES, type SafetyRules } from './rules.js';

const NO_MESSAGES: readonly Message[] = [];
const NO_ENTRIES: readonly Entry[] = [];

export interface RaftStatus {
  readonly id: NodeId;
  readonly role: Role;
  readonly term: number;
  readonly vote: NodeId;
  readonly leader: NodeId;
  readonly commit: number;
  readonly applied: number;
  readonly firstIndex: number;
  readonly lastIndex: number;
  readonly configuration: Configuration;
}

export class RaftNode {
  private readonly core: Core;
  private readonly elections: Elections;
  private readonly follower: Follower;
  private leadership: Leader | undefined;
  private written: HardState;
  private outstanding: Ready | undefined;
  /** Ticks since the outstanding Ready was handed out. */
  private outstandingTicks = 0;
  private readonly readStates: ReadState[] = [];
  private readonly abortedReads: number[] = [];

  constructor(options: RaftOptions, rules: SafetyRules = SAFETY_RULES) {
    this.core = new Core(settingsOf(options), rules);
    this.written = this.core.hardState;
    this.follower = new Follower(this.core);
    this.elections = new Elections(this.core, () => this.lead());
  }

  get status(): RaftStatus {
    const { id, role, term, vote, leader, log, configuration } = this.core;
    const { commit, applied, firstIndex, lastIndex } = log;
    return { id, role, term, vote, leader, commit, applied, firstIndex, lastIndex, configuration };
  }

  /** The role from {@link status}, for frequent callers. */
  get role(): Role {
    return this.core.role;
  }

  get term(): number {
    return this.core.term;
  }

  get counters(): Readonly<RaftCounters> {
    return this.core.counters;
  }

  /**
   * Whether part of this node's log was lost and is not yet restored. The node then cannot lead, and votes only for
   * members that have the lost part.
   */
  get isIncomplete(): boolean {
    return this.core.isIncomplete;
  }

  /** Returns the term of an entry, or undefined if the entry is compacted or absent. */
  termAt(index: number): number | undefined {
    return this.core.log.term(index);
  }

  /** Returns a peer's match index, or undefined if this node is not the leader or the peer is unknown. */
  matchOf(id: NodeId): number | undefined {
    return this.leadership?.matchOf(id);
  }

  /** Returns whether this node is the leader and the member has responded recently. */
  isActive(id: NodeId): boolean {
    return this.leadership?.isActive(id) === true;
  }

  /** Advances the logical clock by one tick. */
  tick(): void {
    const { core } = this;
    this.outstandingTicks++;
    if (this.leadership !== undefined) {
      this.leadership.tick();
      // Otherwise its heartbeats would continue, but it would never apply committed entries or reply to requests.
      if (this.hasDiskHung) core.becomeFollower(core.term, NO_ID);
    } else {
      core.sinceLeader++;
      // An election does not time out while its requests wait for the disk, because no other node has seen it yet.
      const isHeldUp = core.role === 'candidate' && this.changedHardState() !== undefined;
      if (!isHeldUp && ++core.electionElapsed >= core.electionTimeout) this.elections.onTimeout();
    }
    this.retire();
  }

  /** Processes a message. A misaddressed message, or one that contradicts committed state, is dropped and counted. */
  step(message: Message): void {
    const { core } = this;
    if (message.to !== core.id || message.from === core.id) {
      core.counters.misaddressed++;
      return;
    }
    if (message.term > core.term + RAFT_BOUNDS.maxTermLead) {
      core.counters.contradictions++;
      return;
    }
    if (message.term < core.term) this.answerOldTerm(message);
    else if (message.type === 'vote-request' && this.disturbs(message)) this.refuseDisturbance(message);
    else {
      if (message.term > core.term) this.followTermOf(message);
      this.handle(message);
    }
    this.retire();
  }

  /** Appends a command to the log if this node is the leader. `version` (0 to 255) is the format of `data`. */
  propose(data: Uint8Array, version: number): Proposal {
    return this.leadership?.propose(data, version) ?? this.notLeader();
  }

  /**
   * Changes the membership in one step if at most one voter changes. Otherwise, or with `alwaysJoint`, it uses a joint
   * configuration.
   */
  changeMembers(changes: readonly MemberChange[], alwaysJoint = false): Proposal {
    return this.leadership?.changeMembers(changes, alwaysJoint) ?? this.notLeader();
  }

  /**
   * Transfers leadership to a voter, by default the one with the most up-to-date log. The transfer is abandoned after
   * one election timeout.
   */
  transferLeadership(to: NodeId = NO_ID): Acknowledgement {
    return this.leadership?.transfer(to) ?? this.notLeader();
  }

  /** Requests a linearizable read. A later Ready has a ReadState with this context, or lists it in `abortedReads`. */
  read(context: number, mode: 'quorum' | 'lease' = 'quorum'): Acknowledgement {
    return this.leadership?.read(context, mode === 'lease') ?? this.notLeader();
  }

  /** Starts an election without waiting for the timeout. For single-member groups and tests. */
  campaign(): void {
    if (this.leadership === undefined) this.elections.onTimeout();
  }

  /**
   * Returns the messages that can be sent now, even during a disk write. Returns none while the term or vote is not
   * durable, and never one that acknowledges data that is not durable. A leader's entries are therefore written to all
   * disks in parallel (§10.2.1), and a slow disk does not delay heartbeats. Messages that are not taken appear in the
   * next Ready.
   */
  takeMessages(): readonly Message[] {
    const { core } = this;
    if (this.changedHardState() !== undefined) return NO_MESSAGES;
    this.leadership?.pump();
    if (core.outbox.length === 0) return NO_MESSAGES;
    this.leadership?.reads.closeRound();
    const messages = core.outbox;
    core.outbox = [];
    return messages;
  }

  /**
   * Returns committed entries that are durable on this node. The caller must apply them now, even during a disk write,
   * because they count as applied from this call on. Entries that are not taken appear in the next Ready.
   */
  takeCommitted(): readonly Entry[] {
    const { log, settings } = this.core;
    if (this.outstanding !== undefined && this.outstanding.committed.length > 0) return NO_ENTRIES;
    const entries = log.nextDurable(settings.maxCommittedBytes);
    if (entries.length > 0) log.appliedTo(entries[entries.length - 1].index);
    return entries;
  }

  /** Returns whether there is work to do. Always false until `advance` is called for the previous Ready. */
  hasReady(): boolean {
    const { core } = this;
    if (this.outstanding !== undefined) return false;
    this.leadership?.pump();
    return (
      core.outbox.length > 0 ||
      core.acknowledgements.length > 0 ||
      core.log.unstableBytes > 0 ||
      core.log.pendingSnapshot !== undefined ||
      core.log.hasNextCommitted ||
      this.readStates.length > 0 ||
      this.abortedReads.length > 0 ||
      this.changedHardState() !== undefined
    );
  }

  /** Returns the pending work. Messages and ticks may arrive before `advance`; their effects go into the next Ready. */
  ready(): Ready {
    assert(this.outstanding === undefined, 'advance() must be called before the next ready()');
    const { core } = this;
    this.leadership?.pump();
    this.leadership?.reads.closeRound();
    const hardState = this.changedHardState();
    const snapshot = core.log.pendingSnapshot;
    const entries = core.log.unstableEntries;
    const messages = [...core.outbox, ...core.acknowledgements];
    core.outbox = [];
    core.acknowledgements = [];
    this.outstandingTicks = 0;
    this.outstanding = {
      hardState,
      snapshot,
      entries,
      messages,
      committed: core.log.nextCommitted(core.settings.maxCommittedBytes),
      readStates: this.readStates.splice(0),
      abortedReads: this.abortedReads.splice(0),
      mustSync: hardState !== undefined || snapshot !== undefined || entries.length > 0,
    };
    return this.outstanding;
  }

  /** Reports that the last Ready has been completely written, sent and applied. */
  advance(): void {
    const done = this.outstanding;
    assert(done !== undefined, 'advance() without a ready()');
    this.outstanding = undefined;
    const { log, configurations } = this.core;
    const { hardState, snapshot, entries, committed } = done;
    if (hardState !== undefined) this.written = hardState;
    if (snapshot !== undefined) log.snapshotStable(snapshot);
    const last = entries.at(-1);
    if (last !== undefined) log.stableTo(last.index, last.term);
    log.appliedTo(committed.at(-1)?.index ?? Math.max(log.applied, snapshot?.index ?? 0));
    configurations.forgetBefore(log.applied);
    this.leadership?.commit();
    this.retire();
  }

  /**
   * Builds a snapshot from `data`, the serialized state machine after all applied entries. After storing the snapshot,
   * the caller may compact the log that it covers.
   *
   * Returns undefined if the latest snapshot is as recent, or if this node does not know its configuration yet. Also
   * returns undefined if covered entries must be written again because a new leader replaced the end of them during the
   * write; try again later.
   */
  snapshotOf(data: Uint8Array): Snapshot | undefined {
    const { log, configurations } = this.core;
    assert(data.length <= RAFT_BOUNDS.maxSnapshotBytes, `a snapshot of ${data.length} bytes is too large`);
    const index = log.applied;
    const configuration = configurations.at(index);
    const term = log.term(index);
    if (index <= log.snapshot.index || index > log.stableIndex) return undefined;
    if (term === undefined || configuration.voters.length === 0) return undefined;
    return { index, term, configuration, data };
  }

  /**
   * Returns true if the vote request would disrupt a leader that may be alive and did not request the election
   * (§4.2.3).
   */
  private disturbs({ from, term, pre, transfer }: VoteRequest): boolean {
    const { core } = this;
    const isRepeated = !pre && term === core.term && core.vote === from;
    return core.isSticky && !transfer && !isRepeated;
  }

  private refuseDisturbance(request: VoteRequest): void {
    this.core.counters.stickyRefusals++;
    this.elections.answer(request, false);
  }

  /** Moves to the message's higher term, unless it is a pre-vote or its grant (§9.6). */
  private followTermOf(message: Message): void {
    const isPreVote = message.type === 'vote-request' && message.pre;
    const isPreVoteGrant = message.type === 'vote-reply' && message.pre && message.granted;
    if (!isPreVote && !isPreVoteGrant) this.core.becomeFollower(message.term, NO_ID);
  }

  /** Replies with the current term, so that an old leader resigns and a candidate catches up. */
  private answerOldTerm(message: Message): void {
    if (message.type === 'vote-request') return this.elections.answer(message, false);
    if (!isFromLeader(message)) return;
    this.core.send({ type: 'append-reply', to: message.from, rejected: true, index: 0, hintIndex: 0, hintTerm: 0 });
  }

  private handle(message: Message): void {
    switch (message.type) {
      case 'vote-request':
        return this.elections.onRequest(message);
      case 'vote-reply':
        return this.elections.onReply(message);
      case 'append-reply':
        return this.leadership?.onAppendReply(message);
      case 'heartbeat-reply':
        return this.leadership?.onHeartbeatReply(message);
      case 'snapshot-reply':
        return this.leadership?.onSnapshotReply(message);
      case 'append':
        return this.acceptsLeader(message.from) ? this.follower.onAppend(message) : undefined;
      case 'heartbeat':
        return this.acceptsLeader(message.from) ? this.follower.onHeartbeat(message) : undefined;
      case 'snapshot':
        return this.acceptsLeader(message.from) ? this.follower.onSnapshot(message) : undefined;
      case 'timeout-now':
        if (this.acceptsLeader(message.from) && this.core.isPromotable) this.elections.begin(true);
        return;
      default:
        return assertNever(message);
    }
  }

  /** Records that the leader of this term is alive. Returns false if the term already has a different leader. */
  private acceptsLeader(leader: NodeId): boolean {
    const { core } = this;
    if (core.role === 'leader' || (core.leader !== NO_ID && core.leader !== leader)) {
      core.counters.contradictions++;
      return false;
    }
    if (core.role !== 'follower') core.becomeFollower(core.term, leader);
    core.leader = leader;
    core.sinceLeader = 0;
    core.electionElapsed = 0;
    core.refusedRounds = 0;
    return true;
  }

  /** Makes this node the leader after it has won the election. */
  private lead(): void {
    const { core } = this;
    core.role = 'leader';
    core.isCampaigning = false;
    core.leader = core.id;
    // A leader makes no lease promise, so it may vote as soon as it resigns.
    core.sinceLeader = core.settings.electionTicks;
    core.refusedRounds = 0;
    core.counters.electionsWon++;
    this.follower.reset();
    this.leadership = new Leader(core, this.readStates);
  }

  /** Aborts the pending reads of a node that is no longer the leader. */
  private retire(): void {
    const { leadership, core } = this;
    if (leadership === undefined || core.role === 'leader') return;
    this.abortedReads.push(...leadership.reads.drain());
    this.leadership = undefined;
  }

  /** The ticks until the next heartbeat or election timeout, up to one heartbeat interval. The host may deliver them together. */
  get ticksUntilDue(): number {
    const { settings, electionTimeout, electionElapsed } = this.core;
    const ticks = this.leadership?.ticksUntilHeartbeat ?? electionTimeout - electionElapsed;
    return Math.max(1, Math.min(ticks, settings.heartbeatTicks));
  }

  /** Always false if no quorum exists without this node, because no other node could take over. */
  private get hasDiskHung(): boolean {
    const { settings, configuration, id } = this.core;
    if (this.outstanding?.mustSync !== true) return false;
    if (this.outstandingTicks < RAFT_BOUNDS.diskStallTimeouts * settings.electionTicks) return false;
    return !hasQuorum(configuration, (voter) => voter === id);
  }

  private changedHardState(): HardState | undefined {
    const { hardState } = this.core;
    const { term, vote } = this.written;
    return hardState.term === term && hardState.vote === vote ? undefined : hardState;
  }

  private notLeader(): Refusal {
    return { ok: false, reason: 'not-leader', leader: this.core.leader };
  }
}

function isFromLeader({ type }: Message): boolean {
  return type === 'append' || type === 'heartbeat' || type === 'snapshot' || type === 'timeout-now';
}
