import type { TableStore } from '#libs/control/cluster';
import { BudgetShare, type EntryRef, type EntryView, type PolicyOptions, StoreEngine } from '#libs/data/engine';
import { groupOf, GroupPositions } from '#libs/durability/replication';
import { CONSISTENCY, type Consistency } from '#libs/protocol/wire';
import { FilteredEngine } from './filtered-engine.js';
import { OwnGrowth } from './own-growth.js';
import { OwnPart } from './own-part.js';
import { PressureMarks, type Pressure } from './pressure-marks.js';
import { StoreStatistics } from '../stats/store-statistics.js';
import { StoreTier } from '../tier/store-tier.js';
import { TieredEntries } from './tiered-entries.js';
import type { ValueDisk } from '../tier/value-disk.js';
import { TtlRules } from './ttl-rules.js';
import { UnwalkedPartitions } from './unwalked-partitions.js';

/** Of a store that may not evict: left free, since what is read from the log after a restart may be packed less densely than it was. */
const REPACKING_SHARE = 1 / 128;

/** One store on this node: its engine, the event sequence of each of its shards, its part of the node's memory. */
export class StoreShards {
  readonly engine: StoreEngine;
  /** The engine behind the store's filter: for look-ups by key, and for all that adds or removes keys. */
  readonly entries: FilteredEngine;
  /** What the store has on disk; undefined where memory is all it has. */
  readonly tier: StoreTier | undefined;
  readonly statistics = new StoreStatistics();
  /** What {@link NodeMemory} keeps: the store's share of the node, and from where on it is under pressure. */
  readonly share = new BudgetShare();
  readonly marks = new PressureMarks();
  readonly growth = new OwnGrowth();
  readonly ownPart: OwnPart;
  /** Whether events are noted with what they do not say themselves: for followers, or to merge conflicts. */
  isNoted: boolean;
  /** Whether conflicts are merged: notes say also that there was no entry before. */
  isMerged: boolean;
  /** How many copies there are of each entry; the same as long as there is the store. */
  readonly factor: number;
  /** Of operations that do not say what they ask for. */
  consistency: Consistency;
  ttlRules: TtlRules;
  readonly unwalked = new UnwalkedPartitions();
  /** 0 where idle entries stay. */
  private idleTtlMs: number;
  /** Whether people have been told that evicting does not keep up. */
  isShort = false;
  /** Operations of the frame that is being executed. */
  frameOperations = 0;
  /** Whether room is left in it for what other primaries have taken, since nothing could make way. */
  private isBounded = false;

  constructor(
    public definition: TableStore,
    partitionCount: number,
    hashSeed: number,
    nodeMemoryBytes: number,
    private readonly positions = new GroupPositions(partitionCount),
    disk?: ValueDisk,
  ) {
    const { memoryLimitBytes } = definition;
    const limitBytes = memoryLimitBytes === 0 ? nodeMemoryBytes : Math.min(memoryLimitBytes, nodeMemoryBytes);
    this.engine = new StoreEngine({
      partitionCount,
      hashSeed,
      limitBytes,
      policy: policyOf(definition),
      keepsTimes: keepsTimes(definition),
    });
    this.tier =
      definition.engine === 'tiered' && disk !== undefined
        ? new StoreTier(this.engine, () => this.definition, hashSeed, disk)
        : undefined;
    this.entries =
      this.tier === undefined ? new FilteredEngine(this.engine) : new TieredEntries(this.engine, this.tier);
    this.factor = definition.replicas;
    this.ownPart = new OwnPart(this.engine, this.entries.storedAtMs, this.factor > 1);
    this.consistency = CONSISTENCY[definition.consistency];
    this.entries.configure(definition.filter);
    this.isMerged = isMerged(definition);
    this.isNoted = this.isMerged || definition.changes !== 'off';
    this.ttlRules = new TtlRules(definition);
    this.idleTtlMs = idleTtlOf(definition);
    this.share.ownLimitBytes = memoryLimitBytes;
    for (let partition = 0; partition < partitionCount; partition++) this.setDecides(partition, false);
  }

