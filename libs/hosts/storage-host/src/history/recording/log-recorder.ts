/**
 * Writes the histories of a node's stores asynchronously from its log. It reads piece by piece and saves its position
 * with each piece, so a restart continues where the last process stopped. Writes wait for it only if it falls far behind.
 */
import { factorInEpoch } from '#libs/control/cluster';
import {
  type EventLog,
  type EventLogError,
  isBefore,
  type LogPosition,
  type LogReader,
  type LogReaderVisitor,
} from '#libs/durability/event-log';
import {
  type Cleared,
  HistoryExtractor,
  type HistoryVisitor,
  type LossCause,
  type NewVersion,
} from '#libs/data/history';
import { ByteReader, DecodeError } from '#libs/foundation/kernel';
import { asLongWork } from '#libs/foundation/ports';
import type { NodeLog } from '../../persistence/node-log.js';
import { HistoryWrites } from '../storage/history-writes.js';
import { numbers, type StoreHistory } from '../storage/store-history.js';
import type { HistoryParts } from '../storage/history-parts.js';

/** The most unread log segments, which are retained on disk meanwhile. Above it, histories start again. */
const MAX_SEGMENTS_BEHIND = 16;

/** Beyond either lag, the writers of stores with a history wait. This bounds the wait of a read of the history. */
const TOLERATED_LAG = { bytes: 32 * 1024 * 1024, segments: MAX_SEGMENTS_BEHIND / 2 };

/** The log bytes converted to versions in one step. More would noticeably delay operations. */
const PIECE_BYTES = 1024 * 1024;

export interface LogRecorderParts extends HistoryParts {
  readonly log: NodeLog;
  /** Called before each piece is read. */
  onStep(): void;
}

/** The parts of the components that depend on how far the log has been recorded. */
export interface RecordedParts extends HistoryParts {
  readonly recorder: LogRecorder;
}

export class LogRecorder implements HistoryVisitor, LogReaderVisitor {
  /** Whether the last read reached what was then the end of the log. */
  isCaughtUp = false;
  /** Counts the reads that did not. */
  piecesBehind = 0;
  private readonly extractor = new HistoryExtractor(this);
  private reader: LogReader | undefined;
  /** The first segment that is retained until the resume position is known, or 0. */
  private held = 0;
  private writes = new HistoryWrites();
  private isBusy = false;
  /** In the order of their positions. */
  private waiting: { readonly end: LogPosition | undefined; readonly done: () => void }[] = [];

  constructor(private readonly parts: LogRecorderParts) {}

  get isReading(): boolean {
    return this.reader !== undefined;
  }

  /**
   * Retains the log, up to the bound, until `begin`. Otherwise a checkpoint right after startup would remove it. Call
   * this periodically.
   */
  hold(): void {
    const { events } = this.parts.log;
    if (events === undefined) return;
    const first = Math.max(events.firstSegment, events.end.segment - MAX_SEGMENTS_BEHIND);
    if (first === this.held) return;
    events.pin(first);
    this.release();
    this.held = first;
  }

  /**
   * Resumes at the mark that an earlier process saved. If the log no longer has that position, all histories start
   * again.
   */
  begin(mark: Uint8Array | undefined): void {
    const { events } = this.parts.log;
    if (events === undefined) return;
    this.reader = mark === undefined ? undefined : readerAt(events, mark);
    this.release();
    if (this.reader === undefined) this.restart('log-gap', 'the log does not go on where they end');
  }

