/**
 * Writes batches to segments with group commit: batches that arrive during a write are combined into the next one.
 *
 * Accepted batches are kept until they are written, in order. If an append fails, the segment is valid up to its last
 * complete write, and the remaining batches go to the next segment once the disk recovers. If a sync fails or a batch
 * is refused, data is permanently lost. The next segment is then marked as detached, and the log refuses writes until a
 * checkpoint that started in that segment completes. The segment is not truncated in place, because that needs the disk
 * that has just failed. Instead, the next segment's header records its valid length.
 */
import { assert } from '#libs/foundation/kernel';
import type { Disk, DiskCallback, DiskError } from '#libs/foundation/ports';
import { EVENT_LOG_BOUNDS } from '../bounds.js';
import { EventLogError } from '../event-log-error.js';
import type { FileNames } from '../format/file-names.js';
import { LogHealth } from '../log-health.js';
import { REFUSED, type LogListener, type Ticket } from '../log-listener.js';
import type { LogPosition } from '../log-position.js';
import type { LogStatistics } from '../log-statistics.js';
import { OpenSegment } from '../segments/open-segment.js';
import type { LogSettings, SyncPolicy } from '../options.js';
import { PendingBatches } from './pending-batches.js';
import { BATCH_HEADER_BYTES } from '../format/segment-format.js';
import type { ResumableSteps } from '../files/resumable-steps.js';
import { SegmentSupply } from '../segments/segment-supply.js';
import type { SegmentTable } from '../segments/segment-table.js';
import { SyncDriver } from './sync-driver.js';
import { SyncWaiters, type SyncedCallback } from './sync-waiters.js';

/** A sync that lasts this long counts as delayed, as in Redis. */
const DELAYED_SYNC_MS = 2_000;

export interface LogWriterParts {
  readonly disk: Disk;
  readonly names: FileNames;
  readonly settings: LogSettings;
  readonly logId: number;
  /** The segments that recovery found, which the writer extends. They are durable once `order` has finished. */
  readonly segments: SegmentTable;
  readonly order: ResumableSteps;
  readonly statistics: LogStatistics;
  readonly listener: LogListener;
  /** Returns the number that a checkpoint started now would get. */
  nextCheckpoint(): number;
}

export class LogWriter {
  private policy: SyncPolicy;
  private readonly pending = new PendingBatches();
  private readonly supply: SegmentSupply;
  private readonly sync: SyncDriver;
  private readonly waiters = new SyncWaiters();
  private readonly health = new LogHealth();
  private active: OpenSegment | undefined;
  /** The segment and size of the append in progress. The segment may no longer be the active one. */
  private flightSegment: OpenSegment | undefined;
  private flightBytes = 0;
  private flightTicket: Ticket = 0;
  private lastTicket: Ticket = 0;
  private writtenTicket: Ticket = 0;
  private durableTicket: Ticket = 0;
  /** The position up to which the log is durable and complete. */
  private wholeTo: LogPosition;
  /** A segment that is to begin although its predecessor is not full. */
  private wantedSegment = 0;
  private nowMs = 0;
  private lastSyncMs = -Infinity;
  /** When no sync was last seen to be in progress, or a delay was last counted. */
  private undelayedAtMs = 0;
  private onStarted: DiskCallback | undefined;
  private isClosing = false;

  constructor(private readonly parts: LogWriterParts) {
    const { disk, names, settings, segments, order } = parts;
    this.policy = settings.policy;
    this.wholeTo = segments.end;
    this.sync = new SyncDriver(
      this.wholeTo,
      () => this.synced(),
      (error) => this.syncFailed(error),
      parts.listener.diskObserver,
    );
    this.supply = new SegmentSupply(disk, names, order, settings.appends, {
      onReady: () => this.supplied(undefined),
      onError: (error) => this.supplied(error),
    });
  }

  /**
   * Creates the segment after those that recovery found. On a full disk the log is readable, but refuses writes until
   * there is space.
   */
  start(done: DiskCallback): void {
    this.onStarted = done;
    this.supply.prepare(this.nextNumber);
  }

