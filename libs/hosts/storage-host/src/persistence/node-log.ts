/**
 * Connects a storage node's replies to its WAL: each turn's changes are appended, and its replies are held until the
 * log has them. While the log is refusing, writes are rejected and reads continue. Changes that were applied in memory
 * but not logged are saved by the checkpoint that makes the log intact again.
 */
import {
  type EventLog,
  GroupTails,
  type LogFailure,
  type LogListener,
  REFUSED,
  type SyncPolicy,
  type Ticket,
} from '#libs/durability/event-log';
import { type DiskStats, diskStatsOf } from '#libs/control/cluster';
import type { EventBatch } from '#libs/data/events';
import type { ErrorCode } from '#libs/foundation/kernel';
import type { DiskError, DiskSpace } from '#libs/foundation/ports';
import type { TailOutcome, TailRead, LoggedStart, TailVisitor } from '#libs/durability/replication';
import type { Frame } from '#libs/protocol/wire';
import type { DiskWaits } from '../context/disk-waits.js';
import type { Durability, FrameTarget } from './durability.js';
import { HeldReplies } from './held-replies.js';
import type { HybridClock } from './hybrid-clock.js';
import { NodeCheckpoints, type NodeCheckpointsParts } from './node-checkpoints.js';

/** A log on a full disk counts as exhausted after failing for this long. A shorter failure ends when ballast is released. */
const EXHAUSTED_AFTER_MS = 1_000;

/** The log keeps the files from which any moment of this period can be replayed, within this share of the volume. */
const REPLAY_WINDOW = { ms: 15 * 60_000, volumeShare: 1 / 10 } as const;

/** The most callers that wait for the next sync. Further ones fail, and repeat their requests. */
const MAX_SYNC_WAITERS = 4_096;

/** Is notified of the batches that the log accepts, and of their outcome. */
export interface LogFollower {
  onLogged(events: EventBatch, wallMs: number, logical: number, ticket: Ticket): void;
  /** All batches up to this ticket are durable. */
  onKept(ticket: Ticket): void;
  /** The outcome of the batches up to this ticket is unknown. REFUSED stands for a turn that the log did not accept. */
  onLost(ticket: Ticket): void;
}

export interface NodeLogParts extends NodeCheckpointsParts {
  readonly diskSpace?: DiskSpace | undefined;
  readonly diskWaits: DiskWaits;
  readonly configuredPolicy: SyncPolicy;
  /** Assigns the times of the node's batches. */
  readonly clock: HybridClock;
  /** Called when more of the log is durable, before the replies that waited for it are sent. */
  onAdvanced?(): void;
}

/** Statistics of the WAL. The counters start at zero when the process starts. */
export interface LogReport {
  readonly writtenBytes: number;
  readonly syncs: number;
  readonly failures: number;
  readonly checkpoints: number;
  readonly failedCheckpoints: number;
  /** The size of the WAL after the last checkpoint. */
  readonly behindBytes: number;
  /** The bytes that have been appended but not yet written to disk. */
  readonly pendingBytes: number;
}

export class NodeLog implements Durability, LogListener {
  follower: LogFollower | undefined;
  readonly checkpoints: NodeCheckpoints;
  lacksChanges = false;
  private log: EventLog | undefined;
  /** Once closed, further changes are not logged and durability is never reported. */
  private isClosed = false;
  /** The policy set at runtime, if any. */
  private policy: SyncPolicy | undefined;
  private readonly held = new HeldReplies();
  private hasUnwritten = false;
  private lastTicket: Ticket = 0;
  /**
   * The last ticket with real changes, as opposed to expiries and the like that were logged while the log was refusing.
   */
  private lastChange: Ticket = 0;
  private durableTicket: Ticket = 0;
  /** The callbacks of {@link whenDurable}, in ticket order. */
  private waiting: { readonly ticket: Ticket; readonly done: () => void }[] = [];
  /** The callbacks of {@link whenSynced} that arrived during a sync, and share the next one. */
  private syncWaiters: ((isSynced: boolean) => void)[] = [];
  private isSyncing = false;
  /** Created on first use. */
  private tails: GroupTails | undefined;
  private workedAtMs: number | undefined;
  private isExhausted = false;
  private wasDiskFull = false;
  private earliestReceivedMs = Infinity;

  constructor(private readonly parts: NodeLogParts) {
    this.checkpoints = new NodeCheckpoints(parts);
  }

  get diskObserver(): DiskWaits {
    return this.parts.diskWaits;
  }

  get syncPolicy(): SyncPolicy {
    return this.policy ?? this.parts.configuredPolicy;
  }

  /** Call this once the log is open. Changes are appended to it from then on. */
  use(log: EventLog): void {
    this.log = log;
    if (this.policy !== undefined) log.setPolicy(this.policy);
    this.checkpoints.use(log);
  }

