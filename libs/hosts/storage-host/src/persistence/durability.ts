/**
 * What stands between the changes of a turn and the replies that tell of them: a log, or nothing where a node keeps nothing.
 * The host hands replies over as they are made, and the turn's events at its end; replies leave once the log has the events.
 */
import type { Checkpoints } from '#libs/commands';
import type { PersistenceStats } from '#libs/control/cluster';
import type { EventBatch } from '#libs/data/events';
import type { SyncPolicy } from '#libs/durability/event-log';
import type { ErrorCode } from '#libs/foundation/kernel';
import type { DirectListener, Frame } from '#libs/protocol/wire';
import type { TailOutcome, TailRead, LoggedStart, TailVisitor } from '#libs/durability/replication';

/** Where a finished frame goes: a gateway's link, or another node. */
export interface FrameTarget {
  send(frame: Frame): unknown;
}

export interface ReportedCheckpoints extends Checkpoints {
  /** `events` is the number of event records that the node has produced so far. */
  stats(events: number): PersistenceStats;
}

export interface Durability {
  /** When the log is synchronized with the disk. Undefined if the node has no log. */
  readonly syncPolicy?: SyncPolicy | undefined;
  /** Why writes are refused just now. */
  readonly refusal: ErrorCode | undefined;
  /** Whether entries may show changes that nothing keeps: the log has failed them, and no checkpoint has them yet. */
  readonly lacksChanges: boolean;
  /** Whether so much waits to be durable that nothing more is taken in. */
  readonly isFull: boolean;
  readonly checkpoints: ReportedCheckpoints;
  /** Whether it takes a large value of so many bytes just now. */
  hasCapacityFor(bytes: number): boolean;
  /** A frame of replies to a gateway, whose operations are told where the log fails. */
  reply(target: FrameTarget, frame: Frame): void;
  /** As {@link reply}, for the replies of a direct batch. `memory` is the buffer that they take up. */
  replyDirectly(listener: DirectListener, memory: Uint8Array): void;
  /** Another frame that promises something; it stays away where the log fails. */
  acknowledge(target: FrameTarget, frame: Uint8Array): void;
  /** The end of a turn: all frames since the last one tell of these events, and of none after them. */
  record(events: EventBatch): void;
  /** Records that another node has decided, at the time at which it did: they are kept as this node's own are. */
  take(records: Uint8Array, offset: number, length: number, wallMs: number, logical: number): void;
  /** Calls back once everything that was given so far is as durable as promised; never where the log fails before that, or is closed. */
  whenDurable(done: () => void): void;
  /** Reads what is kept of a group behind a position; `done` may come later, and never does where the node ends before. */
  readTail(read: TailRead, visit: TailVisitor, done: (outcome: TailOutcome) => void): void;
  /** Finds where what is kept of a group since that millisecond begins; undefined where nothing is, or it does not read. */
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
};

/** Nothing is kept, so nothing is waited for. */
export const NO_LOG: Durability = {
  refusal: undefined,
  lacksChanges: false,
  isFull: false,
  checkpoints: NO_CHECKPOINTS,
  hasCapacityFor: () => true,
  reply: (target, frame) => target.send(frame),
  replyDirectly: (listener) => listener.onDurable(),
  acknowledge: (target, frame) => target.send(frame),
  record: () => undefined,
  take: () => undefined,
  whenDurable: (done) => done(),
  readTail: (_read, _visit, done) => done('gone'),
  findTail: (_group, _wallMs, done) => done(undefined),
};
