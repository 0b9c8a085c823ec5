/**
 * Replies that wait for replication: until a record is committed (QUORUM), on all owners (ALL), or on a number of
 * replicas (WAIT). Replies are released in record order, per group and level. An overdue reply is released with the
 * number of nodes reached.
 *
 * The state is a struct of arrays. Slots form a linked list per group and level, sorted by sequence, which is almost
 * always their arrival order. A heap per level could find overdue replies too, but at a logarithmic cost per reply
 * instead of one scan per tick.
 */
import { assert } from '#libs/foundation/kernel';
import { REPLICATION_BOUNDS, type ReplicationBounds } from './bounds.js';
import type { CommitTracker } from './commit-tracker.js';
import { denseIndex, denseLength } from './group.js';
import { grown } from './grown.js';

const NONE = -1;
const { maxFactor } = REPLICATION_BOUNDS;

/** The levels for {@link WaitList.add}. `replicas(n)` waits for n replicas besides the primary. */
export const WAIT_LEVELS = {
  quorum: 0,
  all: 1,
  /** A count above the possible number of replicas is never reached. */
  replicas: (count: number): number => 1 + Math.min(Math.max(count, 1), maxFactor),
} as const;

const LEVELS = 2 + maxFactor;
/** The slots double on demand, because on most nodes nothing ever waits. */
const FIRST_SLOTS = 4;

/** Receives exactly one call per token. It must not call back into the list before it returns. */
export interface WaitListener {
  onReached(token: number): void;
  /**
   * The deadline has passed. `reached` counts the owners that have the record, or at a `replicas` level the replicas.
   */
  onOverdue(token: number, reached: number, required: number): void;
  /** This node no longer leads the group, so the outcome of the record is unknown. */
  onAbandoned(token: number): void;
}

export class WaitList {
  count = 0;
  /** The total size of the waiting replies, as passed to {@link add}. */
  bytes = 0;
  private readonly capacity: number;
  private readonly maxBytes: number;
  private groups = new Uint32Array(FIRST_SLOTS);
  private levels = new Uint8Array(FIRST_SLOTS);
  private sequences = new Float64Array(FIRST_SLOTS);
  /** Infinity in free slots. */
  private deadlinesMs = new Float64Array(FIRST_SLOTS);
  private sizes = new Float64Array(FIRST_SLOTS);
  private tokens = new Float64Array(FIRST_SLOTS);
  private next = new Int32Array(FIRST_SLOTS);
  private previous = new Int32Array(FIRST_SLOTS);
  /** By group and level. */
  private readonly heads: Int32Array;
  private readonly tails: Int32Array;
  /** By group, one bit for each level that has waiting replies. */
  private readonly waiting: Uint16Array;
  /** The distance between the lists of a group. Nearly all replies wait at one level, whose lists are adjacent. */
  private readonly stride: number;
  /** The list of slots that were freed. */
  private free = NONE;
  /** Slots from this one on have never been used, and are not scanned. */
  private used = 0;
  /** A lower bound on all deadlines. */
  private earliestMs = Infinity;
  /** The extension that `earliestMs` includes. */
  private extensionMs = 0;

  constructor(
    groupCount: number,
    private readonly tracker: CommitTracker,
    private readonly listener: WaitListener,
    { maxWaiting, maxWaitingBytes }: ReplicationBounds = REPLICATION_BOUNDS,
  ) {
    this.capacity = maxWaiting;
    this.maxBytes = maxWaitingBytes;
    this.stride = denseLength(groupCount);
    this.heads = new Int32Array(this.stride * LEVELS).fill(NONE);
    this.tails = new Int32Array(this.stride * LEVELS).fill(NONE);
    this.waiting = new Uint16Array(this.stride);
  }

  /** Whether the record has already reached this level, so that no wait is needed. */
  isReached(group: number, sequence: number, level: number): boolean {
    return this.reachedBy(group, level) >= sequence;
  }

  /** Whether any reply in the group waits at the `quorum` or `all` level. */
  isAwaited(group: number): boolean {
    return (this.waiting[denseIndex(group)] & ((1 << WAIT_LEVELS.quorum) | (1 << WAIT_LEVELS.all))) !== 0;
  }

  /**
   * Adds a waiting reply. Returns false if the list is full. If the level is already reached, the next {@link release}
   * reports it.
   */
  add(group: number, sequence: number, level: number, deadlineMs: number, bytes: number, token: number): boolean {
    assert(level >= 0 && level < LEVELS, `level ${level}`);
    if (this.count === this.capacity || (this.count > 0 && this.bytes + bytes > this.maxBytes)) return false;
    const slot = this.takeSlot();
    this.groups[slot] = group;
    this.levels[slot] = level;
    this.sequences[slot] = sequence;
    this.deadlinesMs[slot] = deadlineMs;
    this.sizes[slot] = bytes;
    this.tokens[slot] = token;
    this.insert(slot, this.listOf(group, level));
    this.waiting[denseIndex(group)] |= 1 << level;
    this.count++;
    this.bytes += bytes;
    if (deadlineMs < this.earliestMs) this.earliestMs = deadlineMs;
    return true;
  }

