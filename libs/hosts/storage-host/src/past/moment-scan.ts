/** The first pass over a node's log. It applies no entry, and finds out what the node had at the moment and what followed. */
import type { ClusterTable } from '#libs/control/cluster';
import { EVENT_KINDS, EventReader, readEpochStarted, readTransactionRecord, roleOfKind } from '#libs/data/events';
import type { PastBase, PastVisitor, ShardStart } from '#libs/durability/event-log';
import type { Position } from '#libs/durability/ownership';
import { groupOf, partitionOf } from '#libs/durability/replication';
import { type DetachedNode, detachedNode } from './detached-node.js';
import type { EpochStart } from './lineage.js';
import { factorAt, MomentFilter } from './moment-filter.js';

/** The steps of one transaction can be dated out of order by this much: twice the default of `cluster.max_clock_skew_ms`. */
const SKEW_MS = 1_000;

/** A transactionAdvanced record. Its sequence is 0 if it came with a checkpoint or a snapshot, or from before a raise of the factor. */
export interface TransactionStep extends Position {
  readonly id: string;
  readonly stage: 'prepared' | 'decided' | 'resolved';
  readonly group: number;
  /** The group's last sequence before the record's batch. */
  readonly before: number;
}

export class MomentScan implements PastVisitor {
  /** The checkpoint must have ended by this time. A later one may have forgotten a decision that a participant dates after the moment. */
  readonly baseUntilMs: number;
  /** The earliest moment that can be replayed from the checkpoint, or 0 if replay begins with the log. */
  reachMs = 0;
  /** The latest time that the checkpoint reflects. */
  private baseMs = 0;
  /** The times of the log's batches. */
  firstMs = Infinity;
  lastMs = 0;
  /** Set by the caller if damage has ended the log. */
  isDamaged = false;
  starts: EpochStart[] = [];
  /** By stage, group and id: the open decisions, and the other steps near the moment. */
  readonly steps = new Map<string, TransactionStep>();
  /** The stores that had records before the moment. */
  readonly storeIds = new Set<number>();
  /** By group, the first sequence after the moment. */
  readonly nextSequences = new Map<number, number>();
  /** By group, the time of the last record after the moment. */
  readonly lastTimes = new Map<number, number>();
  /** The partitions that were dropped or copied anew after the moment. */
  readonly interrupted = new Set<number>();
  /** By group, the earliest position at which replay can end, because a checkpoint or a snapshot reflects the records up to there. */
  readonly floors = new Map<number, number>();
  /** The partitions that the node owned at the moment. An incoming move has positions too, but only a part of the entries. */
  private readonly owned = new Set<number>();
  private readonly atMoment: DetachedNode;
  private readonly atEnd: DetachedNode;
  private filter!: MomentFilter;
  private readonly reader = new EventReader();

  constructor(
    private readonly table: ClusterTable,
    private readonly atMs: number,
  ) {
    const hasOneClock = table.nodes.filter(({ role }) => role === 'storage-node').length === 1;
    this.baseUntilMs = hasOneClock ? atMs : atMs - SKEW_MS;
    this.atMoment = detachedNode(table, []);
    this.atEnd = detachedNode(table, []);
  }

  /** Returns the group's position at the moment, or undefined if this log cannot reproduce its entries. */
  positionOf(group: number): Position | undefined {
    const isReadable = this.reachMs <= this.atMs && (!this.isDamaged || this.lastMs > this.atMs);
    const position = this.atMoment.stores.positions.last(group);
    return isReadable && this.owned.has(partitionOf(group)) && position.sequence > 0 ? position : undefined;
  }

  /** Returns the group's position at the end of the log. Its sequence is 0 if the node has none or only a part of the group. */
  endOf(group: number): Position {
    return this.atEnd.stores.positions.last(group);
  }

  onBase({ latestMs }: PastBase): void {
    this.baseMs = latestMs;
    this.reachMs = latestMs && latestMs + this.atMs - this.baseUntilMs;
  }

