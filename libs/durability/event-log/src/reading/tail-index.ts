/**
 * An index of contiguous spans that cover the newer part of the log, from the start of some segment to the last
 * position read. Writes do not update it. It grows on request, first by new data and then by older segments.
 */
import { NOWHERE, type Position } from '#libs/durability/ownership';
import type { TailOutcome, LoggedStart } from '#libs/durability/replication';
import type { EVENT_LOG_BOUNDS } from '../bounds.js';
import type { CheckpointInfo } from '../checkpoints/checkpoint-manager.js';
import { isBefore, type LogPosition } from '../log-position.js';
import { placeIn, type LogSpan } from './log-span.js';
import { SEGMENT_HEADER_BYTES } from '../format/segment-format.js';

/** The parts of the log that the index uses. */
export interface IndexedLog {
  readonly end: LogPosition;
  readonly firstSegment: number;
  readonly checkpoint: Pick<CheckpointInfo, 'firstSegment' | 'latestMs'>;
  /** Returns a segment's valid length, or 0 if it does not exist. */
  bytesOf(segment: number): number;
  /** Whether the log has a gap before the segment. */
  isDetached(segment: number): boolean;
  /** Returns an upper bound on the time of everything logged before the segment. */
  latestMsBefore(segment: number): number;
}

/** The bounds of the index. Tests use smaller ones. */
export type TailBounds = {
  readonly [Name in keyof Pick<typeof EVENT_LOG_BOUNDS, 'tailSpanBytes' | 'maxTailEntries'>]: number;
};

const FIRST_SEGMENT = 1;

export class TailIndex {
  /** Ascending. */
  private spans: LogSpan[] = [];
  /** The total number of group entries in all spans. */
  private entries = 0;
  private firstSegment = 0;
  private end: LogPosition = { segment: 0, bytes: 0 };

  constructor(
    private readonly log: IndexedLog,
    private readonly bounds: TailBounds,
  ) {}

  /** Returns where to continue reading so that the index reaches `upTo`, or undefined if it already does. */
  takeUnread(upTo: LogPosition): LogPosition | undefined {
    const { log } = this;
    this.trim();
    if (!isBefore(this.end, upTo)) return undefined;
    while (this.end.bytes >= log.bytesOf(this.end.segment)) {
      if (this.end.segment >= log.end.segment) return undefined;
      const segment = this.end.segment + 1;
      // Tails cannot be read across a gap, so the index restarts.
      if (log.isDetached(segment)) this.beginWith(segment);
      else this.end = { segment, bytes: SEGMENT_HEADER_BYTES };
    }
    const last = this.spans.at(-1);
    // A short span is reread together with the data after it, so that short spans do not accumulate.
    if (last?.segment === this.end.segment && last.to - last.from < this.bounds.tailSpanBytes) {
      this.spans.pop();
      this.entries -= last.groups.length;
      this.end = { segment: last.segment, bytes: last.from };
    }
    return this.end;
  }

  /** Adds spans of one segment, starting at the position that {@link takeUnread} returned. */
  addNewer(spans: readonly LogSpan[]): void {
    for (const span of spans) {
      this.spans.push(span);
      this.entries += span.groups.length;
      this.end = { segment: span.segment, bytes: span.to };
    }
  }

  /** The segment just before the oldest indexed one, or undefined if there is none or the index is full. */
  get olderSegment(): number | undefined {
    const { log, firstSegment } = this;
    const isFull = this.entries >= this.bounds.maxTailEntries;
    return isFull || firstSegment <= log.firstSegment || log.isDetached(firstSegment) ? undefined : firstSegment - 1;
  }

  /** Adds all spans of {@link olderSegment}. */
  addOlder(spans: readonly LogSpan[]): void {
    this.firstSegment--;
    this.spans = [...spans, ...this.spans];
    for (const { groups } of spans) this.entries += groups.length;
  }