  /** Undefined before the log has been opened, and after it has been closed. */
  get report(): LogReport | undefined {
    const { log } = this;
    if (log === undefined) return undefined;
    const { writtenBytes, syncs, failures, checkpoints, failedCheckpoints } = log.statistics;
    const { logBytes: behindBytes, pendingBytes } = log;
    return { writtenBytes, syncs, failures, checkpoints, failedCheckpoints, behindBytes, pendingBytes };
  }

  get refusal(): ErrorCode | undefined {
    return this.isFailing || this.parts.diskSpace?.isFull === true ? 'LOG_REFUSES' : undefined;
  }

  get isFailing(): boolean {
    return this.log?.state === 'refusing';
  }

  get disk(): DiskStats | undefined {
    return diskStatsOf(this.parts.diskSpace, this.isExhausted);
  }

  get isFull(): boolean {
    const { held, log } = this;
    return held.isFull || (log !== undefined && !log.isAccepting && log.state !== 'refusing');
  }

  hasCapacityFor(bytes: number): boolean {
    return this.log?.hasCapacityFor(bytes) ?? true;
  }

  reply(target: FrameTarget, frame: Frame): void {
    this.held.add(target, frame, true);
  }

  acknowledge(target: FrameTarget, frame: Uint8Array): void {
    this.held.add(target, frame, false);
  }

  record(events: EventBatch): void {
    const { log, held } = this;
    if (this.isClosed) return;
    if (log === undefined) return held.releaseNew();
    // A refusing log means that no client wrote in this turn. Expiries and the like are logged later, and reads do not
    // wait for them. Transferred data is acknowledged only once the log has it.
    const wasRefusing = log.state === 'refusing';
    if (wasRefusing) held.releaseNewReplies();
    const { wallMs, logical } = this.parts.clock;
    const { buffer } = events.writer;
    const ticket = events.length > 0 ? this.enqueue(log, buffer, 0, events.length, wallMs, logical) : this.lastTicket;
    if (ticket !== undefined && events.length > 0) this.follower?.onLogged(events, wallMs, logical, ticket);
    if (!wasRefusing && events.length > 0) this.noteChange(ticket);
    if (ticket === undefined) held.loseNew();
    else held.stamp(ticket);
    if (this.hasUnwritten) log.write();
    this.hasUnwritten = false;
  }

  /** The log, for reading earlier turns. Undefined before it has been opened and after it has been closed. */
  get events(): EventLog | undefined {
    return this.log;
  }

  take(records: Uint8Array, offset: number, length: number, wallMs: number, logical: number): void {
    this.parts.clock.witness(wallMs, logical);
    if (wallMs < this.earliestReceivedMs) this.earliestReceivedMs = wallMs;
    if (this.log !== undefined) this.noteChange(this.enqueue(this.log, records, offset, length, wallMs, logical));
  }

  /** Returns the earliest time of the records that other nodes have sent since the last call. */
  takeEarliestReceivedMs(): number {
    const ms = this.earliestReceivedMs;
    this.earliestReceivedMs = Infinity;
    return ms;
  }

  whenDurable(done: () => void): void {
    const { log, lastTicket } = this;
    if (this.isClosed || log?.state === 'refusing') return;
    if (log === undefined || lastTicket <= this.durableTicket) done();
    else this.waiting.push({ ticket: lastTicket, done });
  }

  whenSynced(done: (isSynced: boolean) => void): void {
    if (this.syncWaiters.length >= MAX_SYNC_WAITERS) return done(false);
    this.syncWaiters.push(done);
    this.startSync();
  }

  /**
   * Never calls back once the log is closed, because reporting an empty tail would cause needless snapshot transfers.
   */
  readTail(read: TailRead, visit: TailVisitor, done: (outcome: TailOutcome) => void): void {
    this.openTails()?.read(read, visit, done);
  }

  findTail(group: number, wallMs: number, done: (start: LoggedStart | undefined) => void): void {
    this.openTails()?.before(group, wallMs, done);
  }

  /** May be called before the log is opened. The policy then applies when it opens. */
  setPolicy(policy: SyncPolicy): void {
    this.policy = policy;
    this.log?.setPolicy(policy);
  }

  /** Call this several times a second. */
  tick(nowMs: number): void {
    const { log } = this;
    if (log === undefined) return;
    const { diskSpace, wallClock } = this.parts;
    const maxBytes = REPLAY_WINDOW.volumeShare * (diskSpace?.capacityBytes ?? 0);
    log.tick(nowMs, diskSpace?.isScarce, { fromMs: wallClock.wallMs() - REPLAY_WINDOW.ms, maxBytes });
    this.watchDisk(nowMs);
    if (log.hasLargeBatch) this.held.sendProgress();
  }

