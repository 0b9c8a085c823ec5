/** What a node knows about a store's history without reading its versions. */
import type { ForgetMarker } from '#libs/control/cluster';
import { type Cleared, type LossCause, lossCauseOf, lossCode, RowBuffer } from '#libs/data/history';
import { ByteReader, ByteWriter, crc32, latin1Text, RecentMap } from '#libs/foundation/kernel';
import { Extent, type Run } from './layers/extent.js';
import { RestoreHold } from './restore-hold.js';
import { FLUSH_BYTES, ShardFlushes } from './shard-flushes.js';
import { MovedKeys } from './moved-keys.js';

/** The flags of a shard's row. Only an old row is not `extended` by the code of its loss, `forgottenMs` and `residueMs`. */
const ROW_FLAGS = { hasBases: 1, extended: 2 } as const;
const SHARED_SIGNATURES = 16_384;

/** What the rows of shards depend on. */
interface Blocks {
  readonly nextBlock: number;
}

/**
 * `suspect`: a read has failed, and the shard is yet to be read again. `unreadable`: its disk keeps returning errors. `damaged`:
 * data is altered or missing. Other reads of the shard still work, because each verifies what it needs.
 */
type Health = 'sound' | 'suspect' | 'unreadable' | 'damaged';

/** The recent versions of one shard. */
export class ShardRows {
  readonly rows = new RowBuffer();
  readonly extent = new Extent();
  savedLength = 0;
  /** Of the rows that have been saved. */
  checksum = 0;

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
  /** Why the history does not begin earlier, unless it has just been turned on. Until it begins, this is only a possible loss. */
  loss: LossCause | undefined;
  health: Health = 'sound';
  /** The markers up to this time have been applied. */
  forgottenMs = 0;
  /** Counts the changes that arrived after a marker with a later time. */
  lateChanges = 0;
  /** The time of the oldest change of a large value that the last trim has kept, although it was due. 0 if there is none. */
  residueMs = 0;
  /** The versions that have a row of the ordered store each. Only releases up to 0.4.0 wrote them. */
  loose = new Extent();
  /** Oldest first. */
  runs: readonly Run[] = [];
  recent: ShardRows | undefined;
  /** Changes whenever layers are removed or hidden. */
  layout = 0;
  /** Changes whenever versions are removed or replaced. */
  rewrites = 0;
  /** The runs that have written pages, and are not committed yet. */
  pendingRuns = 0;
  /** The disk's ticket of the last write that a read of the layers depends on. */
  ticket = 0;
  /** While the history is loaded, the first block whose rows of this shard are in no run. */
  loadsFromBlock = 0;
  /** Whether a scan has given every large collection a base. */
  hasBases = false;
  /** When a transfer to another node last read this history. */
  sentAtMs = -Infinity;
  flushes = new ShardFlushes();
  /** How often the history has been reset. */
  resets = 0;
  /**
   * Whether other owners may have earlier history. It does not begin from the entries in memory until they have been
   * asked.
   */
  awaitsHistory = true;
  /** Whether another owner's history is to replace this one. Runs are neither trimmed nor merged meanwhile. */
  fetch: 'none' | 'asked' | 'arriving' = 'none';
  /** Of the saved row and flushes. 0 if the saved history has not begun. */
  private rowChecksum = 0;

  /** Of everything that a restart loads. */
  get checksum(): number {
    return this.rowChecksum === 0 ? 0 : (this.rowChecksum + (this.recent?.checksum ?? 0)) >>> 0;
  }

  /** Whether the history needs a repair, or the start has found it damaged or missing. */
  get isBroken(): boolean {
    return this.sinceMs === 0 ? this.loss === 'damaged' || this.loss === 'missing' : this.needsRepair;
  }

  get needsRepair(): boolean {
    return this.health === 'unreadable' || this.health === 'damaged';
  }

  get bytes(): number {
    return this.sum(({ bytes }) => bytes) + FLUSH_BYTES * this.flushes.all.length;
  }

