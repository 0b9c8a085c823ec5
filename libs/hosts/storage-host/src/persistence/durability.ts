/**
 * Sits between a turn's changes and the replies that depend on them. It is the log, or a pass-through if the node has
 * no persistence. The host hands over replies as they are made, and the turn's events at its end. Replies are sent once
 * the log has the events.
 */
import type { Checkpoints } from '#libs/commands';
import type { DiskStats, InfoFigures, PersistenceStats } from '#libs/control/cluster';
import type { EventBatch } from '#libs/data/events';
import type { SyncPolicy } from '#libs/durability/event-log';
import type { ErrorCode } from '#libs/foundation/kernel';
import type { Frame } from '#libs/protocol/wire';
import type { TailOutcome, TailRead, LoggedStart, TailVisitor } from '#libs/durability/replication';

/** The destination of a finished frame: a gateway's link, or another node. */
export interface FrameTarget {
  send(frame: Frame): unknown;
}

export type LogActivity = Pick<
  InfoFigures,
  'savingMs' | 'scheduledSaves' | 'pendingLogBytes' | 'pendingSyncs' | 'delayedSyncs'
>;

export interface ReportedCheckpoints extends Checkpoints {
  /** `events` is the number of event records that the node has produced so far. */
  stats(events: number): PersistenceStats;
  activity(): LogActivity;
}

export interface Durability {
  /** When the log is synchronized with the disk. Undefined if the node has no log. */
  readonly syncPolicy?: SyncPolicy | undefined;
  /** The reason why writes are currently refused, if any. */
  readonly refusal: ErrorCode | undefined;
  /** Whether the log cannot be written at all. On a full disk it still takes the records that no client write causes. */
  readonly isFailing: boolean;
  readonly disk: DiskStats | undefined;
  /**
   * Whether entries may show changes that are not durable: the log failed to write them, and no checkpoint has them
   * yet.
   */
  readonly lacksChanges: boolean;
  /** Whether so much data is waiting to become durable that no more is accepted. */
  readonly isFull: boolean;
  readonly checkpoints: ReportedCheckpoints;
  /** Whether a large value of this size is currently accepted. */
  hasCapacityFor(bytes: number): boolean;
  /** Holds a frame of replies to a gateway. If the log fails, its operations get errors. */
  reply(target: FrameTarget, frame: Frame): void;
  /** Holds any other frame that promises durability. It is dropped if the log fails. */
  acknowledge(target: FrameTarget, frame: Uint8Array): void;
  /** Ends a turn. All frames since the previous call depend on these events and on no later ones. */
  record(events: EventBatch): void;
  /** Logs replicated records with their original time. They share the write of the next {@link record}. */
  take(records: Uint8Array, offset: number, length: number, wallMs: number, logical: number): void;
  /**
   * Calls back once everything so far is as durable as configured. Never calls back if the log fails or is closed
   * first.
   */
  whenDurable(done: () => void): void;
  /** Syncs everything so far, whatever the policy. Calls back with false if the log fails, is closed or lacks changes. */
  whenSynced(done: (isSynced: boolean) => void): void;
  /** Reads a group's logged records after a position. `done` may be called later, or never if the node stops first. */
  readTail(read: TailRead, visit: TailVisitor, done: (outcome: TailOutcome) => void): void;
  /**
   * Finds the start of a group's logged records since `wallMs`. The result is undefined if there are none or the log is
   * unreadable.
   */
  findTail(group: number, wallMs: number, done: (start: LoggedStart | undefined) => void): void;
}

const NO_CHECKPOINTS: ReportedCheckpoints = {
  savedAtMs: 0,
  request: () => 'off',
  save: () => 'off',
  stats: (events) => ({
    isLogging: false,
    logBytes: 0,
    checkpointBytes: 0,
    savedAtMs: 0,
    unsavedChanges: events,
    saves: 0,
    lastSaveMs: 0,
    isSaving: false,
    lastSaveFailed: false,
  }),
  activity: () => ({ savingMs: 0, scheduledSaves: 0, pendingLogBytes: 0, pendingSyncs: 0, delayedSyncs: 0 }),
};

/** For a node without persistence, where nothing has to wait. */
export const NO_LOG: Durability = {
  refusal: undefined,
  isFailing: false,
  disk: undefined,
  lacksChanges: false,
  isFull: false,
  checkpoints: NO_CHECKPOINTS,
  hasCapacityFor: () => true,
  reply: (target, frame) => target.send(frame),
  acknowledge: (target, frame) => target.send(frame),
  record: () => undefined,
  take: () => undefined,
  whenDurable: (done) => done(),
  whenSynced: (done) => done(false),
  readTail: (_read, _visit, done) => done('gone'),
  findTail: (_group, _wallMs, done) => done(undefined),
};
