/**
 * The replication backlog, as in Redis: one ring buffer with the latest records of all groups that this node wrote as a
 * primary or received as a replica. A reader that is slightly behind is served from memory at once.
 *
 * Each entry is a run of records after a header of five 32-bit words:
 *
 * | word | field |
 * |---|---|
 * | 0 | distance in bytes back to the group's previous entry; 0 if there is none |
 * | 1 | size of the records in bytes |
 * | 2 | number of records |
 * | 3 | low 32 bits of the wall time in ms |
 * | 4 | high 16 bits of the wall time, above the 16 bits of the logical time |
 *
 * A read therefore walks back over its own group's entries only. Overwritten entries need no cleanup: an entry is valid
 * while it is within one ring capacity of the end.
 */
import { EventReader, readEpochStarted, roleOfKind } from '#libs/data/events';
import { assert, BOUNDS, copyWords } from '#libs/foundation/kernel';
import type { Position } from '#libs/durability/ownership';
import { REPLICATION_BOUNDS } from './bounds.js';
import { denseIndex, denseLength, GROUPS_PER_PARTITION, NO_GROUP } from './group.js';
import { grown } from './grown.js';
import type { TailOutcome, TailStart, TailVisitor } from './primary-side.js';
import { endOfFitting } from './record-cut.js';
import { RecordRuns } from './record-runs.js';

const HEADER_BYTES = 20;
const LENGTH_WORD = 1;
const COUNT_WORD = 2;
const LOW_TIME_WORD = 3;
const HIGH_TIME_WORD = 4;
const OVERWRITTEN = -Infinity;
const NO_ENTRY = -1;
/** The initial size of the ring. */
const FIRST_BYTES = 128 * 1024;

export class Backlog {
  private readonly capacity: number;
  /** Empty until the first record is added. */
  private ring = new Uint8Array(0);
  private view = new DataView(this.ring.buffer);
  private words = new Uint32Array(this.ring.buffer);
  /**
   * The total bytes ever written, including gaps at the ring's end. Entries are identified by their position in this
   * count.
   */
  private end = 0;
  /** The ring offset that corresponds to `end`. */
  private offset = 0;
  /** By group, its last record. */
  private readonly epochs: Uint32Array;
  private readonly sequences: Float64Array;
  /** By group, the position of its last entry. */
  private readonly places: Float64Array;
  /** By group, an upper bound on the time of its last record. */
  private readonly lastMs: Float64Array;
  /** By group, an upper bound on the time of the record just before its contiguous records here. */
  private readonly baseMs: Float64Array;
  /** By group, the arrival time of its last snapshot, or 0. */
  private readonly copiedMs: Float64Array;
  /** By group, the time that was last passed to {@link begin}. */
  private readonly begunMs: Float64Array;
  private readonly runs: RecordRuns;
  private readonly events = new EventReader();
  /** Offsets of the entries that a read walks over, newest first. */
  private path = new Uint32Array(256);

  constructor(partitionCount: number, maxBytes: number = REPLICATION_BOUNDS.backlogBytes) {
    assert(maxBytes >= HEADER_BYTES && maxBytes < 2 ** 32, 'places in the backlog are 32 bits');
    this.capacity = maxBytes - (maxBytes % 4);
    const groupCount = partitionCount * GROUPS_PER_PARTITION;
    this.epochs = new Uint32Array(denseLength(groupCount));
    this.sequences = new Float64Array(denseLength(groupCount));
    this.places = new Float64Array(denseLength(groupCount)).fill(OVERWRITTEN);
    this.lastMs = new Float64Array(denseLength(groupCount)).fill(Infinity);
    this.baseMs = new Float64Array(groupCount).fill(Infinity);
    this.copiedMs = new Float64Array(groupCount);
    this.begunMs = new Float64Array(groupCount).fill(Infinity);
    this.runs = new RecordRuns(partitionCount);
  }

  get allocatedBytes(): number {
    return this.ring.length;
  }

  /**
   * Copies in whole records of any groups that share one timestamp. Skips records that are not replicated, and large
   * records, which readers get from the WAL.
   */
  append(records: Uint8Array, offset: number, length: number, wallMs: number, logical: number): void {
    const { runs } = this;
    runs.begin(records);
    runs.addBatch(offset, length, wallMs, logical);
    this.appendRuns(runs);
  }

  appendRuns(runs: RecordRuns): void {
    for (let batch = 0; batch < runs.batchCount; batch++) {
      const end = runs.endOf(batch);
      for (let run = runs.firstRuns[batch]; run < end; run++) {
        if (runs.groups[run] !== NO_GROUP) this.add(runs, run, runs.wallMs[batch], runs.logicals[batch]);
      }
    }
  }