  /** The time of the oldest change that has not been trimmed, or Infinity. */
  get oldestMs(): number {
    let ms = Math.min(
      this.loose.fromMs,
      this.recent?.extent.fromMs ?? Infinity,
      this.flushes.all.at(0)?.ms ?? Infinity,
    );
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

  suspect(): void {
    if (this.health === 'sound') this.health = 'suspect';
  }

  /** Forgets the history, except for its recent versions. */
  reset(cause: LossCause | undefined): void {
    if (this.sinceMs > 0) this.loss = cause;
    this.sinceMs = this.rowChecksum = this.forgottenMs = this.residueMs = 0;
    this.loose = new Extent();
    this.runs = [];
    this.flushes = new ShardFlushes();
    this.layout++;
    this.resets++;
    this.hasBases = false;
    this.awaitsHistory = true;
    this.fetch = 'none';
    this.health = 'sound';
  }

  /** Returns the row, which the caller must save. */
  encode({ nextBlock }: Blocks): Uint8Array {
    const layers = [{ id: this.recent?.firstBlock ?? nextBlock, extent: this.loose }, ...this.runs];
    const fields = layers.flatMap(({ id, extent: { bytes, baseBytes, fromMs, toMs } }) => [
      id,
      bytes,
      baseBytes,
      Math.min(fromMs, toMs),
      toMs,
    ]);
    const flags = (this.hasBases ? ROW_FLAGS.hasBases : 0) | ROW_FLAGS.extended;
    const extension = [lossCode(this.loss), this.forgottenMs, this.residueMs];
    const row = numbers(this.sinceMs, this.bytes, flags, ...extension, ...fields);
    this.onSaved(row);
    return row;
  }

  /** The flushes must have been loaded. The versions of a release up to 0.4.0 are taken to be spread from `floorMs` to `nowMs`. Throws DecodeError. */
  decode(row: Uint8Array, floorMs: number, nowMs: number): void {
    const reader = new ByteReader(row);
    this.sinceMs = reader.u53();
    this.onSaved(row);
    const bytes = reader.u53();
    const flags = reader.remaining > 0 ? reader.u53() : 0;
    this.hasBases = (flags & ROW_FLAGS.hasBases) !== 0;
    if (flags & ROW_FLAGS.extended)
      [this.loss, this.forgottenMs, this.residueMs] = [lossCauseOf(reader.u53()), reader.u53(), reader.u53()];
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

  private onSaved(row: Uint8Array): void {
    this.rowChecksum = this.sinceMs === 0 ? 0 : crc32(row) ^ this.flushes.checksum || 1;
  }
}

/** A shard's history, by its store and partition. */
export interface ShardPlace {
  readonly store: StoreHistory;
  readonly partition: number;
}

export class StoreHistory {
  /** Versions that were needed only for earlier times have been pruned. */
  floorMs = 0;
  /** The floor after the last trim that the size limit has forced. */
  cutMs = 0;
  /** Of the saved row. Undefined if the next batch must write the row. */
  savedChecksum: number | undefined;
  /** The shards that this process has repaired. */
  repairs = 0;
  markers: readonly ForgetMarker[] = [];
  lastMarkerMs = 0;
  moved = new MovedKeys();
  private readonly signatures = new RecentMap<string, Uint8Array>(SHARED_SIGNATURES);
  readonly hold = new RestoreHold();
  readonly shards: readonly ShardHistory[];

  constructor(
    readonly storeId: number,
    partitionCount: number,
    readonly blocks: Blocks,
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

  /** Returns why a shard reaches no further, or undefined if that is no loss. */
  lossAtReach(partition: number): LossCause | undefined {
    const { sinceMs, loss } = this.shards[partition];
    if (sinceMs >= this.floorMs) return loss;
    return this.cutMs === this.floorMs ? 'size-limit' : undefined;
  }

  setMarkers(markers: readonly ForgetMarker[] = []): void {
    this.markers = markers;
    this.lastMarkerMs = markers.at(-1)?.atMs ?? 0;
  }

  /** Returns the markers that have not been applied to a shard. */
  dueMarkers(partition: number): readonly ForgetMarker[] {
    const { forgottenMs } = this.shards[partition];
    return forgottenMs >= this.lastMarkerMs ? [] : this.markers.filter(({ atMs }) => atMs > forgottenMs);
  }

  /** A flush has the same signature in all partitions, and a copy would take more memory than the rest. */
  withSharedSignature({ ms, sequence, database, signature }: Cleared): Cleared {
    if (signature === undefined) return { ms, sequence, database, signature };
    const name = latin1Text(signature, 0, signature.length);
    const shared = this.signatures.get(name) ?? signature;
    this.signatures.set(name, shared);
    return { ms, sequence, database, signature: shared };
  }

  /** The floor, `cutMs` and the checksum u32 of each shard. An old row has only the floor. */
  encode(): Uint8Array {
    const writer = new ByteWriter(16 + 4 * this.shards.length);
    writer.u53(this.floorMs);
    writer.u53(this.cutMs);
    for (const { checksum } of this.shards) writer.u32(checksum);
    return writer.written();
  }

  /** Returns the checksums of the shards. Throws DecodeError. */
  decode(row: Uint8Array): readonly number[] {
    const reader = new ByteReader(row);
    this.floorMs = reader.u53();
    if (reader.remaining > 0) this.cutMs = reader.u53();
    return Array.from({ length: reader.remaining >>> 2 }, () => reader.u32());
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