  onStart(): void {
    for (const { restorer } of [this.atMoment, this.atEnd]) restorer.onStart();
    for (const found of [this.steps, this.storeIds, this.nextSequences, this.floors, this.owned]) found.clear();
    this.starts = [];
    this.filter = new MomentFilter(this.table, this.atMs);
  }

  onShard(shard: ShardStart): void {
    for (const { restorer } of [this.atMoment, this.atEnd]) restorer.onShard(shard);
    this.storeIds.add(shard.storeId);
    this.raiseFloor(groupOf(shard.partition, shard.group), shard.sequence);
    if (shard.sequence > 0) this.owned.add(shard.partition);
  }

  onCheckpointRecords(buffer: Uint8Array, offset: number, length: number): void {
    const { reader } = this;
    for (reader.open(buffer, offset, length); reader.advance();)
      if (reader.kind === EVENT_KINDS.transactionAdvanced) this.noteStep(-Infinity, true);
  }

  onLogRecords(buffer: Uint8Array, offset: number, length: number, wallMs: number, logical: number): void {
    const { reader } = this;
    if (wallMs > 0) this.firstMs = Math.min(this.firstMs, wallMs);
    this.lastMs = Math.max(this.lastMs, wallMs);
    for (reader.open(buffer, offset, length); reader.advance();) {
      const { kind, partition, epoch, sequence } = reader;
      const group = this.filter.groupOf(reader, wallMs);
      const isAdmitted = this.filter.admits(reader, wallMs);
      if (kind === EVENT_KINDS.epochStarted)
        this.starts.push({ group, epoch, sequence, previous: readEpochStarted(reader), wallMs });
      if (kind === EVENT_KINDS.transactionAdvanced) this.noteStep(wallMs, isAdmitted);
      const role = roleOfKind(kind);
      if (!isAdmitted) {
        if (role === 'partition-drop' || role === 'snapshot-begin') this.interrupted.add(partition);
        this.lastTimes.set(group, wallMs);
        const isNext = reader.group > 0 && wallMs > this.atMs && !this.nextSequences.has(group);
        if (isNext) this.nextSequences.set(group, sequence);
        continue;
      }
      this.atMoment.restorer.onLogRecords(buffer, reader.recordOffset, reader.recordLength, wallMs, logical);
      if (role === 'data') this.storeIds.add(reader.storeId);
      if (role === 'epoch-start' || role === 'snapshot-end') this.owned.add(partition);
      if (role === 'partition-drop') this.owned.delete(partition);
      if (role === 'snapshot-end') this.floors.set(group, sequence);
      if (reader.group > 0 && wallMs <= this.baseMs) this.raiseFloor(group, sequence);
    }
    this.atEnd.restorer.onLogRecords(buffer, offset, length, wallMs, logical);
  }

  onProgress(): void {}

  private raiseFloor(group: number, sequence: number): void {
    this.floors.set(group, Math.max(sequence, this.floors.get(group) ?? 0));
  }

  private noteStep(wallMs: number, isAdmitted: boolean): void {
    const { reader, steps, atMs } = this;
    const store = this.table.stores.find(({ id }) => id === reader.storeId);
    if (store === undefined || wallMs > atMs + SKEW_MS) return;
    const { stage, id, partition } = readTransactionRecord(reader);
    const factor = factorAt(store, atMs);
    const group = groupOf(partition, factor);
    const isNear = wallMs >= atMs - SKEW_MS;
    if (stage === 'forgotten') return void (isNear || steps.delete(`decided ${group} ${id}`));
    const hasPosition = reader.group === factor && wallMs !== -Infinity;
    if (stage === 'decided' ? !hasPosition && !isAdmitted : !hasPosition || !isNear) return;
    const sequence = hasPosition ? reader.sequence : 0;
    const before = Math.min(this.atEnd.stores.positions.sequences[group], sequence - 1);
    steps.set(`${stage} ${group} ${id}`, { id, stage, group, epoch: reader.epoch, sequence, before });
  }
}