  get isRefusing(): boolean {
    return this.health.isRefusing;
  }

  /** Bytes of batches that are not written yet. */
  get pendingBytes(): number {
    return this.pending.bytes;
  }

  /** Like {@link pendingBytes}, without large batches, which use none of the log's memory. */
  get copiedBytes(): number {
    return this.pending.copiedBytes;
  }

  /** Whether a batch of this size, plus one more turn's batch, fits after the pending ones. */
  hasCapacityFor(bytes: number): boolean {
    const { maxPendingBytes, maxBatchBytes } = EVENT_LOG_BOUNDS;
    return this.pending.bytes + bytes <= maxPendingBytes - maxBatchBytes;
  }

  /** The position up to which the log is durable and complete. */
  get durable(): LogPosition {
    if (this.health.gapSegment === 0) this.wholeTo = this.sync.durable;
    return this.wholeTo;
  }

  /** The end of the batches that have been reported as durable under the sync policy. */
  get acknowledged(): LogPosition {
    return this.policy === 'always' ? this.durable : this.parts.segments.end;
  }

  /** The position up to which the log is synced, regardless of earlier gaps. */
  get syncedTo(): LogPosition {
    return this.sync.durable;
  }

  /** The segment being written, or undefined if none is writable. */
  get activeSegment(): number | undefined {
    return this.health.failure === undefined ? this.active?.number : undefined;
  }

  /** Accepts a batch or returns REFUSED. After a refusal the log is incomplete until the next checkpoint. */
  enqueue(records: Uint8Array, offset: number, length: number, wallMs: number, logical: number): Ticket {
    assert(!this.isClosing, 'the log is closed');
    const { maxBatchBytes, maxPendingBytes } = EVENT_LOG_BOUNDS;
    const { pending, statistics } = this;
    const isTooMuch = pending.bytes + BATCH_HEADER_BYTES + length > maxPendingBytes;
    if (length > maxBatchBytes || isTooMuch) return this.refuse(length);
    pending.add(records, offset, length, wallMs, logical);
    statistics.batches++;
    statistics.recordBytes += length;
    return ++this.lastTicket;
  }

  tick(nowMs: number): void {
    this.nowMs = nowMs;
    this.supply.tick(nowMs);
    this.pending.releaseUnusedMemory(nowMs);
    this.observeSync(nowMs);
    const isUnsynced = this.writtenTicket > this.sync.syncedTicket && !this.sync.isRunning;
    if (this.policy === 'everysec' && isUnsynced && nowMs - this.lastSyncMs >= EVENT_LOG_BOUNDS.everysecMs) {
      this.lastSyncMs = nowMs;
      this.sync.request();
    }
    this.pump();
  }

  setPolicy(policy: SyncPolicy): void {
    this.policy = policy;
    if (policy === 'always') this.sync.request();
    this.reportDurable();
  }

  /** Calls back once all that was appended so far is written and synced. */
  whenSynced(done: SyncedCallback): void {
    const { failure } = this.health;
    if (failure !== undefined) return done(failure);
    if (this.sync.syncedTicket >= this.lastTicket) return done(undefined);
    this.waiters.add(this.lastTicket, done);
    // The end of the write requests the sync. One that began earlier would only delay it.
    if (this.pending.isEmpty) this.sync.request();
    else this.pump();
  }

  /** Ends the segment that has been written to, and returns the number of the next. Its header is written even without a batch. */
  endSegment(): number {
    const { active, supply, nextNumber } = this;
    this.wantedSegment = nextNumber;
    if (active !== undefined && active.number < nextNumber && !supply.isPreparing(nextNumber))
      supply.prepare(nextNumber);
    return nextNumber;
  }

  /** Whether the log has lost data since a checkpoint started, which the checkpoint may reflect. */
  hasLostSince(checkpoint: number): boolean {
    return this.health.neededCheckpoint > checkpoint;
  }

  /** Reports that a checkpoint is complete. */
  checkpointed(checkpoint: number): void {
    if (!this.health.isRefusing) return;
    this.health.covered(checkpoint);
    if (this.health.isRefusing) return;
    this.parts.listener.onWriting();
    this.reportDurable();
  }

