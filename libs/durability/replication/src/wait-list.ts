/**
 * Replies that wait for replication: until a record is committed (QUORUM), on all owners (ALL), on a number of
 * replicas (WAIT), or synced by a majority (two-phase commit). Replies are released in the order of their arrival. An
 * overdue reply is released with the number of nodes reached.
 *
 * The waits are adjacent in one array, which each acknowledgement scans. One acknowledgement covers many groups, and a scan
 * is faster than following a list for each of them through memory that is no longer in the CPU's cache.
 */
import { assert } from '#libs/foundation/kernel';
import { REPLICATION_BOUNDS, type ReplicationBounds } from './bounds.js';
import type { CommitTracker } from './commit-tracker.js';
import { grown } from './grown.js';

const { maxFactor } = REPLICATION_BOUNDS;

/** The levels for {@link WaitList.add}. `replicas(n)` waits for n replicas besides the primary. */
export const WAIT_LEVELS = {
  synced: -1,
  quorum: 0,
  all: 1,
  /** A count above the possible number of replicas is never reached. */
  replicas: (count: number): number => 1 + Math.min(Math.max(count, 1), maxFactor),
} as const;

const LEVELS = 2 + maxFactor;

/** The numbers of a wait. */
const GROUP = 0;
const LEVEL = 1;
const SEQUENCE = 2;
const DEADLINE_MS = 3;
const BYTES = 4;
const TOKEN = 5;
const WAIT_NUMBERS = 6;
/** The array doubles on demand, because on most nodes nothing ever waits. */
const FIRST_WAITS = 4;

/** Receives exactly one call per token. It must not call back into the list before it returns. */
export interface WaitListener {
  onReached(token: number): void;
  /**
   * The deadline has passed. `reached` counts the owners that have the record, or at a `replicas` level the replicas.
   * At `synced`, both numbers are 0.
   */
  onOverdue(token: number, reached: number, required: number): void;
  /** This node no longer leads the group, so the outcome of the record is unknown. */
  onAbandoned(token: number): void;
}

export class WaitList {
  count = 0;
  /** The total size of the waiting replies, as passed to {@link add}. */
  bytes = 0;
  private waits = new Float64Array(FIRST_WAITS * WAIT_NUMBERS);
  /** A lower bound on all deadlines. */
  private earliestMs = Infinity;
  /** The extension that `earliestMs` includes. */
  private extensionMs = 0;

  constructor(
    private readonly tracker: CommitTracker,
    private readonly listener: WaitListener,
    private readonly bounds: ReplicationBounds = REPLICATION_BOUNDS,
  ) {}

  /** Whether the record has already reached this level, so that no wait is needed. */
  isReached(group: number, sequence: number, level: number): boolean {
    if (level === WAIT_LEVELS.quorum) return this.tracker.committed[group] >= sequence;
    if (level === WAIT_LEVELS.all) return this.tracker.atAll(group) >= sequence;
    if (level === WAIT_LEVELS.synced) return this.tracker.isSynced(group, sequence);
    return this.tracker.atReplicas(group, level - 1) >= sequence;
  }

  /** Whether any reply in the group waits at a level other than `replicas`. */
  isAwaited(group: number): boolean {
    const { waits } = this;
    for (let at = 0; at < this.count * WAIT_NUMBERS; at += WAIT_NUMBERS) {
      if (waits[at + GROUP] === group && waits[at + LEVEL] <= WAIT_LEVELS.all) return true;
    }
    return false;
  }

  /**
   * Adds a waiting reply. Returns false if the list is full. If the level is already reached, the next {@link release}
   * reports it.
   */
  add(group: number, sequence: number, level: number, deadlineMs: number, bytes: number, token: number): boolean {
    assert(level >= WAIT_LEVELS.synced && level < LEVELS, 'unknown level');
    const { count, bounds } = this;
    if (count === bounds.maxWaiting || (count > 0 && this.bytes + bytes > bounds.maxWaitingBytes)) return false;
    const at = count * WAIT_NUMBERS;
    if (at === this.waits.length) this.waits = grown(this.waits, new Float64Array(2 * at));
    const { waits } = this;
    waits[at + GROUP] = group;
    waits[at + LEVEL] = level;
    waits[at + SEQUENCE] = sequence;
    waits[at + DEADLINE_MS] = deadlineMs;
    waits[at + BYTES] = bytes;
    waits[at + TOKEN] = token;
    this.count++;
    this.bytes += bytes;
    if (deadlineMs < this.earliestMs) this.earliestMs = deadlineMs;
    return true;
  }

  /** Releases the replies whose level has been reached. */
  release(): void {
    const { waits } = this;
    let kept = 0;
    for (let at = 0, end = this.count * WAIT_NUMBERS; at < end; at += WAIT_NUMBERS) {
      const isReached = this.isReached(waits[at + GROUP] | 0, waits[at + SEQUENCE], waits[at + LEVEL] | 0);
      if (isReached) this.listener.onReached(this.remove(at));
      else kept = this.keep(at, kept);
    }
  }

  /**
   * Releases the replies whose deadline has passed. `extensionMs` is added to the deadlines, except at the
   * `replicas` levels, where the client has chosen them.
   */
  expire(nowMs: number, extensionMs = 0): void {
    if (nowMs < this.earliestMs && extensionMs >= this.extensionMs) return;
    this.extensionMs = extensionMs;
    this.earliestMs = Infinity;
    const { waits } = this;
    let kept = 0;
    for (let at = 0, end = this.count * WAIT_NUMBERS; at < end; at += WAIT_NUMBERS) {
      const deadlineMs = waits[at + DEADLINE_MS] + (waits[at + LEVEL] <= WAIT_LEVELS.all ? extensionMs : 0);
      if (deadlineMs <= nowMs) this.overdue(at);
      else {
        this.earliestMs = Math.min(this.earliestMs, deadlineMs);
        kept = this.keep(at, kept);
      }
    }
  }

  /** Releases all of the group's replies as abandoned. */
  abandon(group: number): void {
    const { waits } = this;
    let kept = 0;
    for (let at = 0, end = this.count * WAIT_NUMBERS; at < end; at += WAIT_NUMBERS) {
      if (waits[at + GROUP] === group) this.listener.onAbandoned(this.remove(at));
      else kept = this.keep(at, kept);
    }
  }

  private overdue(at: number): void {
    const { tracker, waits } = this;
    const [group, level, sequence] = [waits[at + GROUP], waits[at + LEVEL], waits[at + SEQUENCE]];
    const token = this.remove(at);
    const owners = tracker.ownerCount(group);
    if (level === WAIT_LEVELS.synced) this.listener.onOverdue(token, 0, 0);
    else if (level === WAIT_LEVELS.quorum) {
      this.listener.onOverdue(token, tracker.ownersWith(group, sequence, true), (owners >>> 1) + 1);
    } else if (level === WAIT_LEVELS.all) {
      this.listener.onOverdue(token, tracker.ownersWith(group, sequence, true), owners);
    } else this.listener.onOverdue(token, tracker.ownersWith(group, sequence, false), level - 1);
  }

  /** During a scan, moves a wait to the end of those that stay. Returns their new end. */
  private keep(at: number, end: number): number {
    const { waits } = this;
    if (at !== end) for (let i = 0; i < WAIT_NUMBERS; i++) waits[end + i] = waits[at + i];
    return end + WAIT_NUMBERS;
  }

  /** During a scan, removes a wait and returns its token. */
  private remove(at: number): number {
    this.count--;
    this.bytes -= this.waits[at + BYTES];
    return this.waits[at + TOKEN] | 0;
  }
}
