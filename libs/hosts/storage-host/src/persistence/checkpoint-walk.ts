/**
 * Scans a node's shards for a checkpoint, in short steps between operations. Each step collects some entries in their
 * current state. Concurrent changes are in the log, which is replayed from the start of the checkpoint.
 */
import { type CheckpointWriter, EventLogError } from '#libs/durability/event-log';
import { NOWHERE } from '#libs/durability/ownership';
import { EventBatch } from '#libs/data/events';
import type { TimerHandle, Timers } from '#libs/foundation/ports';
import type { NodeStores } from '../node/node-stores.js';
import { SnapshotPosition, ShardCopier } from '../snapshot/shard-copier.js';
import type { StoreShards } from '../stores/store-shards.js';
import { RelinkedSources } from './relinked-sources.js';

/** The bytes that one step collects. It may overrun by a few entries. */
const STEP_BYTES = 32 * 1024;
/** The most shards that one step visits, which matters for small and empty ones. */
const STEP_SHARDS = 32;

/** The most bytes of relinked collections that are copied for one shard. */
const MAX_RELINKED_BYTES = 256 * 1024 * 1024;

const TOO_MANY_RELINKS = 'too many large collections were renamed meanwhile';

/** The part of the checkpoint writer that the walk uses. */
type CheckpointSink = Pick<
  CheckpointWriter,
  'abort' | 'hasCapacity' | 'isChecking' | 'checkLarge' | 'largeRecord' | 'shard' | 'records' | 'shardEnd' | 'finish'
>;

interface WalkedStores extends Pick<NodeStores, 'positions'>, Partial<Pick<NodeStores, 'tier'>> {
  readonly byId: ReadonlyMap<number, StoreShards>;
}

interface Shard {
  readonly store: StoreShards;
  readonly partition: number;
  readonly position: SnapshotPosition;
  readonly relinked: RelinkedSources;
}

export class CheckpointWalk {
  private readonly records = new EventBatch();
  private readonly copier = new ShardCopier(this.records, STEP_BYTES, true);
  private readonly shards: Iterator<Shard>;
  private current: Shard | undefined;
  private isScanned = false;
  private next: TimerHandle | undefined;

  constructor(
    /** The writer of the checkpoint that has just begun. */
    private readonly writer: CheckpointSink,
    private readonly stores: WalkedStores,
    private readonly timers: Timers,
    maxRelinkedBytes = MAX_RELINKED_BYTES,
  ) {
    this.shards = shardsOf(stores, maxRelinkedBytes);
  }

  /** Call this when the writer has capacity again. */
  resume(): void {
    this.next ??= this.timers.after(0, () => {
      this.next = undefined;
      this.step();
    });
  }

  stop(): void {
    this.next?.cancel();
    if (this.current !== undefined) endScan(this.current);
  }

  private step(): void {
    const { writer } = this;
    if (this.isScanned) return;
    if (this.current?.relinked.isOverrun === true)
      return writer.abort(new EventLogError('incomplete', 'checkpoint', 0, TOO_MANY_RELINKS));
    if (!writer.checkLarge()) return this.resume();
    let bytes = 0;
    for (let shards = 0; shards < STEP_SHARDS && bytes < STEP_BYTES && writer.hasCapacity; shards++) {
      this.current ??= this.begin();
      if (this.current === undefined) return this.finish();
      // A shard's header may have used up the writer's capacity.
      if (!writer.hasCapacity) break;
      bytes += this.collect(this.current);
    }
    if (writer.hasCapacity || writer.isChecking) this.resume();
  }

  /** The values that the checkpoint refers to must be durable before it is. */
  private finish(): void {
    const { writer, stores } = this;
    this.isScanned = true;
    if (stores.tier === undefined) return writer.finish();
    stores.tier.disk.sync((error) => (error === undefined ? writer.finish() : writer.abort(error)));
  }

  /** Begins the next shard. Returns undefined after the last one. */
  private begin(): Shard | undefined {
    const { done, value } = this.shards.next();
    if (done === true) return undefined;
    const { store, partition } = value;
    const { positions } = this.stores;
    const group = store.groupIn(partition);
    const isLeftOut = store.leftOut.has(partition);
    const { epoch, sequence } = isLeftOut ? NOWHERE : positions.floor(group);
    const isPart = isLeftOut || positions.incomplete[group] === 1;
    this.writer.shard({ storeId: store.definition.id, partition, group: store.factor, epoch, sequence, isPart });
    return value;
  }

  /** Returns the number of bytes collected. */
  private collect(shard: Shard): number {
    const { records, writer } = this;
    if (!this.copier.collect(shard.position, [shard.store])) return this.collectRelinked(shard);
    if (records.writer.zeroCopyPiece.length > 0) writer.largeRecord(records.writer);
    else writer.records(records.writer.buffer, 0, records.length);
    return records.length + records.writer.zeroCopyPiece.length;
  }

  /** Follows the shard's scan, and ends the shard after the last chunk. Returns the number of bytes collected. */
  private collectRelinked(shard: Shard): number {
    endScan(shard);
    const chunk = shard.relinked.chunks.shift();
    if (chunk !== undefined) this.writer.records(chunk, 0, chunk.length);
    else {
      this.writer.shardEnd();
      this.current = undefined;
    }
    return chunk?.length ?? 0;
  }
}

function beginScan(store: StoreShards, partition: number, maxRelinkedBytes: number): Shard {
  const relinked = new RelinkedSources(store, partition, STEP_BYTES, maxRelinkedBytes);
  store.copies.add(relinked);
  return { store, partition, position: new SnapshotPosition(partition, [store]), relinked };
}

function endScan({ store, position, relinked }: Shard): void {
  position.end();
  store.copies.delete(relinked);
}

/** Yields every shard of which this node has anything, even just a log position or the entries of an incoming move. */
function* shardsOf({ byId, positions }: WalkedStores, maxRelinkedBytes: number): Generator<Shard> {
  for (const store of byId.values()) {
    for (let partition = 0; partition < positions.partitionCount; partition++) {
      const isPart = positions.incomplete[store.groupIn(partition)] === 1;
      const hasAny = isPart || store.sequenceIn(partition) > 0 || store.count(partition) > 0;
      if (hasAny) yield beginScan(store, partition, maxRelinkedBytes);
    }
  }
}