  /** Reads pieces until the end of the log. */
  step(): void {
    const { reader } = this;
    const { events } = this.parts.log;
    if (this.isBusy || reader === undefined || events === undefined) return;
    if (events.end.segment - reader.position.segment > MAX_SEGMENTS_BEHIND) {
      return this.restart('lag', 'their disk does not keep up with the log');
    }
    this.parts.onStep();
    this.isBusy = true;
    const asked = this.waiting.length;
    const { end } = events;
    const { segment } = reader.position;
    reader.read(this, (error, isAtEnd) => {
      if (reader !== this.reader) return;
      this.isCaughtUp = isAtEnd || !isBefore(reader.position, end);
      if (error !== undefined) return this.fail(error);
      if (!this.isCaughtUp) this.piecesBehind++;
      // The mark must leave a segment with the reader, even for one without batches, because the segment may be deleted.
      if (!isAtEnd || reader.position.segment > segment)
        return asLongWork(this.parts.state.work, 'records', () => this.write(reader));
      this.isBusy = false;
      this.wake(asked);
    });
  }

  private wake(count: number): void {
    for (const { done } of this.waiting.splice(0, count)) done();
  }

  get lagBytes(): number {
    const { events } = this.parts.log;
    if (this.reader === undefined || events === undefined) return 0;
    const { segment, bytes } = this.reader.position;
    let lagBytes = -bytes;
    for (let each = segment; each <= events.end.segment; each++) lagBytes += events.bytesOf(each);
    return Math.max(0, lagBytes);
  }

  get isFarBehind(): boolean {
    const { events } = this.parts.log;
    if (this.reader === undefined || events === undefined) return false;
    return (
      this.lagBytes > TOLERATED_LAG.bytes || events.end.segment - this.reader.position.segment > TOLERATED_LAG.segments
    );
  }

  /** Calls back once every write acknowledged so far is in the history. */
  whenCaughtUp(done: () => void): void {
    const { log } = this.parts;
    const wait = (): void => {
      if (this.parts.historyIndex.stores.size === 0) return done();
      this.waiting.push({ end: log.events?.end, done });
      this.step();
    };
    // A refusing log accepts nothing, so there is nothing to wait for.
    if (log.isFailing) wait();
    else log.whenDurable(wait);
  }

  /** Stops reading, because no store has a history. Those who wait for it continue. */
  stop(): void {
    this.close();
    this.wake(this.waiting.length);
  }

  close(): void {
    this.release();
    this.reader?.close();
    this.reader = undefined;
    this.isBusy = false;
    this.isCaughtUp = false;
    this.writes = new HistoryWrites();
  }

  private release(): void {
    if (this.held > 0) this.parts.log.events?.unpin(this.held);
    this.held = 0;
  }

  /** One record can be a value of hundreds of megabytes. */
  onLogRecords(buffer: Uint8Array, offset: number, length: number, wallMs: number): void {
    asLongWork(this.parts.state.work, 'records', () => this.extractor.extract(buffer, offset, length, wallMs));
  }

  /** Changes that the log has lost are still applied in memory, so every history must start again. */
  onGap(): void {
    this.endAll('log-gap', 'the log lacks something');
  }

  keeps(storeId: number): boolean {
    return this.parts.historyIndex.stores.has(storeId);
  }

  onVersion(version: NewVersion): void {
    const store = this.storeIn(version.storeId, version.partition);
    this.parts.historyIndex.recent.add(store, version);
    store.shards[version.partition].flushes.onChange(version.database);
    this.reopenMarkers(store, version.partition, version.ms);
  }

  onCleared(storeId: number, partition: number, cleared: Cleared): void {
    const store = this.storeIn(storeId, partition);
    // The first partition keeps all its flushes, so that HISTORY-SCAN lists them.
    if (!store.shards[partition].flushes.onFlush(cleared) && partition > 0) return;
    this.writes.putCleared(store, partition, cleared);
    this.reopenMarkers(store, partition, cleared.ms);
  }

  /** A replica that catches up gets changes after the markers that cover them. */
  private reopenMarkers(store: StoreHistory, partition: number, ms: number): void {
    const shard = store.shards[partition];
    if (ms <= store.lastMarkerMs) shard.lateChanges++;
    if (ms > shard.forgottenMs) return;
    shard.forgottenMs = Math.max(0, ms - 1);
    this.writes.touch(store, partition);
  }