  /** Follows a changed definition. A lower limit takes effect in steps, see {@link NodeMemory}. */
  redefine(definition: TableStore): void {
    const { policy, evictionScope, idleTtlMs, maxTtlMs } = this.definition;
    const keptTimes = keepsTimes(this.definition);
    this.definition = definition;
    this.isMerged = isMerged(definition);
    this.isNoted = this.isMerged || definition.changes !== 'off';
    this.consistency = CONSISTENCY[definition.consistency];
    this.ttlRules = new TtlRules(definition);
    this.idleTtlMs = idleTtlOf(definition);
    this.share.ownLimitBytes = definition.memoryLimitBytes;
    this.entries.configure(definition.filter);
    const isSame =
      policy === definition.policy &&
      evictionScope === definition.evictionScope &&
      idleTtlMs === definition.idleTtlMs &&
      keptTimes === keepsTimes(definition);
    if (!isSame) this.engine.setPolicy(policyOf(definition), keepsTimes(definition));
    if (maxTtlMs !== definition.maxTtlMs) this.walkAnew();
  }

  /** What this node may do with a partition: decide about its entries, and (also while it is sealed) be its primary. */
  setRole(partition: number, isServing: boolean, isPrimary: boolean): void {
    // Where an entry lies is no decision about it, whoever makes those.
    this.engine.setEvictable(partition, isServing || this.tier !== undefined);
    this.tier?.keys.setEvictable(partition, isServing);
    this.setDecides(partition, isServing);
    this.entries.setServed(partition, isPrimary);
  }

  /** Whether this node decides about the entries of a partition, such as that their time is over. */
  decides(partition: number): boolean {
    return this.engine.collector.isOwn(partition);
  }

  private setDecides(partition: number, isDecided: boolean): void {
    if (!isDecided) this.unwalked.delete(partition);
    else if (this.ttlRules.needCreation && !this.decides(partition)) this.unwalked.add(partition);
    this.engine.collector.setOwn(partition, isDecided);
    this.tier?.keys.collector.setOwn(partition, isDecided);
  }

  private walkAnew(): void {
    this.unwalked.clear();
    if (!this.ttlRules.needCreation) return;
    for (let partition = 0; partition < this.engine.partitionCount; partition++) {
      if (this.decides(partition)) this.unwalked.add(partition);
    }
  }

  /** Entries in memory and on disk, expired ones included. */
  count(partition: number, database?: number): number {
    const { engine, tier } = this;
    const count = engine.count(partition, database);
    return tier === undefined ? count : count + tier.keys.count(partition, database);
  }

  /** As {@link StoreEngine.scan}, with negative references for entries on disk. */
  scan(
    partition: number,
    database: number,
    fromPrefix: number,
    maxEntries: number,
    visit: (ref: EntryRef) => void,
  ): number {
    return (this.tier ?? this.engine).scan(partition, database, fromPrefix, maxEntries, visit);
  }

  /** The same for all entries of a shard. */
  forEach(partition: number, visit: (ref: EntryRef) => void): void {
    this.engine.forEach(partition, visit);
    this.tier?.keys.forEach(partition, (ref) => visit(-ref));
  }

  /** Any entry of a shard. */
  randomEntry(partition: number, randomU32: number): EntryRef {
    const { engine, tier } = this;
    const isOnDisk = tier !== undefined && randomU32 % this.count(partition) >= engine.count(partition);
    return isOnDisk ? -tier.keys.randomEntry(partition, randomU32) : engine.randomEntry(partition, randomU32);
  }

  /** An entry in memory, or (negative) on disk, of whose value there is only type and length then. */
  read(ref: EntryRef, view: EntryView): void {
    if (ref >= 0 || this.tier === undefined) this.engine.read(ref, view);
    else this.tier.read(-ref, view);
  }

  /** What the store uses without what cleaning can give back. */
  get heldBytes(): number {
    return this.engine.usedBytes - this.engine.reclaimableBytes;
  }

  /** The first operation of a frame is about to use the store. */
  beginFrame(): void {
    const { growth, marks, share } = this;
    growth.beginFrame(this.heldBytes);
    this.isBounded = growth.others > 0 && !this.hasEvictable();
    marks.setFull(this.isBounded ? growth.fullBytes(share.targetBytes) : Infinity);
  }