  /** Discards everything known about the group. */
  forget(group: number): void {
    this.begin(group, 0, 0, Infinity);
  }

  /** Restarts the group after the given record, whose time is at most `wallMs`. */
  begin(group: number, epoch: number, sequence: number, wallMs: number): void {
    this.begunMs[group] = wallMs;
    this.setLast(group, epoch, sequence, wallMs);
  }

  /** Whether a record that is later than `wallMs` may have been appended, and is not here. */
  hasDroppedSince(group: number, wallMs: number): boolean {
    return this.oldest(group).wholeFromMs > Math.max(wallMs, this.begunMs[group]);
  }

  /** Records that a snapshot of the group has arrived. This node has not seen the records that led up to it. */
  noteSnapshot(group: number, wallMs: number): void {
    this.copiedMs[group] = wallMs;
  }

  /** Returns the arrival time of the group's last snapshot, or 0. */
  copiedAtMs(group: number): number {
    return this.copiedMs[group];
  }

  /** Returns the sequence of the group's last record, or 0 if the group is unknown. */
  lastOf(group: number): number {
    return this.sequences[denseIndex(group)];
  }

  /**
   * Returns the position of the group's last record before `wallMs`, or undefined if the backlog does not reach back
   * that far. The caller knows that the group had no records between `quietFromMs` and the start of the backlog.
   */
  before(group: number, wallMs: number, quietFromMs = Infinity): Position | undefined {
    const { places, words, capacity } = this;
    if (this.lastMs[denseIndex(group)] < wallMs) return this.lastPosition(group);
    const oldest = this.end - capacity;
    let later = NO_ENTRY;
    for (let place = places[denseIndex(group)]; place >= oldest;) {
      const entry = place % capacity;
      if (this.wallMsAt(entry) < wallMs) return this.positionBefore(later);
      const back = words[entry / 4];
      if (back === 0) {
        return Math.min(this.baseMs[group], quietFromMs) < wallMs ? this.positionBefore(entry) : undefined;
      }
      later = entry;
      place -= back;
    }
    return places[denseIndex(group)] === OVERWRITTEN && quietFromMs < wallMs ? this.lastPosition(group) : undefined;
  }

  /** Returns the position just before the group's oldest record in the backlog. */
  oldest(group: number): TailStart {
    const { places, words, capacity } = this;
    const oldest = this.end - capacity;
    let start: TailStart = { after: this.lastPosition(group), wholeFromMs: this.lastMs[denseIndex(group)] };
    for (let place = places[denseIndex(group)]; place >= oldest;) {
      const entry = place % capacity;
      const back = words[entry / 4];
      const wholeFromMs = back === 0 ? this.baseMs[group] : this.wallMsAt(entry);
      start = { after: this.positionBefore(entry), wholeFromMs };
      place = back === 0 ? OVERWRITTEN : place - back;
    }
    return start;
  }

  /**
   * Visits the group's records after `after` in order, up to `maxBytes` but at least one. Joined records count as one. Visits nothing if `after` is
   * the last record. The visitor must not append.
   */
  read(group: number, after: Position, maxBytes: number, visit: TailVisitor): TailOutcome {
    const last = this.lastOf(group);
    if (last === 0) return 'gone';
    if (after.sequence >= last) return this.endsWith(group, after.epoch, after.sequence) ? 'read' : 'divergent';
    const steps = this.walkBack(group, after.sequence + 1);
    if (steps === 0) return 'gone';
    const from = this.enter(this.path[steps - 1], after);
    if (from === 0) return 'divergent';
    this.visitAll(steps, from, maxBytes, visit);
    return 'read';
  }

  private setLast(group: number, epoch: number, sequence: number, wallMs: number): void {
    const at = denseIndex(group);
    this.epochs[at] = epoch;
    this.sequences[at] = sequence;
    this.places[at] = OVERWRITTEN;
    this.lastMs[at] = wallMs;
  }

  private lastPosition(group: number): Position {
    return { epoch: this.epochs[denseIndex(group)], sequence: this.lastOf(group) };
  }

  private endsWith(group: number, epoch: number, sequence: number): boolean {
    return this.epochs[denseIndex(group)] === epoch && this.lastOf(group) === sequence;
  }

  /** The ring grows in two steps, so a node with few writes needs little memory and growing never copies much. */
  private growTo(bytes: number): void {
    const { capacity } = this;
    this.ring = grown(this.ring, new Uint8Array(bytes > FIRST_BYTES ? capacity : Math.min(FIRST_BYTES, capacity)));
    this.view = new DataView(this.ring.buffer);
    this.words = new Uint32Array(this.ring.buffer);
  }