  /** Writes and syncs the pending batches. The files are closed even if that fails. */
  close(done: SyncedCallback): void {
    this.whenSynced((error) => {
      this.supply.close();
      this.sync.close(() => done(error));
      this.active = undefined;
    });
    this.isClosing = true;
    if (!this.pending.isEmpty) this.pump();
  }

  private get statistics(): LogStatistics {
    return this.parts.statistics;
  }

  /** The number of the segment after the last non-empty one. */
  private get nextNumber(): number {
    return this.parts.segments.lastNumber + 1;
  }

  /** Writes the pending batches if no write is in progress and a segment is available. */
  pump(): void {
    if (this.flightSegment !== undefined) return;
    const { pending, sync } = this;
    const segment = this.segmentToWrite();
    if (segment === undefined || (this.policy === 'always' && sync.isRunning)) return;
    if (pending.flightBatches === 0 && !pending.isEmpty) {
      pending.beginWrite();
      this.flightTicket += pending.flightBatches;
    }
    const needsHeader =
      segment.bytes === 0 && (this.health.failure !== undefined || segment.number === this.wantedSegment);
    if (pending.flightBatches === 0 && !needsHeader) return;
    // The next tick continues the checksum. A closing log gets no more ticks, so it finishes the checksum now.
    if (!pending.check(segment, this.isClosing)) return;
    const bytes = pending.sealFor(segment, sync.durableSegment, sync.durableBytes);
    const { largeRecords } = pending;
    this.flightSegment = segment;
    this.flightBytes = bytes.length + largeRecords.length;
    const { diskObserver } = this.parts.listener;
    diskObserver?.onAppendBegun(this.flightBytes);
    if (largeRecords.length === 0) segment.file.append(bytes, this.landed);
    else this.appendLarge(segment, bytes, largeRecords);
    diskObserver?.onAppendReturned();
  }

  private appendLarge(segment: OpenSegment, bytes: Uint8Array, largeRecords: Uint8Array): void {
    let headError: DiskError | undefined;
    segment.file.append(bytes, (error) => (headError = error));
    segment.file.append(largeRecords, (error) => this.landed(headError ?? error));
  }

  private readonly landed = (error: DiskError | undefined): void => {
    const segment = this.flightSegment as OpenSegment;
    this.flightSegment = undefined;
    this.parts.listener.diskObserver?.onAppendEnded();
    // The segment was abandoned during the write, so these batches do not count and are written again.
    if (segment !== this.active) return this.pump();
    if (error !== undefined) return this.appendFailed(error);
    const { statistics, policy, sync, health } = this;
    const isWantedHeader = segment.bytes === 0 && segment.number === this.wantedSegment;
    segment.bytes += this.flightBytes;
    this.parts.segments.grow(segment.number, segment.bytes, segment.head.neededCheckpoint > 0);
    this.pending.endWrite();
    this.writtenTicket = this.flightTicket;
    sync.wrote(this.writtenTicket);
    statistics.writes++;
    statistics.writtenBytes += this.flightBytes;
    this.prepareNext(segment);
    this.parts.listener.onWritten(this.writtenTicket);
    if (policy === 'always' || health.failure !== undefined || !this.waiters.isEmpty || isWantedHeader) sync.request();
    this.reportDurable();
    this.pump();
  };

  private observeSync(nowMs: number): void {
    const { statistics, sync } = this;
    if (!sync.isRunning || !statistics.isSyncing) this.undelayedAtMs = nowMs;
    statistics.isSyncing = sync.isRunning;
    if (nowMs - this.undelayedAtMs < DELAYED_SYNC_MS) return;
    statistics.delayedSyncs++;
    this.undelayedAtMs = nowMs;
  }

  private synced(): void {
    this.statistics.isSyncing = false;
    const { health, sync, active } = this;
    this.statistics.syncs = sync.syncs;
    if (health.failure !== undefined && active !== undefined && active.syncedBytes > 0) {
      health.proved();
      if (!health.isRefusing) this.parts.listener.onWriting();
    }
    this.parts.listener.onSynced(sync.syncedTicket);
    this.reportDurable();
    this.waiters.answer(sync.syncedTicket);
    this.pump();
  }

