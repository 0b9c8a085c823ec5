/**
 * Lets transactions across partitions share one two-phase commit. A client's consecutive ones form a group while one chunk
 * of its input is executed. At the end of a turn, the groups that are due start together, unless many transactions are
 * running: they then wait for those, and more groups join them. A commit is atomic, so no client sees a later member before an
 * earlier one. If it definitely fails, the members run singly: each takes the way that it would have taken alone, when its
 * client has room for the reply.
 */
import type { Tracker } from '#libs/protocol/wire';
import type { GatewaySession } from '../sessions/gateway-session.js';
import type { Target } from './job.js';
import { levelFlagsOf, type Submission } from './submission.js';

/** A group takes no more transactions once it has this many, or their commands have this many bytes. */
export const MAX_SHARING = 128;
const MAX_GROUP_BYTES = 256 * 1_024;
/** The same for the groups of one commit together. A member's number is one byte. */
const MAX_MEMBERS = 255;
const MAX_COMMIT_BYTES = 2 * MAX_GROUP_BYTES;
/** A commit starts only while fewer members than this are running. Large commits would mostly meet each other's locks. */
const MAX_RUNNING_MEMBERS = 8;
/** No client waits longer than this for the transactions of others, be it before its commit or in it. */
export const PATIENCE_MS = 200;

export interface Sharer {
  readonly submission: Submission;
  readonly tracker: Tracker | undefined;
  readonly target: Target;
}

export interface SharedCommitsParts<Job> {
  /** Whether all commands of the client have ended, apart from its latest `count`. */
  mayStart(session: GatewaySession, count: number): boolean;
  /** Whether the gateway has too many operations in flight. */
  isSaturated(): boolean;
  /** Runs the jobs in one commit and ends them. If there are several and nothing has changed, it ends none and reports false. */
  commit(jobs: readonly Job[], onEnd: (hasEnded: boolean) => void): void;
  /** Starts a member of a failed commit. The client's earlier commands have ended. */
  startSingly(job: Job, onEnded: () => void): void;
  /** Starts a job that shares nothing, once the earlier ones have ended. */
  startAlone(job: Job): void;
  readonly turn: { readonly nowMs: number; open(): void };
}

class Group<Job extends Sharer> {
  /** Those that have not started singly. */
  readonly members: Job[] = [];
  bytes = 0;
  hasFailed = false;
  /** The client's next transaction, if it could not join. No further command runs before it. */
  next: Job | undefined = undefined;

  /** `onRepeated` is set for reads that are repeated. */
  constructor(
    readonly session: GatewaySession,
    readonly onRepeated?: () => void,
  ) {}

  /** Whether the group neither waits for its client's other commands nor holds them, because their keys keep them in order. */
  get runsBeside(): boolean {
    return this.onRepeated !== undefined || this.session.overlap?.written.hasAny === true;
  }

  get isFull(): boolean {
    return this.members.length >= MAX_SHARING || this.bytes >= MAX_GROUP_BYTES;
  }

  add(job: Job): void {
    this.members.push(job);
    for (const item of job.submission.items) if (item.kind === 'command') this.bytes += item.command.length;
  }
}

export class SharedCommits<Job extends Sharer> {
  /** The client whose input is being executed, and the group that its next transaction may join. */
  private reading: GatewaySession | undefined = undefined;
  private gathering: Group<Job> | undefined = undefined;
  private readonly groups = new Map<GatewaySession, Group<Job>>();
  /** The groups that wait for their clients' earlier commands, or for them to read. */
  private readonly waiting = new Set<Group<Job>>();
  /** The groups that wait for a commit. Each client has at most two: one of transactions, and one of repeated reads. */
  private due: Group<Job>[] = [];
  /** The groups that keep others from starting, and when the last of them started. */
  private readonly running = new Set<Group<Job>>();
  private startedAtMs = 0;

  constructor(private readonly parts: SharedCommitsParts<Job>) {}

  /** While this is true, the client may start only commands that become transactions. */
  get isGathering(): boolean {
    return this.gathering !== undefined;
  }

  get waitingCount(): number {
    return this.waiting.size + this.due.length;
  }

  beginInput(session: GatewaySession): void {
    this.endInput();
    this.reading = session;
  }

  endInput(): void {
    this.reading = undefined;
    if (this.gathering !== undefined) this.close(this.gathering);
  }

  /** Returns false if the job is not a part of a group, and need not wait for one. */
  take(job: Job): boolean {
    const isAcross = job.target === 'across';
    if (!isAcross && this.groups.size === 0) return false;
    const { session, isCounted } = job.submission.origin;
    const maySharePlace = isCounted !== true && mayShare(job);
    let group = this.groups.get(session);
    if (group === undefined) {
      if (!isAcross || session !== this.reading || !maySharePlace) return false;
      this.gathering = group = new Group(session);
      this.groups.set(session, group);
    }
    if (group === this.gathering && maySharePlace && isAlike(job, group.members.at(0) ?? job)) {
      group.add(job);
      if (!group.isFull) return true;
    } else group.next = job;
    if (group === this.gathering) this.close(group);
    return true;
  }

