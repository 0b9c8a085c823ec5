/**
 * Walks over a node's shards for a checkpoint, in steps that are short enough not to be noticed, while operations go on. Each
 * step collects some entries as they are; what changes is in the log, with which the checkpoint begins.
 */
import type { CheckpointWriter } from '#libs/durability/event-log';
import { EventBatch } from '#libs/data/events';
import type { DiskError, TimerHandle, Timers } from '#libs/foundation/ports';
import type { NodeStores } from '../node/node-stores.js';
import { SnapshotPosition, ShardCopier } from '../snapshot/shard-copier.js';
import type { StoreShards } from '../stores/store-shards.js';
import type { TierSnapshot } from '../tier/tier-snapshot.js';

/** Collected in one step, give or take some entries. */
const STEP_BYTES = 32 * 1024;
/** Shards that one step looks at, small ones and empty ones. */
const STEP_SHARDS = 32;

/** A checkpoint is given up after so many tries in a row to read values from disk. */
const MAX_FAILURES = 3;

/** What the walk needs of a checkpoint's writer. */
type CheckpointSink = Pick<
  CheckpointWriter,
  'abort' | 'hasCapacity' | 'isChecking' | 'checkLarge' | 'largeRecord' | 'shard' | 'records' | 'shardEnd' | 'finish'
>;

interface WalkedStores extends Pick<NodeStores, 'positions'> {
  readonly byId: ReadonlyMap<number, StoreShards>;
}

interface Shard {
  readonly store: StoreShards;
  readonly partition: number;
  readonly position: SnapshotPosition;
}

export class CheckpointWalk {
  /** Why values on disk could not be read, where the checkpoint was given up for that. */
  unreadable: DiskError | undefined;
  private readonly records = new EventBatch();
  private readonly copier = new ShardCopier(this.records, STEP_BYTES, true);
  private readonly shards: Iterator<Shard>;
  private current: Shard | undefined;
  private next: TimerHandle | undefined;

  constructor(
    /** Of the checkpoint that has just been begun. */
    private readonly writer: CheckpointSink,
    private readonly stores: WalkedStores,
    private readonly timers: Timers,
  ) {
    this.shards = shardsOf(stores);
  }

  /** To be called when the writer has room. */
  resume(): void {
    this.next ??= this.timers.after(0, () => {
      this.next = undefined;
      this.step();
    });
  }

  stop(): void {
    this.next?.cancel();
    this.current?.position.release();
  }

  private step(): void {
    const { writer } = this;
    if (!writer.checkLarge()) return this.resume();
    let bytes = 0;
    for (let shards = 0; shards < STEP_SHARDS && bytes < STEP_BYTES && writer.hasCapacity; shards++) {
      this.current ??= this.begin();
      if (this.current === undefined) return writer.finish();
      // A shard's begin may take the last room.
      if (!writer.hasCapacity) break;
      const { onDisk } = this.current.position;
      const collected = this.collect(this.current);
      if (collected === 0 && onDisk.awaits(() => this.resumeWith(onDisk))) return;
      bytes += collected;
    }
    if (writer.hasCapacity || writer.isChecking) this.resume();
  }

  /** Values have come from disk, or cannot be read. */
  private resumeWith({ failures, error }: TierSnapshot): void {
    if (error === undefined || failures < MAX_FAILURES) return this.resume();
    this.unreadable = error;
    this.writer.abort(error);
  }

  /** The next shard; undefined behind the last. */
  private begin(): Shard | undefined {
    const { done, value } = this.shards.next();
    if (done === true) return undefined;
    const { store, partition } = value;
    const { positions } = this.stores;
    const group = store.groupIn(partition);
    const { epoch, sequence } = positions.floor(group);
    const isPart = positions.incomplete[group] === 1;
    this.writer.shard({ storeId: store.definition.id, partition, group: store.factor, epoch, sequence, isPart });
    return value;
  }

  /** Answers how many bytes have come. */
  private collect({ store, position }: Shard): number {
    const { records, writer } = this;
    const isMore = this.copier.collect(position, [store]);
    if (isMore && records.writer.zeroCopyPiece.length > 0) writer.largeRecord(records.writer);
    else if (isMore) writer.records(records.writer.buffer, 0, records.length);
    else {
      writer.shardEnd();
      this.current = undefined;
    }
    return records.length + records.writer.zeroCopyPiece.length;
  }
}

/** All that this node has anything of: also where it is only the position in the log, or entries that are still being moved here. */
function* shardsOf({ byId, positions }: WalkedStores): Generator<Shard> {
  for (const store of byId.values()) {
    for (let partition = 0; partition < positions.partitionCount; partition++) {
      const isPart = positions.incomplete[store.groupIn(partition)] === 1;
      const hasAny = isPart || store.sequenceIn(partition) > 0 || store.count(partition) > 0;
      if (hasAny) yield { store, partition, position: new SnapshotPosition(partition) };
    }
  }
}