  /**
   * Returns the span in which the group's tail starts, the outcome if no read is needed, or 'older' if older segments
   * must be indexed.
   */
  locate(group: number, after: Position): LogSpan | TailOutcome | 'older' {
    /** The oldest record found so far that belongs to the tail, and the epoch of the record before it. */
    let first = 0;
    let epochBefore = 0;
    for (let i = this.spans.length - 1; i >= 0; i--) {
      const span = this.spans[i];
      const at = placeIn(span, group);
      if (at < 0) continue;
      const [last, epoch] = [span.lasts[at], span.epochs[at]];
      if (first === 0 && after.sequence >= last) {
        // A replica may have records that are not written here yet. It has diverged only if this log has a later epoch.
        const mayBeOurs = after.sequence === last ? after.epoch === epoch : after.epoch >= epoch;
        return mayBeOurs ? 'read' : 'divergent';
      }
      if (first > 0 && (last !== first - 1 || epoch !== epochBefore)) return 'gone';
      first = span.firsts[at];
      epochBefore = span.epochsBefore[at];
      if (first <= after.sequence) return span;
      if (first === after.sequence + 1) return epochBefore === after.epoch ? span : 'divergent';
      if (span.skips[at] > 0) return 'gone';
    }
    return 'older';
  }

  /** See {@link LoggedStart}. Returns 'older' if older segments must be indexed. */
  before(group: number, wallMs: number): LoggedStart | 'older' {
    /** The oldest record found so far that is contiguous with the last, and the epoch of the record before it. */
    let first = 0;
    let epochBefore = 0;
    let wholeFromMs = 0;
    let isCopied = false;
    for (let i = this.spans.length - 1; i >= 0; i--) {
      const span = this.spans[i];
      const at = placeIn(span, group);
      if (at < 0) continue;
      const [last, epoch] = [span.lasts[at], span.epochs[at]];
      const isBroken = first > 0 && (last !== first - 1 || epoch !== epochBefore);
      if (isBroken) return { after: { epoch: epochBefore, sequence: first - 1 }, wholeFromMs };
      if (span.latestMs < wallMs) return { after: { epoch, sequence: last }, wholeFromMs: 0 };
      first = span.firsts[at];
      epochBefore = span.epochsBefore[at];
      wholeFromMs = span.copiedMs[at] || span.latestMs;
      // Records that arrived during a snapshot precede its end, possibly in an earlier span.
      isCopied ||= span.copiedMs[at] > 0;
      if (first === 1) return { after: NOWHERE, wholeFromMs: 0 };
      if (span.skips[at] > 0) return { after: { epoch: epochBefore, sequence: first - 1 }, wholeFromMs };
    }
    if (this.olderSegment !== undefined) return 'older';
    const { earlierMs } = this;
    if (first === 0) return { after: undefined, wholeFromMs: earlierMs };
    if (!isCopied) wholeFromMs = Math.min(wholeFromMs, earlierMs);
    return { after: { epoch: epochBefore, sequence: first - 1 }, wholeFromMs };
  }

  find(segment: number, from: number): LogSpan | undefined {
    return this.spans.find((span) => span.segment === segment && span.from === from);
  }

  /** Returns the next span after this one that has records of the group. */
  next(behind: LogSpan, group: number): LogSpan | undefined {
    for (let i = this.spans.indexOf(behind) + 1; i < this.spans.length; i++) {
      if (placeIn(this.spans[i], group) >= 0) return this.spans[i];
    }
    return undefined;
  }

  /** An upper bound on the time of everything before the index, or 0 if there was nothing. */
  private get earlierMs(): number {
    const { log, firstSegment } = this;
    // The index also starts at the first segment if that has been removed and the next one is still empty.
    const hasFirst = firstSegment === FIRST_SEGMENT && log.firstSegment === FIRST_SEGMENT;
    if (hasFirst && !log.isDetached(FIRST_SEGMENT)) return 0;
    const latestMs = log.latestMsBefore(firstSegment);
    return firstSegment <= log.checkpoint.firstSegment ? Math.min(latestMs, log.checkpoint.latestMs) : latestMs;
  }

  /** Drops the segments that the log has removed, and the oldest ones if the index is too large. */
  private trim(): void {
    const { log, end } = this;
    const isBehind = log.end.segment > end.segment + 1 || log.firstSegment > end.segment;
    if (this.firstSegment === 0 || isBehind) return this.beginWith(log.end.segment);
    while (this.firstSegment < log.firstSegment) this.dropOldest();
    while (this.entries > this.bounds.maxTailEntries && this.firstSegment < end.segment) this.dropOldest();
  }

  private beginWith(segment: number): void {
    this.spans = [];
    this.entries = 0;
    this.firstSegment = segment;
    this.end = { segment, bytes: SEGMENT_HEADER_BYTES };
  }

  private dropOldest(): void {
    const { firstSegment, spans } = this;
    while (spans[0]?.segment === firstSegment) this.entries -= (spans.shift() as LogSpan).groups.length;
    this.firstSegment++;
  }
}
