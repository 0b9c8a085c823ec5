/**
 * Drives one {@link RaftNode}: it supplies ticks from the monotonic clock, exchanges messages over the bus, persists
 * the log and applies committed entries to the state machine.
 *
 * One Ready is processed at a time. Input that arrives during a disk write goes into the next Ready, except for work
 * that needs no write: messages that depend on no unsaved state, and committed entries. A disk error stops the member
 * permanently, because nothing can be assumed durable after it. A write that only lacks space waits for it.
 */
import { DecodeError } from '#libs/foundation/kernel';
import type {
  Bus,
  BusSubscription,
  Clock,
  Disk,
  DiskSpace,
  Logger,
  Rng,
  Timers,
  TimerHandle,
} from '#libs/foundation/ports';
import {
  ENTRY_TYPES,
  MemoryLogStorage,
  NO_ID,
  RaftNode,
  type Acknowledgement,
  type Entry,
  type LogStorage,
  type MemberChange,
  type NodeId,
  type Proposal,
  type RaftCounters,
  type RaftStatus,
  type Ready,
  type Role,
  type Snapshot,
} from '#libs/control/raft';
import type { RaftLogFiles } from '#libs/control/raft-log';
import { RaftCompactor } from './raft-compactor.js';
import { RaftMail } from './raft-mail.js';
import type { RaftTiming } from './raft-timing.js';
import { TickSource } from './tick-source.js';

export interface RaftMemberPorts {
  readonly bus: Bus;
  readonly disk: Disk;
  readonly diskSpace?: DiskSpace | undefined;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly rng: Rng;
  readonly logger: Logger;
}

/**
 * The state that the log's commands change. `restore` and `apply` throw DecodeError for data that this release cannot
 * read.
 */
export interface StateMachine {
  /** Replaces the state with a snapshot. Empty bytes mean the initial state. */
  restore(bytes: Uint8Array): void;
  apply(command: Uint8Array, version: number): void;
  snapshot(): Uint8Array;
}

export interface RaftMemberListener {
  /** Called after entries were applied or the role changed. It may also be called when neither happened. */
  onProgress(): void;
  /** Called when the member has stopped permanently. */
  onFailed(error: Error): void;
}

export interface RaftMemberParts {
  readonly id: NodeId;
  readonly groupId: string;
  readonly storage: MemoryLogStorage;
  readonly files: RaftLogFiles;
  readonly machine: StateMachine;
  readonly listener: RaftMemberListener;
  readonly timing: RaftTiming;
  subjectOf(id: NodeId): string;
}

export class RaftMember {
  /** The monotonic time of the last message from a leader. */
  leaderSeenAtMs = -Infinity;
  private readonly node: RaftNode;
  private readonly mail: RaftMail;
  private readonly ticks: TickSource;
  private readonly compactor: RaftCompactor;
  private readonly reads = new Map<number, () => void>();
  private lastRead = 0;
  private timer: TimerHandle | undefined;
  private reportedRole: Role = 'follower';
  private isWriting = false;
  private writeBeganAtMs = 0;
  private isScheduled = false;
  private isStopped = false;
  private isUnhurried = false;
  private failure: Error | undefined;
  private onIdle: (() => void) | undefined;
  private subscription: BusSubscription | undefined;

  constructor(
    private readonly ports: RaftMemberPorts,
    private readonly parts: RaftMemberParts,
  ) {
    const { id, groupId, storage, files, timing } = parts;
    this.node = new RaftNode({ id, storage, rng: ports.rng, ...timing.inTicks });
    this.mail = new RaftMail(ports, groupId, id, (to) => parts.subjectOf(to));
    this.ticks = new TickSource(ports.clock, timing.tickMs, timing.inTicks.electionTicks);
    this.compactor = new RaftCompactor(storage, files, timing.compaction, (error) => this.fail(error));
    parts.machine.restore(storage.snapshot.data);
  }

  get status(): RaftStatus {
    return this.node.status;
  }

  get counters(): Readonly<RaftCounters> {
    return this.node.counters;
  }

  /** The number of messages that were dropped before they reached Raft, by reason. */
  get dropped(): RaftMail['dropped'] {
    return this.mail.dropped;
  }

  /** The error that stopped the member, or undefined if there was none. */
  get failed(): Error | undefined {
    return this.failure;
  }

  get isWaitingForSpace(): boolean {
    return this.parts.files.spaceWait.isWaiting;
  }

