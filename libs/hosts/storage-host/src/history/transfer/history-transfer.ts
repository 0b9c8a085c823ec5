/**
 * Transfers a partition's history to another node, piece by piece in the order of its keys. It covers everything up to the
 * start of the transfer. Later changes arrive with the entries' own records.
 */
import { clearedKey, encodeCleared, keyAfter, type Moment, rangeOf, readVersionKey } from '#libs/data/history';
import type { OrderedEntry } from '#libs/foundation/ports';
import type { StoreHistory } from '../storage/store-history.js';
import { encodePiece, stateEntry } from './history-piece.js';
import type { RecordedParts } from '../recording/log-recorder.js';
import type { OutgoingHistories } from '../../node/moved-histories.js';
import { attempt, runTask, type Task, waitFor } from '../storage/task.js';
import type { StoreShards } from '../../stores/store-shards.js';

const PIECE = { maxEntries: 512, maxBytes: 128 * 1024 };
/** If the next piece is not ready after this time, an empty one is sent, so that the receiver keeps waiting. */
const MAX_WAIT_MS = 1_000;

/** A store's history in the partition. */
export interface OutgoingHistory {
  readonly store: StoreHistory;
  /** The shard's `resets` when the transfer began. */
  readonly resets: number;
  /** The last record before the transfer began. */
  readonly sequence: number;
  /** A version from before a raise precedes that record, whatever its sequence. */
  readonly entries: Pick<StoreShards, 'isBeforeRaise'>;
}

type Answer = (piece: Uint8Array | undefined) => void;

export class HistoryTransfer implements OutgoingHistories {
  hasBegun = false;
  /** The histories that have not been sent completely, and the number of pieces sent of the first. */
  private readonly unsent: OutgoingHistory[];
  private pieces = 0;
  private answer: Answer | undefined;
  /** Set while the transfer waits for a call of {@link next}. */
  private resume: (() => void) | undefined;
  private stalledMs = 0;

  /** The transfer ends once the disk has completed nothing for `maxStalledMs`. */
  constructor(
    private readonly parts: RecordedParts,
    private readonly partition: number,
    histories: readonly OutgoingHistory[],
    private readonly maxStalledMs = MAX_WAIT_MS,
  ) {
    this.unsent = [...histories];
    this.resume = () => runTask(this.sendAll(), () => this.answer?.(undefined));
  }

  get isReading(): boolean {
    return this.answer !== undefined;
  }

  /** Whether the last piece has been read. */
  get isOver(): boolean {
    return this.unsent.length === 0;
  }

  next(done: Answer): void {
    if (this.isOver) return done(undefined);
    const { disk, timers, latestMs } = this.parts;
    const { completions } = disk;
    const late = timers.after(MAX_WAIT_MS, () => {
      this.stalledMs = disk.completions === completions ? this.stalledMs + MAX_WAIT_MS : 0;
      const isAlive = disk.fault === undefined && this.stalledMs < this.maxStalledMs;
      this.answer?.(isAlive ? this.encode(0, []) : undefined);
    });
    this.answer = (piece) => {
      this.answer = undefined;
      late.cancel();
      done(piece);
    };
    for (const { store } of this.unsent) store.shards[this.partition].sentAtMs = latestMs();
    const { resume } = this;
    this.resume = undefined;
    resume?.();
  }

  private *sendAll(): Task {
    yield* waitFor((done) => this.parts.recorder.whenCaughtUp(done));
    while (!this.isOver) {
      const [outgoing] = this.unsent;
      const last = yield* attempt(this.sendStore(outgoing));
      outgoing.store.shards[this.partition].sentAtMs = -Infinity;
      this.unsent.shift();
      this.pieces = 0;
      if (last !== undefined) this.answer?.(last);
    }
  }

  /** Returns the last piece once it is wanted, or undefined if versions were removed meanwhile. */
  private *sendStore(outgoing: OutgoingHistory): Task<Uint8Array | undefined> {
    const { layers } = this.parts;
    const { partition } = this;
    const { store, resets } = outgoing;
    const { storeId } = store;
    const shard = store.shards[partition];
    const { rewrites, forgottenMs } = shard;
    const isVoid = (): boolean => shard.resets !== resets || shard.rewrites !== rewrites;
    const isIncluded = ({ ms, sequence }: Moment): boolean =>
      sequence <= outgoing.sequence || outgoing.entries.isBeforeRaise(ms);
    const flushes = shard.flushes.all.filter(isIncluded);
    for (let at = 0; at < flushes.length; at += PIECE.maxEntries) {
      const some = flushes.slice(at, at + PIECE.maxEntries);
      yield* this.send(some.map((each) => ({ key: clearedKey(storeId, partition, each), value: encodeCleared(each) })));
    }
    for (let range = rangeOf('version', storeId, partition); !isVoid();) {
      const entries = yield* layers.page(range, PIECE);
      if (entries.length === 0) break;
      range = { from: keyAfter(entries[entries.length - 1].key), to: range.to };
      yield* this.send(entries.filter(({ key }) => isIncluded(readVersionKey(key))));
    }
    yield* this.whenAsked();
    if (isVoid()) return undefined;
    const state = stateEntry(storeId, partition, { loss: store.lossAtReach(partition), forgottenMs });
    return this.encode(store.reachMs(partition) ?? 0, [state]);
  }

  private *send(entries: readonly OrderedEntry[]): Task {
    yield* this.whenAsked();
    this.stalledMs = 0;
    this.answer?.(this.encode(0, entries));
    yield* this.whenAsked();
  }

  private *whenAsked(): Task {
    if (this.answer === undefined) yield* waitFor((done) => (this.resume = done));
  }

  private encode(reachMs: number, entries: readonly OrderedEntry[]): Uint8Array {
    const { storeId } = this.unsent[0].store;
    this.hasBegun = true;
    return encodePiece({ latestMs: this.parts.latestMs(), storeId, index: this.pieces++, reachMs }, entries);
  }
}
