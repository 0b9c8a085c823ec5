/**
 * Transfers a partition's history to its next primary, piece by piece in the order of its keys. It covers everything up to the
 * start of the move. Later changes arrive with the entries' own records.
 *
 * A piece: this node's latest time 64 bits, store u16, index u32 among the store's pieces, how far back its history
 * reaches 64 bits (0 if more pieces follow); then keys and values, each prefixed with its length u32.
 */
import {
  type Cleared,
  decodeCleared,
  keyAfter,
  type KeyRange,
  rangeOf,
  readCleared,
  readShard,
  readVersionKey,
} from '#libs/data/history';
import { type ByteReader, ByteWriter, DecodeError } from '#libs/foundation/kernel';
import type { OrderedEntry, Timers } from '#libs/foundation/ports';
import type { HistoryIndex } from './history-index.js';
import type { StoreHistory } from './store-history.js';
import type { HistoryDisk } from './history-disk.js';
import type { VersionLayers } from './layers/version-layers.js';
import type { LogRecorder } from './log-recorder.js';
import type { OutgoingHistories } from '../../node/moved-histories.js';

const PIECE = { maxEntries: 512, maxBytes: 128 * 1024 };
/** The longest that a move waits for a piece. Without the rest, the next primary's history begins at the move. */
const MAX_WAIT_MS = 1_000;

/** A store's history in the partition. */
export interface OutgoingHistory {
  readonly store: StoreHistory;
  /** The shard's `resets` when the move began. */
  readonly resets: number;
  /** The last record before the move began. */
  readonly sequence: number;
  /** Whether a version of this time precedes that record, whatever its sequence. */
  isBeforeRaise(ms: number): boolean;
}

export interface HistoryTransferParts {
  readonly disk: HistoryDisk;
  readonly layers: VersionLayers;
  readonly historyIndex: HistoryIndex;
  readonly recorder: LogRecorder;
  readonly timers: Timers;
  /** Returns the latest time of any event so far. */
  latestMs(): number;
}

type Answer = (piece: Uint8Array | undefined) => void;

export class HistoryTransfer implements OutgoingHistories {
  hasBegun = false;
  isReading = false;
  /** The number of pieces sent for the current store. */
  private pieces = 0;
  private ranges: { readonly outgoing: OutgoingHistory; readonly range: KeyRange }[];

  constructor(
    private readonly parts: HistoryTransferParts,
    private readonly partition: number,
    histories: readonly OutgoingHistory[],
  ) {
    this.ranges = histories.flatMap((outgoing) =>
      (['cleared', 'version'] as const).map((kind) => ({
        outgoing,
        range: rangeOf(kind, outgoing.store.storeId, partition),
      })),
    );
  }

  /** Whether the last piece has been read. */
  get isOver(): boolean {
    return this.ranges.length === 0;
  }

  next(done: Answer): void {
    let isAnswered = false;
    this.isReading = true;
    const answer: Answer = (piece) => {
      if (isAnswered) return;
      isAnswered = true;
      this.isReading = false;
      late.cancel();
      done(piece);
    };
    const late = this.parts.timers.after(MAX_WAIT_MS, () => answer(undefined));
    if (this.hasBegun) return this.read(answer);
    this.parts.recorder.whenCaughtUp(() => {
      this.hasBegun = true;
      this.read(answer);
    });
  }

  private read(answer: Answer): void {
    const { disk, layers, historyIndex } = this.parts;
    if (this.ranges.length === 0) return answer(undefined);
    const [{ outgoing, range }, ...others] = this.ranges;
    const { store, resets } = outgoing;
    store.shards[this.partition].sentAtMs = this.parts.latestMs();
    disk.run((range.from[0] === CLEARED ? disk : layers).page(range, PIECE), (error, entries) => {
      const isVoid = historyIndex.stores.get(store.storeId) !== store || store.shards[this.partition].resets !== resets;
      if (error !== undefined || isVoid) {
        this.ranges = others.filter((other) => other.outgoing !== outgoing);
        this.pieces = 0;
        return this.read(answer);
      }
      const latest = entries.at(-1);
      if (latest !== undefined) {
        this.ranges = [{ outgoing, range: { from: keyAfter(latest.key), to: range.to } }, ...others];
        return answer(
          this.encode(
            store,
            0,
            entries.filter(({ key }) => isIncluded(key, outgoing)),
          ),
        );
      }
      this.ranges = others;
      if (others[0]?.outgoing === outgoing) return this.read(answer);
      const last = this.encode(store, store.reachMs(this.partition) ?? 0, []);
      this.pieces = 0;
      answer(last);
    });
  }

  private encode({ storeId }: StoreHistory, reachMs: number, entries: readonly OrderedEntry[]): Uint8Array {
    const writer = new ByteWriter();
    writer.u53(this.parts.latestMs());
    writer.u16(storeId);
    writer.u32(this.pieces++);
    writer.u53(reachMs);
    for (const { key, value } of entries) {
      for (const bytes of [key, value]) {
        writer.u32(bytes.length);
        writer.bytes(bytes, 0, bytes.length);
      }
    }
    return writer.toBytes();
  }
}

export interface PieceHead {
  readonly latestMs: number;
  readonly storeId: number;
  readonly index: number;
  readonly reachMs: number;
}

/** Throws DecodeError. */
export function readPieceHead(reader: ByteReader): PieceHead {
  return { latestMs: reader.u53(), storeId: reader.u16(), index: reader.u32(), reachMs: reader.u53() };
}

const [CLEARED] = rangeOf('cleared').from;

/** Decodes the entries after a piece's header. The results are copies, because the frame must not be retained. Throws DecodeError. */
export function readPieceEntries(
  reader: ByteReader,
  storeId: number,
  partition: number,
): { readonly versions: readonly OrderedEntry[]; readonly clears: readonly Cleared[] } {
  const versions: OrderedEntry[] = [];
  const clears: Cleared[] = [];
  const next = (): Uint8Array => reader.buffer.slice(reader.skip(reader.u32()), reader.offset);
  while (reader.remaining > 0) {
    const [key, value] = [next(), next()];
    const place = readShard(key);
    if (place.storeId !== storeId || place.partition !== partition)
      throw new DecodeError('a moved history is of another partition');
    if (key[0] === CLEARED) clears.push(decodeCleared(key, value));
    else {
      // This rejects a malformed key.
      readVersionKey(key);
      versions.push({ key, value });
    }
  }
  return { versions, clears };
}

function isIncluded(key: Uint8Array, outgoing: OutgoingHistory): boolean {
  const { ms, sequence } = key[0] === CLEARED ? readCleared(key) : readVersionKey(key);
  return sequence <= outgoing.sequence || outgoing.isBeforeRaise(ms);
}