  /** Runs reads of one client in order, without waiting for its other commands. Calls back when all have ended. */
  repeat(jobs: readonly Job[], onEnd: () => void, from = 0): void {
    if (from === jobs.length) return onEnd();
    let end = from;
    const group = new Group<Job>(jobs[from].submission.origin.session, () => this.repeat(jobs, onEnd, end));
    while (end < jobs.length && !group.isFull && isAlike(jobs[end], jobs[from])) group.add(jobs[end++]);
    this.continue(group);
  }

  /** Continues the groups whose clients' earlier commands have been answered. */
  step(): void {
    if (this.waiting.size > 0) for (const group of this.waiting) this.startIfDue(group);
  }

  /** Ends the wait for the running groups once it is too long. Call this periodically. */
  sweep(nowMs: number): void {
    if (nowMs - this.startedAtMs >= PATIENCE_MS && this.running.size > 0) this.running.clear();
    if (this.due.length > 0) this.parts.turn.open();
  }

  /** Call this before the turn's frames are sent. */
  startCommits(): void {
    while (this.due.length > 0 && this.runningMembers < MAX_RUNNING_MEMBERS && !this.parts.isSaturated()) {
      const groups = this.takeDue();
      for (const group of groups) this.running.add(group);
      this.startedAtMs = this.parts.turn.nowMs;
      const jobs: Job[] = [];
      for (const { members } of groups) jobs.push(...members);
      this.parts.commit(jobs, (hasEnded) => {
        for (const group of groups) {
          group.hasFailed = !hasEnded;
          if (hasEnded) this.end(group);
          else this.continue(group);
        }
      });
    }
  }

  private get runningMembers(): number {
    let count = 0;
    for (const { members } of this.running) count += members.length;
    return count;
  }

  /** Removes the first group that is due, and the later ones that can share its commit. */
  private takeDue(): Group<Job>[] {
    const [first, ...others] = this.due;
    const taken = [first];
    let { bytes } = first;
    let count = first.members.length;
    const isOpen = first.members.every(isAnonymous);
    this.due = others.filter((group) => {
      const { members } = group;
      const fits = count + members.length <= MAX_MEMBERS && bytes + group.bytes <= MAX_COMMIT_BYTES;
      if (!isOpen || !fits || !isAlike(members[0], first.members[0]) || !members.every(isAnonymous)) return true;
      taken.push(group);
      count += members.length;
      bytes += group.bytes;
      return false;
    });
    return taken;
  }

  private close(group: Group<Job>): void {
    this.gathering = undefined;
    if (!group.runsBeside) group.session.holdLaterCommands();
    this.continue(group);
  }

  private continue(group: Group<Job>): void {
    if (group.members.length === 0) return this.end(group);
    this.waiting.add(group);
    this.startIfDue(group);
  }

  private startIfDue(group: Group<Job>): void {
    const { session, members, next } = group;
    const count = members.length + (next === undefined ? 0 : 1);
    if (group.runsBeside ? this.parts.isSaturated() : !this.parts.mayStart(session, count)) return;
    if (group.hasFailed && session.replyCapacity === 0) return;
    this.waiting.delete(group);
    if (group.hasFailed) return this.parts.startSingly(members.shift() as Job, () => this.continue(group));
    this.due.push(group);
    this.parts.turn.open();
  }

  private end(group: Group<Job>): void {
    this.running.delete(group);
    if (this.due.length > 0) this.parts.turn.open();
    if (group.onRepeated !== undefined) return group.onRepeated();
    this.groups.delete(group.session);
    group.session.overlap?.written.clear();
    if (group.next !== undefined) this.parts.startAlone(group.next);
  }
}

/** Only commands that name all their keys can share. */
function mayShare({ submission }: Sharer): boolean {
  const { footprint } = submission;
  if (footprint.isOpen || footprint.hasOwnOrder || submission.isAlone || submission.abortsOnError) return false;
  return submission.items.every(({ kind }) => kind === 'command');
}

/** Whether two transactions have the same options. */
function isAlike({ submission, tracker }: Sharer, other: Sharer): boolean {
  return (
    submission.footprint.storeId === other.submission.footprint.storeId &&
    levelFlagsOf(submission.origin) === levelFlagsOf(other.submission.origin) &&
    tracker?.registersReads === other.tracker?.registersReads
  );
}

/** A commit has one tracker and one trace, which must not be those of another client. */
function isAnonymous({ submission, tracker }: Sharer): boolean {
  return tracker === undefined && submission.origin.trace === undefined;
}