  /** Releases the group's replies whose level has been reached. */
  release(group: number): void {
    for (let level = 0, left = this.waiting[denseIndex(group)]; left !== 0; level++, left >>>= 1) {
      if ((left & 1) === 0) continue;
      const reached = this.reachedBy(group, level);
      const list = this.listOf(group, level);
      for (let slot = this.heads[list]; slot !== NONE && this.sequences[slot] <= reached; slot = this.heads[list]) {
        this.listener.onReached(this.remove(slot));
      }
    }
  }

  /**
   * Releases the replies whose deadline has passed. `extensionMs` is added to the deadlines at `quorum` and `all`. The
   * other levels keep theirs, because the client has chosen it.
   */
  expire(nowMs: number, extensionMs = 0): void {
    if (nowMs < this.earliestMs && extensionMs >= this.extensionMs) return;
    this.extensionMs = extensionMs;
    this.earliestMs = Infinity;
    for (let slot = 0; slot < this.used; slot++) {
      const deadlineMs = this.deadlinesMs[slot] + (this.levels[slot] <= WAIT_LEVELS.all ? extensionMs : 0);
      if (deadlineMs <= nowMs) this.overdue(slot);
      else if (deadlineMs < this.earliestMs) this.earliestMs = deadlineMs;
    }
  }

  /** Releases all of the group's replies as abandoned. */
  abandon(group: number): void {
    for (let level = 0; level < LEVELS && this.waiting[denseIndex(group)] !== 0; level++) {
      const list = this.listOf(group, level);
      while (this.heads[list] !== NONE) this.listener.onAbandoned(this.remove(this.heads[list]));
    }
  }

  private overdue(slot: number): void {
    const { tracker, groups, levels, sequences } = this;
    const [group, level, sequence] = [groups[slot], levels[slot], sequences[slot]];
    const token = this.remove(slot);
    const owners = tracker.ownerCount(group);
    if (level === WAIT_LEVELS.quorum) {
      this.listener.onOverdue(token, tracker.ownersWith(group, sequence, true), (owners >>> 1) + 1);
    } else if (level === WAIT_LEVELS.all) {
      this.listener.onOverdue(token, tracker.ownersWith(group, sequence, true), owners);
    } else this.listener.onOverdue(token, tracker.ownersWith(group, sequence, false), level - 1);
  }

  private reachedBy(group: number, level: number): number {
    if (level === WAIT_LEVELS.quorum) return this.tracker.committed[group];
    if (level === WAIT_LEVELS.all) return this.tracker.atAll(group);
    return this.tracker.atReplicas(group, level - 1);
  }

  private listOf(group: number, level: number): number {
    return level * this.stride + denseIndex(group);
  }

  private takeSlot(): number {
    const slot = this.free;
    if (slot === NONE) return this.newSlot();
    this.free = this.next[slot];
    return slot;
  }

  private newSlot(): number {
    if (this.used === this.groups.length) this.grow(Math.min(2 * this.used, this.capacity));
    return this.used++;
  }

  private grow(slots: number): void {
    this.groups = grown(this.groups, new Uint32Array(slots));
    this.levels = grown(this.levels, new Uint8Array(slots));
    this.sequences = grown(this.sequences, new Float64Array(slots));
    this.deadlinesMs = grown(this.deadlinesMs, new Float64Array(slots));
    this.sizes = grown(this.sizes, new Float64Array(slots));
    this.tokens = grown(this.tokens, new Float64Array(slots));
    this.next = grown(this.next, new Int32Array(slots));
    this.previous = grown(this.previous, new Int32Array(slots));
  }

  private insert(slot: number, list: number): void {
    const { next, previous, sequences, heads, tails } = this;
    let before = tails[list];
    while (before !== NONE && sequences[before] > sequences[slot]) before = previous[before];
    const after = before === NONE ? heads[list] : next[before];
    previous[slot] = before;
    next[slot] = after;
    if (before === NONE) heads[list] = slot;
    else next[before] = slot;
    if (after === NONE) tails[list] = slot;
    else previous[after] = slot;
  }

  /** Frees the slot and returns its token. */
  private remove(slot: number): number {
    const { next, previous, heads, tails } = this;
    const group = this.groups[slot];
    const list = this.listOf(group, this.levels[slot]);
    const [before, after] = [previous[slot], next[slot]];
    if (before === NONE) heads[list] = after;
    else next[before] = after;
    if (after === NONE) tails[list] = before;
    else previous[after] = before;
    if (heads[list] === NONE) this.waiting[denseIndex(group)] &= ~(1 << this.levels[slot]);
    this.deadlinesMs[slot] = Infinity;
    this.next[slot] = this.free;
    this.free = slot;
    this.count--;
    this.bytes -= this.sizes[slot];
    return this.tokens[slot];
  }
}
