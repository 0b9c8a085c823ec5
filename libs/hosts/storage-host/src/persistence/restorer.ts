/**
 * Builds a node's stores again from its own log, before it joins its cluster. What it decided is repeated, nothing is
 * decided anew; only where the stores may hold less than before does it evict.
 */
import { type RecoveryVisitor, ReplayFilter, type ShardStart } from '#libs/durability/event-log';
import { EventReader, roleOfKind } from '#libs/data/events';
import { assertNever, DecodeError } from '#libs/foundation/kernel';
import { groupOf, GROUPS_PER_PARTITION } from '#libs/durability/replication';
import { EventApplier } from '../keyspace/event-applier.js';
import type { NodeStores } from '../node/node-stores.js';
import { PARTITION_STATES, type PartitionOwnership } from '../context/partition-ownership.js';
import type { StoreShards } from '../stores/store-shards.js';
import type { HybridClock } from './hybrid-clock.js';

export interface RestorerParts {
  readonly stores: NodeStores;
  /** Undefined where nothing is known of stores and partitions, and so nothing can have been logged. */
  readonly ownership: PartitionOwnership | undefined;
  readonly clock: HybridClock;
  readonly nowMs: number;
  /** See {@link RecoveryVisitor.onBlank}. */
  onBlank(resume: () => void): void;
  /** Bytes read so far, and of all that is to be read. */
  onProgress(doneBytes: number, totalBytes: number): void;
}

export class Restorer implements RecoveryVisitor {
  /** Records applied. */
  records = 0;
  /** Records of stores that are no more. */
  orphans = 0;
  /** Records that found no room. */
  refused = 0;
  /** Groups that lack some of those. */
  readonly short = new Set<number>();
  /** There are records, and nothing is known of the stores that they belong to. */
  lacksTable = false;
  private readonly reader = new EventReader();
  private readonly applier: EventApplier;
  private readonly filter = new ReplayFilter();

  constructor(private readonly parts: RestorerParts) {
    this.applier = new EventApplier(parts.stores.pressured);
  }

  onBlank(resume: () => void): void {
    this.parts.onBlank(resume);
  }

  onStart(): void {
    for (let partition = 0; partition < (this.parts.ownership?.partitionCount ?? 0); partition++) this.drop(partition);
    this.filter.clear();
    this.records = 0;
    this.orphans = 0;
    this.refused = 0;
    this.short.clear();
  }

  onShard(shard: ShardStart): void {
    const { group, partition, epoch, sequence, isPart } = shard;
    this.checkPartition(partition);
    if (isPart === true) return this.void(group, partition, epoch, sequence);
    // Without a position it was still being moved here: the checkpoint has some of its copy, and the log the rest.
    if (sequence > 0) this.filter.add(shard);
    this.note(group, partition, epoch, sequence);
  }

  onCheckpointRecords(buffer: Uint8Array, offset: number, length: number): void {
    const { reader } = this;
    reader.open(buffer, offset, length);
    while (reader.advance()) this.applyToStore(this.parts.nowMs);
  }

  onLogRecords(buffer: Uint8Array, offset: number, length: number, wallMs: number, logical: number): void {
    const { reader } = this;
    this.parts.clock.witness(wallMs, logical);
    reader.open(buffer, offset, length);
    while (reader.advance()) this.apply(wallMs);
  }

  onProgress(doneBytes: number, totalBytes: number): void {
    this.parts.onProgress(doneBytes, totalBytes);
  }

  private apply(timeMs: number): void {
    const { group, kind, detail, storeId, partition, epoch, sequence } = this.reader;
    this.checkPartition(partition);
    const role = roleOfKind(kind);
    switch (role) {
      case 'data':
      case 'note':
        // Snapshot records (group 0) have no position; the epochStarted record that follows them has one.
        if (group > 0) this.note(group, partition, epoch, sequence);
        // Their epoch is 0, so a checkpoint that has a position for the shard contains them.
        if (!this.filter.contains(storeId, partition, epoch, sequence)) this.applyToStore(timeMs);
        return;
      case 'epoch-start':
        if (group > 0) this.note(group, partition, epoch, sequence);
        return;
      case 'partition-drop':
        return this.drop(partition);
      case 'snapshot-begin':
        return this.beginSnapshot(detail, partition, epoch, sequence);
      case 'snapshot-end':
        return this.endSnapshot(detail, partition, epoch, sequence);
      default:
        return assertNever(role);
    }
  }

  private applyToStore(timeMs: number): void {
    const { reader } = this;
    this.checkPartition(reader.partition);
    this.records++;
    this.setState(reader.partition, PARTITION_STATES.restored);
    const store = this.parts.stores.byId.get(reader.storeId);
    if (store === undefined) this.orphans++;
    else if (!this.applier.apply(store, reader, timeMs)) this.refuse(store);
  }

  private refuse(store: StoreShards): void {
    this.refused++;
    this.short.add(store.groupIn(this.reader.partition));
  }

  /** The log begins before the checkpoint in front of it, whose positions are later than those of the first records. */
  private note(factor: number, partition: number, epoch: number, sequence: number): void {
    checkFactor(factor);
    const { positions } = this.parts.stores;
    const group = groupOf(partition, factor);
    this.setState(partition, PARTITION_STATES.restored);
    if (sequence <= positions.sequences[group]) return;
    if (epoch !== positions.epochs[group]) positions.endEpoch(group);
    positions.set(group, epoch, sequence);
  }

  /** The node has the group in part. */
  private void(factor: number, partition: number, epoch: number, sequence: number): void {
    checkFactor(factor);
    const { positions } = this.parts.stores;
    const group = groupOf(partition, factor);
    this.setState(partition, PARTITION_STATES.restored);
    positions.set(group, 0, 0);
    positions.void(group, epoch, sequence);
    this.short.delete(group);
  }

  /** As {@link drop}, for the stores of one replication factor. */
  private beginSnapshot(factor: number, partition: number, epoch: number, sequence: number): void {
    for (const store of this.parts.stores.byId.values()) {
      if (store.factor !== factor) continue;
      store.discard(partition);
      this.filter.remove(store.definition.id, partition);
    }
    this.void(factor, partition, epoch, sequence);
  }

  private endSnapshot(factor: number, partition: number, epoch: number, sequence: number): void {
    this.note(factor, partition, epoch, sequence);
    this.parts.stores.positions.incomplete[groupOf(partition, factor)] = 0;
  }

  /** What the checkpoint has of the partition is gone too, so that nothing of what follows is contained in it. */
  private drop(partition: number): void {
    const { stores } = this.parts;
    for (const [storeId, store] of stores.byId) {
      store.discard(partition);
      this.filter.remove(storeId, partition);
    }
    stores.positions.forget(partition);
    for (const group of stores.groupsIn(partition)) this.short.delete(group);
    this.setState(partition, PARTITION_STATES.none);
  }

  private setState(partition: number, state: number): void {
    const { ownership } = this.parts;
    if (ownership !== undefined) ownership.states[partition] = state;
  }

  private checkPartition(partition: number): void {
    const { ownership } = this.parts;
    this.lacksTable = ownership === undefined;
    if (ownership === undefined) throw new DecodeError('records without a table of the stores that they belong to');
    if (partition < ownership.partitionCount) return;
    throw new DecodeError(`partition ${partition}, of ${ownership.partitionCount} that there are`);
  }
}

function checkFactor(factor: number): void {
  if (factor === 0 || factor > GROUPS_PER_PARTITION) throw new DecodeError(`replication factor ${factor}`);
}