  private add(runs: RecordRuns, run: number, wallMs: number, logical: number): void {
    const { capacity, places } = this;
    const group = runs.groups[run];
    const length = runs.ends[run] - runs.offsets[run];
    const size = HEADER_BYTES + Math.ceil(length / 4) * 4;
    const follows = this.endsWith(group, runs.epochBefore(run), runs.firsts[run] - 1);
    const before = follows ? places[denseIndex(group)] : OVERWRITTEN;
    const beforeMs = follows ? this.lastMs[denseIndex(group)] : wallMs;
    this.setLast(group, runs.epochs[run], runs.lasts[run], wallMs);
    const isLargeRecord = length >= BOUNDS.largeBytes && runs.firsts[run] === runs.lasts[run];
    if (size > capacity || isLargeRecord) return;
    if (this.offset + size > capacity) {
      this.end += capacity - this.offset;
      this.offset = 0;
    }
    if (this.offset + size > this.ring.length) this.growTo(this.offset + size);
    const { end, offset, words } = this;
    const word = offset / 4;
    const back = end - before > capacity ? 0 : end - before;
    if (back === 0) this.baseMs[group] = beforeMs;
    words[word] = back;
    words[word + LENGTH_WORD] = length;
    words[word + COUNT_WORD] = runs.lasts[run] - runs.firsts[run] + 1;
    words[word + LOW_TIME_WORD] = wallMs;
    words[word + HIGH_TIME_WORD] = Math.floor(wallMs / 0x1_0000_0000) * 0x1_0000 + logical;
    copyWords(runs.buffer, runs.offsets[run], this.ring, this.view, offset + HEADER_BYTES, length);
    places[denseIndex(group)] = end;
    this.end += size;
    this.offset += size;
  }

  /**
   * Collects the group's entries from the last one back to the one with this record. Returns how many, or 0 if it is
   * gone.
   */
  private walkBack(group: number, sequence: number): number {
    const { words, capacity } = this;
    const oldest = this.end - capacity;
    let place = this.places[denseIndex(group)];
    let first = this.lastOf(group) + 1;
    for (let steps = 0; place >= oldest;) {
      const offset = place % capacity;
      if (steps === this.path.length) this.growPath();
      this.path[steps++] = offset;
      first -= words[offset / 4 + COUNT_WORD];
      if (first <= sequence) return steps;
      const back = words[offset / 4];
      place = back === 0 ? OVERWRITTEN : place - back;
    }
    return 0;
  }

  /**
   * Returns the offset of the record that follows `after` in this entry, or 0 if its predecessor is a different record.
   */
  private enter(entry: number, after: Position): number {
    const { events, ring, words } = this;
    events.open(ring, entry + HEADER_BYTES, words[entry / 4 + LENGTH_WORD]);
    events.advance();
    if (roleOfKind(events.kind) === 'epoch-start' && events.sequence > after.sequence) {
      return readEpochStarted(events).epoch === after.epoch ? events.recordOffset : 0;
    }
    if (events.epoch !== after.epoch) return 0;
    while (events.sequence <= after.sequence) events.advance();
    return events.recordOffset;
  }

  private visitAll(steps: number, from: number, maxBytes: number, visit: TailVisitor): void {
    const { ring, words, path, events } = this;
    let start = from;
    let left = maxBytes;
    for (let step = steps - 1; step >= 0; step--) {
      const entry = path[step];
      const word = entry / 4;
      if (step < steps - 1) start = entry + HEADER_BYTES;
      const end = entry + HEADER_BYTES + words[word + LENGTH_WORD];
      const cut = endOfFitting(events, ring, start, end, left, step === steps - 1);
      const logical = words[word + HIGH_TIME_WORD] & 0xffff;
      const length = cut - start;
      // A link sends large ranges without copying them, and the ring is overwritten meanwhile.
      if (length > BOUNDS.largeBytes) visit(ring.slice(start, cut), 0, length, this.wallMsAt(entry), logical);
      else if (length > 0) visit(ring, start, length, this.wallMsAt(entry), logical);
      if (cut < end) return;
      left -= length;
    }
  }

  private wallMsAt(entry: number): number {
    const word = entry / 4;
    return (this.words[word + HIGH_TIME_WORD] >>> 16) * 0x1_0000_0000 + this.words[word + LOW_TIME_WORD];
  }

  /** The record before the first one of the entry. */
  private positionBefore(entry: number): Position {
    const { events, ring, words } = this;
    events.open(ring, entry + HEADER_BYTES, words[entry / 4 + LENGTH_WORD]);
    events.advance();
    return roleOfKind(events.kind) === 'epoch-start'
      ? readEpochStarted(events)
      : { epoch: events.epoch, sequence: events.sequence - 1 };
  }

  private growPath(): void {
    const { path } = this;
    this.path = new Uint32Array(path.length * 2);
    this.path.set(path);
  }
}
