/**
 * Rebuilds a node's stores from its own log before it joins its cluster. Replay repeats earlier decisions and makes no
 * new ones, except that caches evict if they have less memory than before.
 */
import { factorInEpoch } from '#libs/control/cluster';
import { ABSENT, EntryHeader, parseEntryBody } from '#libs/data/engine';
import { type RecoveryVisitor, ReplayFilter, type ShardStart } from '#libs/durability/event-log';
import {
  COMPRESSED_RECORD_KIND,
  DICTIONARY_RECORD_KIND,
  EVENT_KINDS,
  EventReader,
  isPartialSnapshot,
  readKeyedBody,
  readRaisedEpoch,
  roleOfKind,
  STUB_RECORD_KIND,
} from '#libs/data/events';
import { assertNever, DecodeError } from '#libs/foundation/kernel';
import { groupOf, GROUPS_PER_PARTITION } from '#libs/durability/replication';
import { EventApplier } from '../keyspace/event-applier.js';
import type { NodeStores } from '../node/node-stores.js';
import { PARTITION_STATES, type PartitionOwnership } from '../context/partition-ownership.js';
import { CompressedRecordReader } from '../snapshot/compressed-records.js';
import type { StoreShards } from '../stores/store-shards.js';
import type { HybridClock } from './hybrid-clock.js';
import { isCache, type ReplayMemory } from './replay-memory.js';

export interface RestorerParts {
  readonly stores: NodeStores;
  readonly memory: ReplayMemory;
  /** Undefined if the stores and partitions are unknown, in which case the log must be empty. */
  readonly ownership: PartitionOwnership | undefined;
  readonly clock: HybridClock;
  readonly nowMs: number;
  /** See {@link RecoveryVisitor.onBlank}. */
  onBlank(resume: () => void): void;
  /** See {@link RecoveryVisitor.onEnd}. */
  onEnd(): boolean;
  /** Reports the bytes read so far and the total. */
  onProgress(doneBytes: number, totalBytes: number): void;
}

export class Restorer implements RecoveryVisitor {
  /** The number of records applied. */
  records = 0;
  /** The number of records of dropped stores. */
  orphans = 0;
  /** The groups that lack records of a store that is no cache, because they could not be applied. */
  readonly short = new Set<number>();
  /** The replicated groups that lack records because a value of a tiered store is unreadable. */
  readonly damaged = new Set<number>();
  /** Whether records were found although the stores are unknown. */
  lacksTable = false;
  private readonly reader = new EventReader();
  private readonly applier: EventApplier;
  private readonly compressed: CompressedRecordReader;
  private readonly filter = new ReplayFilter();

  constructor(private readonly parts: RestorerParts) {
    this.applier = new EventApplier(parts.memory);
    this.compressed = new CompressedRecordReader(parts.memory);
  }

  onBlank(resume: () => void): void {
    this.parts.onBlank(resume);
  }

  onStart(): void {
    for (let partition = 0; partition < (this.parts.ownership?.partitionCount ?? 0); partition++) this.drop(partition);
    this.filter.clear();
    this.records = 0;
    this.orphans = 0;
    this.short.clear();
  }

  onEnd(): boolean {
    return this.parts.onEnd();
  }

