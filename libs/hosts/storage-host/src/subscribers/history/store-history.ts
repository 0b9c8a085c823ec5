/** What a node knows about a store's history without reading its versions. */
import { type Cleared, clearedKey, RowBuffer } from '#libs/data/history';
import { type ByteReader, ByteWriter } from '#libs/foundation/kernel';
import { Extent, type Run } from './layers/extent.js';
import { RestoreHold } from './restore-hold.js';

const CLEARED_BYTES = clearedKey(0, 0, { ms: 0, sequence: 0 }).length + 1;

/** The recent versions of one shard. */
export class ShardRows {
  readonly rows = new RowBuffer();
  readonly extent = new Extent();
  savedLength = 0;

  /** `savedBytes` is the total of all blocks before `firstBlock`. */
  constructor(
    readonly store: StoreHistory,
    readonly partition: number,
    readonly firstBlock: number,
    readonly savedBytes: number,
  ) {}
}

/** One store's history in one partition. Its versions are in three kinds of layers. Of equal keys, the earlier layer's counts. */
export class ShardHistory {
  /** The time from which the history is complete. 0 until its initial state has been recorded. */
  sinceMs = 0;
  /** The versions that have a row of the ordered store each: moves, large initial values, and those of earlier releases. */
  loose = new Extent();
  /** Oldest first. */
  runs: readonly Run[] = [];
  recent: ShardRows | undefined;
  /** Changes whenever layers are removed from the disk. */
  layout = 0;
  /** The disk's ticket of the last write that a read of the layers depends on. */
  ticket = 0;
  /** While the history is loaded, the first block whose rows of this shard are in no run. */
  loadsFromBlock = 0;
  /** Whether a scan has given every large collection a base. */
  hasBases = false;
  /** When a transfer to another node last read this history. */
  sentAtMs = -Infinity;
  /** The flushes, oldest first. */
  clears: Cleared[] = [];
  /** How often the history has been reset. */
  resets = 0;
  /**
   * Whether other owners may have earlier history. It does not begin from the entries in memory until they have been
   * asked.
   */
  awaitsHistory = true;
  /** Whether another owner's history is to replace this one. Runs are neither trimmed nor merged meanwhile. */
  fetch: 'none' | 'asked' | 'arriving' = 'none';

  get bytes(): number {
    return this.sum(({ bytes }) => bytes) + CLEARED_BYTES * this.clears.length;
  }

  /** The time of the oldest change that has not been trimmed, or Infinity. */
  get oldestMs(): number {
    let ms = Math.min(this.loose.fromMs, this.recent?.extent.fromMs ?? Infinity, this.clears.at(0)?.ms ?? Infinity);
    for (const { extent } of this.runs) ms = Math.min(ms, extent.fromMs);
    return ms;
  }

  sum(of: (extent: Extent) => number): number {
    let sum = of(this.loose) + (this.recent === undefined ? 0 : of(this.recent.extent));
    for (const { extent } of this.runs) sum += of(extent);
    return sum;
  }

  /** Returns the oldest runs, up to the last one that has a version of this time or before. */
  runsUpTo(ms: number): readonly Run[] {
    return this.runs.slice(0, 1 + this.runs.findLastIndex(({ extent }) => extent.baseBytes > 0 || extent.fromMs <= ms));
  }

  /** The first three numbers are those of release 0.4.0, which must be able to read them before it discards the history. */
  encode(nextBlock: number): Uint8Array {
    const layers = [{ id: this.recent?.firstBlock ?? nextBlock, extent: this.loose }, ...this.runs];
    const fields = layers.flatMap(({ id, extent: { bytes, baseBytes, fromMs, toMs } }) => [
      id,
      bytes,
      baseBytes,
      Math.min(fromMs, toMs),
      toMs,
    ]);
    return numbers(this.sinceMs, this.bytes, Number(this.hasBases), ...fields);
  }

  /** The versions of an earlier release are taken to be spread from `floorMs` to `nowMs`. Throws DecodeError. */
  decode(reader: ByteReader, floorMs: number, nowMs: number): void {
    this.sinceMs = reader.u53();
    const bytes = reader.u53();
    this.hasBases = reader.remaining > 0 && reader.u53() === 1;
    const layers: Run[] = [];
    while (reader.remaining > 0) layers.push({ id: reader.u53(), extent: readExtent(reader) });
    const [loose, ...runs] = layers;
    this.runs = runs;
    if (loose !== undefined) [this.loadsFromBlock, this.loose] = [loose.id, loose.extent];
    else if (bytes > 0) {
      this.loose.add(bytes, Math.max(1, floorMs, this.sinceMs));
      this.loose.add(0, nowMs);
    }
  }
}

export class StoreHistory {
  /** Versions that were needed only for earlier times have been pruned. */
  floorMs = 0;
  readonly hold = new RestoreHold();
  readonly shards: readonly ShardHistory[];

  constructor(
    readonly storeId: number,
    partitionCount: number,
    readonly blocks: { readonly nextBlock: number },
  ) {
    this.shards = Array.from({ length: partitionCount }, () => new ShardHistory());
  }

  get bytes(): number {
    return this.shards.reduce((sum, { bytes }) => sum + bytes, 0);
  }

  /** Returns the earliest time that can be queried, or undefined if the history is still being initialized. */
  reachMs(partition: number): number | undefined {
    const { sinceMs } = this.shards[partition];
    return sinceMs === 0 ? undefined : Math.max(sinceMs, this.floorMs);
  }
}

function readExtent(reader: ByteReader): Extent {
  const [bytes, baseBytes, fromMs, toMs] = [reader.u53(), reader.u53(), reader.u53(), reader.u53()];
  return Object.assign(new Extent(), { bytes, baseBytes, fromMs: toMs === 0 ? Infinity : fromMs, toMs });
}

export function numbers(...values: readonly number[]): Uint8Array {
  const writer = new ByteWriter();
  for (const value of values) writer.u53(value);
  return writer.toBytes();
}
