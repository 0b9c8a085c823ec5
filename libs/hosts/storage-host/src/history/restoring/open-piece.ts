/**
 * A piece of a restore that takes several operations, because it has large values or many versions. The node keeps it
 * between them, and reads on meanwhile. Losing a piece costs only time: the gateway's cursor names that entry.
 */
import { type PastValue, versionKey } from '#libs/data/history';
import type { CollectionRestore } from './collection-restore.js';
import type { EntryPlace, HistoryPiece, PieceEntry } from '../reading/history-reader.js';
import type { ShardWatch } from './recent-changes.js';
import { runTask, type Task, type TaskError, waitFor } from '../storage/task.js';
import type { HistoryParts } from '../storage/history-parts.js';

/** An operation waits this long for a read or a replay. It then returns without progress, well within its deadline. */
const WAIT_MS = 200;
/** The pause before a blocked entry is tried again. */
const BLOCKED_MS = 20;
/** A longer chain keeps the lock until its value is restored, so that a node has one such value in memory. */
const SHORT_CHAIN_BYTES = 256 * 1024;

/** The state of one entry's large value. */
export interface LargeValue {
  past: PastValue | 'loading' | 'missing';
  restore?: CollectionRestore;
  unlock?: () => void;
}

export class OpenPiece {
  large: LargeValue | undefined;
  isBlocked = false;
  /** The current key as Latin-1 text, if the last step found it locked by a transaction. */
  lockedKey: string | undefined;
  usedAtMs = 0;
  /** Set if the piece could not be read. */
  failure: TaskError | undefined;
  /** The last marker that had been applied when the read began. */
  readonly forgottenMs: number;
  private piece: HistoryPiece | undefined;
  private index = 0;
  private onLoaded: (() => void) | undefined;

  /** `start` is the position at which `read` begins. `watch` is for an undo. */
  constructor(
    private readonly parts: HistoryParts,
    private readonly place: EntryPlace,
    private readonly start: Uint8Array,
    read: Task<HistoryPiece>,
    readonly watch: ShardWatch | undefined,
  ) {
    this.forgottenMs = place.store.shards[place.partition].forgottenMs;
    runTask(read, (error, piece) => {
      [this.failure, this.piece] = [error, piece];
      this.onLoaded?.();
    });
  }

  get isDone(): boolean {
    return this.piece !== undefined && this.current === undefined;
  }

  /** Whether the current key's prefix has changed since the moment that it gets, also after the piece was read. */
  get predatesMove(): boolean {
    const { current } = this;
    return current !== undefined && current.upTo.ms <= this.place.store.moved.untilMs(current.key);
  }

  get databases(): readonly number[] {
    return this.piece?.databases ?? [];
  }

  get current(): PieceEntry | undefined {
    return this.piece?.entries.at(this.index);
  }

  /** The current entry's large value, once it has been replayed. */
  get past(): PastValue | undefined {
    return typeof this.large?.past === 'object' ? this.large.past : undefined;
  }

  get valueBytes(): number {
    return this.current?.entry?.value?.length ?? this.past?.memoryBytes ?? 0;
  }

  /** Where the next operation continues. */
  get next(): Uint8Array | undefined {
    return this.piece === undefined ? this.start : (this.current?.prefix ?? this.piece.next);
  }

  advance(): void {
    this.release();
    this.index++;
  }

  release(): void {
    const { large } = this;
    this.large = undefined;
    large?.unlock?.();
  }

  /** Returns the current entry's large value. The first call starts its replay. */
  load({ prefix, upTo }: PieceEntry): LargeValue {
    if (this.large !== undefined) return this.large;
    const large: LargeValue = { past: 'loading' };
    this.large = large;
    runTask(this.parts.chains.lock.hold(this.replay(versionKey(prefix, upTo), large)), (error) => {
      if (large.past !== 'loading') return;
      // Damage may be repaired, so it fails the step instead of skipping the key.
      if (this.place.store.shards[this.place.partition].health !== 'sound') this.failure = error;
      this.settle(large, this.failure === undefined ? 'missing' : 'loading');
    });
    return large;
  }

  /** Calls back when another step may make progress. */
  whenReady(done: () => void): void {
    const { isBlocked } = this;
    this.isBlocked = false;
    const isReading = this.piece === undefined && this.failure === undefined;
    if (!isBlocked && !isReading && this.large?.past !== 'loading') return done();
    const finish = (): void => {
      timer.cancel();
      this.onLoaded = undefined;
      done();
    };
    const timer = this.parts.timers.after(isBlocked ? BLOCKED_MS : WAIT_MS, finish);
    this.onLoaded = finish;
  }

  private *replay(end: Uint8Array, large: LargeValue): Task {
    const { chains } = this.parts;
    const chain = yield* chains.find(end);
    if (chain === undefined || this.large !== large) return;
    this.settle(large, yield* chains.replay(chain));
    if (this.large !== large || chain.baseBytes + chain.changeBytes <= SHORT_CHAIN_BYTES) return;
    yield* waitFor((done) => {
      // The next holder must not start inside the operation that finishes this value.
      large.unlock = () => this.parts.timers.after(0, done);
    });
  }

  private settle(large: LargeValue, past: LargeValue['past']): void {
    large.past = past;
    this.onLoaded?.();
  }
}