  /** How long the write in progress has taken, with its sync. It is 0 if there is none. */
  get writeWaitMs(): number {
    return this.isWriting ? this.ports.clock.monotonicMs() - this.writeBeganAtMs : 0;
  }

  get isLeader(): boolean {
    return !this.isOver && this.node.role === 'leader';
  }

  leadsIn(term: number): boolean {
    return this.isLeader && this.node.term === term;
  }

  /** True if this member is the leader and has applied all entries of earlier terms, so its state is current. */
  get isReadyLeader(): boolean {
    const { applied, term } = this.node.status;
    return this.isLeader && this.node.termAt(applied) === term;
  }

  /** True if this member lost part of its log and no leader has restored it yet. */
  get isIncomplete(): boolean {
    return this.node.isIncomplete;
  }

  /** True if this member is the only member of the group. */
  get isAlone(): boolean {
    const { voters, outgoing, learners } = this.node.status.configuration;
    return voters.length === 1 && outgoing.length === 0 && learners.length === 0 && voters[0] === this.parts.id;
  }

  /** Subscribes to Raft messages and starts the timer. The only member of a group elects itself immediately. */
  start(): void {
    this.parts.files.spaceWait.enable(this.ports.timers, (error) =>
      this.ports.logger.log('ERROR', 'RAFT', 'the disk is full: this member waits for space', { error }),
    );
    this.subscription = this.ports.bus.subscribe(this.parts.subjectOf(this.parts.id), ({ payload }) =>
      this.receive(payload),
    );
    if (this.isAlone) this.node.campaign();
    this.armTimer();
    this.work();
  }

  /** Returns the term of an entry in the in-memory log, or undefined if the entry is compacted or does not exist. */
  termAt(index: number): number | undefined {
    return this.node.termAt(index);
  }

  /** The durable part of the log, for inspection. */
  get log(): LogStorage {
    return this.parts.storage;
  }

  /** On the leader, returns the highest index known to be replicated to a follower. */
  matchOf(id: NodeId): number | undefined {
    return this.node.matchOf(id);
  }

  /** On the leader, returns whether a member has replied recently. */
  isActive(id: NodeId): boolean {
    return this.node.isActive(id);
  }

  propose(command: Uint8Array, version: number): Proposal {
    return this.wake(this.node.propose(command, version));
  }

  changeMembers(changes: readonly MemberChange[]): Proposal {
    return this.wake(this.node.changeMembers(changes));
  }

  transferLeadership(to: NodeId = NO_ID): Acknowledgement {
    return this.wake(this.node.transferLeadership(to));
  }

  /**
   * Calls back once a quorum has confirmed that this member was still the leader after the call. Otherwise it never
   * calls back.
   */
  confirm(done: () => void): void {
    this.catchUp();
    const context = ++this.lastRead;
    if (this.wake(this.node.read(context)).ok) this.reads.set(context, done);
  }

  /**
   * Stops after the write in progress. A leader first transfers leadership if a voter has the whole log, but does not
   * wait for the election. Otherwise the other members elect a leader after their election timeout.
   */
  stop(onStopped: () => void): void {
    if (this.isLeader && !this.isAlone) {
      this.node.transferLeadership();
      this.work();
    }
    this.raiseFloor();
    this.end(onStopped);
  }

  private get isOver(): boolean {
    return this.isStopped || this.failure !== undefined;
  }

  private end(onStopped: () => void): void {
    this.isStopped = true;
    this.timer?.cancel();
    this.subscription?.unsubscribe();
    this.reads.clear();
    this.parts.files.spaceWait.giveUp();
    const close = (): void => this.parts.files.close(() => onStopped());
    if (this.isWriting) this.onIdle = close;
    else close();
  }

  private armTimer(): void {
    const { tickMs, aloneMs } = this.parts.timing;
    this.isUnhurried = this.isAlone;
    this.timer = this.ports.timers.after(this.isUnhurried ? aloneMs : tickMs * this.node.ticksUntilDue, () => {
      if (this.isOver) return;
      this.catchUp();
      this.work();
      this.raiseFloor();
      this.armTimer();
    });
  }

  /** No peer would notice that the only member has lost the end of its log. Storage nodes would drop the stores that it forgot. */
  private raiseFloor(): void {
    if (!this.isUnhurried || !this.isLeader) return;
    const index = Math.min(this.node.status.applied, this.parts.storage.lastIndex);
    const term = this.node.termAt(index);
    if (term !== undefined) this.parts.files.raiseFloor({ term, index });
  }