  /** Writes and syncs all pending data. */
  close(onClosed: () => void): void {
    this.checkpoints.stop();
    const { log } = this;
    this.log = undefined;
    this.isClosed = true;
    if (log === undefined) return onClosed();
    this.tails?.close();
    log.close((error) => {
      if (error !== undefined) this.logLine('ERROR', 'the log could not be closed in order', { error });
      onClosed();
    });
  }

  /** Replies wait for {@link onDurable}, which follows this call or {@link onSynced}, depending on the sync policy. */
  onWritten(ticket: Ticket): void {
    this.logProgress('log written', ticket);
  }

  onSynced(ticket: Ticket): void {
    this.logProgress('log synced', ticket);
  }

  onDurable(ticket: Ticket): void {
    this.durableTicket = ticket;
    this.parts.onAdvanced?.();
    this.held.onDurable(ticket);
    this.follower?.onKept(ticket);
    const { waiting } = this;
    let count = 0;
    while (count < waiting.length && waiting[count].ticket <= ticket) count++;
    if (count === 0) return;
    this.waiting = waiting.slice(count);
    for (let at = 0; at < count; at++) waiting[at].done();
  }

  onFailed({ error, from, to, needsCheckpoint }: LogFailure): void {
    this.lacksChanges ||= from <= this.lastChange;
    this.held.onLost(to);
    this.follower?.onLost(to);
    this.waiting = this.waiting.filter(({ ticket }) => ticket > to);
    const what = needsCheckpoint ? ', and waits for a checkpoint once the disk takes it' : '';
    this.logLine('ERROR', `the log cannot be written: writes are refused until it can${what}`, { error });
  }

  onWriting(): void {
    this.lacksChanges = false;
    this.logLine('INFO', `the log is written again${this.refusal === undefined ? ': writes are taken' : ''}`);
  }

  onRemovalFailed(error: DiskError): void {
    this.logLine('WARN', 'a file of the log that nobody needs could not be removed', { error });
  }

  private startSync(): void {
    const { log, syncWaiters: covered } = this;
    if (this.isSyncing || covered.length === 0) return;
    this.syncWaiters = [];
    if (log === undefined) return covered.forEach((done) => done(false));
    this.isSyncing = true;
    log.whenSynced((error) => {
      const isSynced = error === undefined && !this.lacksChanges;
      for (const done of covered) done(isSynced);
      this.isSyncing = false;
      this.startSync();
    });
  }

  private watchDisk(nowMs: number): void {
    const isFull = this.parts.diskSpace?.isFull === true;
    if (!this.isFailing || this.workedAtMs === undefined) this.workedAtMs = nowMs;
    this.isExhausted = isFull && nowMs - this.workedAtMs >= EXHAUSTED_AFTER_MS;
    if (isFull === this.wasDiskFull) return;
    this.wasDiskFull = isFull;
    const fields = { details: { ...this.disk } };
    if (isFull) this.logLine('ERROR', 'the disk is full: writes are refused until there is space', fields);
    else this.logLine('INFO', 'the disk has space again', fields);
  }

  /** `ticket` is undefined if the log refused the change. */
  private noteChange(ticket: Ticket | undefined): void {
    if (ticket === undefined || this.log?.state === 'refusing') this.lacksChanges = true;
    else this.lastChange = ticket;
  }

  /** Returns undefined if the log refuses the records. */
  private enqueue(
    log: EventLog,
    records: Uint8Array,
    offset: number,
    length: number,
    wallMs: number,
    logical: number,
  ): Ticket | undefined {
    const ticket = log.enqueue(records, offset, length, wallMs, logical);
    if (ticket === REFUSED) {
      this.follower?.onLost(REFUSED);
      return undefined;
    }
    this.lastTicket = ticket;
    this.hasUnwritten = true;
    this.logProgress('log batch appended', ticket, length);
    return ticket;
  }

  private logProgress(message: string, batch: Ticket, bytes?: number): void {
    const { logger } = this.parts;
    if (!logger.isEnabled('TRACE', 'PERSISTENCE')) return;
    logger.log('TRACE', 'PERSISTENCE', message, { details: { batch, bytes, fsync: this.syncPolicy } });
  }

  private openTails(): GroupTails | undefined {
    const { log } = this;
    if (log === undefined) return undefined;
    if (this.tails !== undefined) return this.tails;
    const { stores, timers } = this.parts;
    const onDamage = (error: Error): void =>
      this.logLine('ERROR', 'a part of the log does not read: replicas that need it are sent a copy', { error });
    this.tails = new GroupTails({ log, partitionCount: stores.positions.partitionCount, timers, onDamage });
    return this.tails;
  }

  private logLine(level: 'INFO' | 'WARN' | 'ERROR', message: string, fields: Record<string, unknown> = {}): void {
    const { logger, nodeId } = this.parts;
    logger.log(level, 'PERSISTENCE', message, { nodeId, ...fields });
  }
}
