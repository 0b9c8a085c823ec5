/** Schedules a storage node's checkpoints, one at a time: when the log makes one due, or on request. */
import type { CheckpointAnswer, Checkpoints, SaveProgress } from '#libs/commands';
import type { PersistenceStats } from '#libs/control/cluster';
import type { EventLog } from '#libs/durability/event-log';
import type { Clock, Logger, Timers } from '#libs/foundation/ports';
import type { NodeStores } from '../node/node-stores.js';
import { CheckpointWalk } from './checkpoint-walk.js';
import type { LogActivity } from './durability.js';

/** The number of SAVE tokens that a node remembers. A gateway uses one at a time, so this exceeds the number in use. */
const MAX_SAVE_TOKENS = 1_024;

const STALE_RDB_FILE =
  'the RDB file in the data folder is not kept current: a save writes only checkpoints. Back up with redis-cli --rdb or hypercache backup';

export interface NodeCheckpointsParts {
  readonly stores: NodeStores;
  readonly timers: Timers;
  readonly wallClock: Clock;
  readonly logger: Logger;
  readonly nodeId: string;
  readonly rdbFile?: (() => string | undefined) | undefined;
}

export class NodeCheckpoints implements Checkpoints {
  savedAtMs = 0;
  /** Replaces the default bound on a checkpoint's copies of relinked collections. Tests lower it. */
  maxRelinkedBytes: number | undefined;
  private log: EventLog | undefined;
  private walk: CheckpointWalk | undefined;
  /** Whether a checkpoint was requested and has not begun. */
  private isWanted = false;
  /** Checkpoints are numbered as they begin. These are the last that began, the last that ended and the last that succeeded. */
  private lastBegun = 0;
  private lastEnded = 0;
  private lastSaved = 0;
  /** The number of the checkpoint that each SAVE token waits for, oldest token first. */
  private readonly awaited = new Map<string, number>();
  /** The node's event count when the last successful checkpoint began. */
  private savedEvents = 0;
  private lastSaveMs = 0;
  private beganAtMs = 0;

  constructor(private readonly parts: NodeCheckpointsParts) {}

  /** Call this once the log has been opened and replayed. */
  use(log: EventLog): void {
    this.log = log;
    this.savedAtMs = this.parts.wallClock.wallMs();
  }

  get isRunning(): boolean {
    return this.isWanted || this.walk !== undefined;
  }

  /** Requests a checkpoint. The next tick begins it, between two turns. */
  request(): CheckpointAnswer {
    const { log } = this;
    if (log === undefined) return 'off';
    this.warnOfRdbFile();
    if (log.state === 'refusing') return 'refused';
    if (this.isRunning) return 'in progress';
    this.isWanted = true;
    return 'begun';
  }

  save(token: string): SaveProgress {
    const { log, awaited } = this;
    if (log === undefined) return 'off';
    const number = awaited.get(token);
    if (number !== undefined && number <= this.lastEnded) return number <= this.lastSaved ? 'saved' : 'failed';
    if (log.state === 'refusing') return 'refused';
    if (number !== undefined) return 'pending';
    this.warnOfRdbFile();
    // A checkpoint that is being written may lack the caller's writes, so wait for the next one.
    this.isWanted = true;
    awaited.set(token, this.lastBegun + 1);
    if (awaited.size > MAX_SAVE_TOKENS) awaited.delete(awaited.keys().next().value as string);
    return 'pending';
  }

  stats(events: number): PersistenceStats {
    const { log } = this;
    return {
      isLogging: true,
      logBytes: log?.logBytes ?? 0,
      checkpointBytes: log?.checkpoint.bytes ?? 0,
      savedAtMs: this.savedAtMs,
      unsavedChanges: events - this.savedEvents,
      saves: log?.statistics.checkpoints ?? 0,
      lastSaveMs: this.lastSaveMs,
      isSaving: this.isRunning,
      lastSaveFailed: this.lastEnded > this.lastSaved,
      ...(this.parts.rdbFile?.() !== undefined && { hasRdbFile: true }),
    };
  }

  activity(): LogActivity {
    const { log, walk } = this;
    return {
      savingMs: walk === undefined ? 0 : this.parts.wallClock.monotonicMs() - this.beganAtMs,
      scheduledSaves: Number(walk !== undefined && this.isWanted),
      pendingLogBytes: log?.state === 'writing' || log?.state === 'refusing' ? log.pendingBytes : 0,
      pendingSyncs: Number(log?.statistics.isSyncing === true),
      delayedSyncs: log?.statistics.delayedSyncs ?? 0,
    };
  }

  /** Call this several times a second. */
  tick(): void {
    const { log } = this;
    // A checkpoint saves positions with the stores, and during a switch a group may have no store yet.
    if (log === undefined || this.walk !== undefined || this.parts.stores.isSwitching) return;
    if (this.isWanted || this.isDue(log)) this.begin(log);
  }

  stop(): void {
    this.walk?.stop();
    this.log = undefined;
  }

  /** A backup script for Redis would copy that file after the save. */
  private warnOfRdbFile(): void {
    const file = this.parts.rdbFile?.();
    if (file !== undefined) this.logLine('WARN', STALE_RDB_FILE, { details: { file } });
  }

  private isDue(log: EventLog): boolean {
    return log.checkpointIsDue || this.parts.stores.tier?.disk.retention.wantsCheckpoint === true;
  }

  private begin(log: EventLog): void {
    const { stores, timers, wallClock } = this.parts;
    const { events } = stores.statistics;
    this.beganAtMs = wallClock.monotonicMs();
    const writer = log.beginCheckpoint(
      () => this.walk?.resume(),
      (error) => {
        this.walk?.stop();
        this.walk = undefined;
        this.lastEnded = this.lastBegun;
        // The node is stopping, which aborted the checkpoint.
        if (this.log === undefined) return;
        if (error !== undefined) return this.logLine('WARN', 'a checkpoint could not be written', { error });
        stores.tier?.disk.retention.onCheckpointComplete();
        this.lastSaved = this.lastBegun;
        this.savedEvents = events;
        this.lastSaveMs = wallClock.monotonicMs() - this.beganAtMs;
        this.savedAtMs = wallClock.wallMs();
        this.logLine('INFO', 'a checkpoint is complete', { details: { ...log.checkpoint } });
      },
    );
    if (writer === undefined) return;
    this.isWanted = false;
    this.lastBegun++;
    stores.tier?.disk.retention.onCheckpointBegun();
    this.walk = new CheckpointWalk(writer, stores, timers, this.maxRelinkedBytes);
  }

  private logLine(level: 'INFO' | 'WARN', message: string, fields: Record<string, unknown>): void {
    const { logger, nodeId } = this.parts;
    logger.log(level, 'PERSISTENCE', message, { nodeId, ...fields });
  }
}