  private receive(payload: Uint8Array): void {
    if (this.isOver) return;
    const message = this.mail.open(payload);
    if (message === undefined) return;
    this.catchUp();
    this.node.step(message);
    if (message.from === this.node.status.leader) this.leaderSeenAtMs = this.ports.clock.monotonicMs();
    this.schedule();
  }

  /** Delivers all ticks that are due. This must precede any other input. */
  private catchUp(): void {
    for (let due = this.ticks.due(); due > 0; due--) this.node.tick();
  }

  /** Switches to the normal tick interval once a second member has joined, because that member expects heartbeats. */
  private useGroupTickInterval(): void {
    if (!this.isUnhurried || this.isAlone || this.isOver) return;
    this.timer?.cancel();
    this.catchUp();
    this.armTimer();
  }

  private wake<T>(answer: T): T {
    this.schedule();
    return answer;
  }

  /** Defers work to the end of the turn, so that input that arrives together is written together. */
  private schedule(): void {
    if (this.isScheduled) return;
    this.isScheduled = true;
    this.ports.timers.endOfTurn(() => {
      this.isScheduled = false;
      this.work();
    });
  }

  /**
   * Processes pending work. A write starts before entries are applied, and work that needs no write continues during
   * it.
   */
  private work(): void {
    while (!this.isOver) {
      for (const message of this.node.takeMessages()) this.mail.send(message);
      const committed = this.node.takeCommitted();
      const ready = this.isWriting || !this.node.hasReady() ? undefined : this.node.ready();
      if (ready?.mustSync === true) this.write(ready);
      if (committed.length > 0 && this.apply(committed)) this.parts.listener.onProgress();
      if (ready === undefined && committed.length === 0) return this.reportRole();
      if (ready?.mustSync === false) this.carryOut(ready);
    }
  }

  /** Reports a role change that produced no other work. */
  private reportRole(): void {
    const { role } = this.node;
    if (role === this.reportedRole) return;
    this.reportedRole = role;
    this.parts.listener.onProgress();
  }

  private write(ready: Ready): void {
    this.isWriting = true;
    this.writeBeganAtMs = this.ports.clock.monotonicMs();
    this.parts.files.write(ready, (error) => {
      this.isWriting = false;
      if (error !== undefined) this.fail(error);
      else if (!this.isOver) this.carryOut(ready);
      this.onIdle?.();
      this.work();
    });
  }

  /** Processes a Ready whose writes are complete, in the order that Raft requires. */
  private carryOut(ready: Ready): void {
    const { storage, listener } = this.parts;
    if (ready.hardState !== undefined) storage.hardState = ready.hardState;
    if (ready.snapshot !== undefined) storage.install(ready.snapshot);
    storage.append(ready.entries);
    for (const message of ready.messages) this.mail.send(message);
    if (!this.apply(ready.committed, ready.snapshot)) return;
    for (const { context } of ready.readStates) this.answerRead(context);
    for (const context of ready.abortedReads) this.reads.delete(context);
    this.node.advance();
    this.compactor.onApplied(this.node.status.applied, () => this.snapshot());
    listener.onProgress();
    this.useGroupTickInterval();
  }

  /** Returns false if the entries cannot be applied, which stops this member. */
  private apply(committed: readonly Entry[], snapshot?: Snapshot): boolean {
    const { machine } = this.parts;
    try {
      if (snapshot !== undefined) machine.restore(snapshot.data);
      for (const { type, data, version } of committed) {
        if (type === ENTRY_TYPES.COMMAND) machine.apply(data, version);
      }
      return true;
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      this.fail(new Error(`the group's log cannot be applied here: ${error.message}`, { cause: error }));
      return false;
    }
  }

  /** Completes a read. The leader has already applied everything that was committed before the read was requested. */
  private answerRead(context: number): void {
    const done = this.reads.get(context);
    this.reads.delete(context);
    done?.();
  }

  private snapshot(): Snapshot | undefined {
    return this.node.snapshotOf(this.parts.machine.snapshot());
  }

  private fail(error: Error): void {
    if (this.isOver) return;
    this.failure = error;
    this.timer?.cancel();
    this.subscription?.unsubscribe();
    this.reads.clear();
    this.ports.logger.log('ERROR', 'RAFT', `this member stops: ${error.message}`, { error });
    this.parts.listener.onFailed(error);
  }
}