  /** What the store may use for new entries that this node decides about: less than the engine's limit where others may have taken some. */
  get acceptedBytes(): number {
    const { growth, share, engine, definition } = this;
    const { limitBytes } = engine;
    if (this.isBounded) return Math.min(limitBytes, growth.mostBytes(this.heldBytes, share.targetBytes));
    // A share of the target: while others make room, the limit is just what the next entry needs.
    return definition.policy === 'noeviction'
      ? Math.min(limitBytes, share.targetBytes * (1 - REPACKING_SHARE))
      : limitBytes;
  }

  /** Of a store that may evict nothing, or only what expires. */
  private hasEvictable(): boolean {
    const { engine, definition } = this;
    if (definition.policy === 'noeviction') return false;
    for (let partition = 0; partition < engine.partitionCount; partition++) {
      if (engine.expiringCount(partition) > 0) return true;
    }
    return false;
  }

  get pressure(): Pressure {
    return this.marks.pressureAt(this.engine.usedBytes);
  }

  /** Whether so many bytes more fit without any eviction. */
  hasRoomFor(bytes: number): boolean {
    const { engine, marks } = this;
    return engine.usedBytes + bytes <= Math.min(marks.tightBytes, engine.limitBytes);
  }

  /** When an entry goes unless it is used before: by its expiry, its idle or its absolute lifetime, the nearest; 0 = never. */
  goesAtMs(partition: number, ref: EntryRef): number {
    if (ref < 0 && this.tier !== undefined) return this.tier.keys.expiresAtMs(-ref);
    const { engine, idleTtlMs, ttlRules } = this;
    const expiresAtMs = engine.expiresAtMs(ref);
    if (!this.isSession && !ttlRules.needCreation) return expiresAtMs;
    const createdAtMs = engine.times.createdAtMs(partition, ref);
    const endsAtMs = createdAtMs === 0 ? expiresAtMs : ttlRules.atMost(expiresAtMs, createdAtMs);
    const usedAtMs = idleTtlMs === 0 ? 0 : engine.times.idleSinceMs(partition, ref);
    if (usedAtMs === 0) return endsAtMs;
    const idleAtMs = usedAtMs + idleTtlMs;
    return endsAtMs === 0 ? idleAtMs : Math.min(endsAtMs, idleAtMs);
  }

  isExpired(partition: number, ref: EntryRef, nowMs: number): boolean {
    const goesAtMs = this.goesAtMs(partition, ref);
    return goesAtMs !== 0 && goesAtMs <= nowMs;
  }

  /** Whether the policy knows when entries were used. */
  private get isSession(): boolean {
    return this.definition.policy === 'session';
  }

  /** The group of the store's events: all stores of its replication factor share one in each partition. */
  groupIn(partition: number): number {
    return groupOf(partition, this.factor);
  }

  /** The last event sequence of the store's group. */
  sequenceIn(partition: number): number {
    return this.positions.sequences[this.groupIn(partition)];
  }

  nextSequence(partition: number): number {
    return ++this.positions.sequences[this.groupIn(partition)];
  }

  /** Takes the sequence given last back, when its event was refused. */
  returnSequence(partition: number): void {
    this.positions.sequences[this.groupIn(partition)]--;
  }
}

function policyOf({ policy, evictionScope, idleTtlMs }: TableStore): PolicyOptions {
  return { name: policy, scope: evictionScope, idleTtlMs };
}

/** There are conflicts where there are copies. */
function isMerged({ conflicts, replicas }: TableStore): boolean {
  return conflicts === 'merge' && replicas > 1;
}

/** The longest lifetime counts from creation, which the policy session keeps by itself. */
function keepsTimes({ timestamps, maxTtlMs, policy }: TableStore): boolean {
  return timestamps || (maxTtlMs > 0 && policy !== 'session');
}

/** Other policies do not know when an entry was used last. */
function idleTtlOf({ policy, idleTtlMs }: TableStore): number {
  return policy === 'session' ? idleTtlMs : 0;
}
