/** A submission in progress. */
import type { Introduction, ScriptItem, Tracker, TransactionItem } from '#libs/protocol/wire';
import { type ClientIdentity, identityOf } from '../../sessions/client-identity.js';
import type { GatewaySession } from '../../sessions/gateway-session.js';
import type { HeldTicket, ReplySink } from '../../sessions/reply-sink.js';
import type { ScriptRoute } from './script-routes.js';
import type { Submission } from './submission.js';

/** Where a job runs: as one `execute` in a partition that was declared, guessed or named by a node, or across partitions. */
export type Target = 'declared' | 'guessed' | 'first-key' | 'across';

/** The commands that may follow a script before it has its reply, although it could need other partitions. */
export type Followers = 'none' | 'scripts' | 'all';

export type Stage =
  /** submitter.ts has chosen its target. It may be a member of a group in shared-commits.ts. */
  | 'routed'
  /** job-runner.ts keeps it until its client's earlier commands have ended. */
  | 'waiting'
  /** Its `execute` is in flight. After the reply, decide-retry.ts ends it or starts it again. */
  | 'executing'
  /** The same, and the node can defer its client's later operations behind it. */
  | 'executing-in-flow'
  /** job-committer.ts runs it across partitions. If a shared commit fails, it starts again by itself. */
  | 'committing'
  | 'ended';

/** A job's place among the deferred operations of its flow, or among the members of a failed shared commit. */
export interface Place {
  readonly kind: 'task' | 'member';
  /** Starts the next operation or member. */
  onEnd(): void;
  /** Called when a member's commit is stuck, so that other clients' commits can start. */
  readonly onStuck?: () => void;
}

/** It is also the sink of its `execute`. */
export class Job implements ReplySink {
  readonly countsAsCall = false;
  stage: Stage = 'routed';
  target: Target = 'declared';
  /** The partition of the `execute`. */
  partition: number;
  /** Set for a script call in a cluster. */
  route: ScriptRoute | undefined = undefined;
  followers: Followers = 'none';
  /** True if a later command of the client may have run before this one. */
  mayBeOvertaken = false;
  /** False once the submission's items have been released, so that the job cannot run again. */
  hasItems = true;
  /** The submission's items with their sources, once a node has asked for them. */
  withSources: readonly TransactionItem[] | undefined = undefined;
  /** The requests that each command of its scripts counts for in HOTKEYS. 0 if it is not a sample. */
  sampleWeight = 0;
  readonly tracker: Tracker | undefined;
  /** As of the submission, because the client may log in again or select another store before the end. */
  readonly client: ClientIdentity;
  readonly store: string;
  /** The number of its client's commands up to it. */
  readonly commandNumber: number;
  /** Set while others wait for the job. It then starts and runs again without waiting itself. */
  place: Place | undefined = undefined;
  /** Set while the shard is asked to keep the reply. */
  ticket: HeldTicket | undefined = undefined;

  constructor(
    readonly submission: Submission,
    readonly author: Introduction | undefined,
    private readonly onExecuted: (job: Job, buffer: Uint8Array, offset: number, length: number) => void,
  ) {
    this.tracker = trackerOf(submission);
    this.client = identityOf(submission.origin.session);
    this.store = submission.origin.session.store;
    this.partition = submission.footprint.partition;
    this.commandNumber = submission.origin.session.totalCommands;
  }

  get session(): GatewaySession {
    return this.submission.origin.session;
  }

  get isRead(): boolean {
    return !this.submission.footprint.mayWrite;
  }

  get isEmpty(): boolean {
    return this.submission.encoded === undefined && this.submission.items.length === 0;
  }

  get script(): ScriptItem | undefined {
    const item = this.submission.kind === 'script' ? this.submission.items[0] : undefined;
    return item?.kind === 'script' ? item : undefined;
  }

  get mayPublish(): boolean {
    const { footprint, messages } = this.submission;
    return messages !== undefined || (footprint.isOpen && footprint.mayWrite && this.script?.isConfined !== true);
  }

  releaseTicket(): void {
    this.ticket?.release();
    this.ticket = undefined;
  }

  onRejected(): void {
    this.mayBeOvertaken = true;
  }

  onReply(_position: number, buffer: Uint8Array, offset: number, length: number): void {
    this.onExecuted(this, buffer, offset, length);
  }
}

/** Call this while the submission is its client's latest command. The keys of a single command have been noted already. */
function trackerOf({ kind, origin: { session, command }, footprint }: Submission): Tracker | undefined {
  if (kind !== 'command') session.tracking?.noteOpaque();
  return session.tracking?.trackerFor(footprint.storeId, kind !== 'command' || command.flags.includes('readonly'));
}
