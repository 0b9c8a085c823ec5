/**
 * Lets transactions across partitions share one two-phase commit. A client's consecutive ones form a group while one chunk
 * of its input is executed. At the end of a turn, the groups that are due start together, unless their store's commits
 * have many keys: they then wait for those, and more groups join them. A commit is atomic, so no client sees a later member before an
 * earlier one. If it definitely fails, the members run singly: each takes the way that it would have taken alone, when its
 * client has room for the reply.
 */
import type { GatewaySession } from '../../sessions/gateway-session.js';
import type { Job } from './job.js';
import type { JobParts } from './job-parts.js';
import type { JobRunner } from './job-runner.js';
import { levelFlagsOf } from './submission.js';

/** A group takes no more transactions once it has this many, or their commands have this many bytes or keys. */
export const MAX_SHARING = 128;
const MAX_GROUP_BYTES = 256 * 1_024;
const MAX_GROUP_KEYS = 2_048;
/** The groups of one commit may have twice as much together, but a member's number is one byte. */
const GROUPS_PER_COMMIT = 2;
const MAX_MEMBERS = 255;
/** A commit starts only while its store's running ones have fewer keys than this. Large commits would mostly meet each other's locks. */
const MAX_RUNNING_KEYS = 32;

/** After a commit of this many clients, the next one waits for most of them, for at most this share of that commit's time. */
const CROWD = 8;
const LINGER_SHARE = 1 / 4;
const MAX_LINGER_MS = 10;

class Group {
  /** Those that have not started singly. */
  readonly members: Job[] = [];
  bytes = 0;
  keys = 0;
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
    return this.onRepeated !== undefined || this.session.schedule.keys?.committing.hasAny === true;
  }

  get isFull(): boolean {
    return this.members.length >= MAX_SHARING || this.bytes >= MAX_GROUP_BYTES || this.keys >= MAX_GROUP_KEYS;
  }

  add(job: Job): void {
    this.members.push(job);
    this.keys += job.submission.footprint.keyCount;
    for (const item of job.submission.items) if (item.kind === 'command') this.bytes += item.command.length;
  }
}

/** The commits of one store. They can meet only each other's locks, so no other store waits for them. */
class CommitQueue {
  /** The groups that wait for a commit. Each client has at most two: one of transactions, and one of repeated reads. */
  due: Group[] = [];
  /** The keys of the commits that are running and not stuck. */
  runningKeys = 0;
  /** While this is set, a commit starts only once that many groups are due. */
  linger: { readonly groups: number } | undefined = undefined;

  get mayStart(): boolean {
    return this.due.length >= (this.linger?.groups ?? 1) && this.runningKeys < MAX_RUNNING_KEYS;
  }

  get isIdle(): boolean {
    return this.due.length === 0 && this.runningKeys === 0 && this.linger === undefined;
  }

  /** Removes the first group that is due, and the later ones that can share its commit. */
  takeDue(): Group[] {
    const [first, ...others] = this.due;
    const taken = [first];
    let { bytes, keys } = first;
    let count = first.members.length;
    const isOpen = first.members.every(isAnonymous);
    this.due = others.filter((group) => {
      const { members } = group;
      const fits =
        count + members.length <= MAX_MEMBERS &&
        bytes + group.bytes <= GROUPS_PER_COMMIT * MAX_GROUP_BYTES &&
        keys + group.keys <= GROUPS_PER_COMMIT * MAX_GROUP_KEYS;
      if (!isOpen || !fits || group.hasFailed || !isAlike(members[0], first.members[0]) || !members.every(isAnonymous))
        return true;
      taken.push(group);
      count += members.length;
      bytes += group.bytes;
      keys += group.keys;
      return false;
    });
    return taken;
  }
}

export class SharedCommits {
  /** The client whose input is being executed, and the group that its next transaction may join. */
  private reading: GatewaySession | undefined = undefined;
  private gathering: Group | undefined = undefined;
  private readonly groups = new Map<GatewaySession, Group>();
  /** The groups that wait for their clients' earlier commands, or for them to read. */
  private readonly waiting = new Set<Group>();
  /** By store, while it has a commit or a group that waits for one. */
  private readonly queues = new Map<number, CommitQueue>();

  constructor(
    private readonly parts: JobParts,
    private readonly runner: JobRunner,
  ) {}

  get waitingCount(): number {
    let count = this.waiting.size;
    for (const { due } of this.queues.values()) count += due.length;
    return count;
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
      session.schedule.isGathering = true;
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
    const group = new Group(jobs[from].submission.origin.session, () => this.repeat(jobs, onEnd, end));
    while (end < jobs.length && !group.isFull && isAlike(jobs[end], jobs[from])) group.add(jobs[end++]);
    this.continue(group);
  }

  /** Continues the groups whose clients' earlier commands have been answered. */
  step(): void {
    if (this.waiting.size > 0) for (const group of this.waiting) this.startIfDue(group);
    if (this.queues.size === 0 || this.parts.router.isSaturated) return;
    for (const queue of this.queues.values()) if (queue.mayStart) this.parts.turn.open();
  }

