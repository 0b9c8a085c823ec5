/** The size limit of each history on this node. The default MAXHISTORY is only a minimum, and grows with the store's data. */
import { DEFAULT_HISTORY_BYTES } from '#libs/control/cluster';
import type { Clock, DiskSpace } from '#libs/foundation/ports';
import type { StoreShards } from '../../stores/store-shards.js';
import type { HistoryIndex } from '../storage/history-index.js';
import { neededBytesOf } from './needed-bytes.js';

/** Enough for the values, a mistake that overwrites them all, its restore, and as much again for other changes. */
const DATA_FACTOR = 4;
/** A history may take this share of the space that would be free without it. Its files take up to half as much again. */
const DISK_SHARE = 1 / 3;
/** A restart forgets how large the data was, so it allows this multiple of the history that it finds. */
const FOUND_FACTOR = 1.25;

/** The highest wanted limits in this period and the previous one. A period is as long as the retention. */
interface Peaks {
  bytes: number;
  previousBytes: number;
  sinceMs: number;
}

export class HistoryLimits {
  /** The MAXHISTORY that grows. */
  defaultBytes = DEFAULT_HISTORY_BYTES;
  private readonly peaks = new WeakMap<StoreShards, Peaks>();

  constructor(
    private readonly historyIndex: HistoryIndex,
    private readonly clock: Clock,
    private readonly diskSpace: DiskSpace | undefined,
  ) {}

  /** Call this regularly once the history is loaded. The limit must outlast a mass deletion, or that could not be undone. */
  sample(store: StoreShards): void {
    const nowMs = this.clock.monotonicMs();
    const peaks = this.peaks.get(store) ?? { bytes: this.peakOf(store), previousBytes: 0, sinceMs: nowMs };
    this.peaks.set(store, peaks);
    if (nowMs - peaks.sinceMs >= store.definition.historyMs)
      Object.assign(peaks, { bytes: 0, previousBytes: peaks.bytes, sinceMs: nowMs });
    peaks.bytes = Math.max(peaks.bytes, DATA_FACTOR * neededBytesOf(store));
  }

  bytesOf(store: StoreShards): number {
    const { maxHistoryBytes } = store.definition;
    if (maxHistoryBytes !== this.defaultBytes) return maxHistoryBytes;
    const wantedBytes = Math.max(this.peakOf(store), DATA_FACTOR * neededBytesOf(store));
    // A volume without a capacity has not been measured.
    const freeBytes = this.diskSpace?.capacityBytes ? this.diskSpace.freeBytes : Infinity;
    const allowedBytes = DISK_SHARE * (freeBytes + this.usedBy(store));
    return Math.max(maxHistoryBytes, Math.floor(Math.min(wantedBytes, allowedBytes)));
  }

  private peakOf(store: StoreShards): number {
    const peaks = this.peaks.get(store);
    return peaks === undefined ? FOUND_FACTOR * this.usedBy(store) : Math.max(peaks.bytes, peaks.previousBytes);
  }

  private usedBy({ definition }: StoreShards): number {
    return this.historyIndex.stores.get(definition.id)?.bytes ?? 0;
  }
}
