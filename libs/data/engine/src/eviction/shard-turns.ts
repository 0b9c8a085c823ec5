/**
 * Chooses the shard whose hand moves next, by deficit round robin (Shreedhar and Varghese, "Efficient fair queueing
 * using deficit round robin", SIGCOMM 1995) weighted by the shards' sizes. All hands therefore complete a lap in the
 * same time, and a record survives as long in a small shard as in a large one.
 *
 * In a shard with a single record, that record is both the oldest and the newest. Its turn therefore depends on its age
 * among the store's recent insertions: the newest comes after all others, whatever its length.
 */
import { ENTRIES, EXPIRING, LOG_LIVE, SHARD_WORDS } from '../records/shard-state.js';
import type { PolicyContext } from './policy-context.js';

/** Bytes of log that a shard of average size is walked by per turn. */
const TURN_BYTES = 2048;
/** A turn walks at most this share of a shard, so that small stores are walked evenly too. */
const MAX_TURN_SHARE = 1 / 8;
/**
 * At least one shard gets a turn within this many rounds, because a shard's debt is at most its size. Includes a margin
 * for rounding.
 */
const MAX_ROUNDS = 12;
/** A shard is large from this multiple of the mean size. */
const LARGE_FACTOR = 3;
/** In a large shard, the cost of a record grows by its size with every so many consecutive used records, up to a multiple. */
const USED_RUN_RECORDS = 8;
const MAX_SLOWDOWN = 16;

export class ShardTurns {
  /** The number of the shard whose turn it is. */
  private number = 0;
  private share = MAX_TURN_SHARE;
  /** The number of shards in the current round, and their total size. */
  private shards = 0;
  private liveBytes = 0;
  /** The size from which a shard is large, by the last round. */
  private largeBytes = Infinity;
  /** The consecutive used records that hands have passed in large shards. */
  private usedRun = 0;
  /** The bytes that each shard's hand may still pass. Negative after a record that exceeded the credit. */
  private credits: Float64Array;
  /** The number of records stored so far, and at the start of the current and the previous lap of the hands. */
  private stored = 0;
  private storedBefore = 0;
  private storedLongBefore = 0;
  /** The hands' progress through the current lap, from 0 to 1. */
  private progress = 0;
  /** The number of the last record stored in each shard, or 0 once its age has been accounted for. */
  private newest: Float64Array;

  constructor(
    private readonly context: PolicyContext,
    private readonly onlyExpiring: boolean,
  ) {
    this.credits = new Float64Array(context.state.count);
    this.newest = new Float64Array(context.state.count);
  }

  shardsAdded(): void {
    const { credits, newest } = this;
    this.credits = new Float64Array(this.context.state.count);
    this.newest = new Float64Array(this.context.state.count);
    this.credits.set(credits);
    this.newest.set(newest);
  }

  /** Returns the shard whose turn it is, or -1 if none is evictable. */
  current(): number {
    for (let left = MAX_ROUNDS * this.credits.length; left >= 0; left--) {
      if (this.credits[this.number] > 0 && this.mayEvict(this.number)) return this.number * SHARD_WORDS;
      this.pass();
    }
    return -1;
  }

  /** Records that the current shard's hand has passed this many bytes of log. */
  spend(bytes: number): void {
    this.credits[this.number] -= bytes;
  }

  /**
   * Like {@link spend}, for a record that may have been spared because it was used. In an ordinary shard, new
   * entries keep the hand away from the old, used ones. A large shard may have only used ones, so its hand slows down.
   */
  spendOn(bytes: number, isUsed: boolean): void {
    if (this.context.state.words[this.number * SHARD_WORDS + LOG_LIVE] < this.largeBytes) return this.spend(bytes);
    this.usedRun = isUsed ? this.usedRun + 1 : 0;
    this.spend(bytes * Math.min(1 + this.usedRun / USED_RUN_RECORDS, MAX_SLOWDOWN));
  }

  /** Records that a client has stored a record. */
  inserted(shard: number): void {
    this.newest[shard / SHARD_WORDS] = ++this.stored;
  }

  private mayEvict(number: number): boolean {
    const { evictable, state } = this.context;
    const shard = number * SHARD_WORDS;
    return (
      state.words[shard + (this.onlyExpiring ? EXPIRING : ENTRIES)] > 0 && evictable[state.partitionOf(shard)] !== 0
    );
  }

  /** Advances to the next shard and credits it with its share. */
  pass(): void {
    const { credits } = this;
    this.number++;
    if (this.number === credits.length) this.beginRound();
    if (!this.mayEvict(this.number)) {
      credits[this.number] = 0;
      return;
    }
    const live = this.context.state.words[this.number * SHARD_WORDS + LOG_LIVE];
    this.shards++;
    this.liveBytes += live;
    credits[this.number] = Math.max(Math.min(credits[this.number], 0), -live) + live * this.share;
    if (this.newest[this.number] > 0) this.deferSingle(this.number, live);
  }

  /** Delays a shard's only record by a fraction of a lap equal to the fraction of records that are older. */
  private deferSingle(number: number, live: number): void {
    const { newest, credits, stored, storedLongBefore } = this;
    if (this.context.state.words[number * SHARD_WORDS + ENTRIES] !== 1) return;
    const age = (newest[number] - storedLongBefore) / (stored - storedLongBefore);
    if (age > 0) credits[number] = -live * age;
    newest[number] = 0;
  }

  private beginRound(): void {
    this.number = 0;
    this.share = Math.min((TURN_BYTES * this.shards) / Math.max(this.liveBytes, 1), MAX_TURN_SHARE);
    this.largeBytes = this.shards === 0 ? Infinity : (LARGE_FACTOR * this.liveBytes) / this.shards;
    this.progress += this.share;
    if (this.progress >= 1) {
      this.progress = 0;
      this.storedLongBefore = this.storedBefore;
      this.storedBefore = this.stored;
    }
    this.shards = 0;
    this.liveBytes = 0;
  }
}