  /** Call this before the turn's frames are sent. */
  startCommits(): void {
    if (this.queues.size === 0) return;
    for (const [storeId, queue] of this.queues) {
      while (queue.mayStart && !this.parts.router.isSaturated) {
        queue.linger = undefined;
        if (queue.due[0].hasFailed) this.startSingly(queue);
        else this.commit(queue);
      }
      if (queue.isIdle) this.queues.delete(storeId);
    }
  }

  private startSingly(queue: CommitQueue): void {
    const group = queue.due.shift() as Group;
    const job = group.members.shift() as Job;
    const release = this.countRunning(queue, job.submission.footprint.keyCount);
    const onEnd = (): void => {
      release();
      this.continue(group);
    };
    this.parts.statistics.transactions.fallbacks.unshared++;
    job.place = { kind: 'member', onEnd, onStuck: release };
    // An `execute` takes no locks.
    if (job.target !== 'across') release();
    this.runner.start(job);
  }

  private commit(queue: CommitQueue): void {
    const groups = queue.takeDue();
    const keyCount = groups.reduce((sum, { keys }) => sum + keys, 0);
    const release = this.countRunning(queue, keyCount);
    const jobs: Job[] = [];
    for (const { members } of groups) jobs.push(...members);
    const startedMs = this.parts.turn.nowMs;
    const onEnd = (hasEnded: boolean): void => {
      release();
      if (hasEnded && groups.length >= CROWD && jobs.length < MAX_SHARING)
        this.awaitReturn(this.queueOf(groups[0]), groups.length, this.parts.turn.nowMs - startedMs);
      for (const group of groups) {
        group.hasFailed = !hasEnded;
        if (hasEnded) this.end(group);
        else this.continue(group);
      }
    };
    this.runner.committer.commit(jobs, onEnd, release);
  }

  /** Clients that send one request at a time would otherwise alternate between two commits, each in most partitions. */
  private awaitReturn(queue: CommitQueue, clients: number, tookMs: number): void {
    const { timers, turn } = this.parts;
    const linger = (queue.linger = { groups: queue.due.length + Math.ceil((clients * 3) / 4) });
    timers.after(Math.min(MAX_LINGER_MS, tookMs * LINGER_SHARE), () => {
      if (queue.linger !== linger) return;
      queue.linger = undefined;
      turn.open();
    });
  }

  /** Returns a function that lets the store's other commits start. It may be called again. */
  private countRunning(queue: CommitQueue, keys: number): () => void {
    let counted = keys;
    queue.runningKeys += keys;
    return () => {
      queue.runningKeys -= counted;
      counted = 0;
      if (queue.due.length > 0) this.parts.turn.open();
    };
  }

  private queueOf({ members }: Group): CommitQueue {
    const { storeId } = members[0].submission.footprint;
    let queue = this.queues.get(storeId);
    if (queue === undefined) this.queues.set(storeId, (queue = new CommitQueue()));
    return queue;
  }

  private close(group: Group): void {
    this.gathering = undefined;
    group.session.schedule.isGathering = false;
    if (!group.runsBeside) group.session.schedule.holdLaterCommands();
    this.continue(group);
  }

  private continue(group: Group): void {
    if (group.members.length === 0) return this.end(group);
    this.waiting.add(group);
    this.startIfDue(group);
  }

  private startIfDue(group: Group): void {
    const { session, members, next } = group;
    const count = members.length + (next === undefined ? 0 : 1);
    if (!group.runsBeside && !this.runner.mayStart(session, count)) return;
    if (group.hasFailed && session.replyCapacity === 0) return;
    this.waiting.delete(group);
    this.queueOf(group).due.push(group);
    this.parts.turn.open();
  }

  private end(group: Group): void {
    if (group.onRepeated !== undefined) return group.onRepeated();
    this.groups.delete(group.session);
    group.session.schedule.keys?.committing.clear();
    if (group.next !== undefined) this.runner.startAlone(group.next);
  }
}

/** Only commands that name all their keys can share. */
function mayShare({ submission }: Job): boolean {
  const { footprint } = submission;
  if (footprint.isOpen || footprint.hasOwnOrder || submission.isAlone || submission.abortsOnError) return false;
  return submission.items.every(({ kind }) => kind === 'command');
}

/** Whether two transactions have the same options. */
function isAlike({ submission, tracker }: Job, other: Job): boolean {
  return (
    submission.footprint.storeId === other.submission.footprint.storeId &&
    levelFlagsOf(submission.origin) === levelFlagsOf(other.submission.origin) &&
    tracker?.registersReads === other.tracker?.registersReads
  );
}

/** A commit has one tracker and one trace, which must not be those of another client. */
function isAnonymous({ submission, tracker }: Job): boolean {
  return tracker === undefined && submission.origin.trace === undefined;
}