  onShard(shard: ShardStart): void {
    const { group, partition, epoch, sequence, isPart } = shard;
    this.checkPartition(partition);
    if (isPart === true) return this.void(group, partition, epoch, sequence);
    // A shard without a position was still being moved here. The checkpoint has a part of it, and the log has the rest.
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
    const { group, kind, detail, partition, epoch, sequence } = this.reader;
    this.checkPartition(partition);
    const role = roleOfKind(kind);
    switch (role) {
      case 'data':
      case 'note':
        // Snapshot records (group 0) have no position; the epochStarted record that follows them has one.
        if (group > 0) this.note(group, partition, epoch, sequence);
        if (!this.isInCheckpoint()) this.applyToStore(timeMs);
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

  /** Snapshot records have epoch 0, so a checkpoint that has a position for the shard contains them. */
  private isInCheckpoint(): boolean {
    const { filter } = this;
    const { group, storeId, partition, epoch, sequence } = this.reader;
    const saved = filter.groupOf(storeId, partition);
    if (saved === undefined) return false;
    if (group > 0 && group !== saved) {
      // The sequences of two groups are unrelated. The record is the earlier one if a raise led away from its group.
      const raises = this.parts.stores.byId.get(storeId)?.definition.raises ?? [];
      return group < saved && raises.some(({ from }) => from === group);
    }
    return filter.contains(storeId, partition, epoch, sequence);
  }

  private applyToStore(timeMs: number): void {
    const { reader } = this;
    this.checkPartition(reader.partition);
    this.records++;
    this.setState(reader.partition, PARTITION_STATES.restored);
    const store = this.parts.stores.byId.get(reader.storeId);
    if (store === undefined) return void this.orphans++;
    if (reader.kind === DICTIONARY_RECORD_KIND) return this.compressed.addDictionary(store, reader);
    const { memory } = this.parts;
    if (memory.skips(store, reader.partition)) return;
    store.engine.compression?.inherit();
    const { usedBytes } = store.engine;
    const failedReads = store.tier?.disk.failedReads;
    const applier = reader.kind === COMPRESSED_RECORD_KIND ? this.compressed : this.applier;
    const isApplied =
      reader.kind === STUB_RECORD_KIND ? store.tier?.restore(reader) : applier.apply(store, reader, timeMs);
    if (store.engine.usedBytes > usedBytes) memory.onGrown(store, reader.partition);
    if (isApplied === true) return;
    if (store.factor > 1 && store.tier?.disk.failedReads !== failedReads)
      this.damaged.add(store.groupIn(reader.partition));
    else this.refuse(store);
  }

  /** Evicts the key of the record, whose earlier value would be stale. */
  private refuse(store: StoreShards): void {
    const { reader } = this;
    const { partition, buffer } = reader;
    const keyed = { database: 0, timeMs: 0, keyOffset: 0, keyLength: 0 };
    const header = new EntryHeader();
    const isKeyed = reader.kind === EVENT_KINDS.entryExpirySet;
    if (isKeyed) readKeyedBody(reader, keyed);
    else parseEntryBody(buffer, reader.bodyOffset, reader.bodyLength, header, true);
    const { database, keyOffset, keyLength } = isKeyed ? keyed : header;
    const ref = store.engine.find(partition, database, buffer, keyOffset, keyLength);
    if (ref !== ABSENT) store.entries.remove(partition, ref, database, buffer, keyOffset, keyLength);
    else store.tier?.forgetKey(partition, database, buffer, keyOffset, keyLength);
    this.parts.stores.remover.unrecorded++;
    if (!isCache(store)) this.short.add(store.groupIn(partition));
  }

  /**
   * Never moves a position back: the checkpoint is read first, and its positions are later than those of the log's
   * first records.
   */
  private note(factor: number, partition: number, epoch: number, sequence: number): void {
    checkFactor(factor);
    const { positions } = this.parts.stores;
    const group = groupOf(partition, factor);
    this.setState(partition, PARTITION_STATES.restored);
    if (sequence <= positions.sequences[group]) return;
    if (epoch !== positions.epochs[group]) positions.endEpoch(group);
    positions.set(group, epoch, sequence);
  }

  /** Marks the group as incomplete. */
  private void(factor: number, partition: number, epoch: number, sequence: number): void {
    checkFactor(factor);
    const { positions } = this.parts.stores;
    const group = groupOf(partition, factor);
    this.setState(partition, PARTITION_STATES.restored);
    positions.set(group, 0, 0);
    positions.void(group, epoch, sequence);
    this.forgetGaps(group);
  }

  /** The records that the group lacked so far no longer matter. */
  private forgetGaps(group: number): void {
    this.short.delete(group);
    this.damaged.delete(group);
    this.parts.memory.deferred.delete(group);
  }

  /** As {@link drop}, for the stores that had this replication factor when the record was written. */
  private beginSnapshot(factor: number, partition: number, epoch: number, sequence: number): void {
    const raisedEpoch = readRaisedEpoch(this.reader);
    for (const store of this.parts.stores.byId.values()) {
      if (factorInEpoch(store.definition, raisedEpoch) !== factor) continue;
      store.discard(partition);
      this.filter.remove(store.definition.id, partition);
    }
    this.void(factor, partition, epoch, sequence);
  }

  private endSnapshot(factor: number, partition: number, epoch: number, sequence: number): void {
    this.note(factor, partition, epoch, sequence);
    if (!isPartialSnapshot(this.reader)) this.parts.stores.positions.incomplete[groupOf(partition, factor)] = 0;
  }

  /** Also discards the checkpoint's data of the partition, so that all following records are applied. */
  private drop(partition: number): void {
    const { stores } = this.parts;
    for (const [storeId, store] of stores.byId) {
      store.discard(partition);
      this.filter.remove(storeId, partition);
    }
    stores.positions.forget(partition);
    for (const group of stores.groupsIn(partition)) this.forgetGaps(group);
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
