/**
 * Lets a client's consecutive transactions across partitions share one two-phase commit. They are gathered while one chunk
 * of its input is executed. Together they are atomic, so no other client sees a later one before an earlier one. If the
 * commit definitely fails, they run singly: each takes the way that it would have taken alone, when the client has room for its reply.
 */
import type { Tracker } from '#libs/protocol/wire';
import type { GatewaySession } from '../sessions/gateway-session.js';
import type { Target } from './job.js';
import { levelFlagsOf, type Submission } from './submission.js';

/** One commit has at most this many transactions, and takes no more once their commands have this many bytes. */
export const MAX_SHARING = 128;
const MAX_SHARED_BYTES = 256 * 1_024;

export interface Sharer {
  readonly submission: Submission;
  readonly tracker: Tracker | undefined;
  readonly target: Target;
}

export interface SharedCommitsParts<Job> {
  /** Whether all commands of the client have ended, apart from its latest `count`. */
  mayStart(session: GatewaySession, count: number): boolean;
  /** Runs the jobs in one commit and ends them. If there are several and nothing has changed, it ends none and reports false. */
  commit(jobs: readonly Job[], onEnd: (hasEnded: boolean) => void): void;
  /** Starts a member of a failed commit. The client's earlier commands have ended. */
  startSingly(job: Job, onEnded: () => void): void;
  /** Starts a job that shares nothing, once the earlier ones have ended. */
  startAlone(job: Job): void;
}

interface Group<Job> {
  readonly session: GatewaySession;
  /** Those that have not started singly. */
  readonly members: Job[];
  bytes: number;
  hasFailed: boolean;
  /** The client's next transaction, if it could not join. No further command runs before it. */
  next: Job | undefined;
}

export class SharedCommits<Job extends Sharer> {
  /** The client whose input is being executed, and the group that its next transaction may join. */
  private reading: GatewaySession | undefined = undefined;
  private gathering: Group<Job> | undefined = undefined;
  private readonly groups = new Map<GatewaySession, Group<Job>>();
  /** The groups that wait for their clients' earlier commands, or for them to read. */
  private readonly waiting = new Set<Group<Job>>();

  constructor(private readonly parts: SharedCommitsParts<Job>) {}

  /** While this is true, the client may start only commands that become transactions. */
  get isGathering(): boolean {
    return this.gathering !== undefined;
  }

  get waitingCount(): number {
    return this.waiting.size;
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
    const { session } = job.submission.origin;
    let group = this.groups.get(session);
    if (group === undefined) {
      if (!isAcross || session !== this.reading || !mayShare(job, job)) return false;
      this.gathering = group = { session, members: [], bytes: 0, hasFailed: false, next: undefined };
      this.groups.set(session, group);
    }
    if (group === this.gathering && mayShare(job, group.members.at(0) ?? job)) {
      group.members.push(job);
      for (const item of job.submission.items) if (item.kind === 'command') group.bytes += item.command.length;
      if (group.members.length < MAX_SHARING && group.bytes < MAX_SHARED_BYTES) return true;
    } else group.next = job;
    if (group === this.gathering) this.close(group);
    return true;
  }

  /** Starts the groups whose clients' earlier commands have been answered. */
  step(): void {
    if (this.waiting.size > 0) for (const group of this.waiting) this.startIfDue(group);
  }

  private close(group: Group<Job>): void {
    this.gathering = undefined;
    group.session.holdLaterCommands();
    this.continue(group);
  }

  private continue(group: Group<Job>): void {
    if (group.members.length === 0) return this.end(group);
    this.waiting.add(group);
    this.startIfDue(group);
  }

  private startIfDue(group: Group<Job>): void {
    const { session, members, next } = group;
    if (!this.parts.mayStart(session, members.length + (next === undefined ? 0 : 1))) return;
    if (group.hasFailed && session.replyCapacity === 0) return;
    this.waiting.delete(group);
    if (group.hasFailed) return this.parts.startSingly(members.shift() as Job, () => this.continue(group));
    this.parts.commit(members, (hasEnded) => {
      group.hasFailed = !hasEnded;
      if (hasEnded) this.end(group);
      else this.continue(group);
    });
  }

  private end(group: Group<Job>): void {
    this.groups.delete(group.session);
    if (group.next !== undefined) this.parts.startAlone(group.next);
  }
}

/** Only commands that name all their keys can share, and only with the same options as the first transaction. */
function mayShare({ submission, tracker }: Sharer, first: Sharer): boolean {
  const { footprint, origin } = submission;
  if (footprint.isOpen || footprint.hasOwnOrder || submission.isAlone || submission.abortsOnError) return false;
  return (
    origin.isCounted !== true &&
    footprint.storeId === first.submission.footprint.storeId &&
    levelFlagsOf(origin) === levelFlagsOf(first.submission.origin) &&
    tracker?.registersReads === first.tracker?.registersReads &&
    submission.items.every(({ kind }) => kind === 'command')
  );
}