  private reportDurable(): void {
    if (this.health.isRefusing) return;
    const ticket = this.policy === 'always' ? this.sync.syncedTicket : this.writtenTicket;
    if (ticket <= this.durableTicket) return;
    this.durableTicket = ticket;
    this.parts.listener.onDurable(ticket);
  }

  /** Returns the active segment, or its successor if rotation is due, or undefined if none is available. */
  private segmentToWrite(): OpenSegment | undefined {
    const { active, supply } = this;
    if (active === undefined) return this.health.mayTry(this.nowMs) ? this.beginSegment() : undefined;
    const isDue = active.bytes >= this.parts.settings.segmentBytes || active.number < this.wantedSegment;
    if (isDue && !this.sync.hasRetiring && supply.isReady(active.number + 1)) return this.rotate();
    return active.bytes + this.pending.bytes > EVENT_LOG_BOUNDS.maxSegmentBytes ? undefined : active;
  }

  /** The old segment is synced immediately under any policy, so that two segments are never in doubt. */
  private rotate(): OpenSegment | undefined {
    this.statistics.rotations++;
    const next = this.beginSegment();
    if (this.sync.hasRetiring) this.sync.request();
    return next;
  }

  private beginSegment(): OpenSegment | undefined {
    const number = this.nextNumber;
    const file = this.supply.take(number);
    if (file === undefined) return undefined;
    const { lastBytes: previousBytes } = this.parts.segments;
    const neededCheckpoint = this.health.gapSegment === number ? this.health.neededCheckpoint : 0;
    this.active = new OpenSegment({ number, logId: this.parts.logId, previousBytes, neededCheckpoint }, file);
    this.sync.begin(this.active);
    return this.active;
  }

  private prepareNext({ number, bytes }: OpenSegment): void {
    const isSoon = bytes >= this.parts.settings.segmentBytes / 2;
    if (isSoon && !this.supply.isPreparing(number + 1)) this.supply.prepare(number + 1);
  }

  private supplied(error: DiskError | undefined): void {
    const { onStarted } = this;
    this.onStarted = undefined;
    if (error === undefined) this.pump();
    const isFull = error?.code === 'no-space';
    if (isFull && onStarted !== undefined) this.fail(error, this.durableTicket + 1);
    onStarted?.(isFull ? undefined : error);
  }

  private appendFailed(error: DiskError): void {
    this.leave();
    this.fail(error, this.durableTicket + 1);
  }

  private refuse(length: number): Ticket {
    this.statistics.refusedBatches++;
    const isKnown = this.active === undefined && this.health.gapSegment === this.nextNumber;
    if (isKnown) return REFUSED;
    this.detach();
    this.leave();
    const problem = `a batch of ${length} bytes was refused with ${this.pending.bytes} waiting`;
    const path = this.parts.names.segment(this.parts.segments.lastNumber);
    this.fail(new EventLogError('overrun', path, 0, problem), this.durableTicket + 1);
    return REFUSED;
  }

  private syncFailed(error: DiskError): void {
    const { syncedTicket } = this.sync;
    this.detach();
    this.sync.abandon();
    this.leave();
    this.fail(error, syncedTicket + 1);
  }

  /** Records a permanent loss of data: the next segment does not continue the log. */
  private detach(): void {
    this.wholeTo = this.durable;
    this.health.lost(this.nextNumber, this.parts.nextCheckpoint());
  }

  /** Abandons the active segment. Batches that were not written to it go to the next one. */
  private leave(): void {
    this.active = undefined;
    this.sync.begin(undefined);
    if (!this.supply.isPreparing(this.nextNumber)) this.supply.prepare(this.nextNumber);
  }

  private fail(error: DiskError | EventLogError, from: Ticket): void {
    const { health, lastTicket: to, parts } = this;
    this.statistics.failures++;
    health.failed(error, this.nowMs);
    this.waiters.fail(error);
    parts.listener.onFailed({ error, from, to, needsCheckpoint: health.gapSegment !== 0 });
  }
}