  onEnded(partition: number, factor: number, raisedEpoch = 0): void {
    const { historyIndex, stores } = this.parts;
    for (const store of historyIndex.stores.values()) {
      const definition = stores.byId.get(store.storeId)?.definition;
      const isAffected =
        factor === 0 || (definition !== undefined && factorInEpoch(definition, raisedEpoch) === factor);
      if (isAffected && partition < store.shards.length) this.end(store, partition, 'not-supplied');
    }
  }

  private storeIn(storeId: number, partition: number): StoreHistory {
    const store = this.parts.historyIndex.stores.get(storeId);
    if (store === undefined || partition >= store.shards.length) throw new DecodeError(`partition ${partition}`);
    return store;
  }

  /** Discards the shard's history. */
  end(store: StoreHistory, partition: number, cause: LossCause): void {
    this.writes.forget(store.shards[partition]);
    this.parts.historyIndex.endShard(store, partition, cause);
  }

  private endAll(cause: LossCause, why: string): void {
    const { historyIndex, logger } = this.parts;
    const stores = [...historyIndex.stores.values()];
    if (stores.some(({ shards }) => shards.some(({ sinceMs }) => sinceMs > 0))) {
      logger.log('WARN', 'STORAGE_ENGINE', `histories of entries begin anew: ${why}`);
    }
    this.writes = new HistoryWrites();
    historyIndex.endAll(cause);
  }

  private restart(cause: LossCause, why: string): void {
    const { events } = this.parts.log;
    this.close();
    this.endAll(cause, why);
    if (events === undefined) return;
    const { segment, bytes } = events.end;
    this.reader =
      (bytes === 0 ? undefined : events.reader(segment, bytes, PIECE_BYTES)) ??
      events.reader(segment + 1, undefined, PIECE_BYTES);
    if (this.reader === undefined) return;
    this.parts.historyIndex.mark = markOf(events, this.reader);
    new HistoryWrites().applyTo(this.parts.disk);
  }

  private write(reader: LogReader): void {
    const { log, disk, historyIndex } = this.parts;
    const { writes } = this;
    this.writes = new HistoryWrites();
    historyIndex.recent.save(writes);
    if (log.events !== undefined) historyIndex.mark = markOf(log.events, reader);
    writes.applyTo(disk, [], () => {
      if (reader !== this.reader) return;
      // Under steady writes, a read never finds the log at its end.
      const unreached = this.waiting.findIndex(({ end }) => end === undefined || isBefore(reader.position, end));
      this.wake(unreached < 0 ? this.waiting.length : unreached);
      if (reader !== this.reader) return;
      this.isBusy = false;
      this.step();
    });
    historyIndex.recent.dropBlocks();
  }

  private fail(error: EventLogError): void {
    this.parts.logger.log('ERROR', 'STORAGE_ENGINE', 'the log does not read', { error });
    this.restart('log-gap', 'a part of the log does not read');
  }
}

/** Encodes how far the log has been read. */
function markOf({ id }: EventLog, { position }: LogReader): Uint8Array {
  return numbers(id, position.segment, position.bytes);
}

/**
 * Returns undefined if the log does not continue from the mark: it was trimmed, lost its end, or is a different log.
 */
function readerAt(events: EventLog, mark: Uint8Array): LogReader | undefined {
  const place = new ByteReader(mark);
  const [logId, segment, bytes] = [place.u53(), place.u53(), place.u53()];
  if (logId !== events.id) return undefined;
  if (bytes <= events.bytesOf(segment)) return events.reader(segment, bytes, PIECE_BYTES);
  // The mark may point just after the header of a segment that has not been started yet.
  const next = events.reader(segment, undefined, PIECE_BYTES);
  if (next === undefined || next.position.bytes === bytes) return next;
  next.close();
  return undefined;
}
