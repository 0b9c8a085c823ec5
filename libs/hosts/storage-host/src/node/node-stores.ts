import { type CommandDirectory, DEFAULT_ENCODING_THRESHOLDS } from '#libs/commands';
import { factorInEpoch, type TableStore } from '#libs/control/cluster';
import { PlainValues } from '#libs/data/engine';
import type { EventBatch } from '#libs/data/events';
import { emptyList } from '#libs/foundation/kernel';
import type { Clock, Logger } from '#libs/foundation/ports';
import { factorOf, groupOf, GroupPositions, partitionOf } from '#libs/durability/replication';
import type { DiskWaits } from '../context/disk-waits.js';
import { EntryRemover } from '../stores/entry-remover.js';
import type { KeyspaceNotifier } from './keyspace-notifier.js';
import { ExpiryWriter } from '../keyspace/expiry-writer.js';
import type { EntryHistories } from './asked-operation.js';
import { LifetimeWalk } from '../keyspace/lifetime-walk.js';
import { KeyLeases } from '../leases/key-leases.js';
import { KeyZones } from '../memory/key-zones.js';
import { NodeMemory } from '../memory/node-memory.js';
import type { StorageOptions } from '../context/options.js';
import { PressuredWrite } from '../memory/pressured-write.js';
import type { StorageStatistics } from '../stats/statistics.js';
import type { StoragePorts } from '../context/storage-ports.js';
import { StoreShards } from '../stores/store-shards.js';
import { NodeTier } from './node-tier.js';

/** The stores of a node, with the services that they share: memory, disk tier, entry removal and statistics. */
export class NodeStores {
  readonly byId = new Map<number, StoreShards>();
  /** The groups that this node leads and that accept no writes, because the disks of too many owners are full. */
  readonly fullGroups = new Set<number>();
  /** The store and partition that clients used most recently, until repair has compared them. */
  usedStore: StoreShards | undefined;
  usedPartition = 0;
  /** The stores that the current frame uses. {@link StoreShards.frameOperations} counts their operations. */
  readonly inFrame: StoreShards[] = [];
  readonly remover: EntryRemover;
  readonly memory: NodeMemory;
  readonly pressured: PressuredWrite;
  readonly lifetimes: LifetimeWalk;
  readonly zones: KeyZones;
  readonly leases: KeyLeases;
  readonly plainValues: PlainValues | undefined;
  /** Undefined if the node has no disk tier. Tiered stores then use memory only. */
  tier: NodeTier | undefined;
  /** Undefined while keyspace notifications are off. */
  keyspaceEvents: KeyspaceNotifier | undefined;
  encodingThresholds = DEFAULT_ENCODING_THRESHOLDS;
  /** The epoch of the latest raise of a store's replication factor, or 0. */
  raisedEpoch = 0;
  /** Entry history. Undefined if the node has no persistence. */
  entryHistory: EntryHistories | undefined;
  /** The epoch and sequence of each replication group. Replaced once the partition count is known. */
  positions = new GroupPositions(1);
  /** The replication factor by store id. Events carry it. */
  readonly factors = new Uint8Array(0x1_0000);
  private hasSwitch = false;
  /** The result of {@link factorsInUse}, which every lease of a gateway needs. Undefined after a change. */
  private usedFactors: ReadonlySet<number> | undefined = undefined;
  /** Rotates which store builds its filter first. */
  private filterTurn = 0;
  /** Whether the warning about insufficient memory for replicas has been logged. */
  private hasLoggedLackingReplicas = false;
  private orderedFault: string | undefined;
  private readonly logger: Logger;

  constructor(
    readonly events: EventBatch,
    readonly statistics: StorageStatistics,
    private readonly options: Pick<
      StorageOptions,
      'nodeMemoryBytes' | 'pressureLevels' | 'compression' | 'reclaimPages' | 'filterSweepKeys'
    >,
    {
      logger,
      codec,
      clock,
    }: Pick<StoragePorts, 'logger' | 'codec'> & { readonly clock: Pick<Clock, 'monotonicMs' | 'idleMs'> },
    commands: CommandDirectory,
  ) {
    this.logger = logger;
    this.plainValues = codec && new PlainValues(codec, options.nodeMemoryBytes);
    this.zones = new KeyZones(this.byId, commands, clock);
    this.leases = new KeyLeases(clock);
    this.remover = new EntryRemover(events, statistics);
    this.memory = new NodeMemory(options.nodeMemoryBytes, options.pressureLevels, this.remover, clock);
    this.pressured = new PressuredWrite(events, this.memory);
    this.lifetimes = new LifetimeWalk(this.remover, new ExpiryWriter(events, this.pressured, false), events);
  }

  /** Whether stores are switching to higher replication factors. No record may be written meanwhile. */
  get isSwitching(): boolean {
    return this.hasSwitch;
  }

  set isSwitching(isSwitching: boolean) {
    this.hasSwitch = isSwitching;
    this.usedFactors = undefined;
  }

  /** Call this before adding a store. `wake` resumes the operations that wait for keys. */
  openTier(ports: StoragePorts, diskWaits: DiskWaits, wake: (names: readonly string[]) => void): void {
    const { ordered } = ports;
    this.orderedFault = ports.orderedFault;
    if (ordered !== undefined)
      this.tier = new NodeTier({ ...ports, ordered, diskWaits }, this.remover, this.pressured, wake);
  }

  add(definition: TableStore, hashSeed: number): void {
    const { positions, memory } = this;
    const { partitionCount } = positions;
    const disk = this.tier?.disk;
    const store = new StoreShards(
      definition,
      partitionCount,
      hashSeed,
      memory.limitBytes,
      positions,
      disk,
      this.plainValues,
      this.leases,
    );
    this.tier?.add(store);
    // Tiered stores move their values to disk instead.
    store.engine.compression?.setMode(definition.engine === 'tiered' ? 'off' : this.options.compression);
    this.zones.divide(store);
    for (const text of this.lackOfDisk(store)) this.logger.log('WARN', 'STORAGE_ENGINE', text);
    this.factors[definition.id] = store.factor;
    this.byId.set(definition.id, store);
    this.usedFactors = undefined;
    memory.add(store);
  }

  remove(store: StoreShards): void {
    this.byId.delete(store.definition.id);
    this.usedFactors = undefined;
    this.memory.remove(store);
  }

  /** Applies a store's changed definition. After a raise of its factor, its entries belong to another group. */
  redefine(store: StoreShards, definition: TableStore): void {
    const { positions } = this;
    const before = store.factor;
    store.redefine(definition);
    this.usedFactors = undefined;
    if (store.factor === before) return;
    this.factors[definition.id] = store.factor;
    const raisedEpoch = definition.raises?.at(-1)?.epoch ?? 0;
    for (let partition = 0; partition < positions.partitionCount; partition++) {
      const group = store.groupIn(partition);
      // A snapshot that arrived before this table did not replace the store's old entries.
      const isAhead = positions.epochs[group] >= raisedEpoch;
      const lacksEntries = positions.epochs[group] > 0 && positions.isLost(groupOf(partition, before));
      if (isAhead || lacksEntries) positions.lose(group);
    }
  }

  /**
   * Returns the replication factors of all stores, and during a switch also their next ones. Each partition has one
   * replication group per factor.
   */
  factorsInUse(): ReadonlySet<number> {
    if (this.usedFactors !== undefined) return this.usedFactors;
    const factors = new Set<number>();
    for (const { factor, definition } of this.byId.values()) {
      factors.add(factor);
      if (this.isSwitching) factors.add(definition.raisingTo ?? factor);
    }
    return (this.usedFactors = factors);
  }

  /**
   * Whether a store has joined or left the group since a replica's last record, and the replica took no part in that
   * switch. The group's later records then do not lead to its present entries.
   */
  hasMissedSwitch(group: number, lastEpoch: number): boolean {
    const factor = factorOf(group);
    return [...this.byId.values()].some(({ definition }) =>
      (definition.raises ?? []).some(
        ({ from, epoch }) => lastEpoch < epoch - 1 && (from === factor || factorInEpoch(definition, epoch) === factor),
      ),
    );
  }

  /** Returns the replication groups of a partition. */
  groupsIn(partition: number): readonly number[] {
    return Array.from(this.factorsInUse(), (factor) => groupOf(partition, factor));
  }

  /**
   * Whether every group that this node holds of the partition has records of this epoch or a later one. Incomplete
   * groups are ignored, since other nodes cannot use them. False if the node holds no group.
   */
  hasSeenEpoch(partition: number, epoch: number): boolean {
    const { epochs, incomplete } = this.positions;
    const held = this.groupsIn(partition).filter((group) => epochs[group] > 0);
    return held.length > 0 && held.every((group) => incomplete[group] === 1 || epochs[group] >= epoch);
  }

  /** Whether a group of an existing store still waits for a snapshot, after the log was damaged or rolled back. */
  get hasLostGroups(): boolean {
    const { positions } = this;
    const factors = this.factorsInUse();
    return positions.incomplete.some((_, group) => positions.isLost(group) && factors.has(factorOf(group)));
  }

  /** Returns the stores whose events belong to the group. */
  ofGroup(group: number): readonly StoreShards[] {
    return [...this.byId.values()].filter(({ factor }) => factor === factorOf(group));
  }

  /** Whether any store with this factor prefers unavailability to the loss of acknowledged writes. */
  isSafe(factor: number): boolean {
    return [...this.byId.values()].some(
      ({ factor: own, definition }) => own === factor && definition.failover === 'safe',
    );
  }

  /** Records that this node is the group's primary from now on, under this epoch. `isMinority`: see MINORITY_EPOCH. */
  startEpoch(group: number, epoch: number, isMinority = false): void {
    const { sequences, epochs, incomplete } = this.positions;
    if (incomplete[group] === 1) this.acceptLoss(group);
    this.positions.endEpoch(group);
    const before = sequences[group]++;
    this.events.epochStarted(factorOf(group), partitionOf(group), sequences[group], epochs[group], before, isMinority);
    epochs[group] = epoch;
  }

  /**
   * Accepts an incomplete group that no other node holds. A group is incomplete if the end of its log is lost, part of
   * it did not fit in memory, or its last snapshot transfer did not finish.
   */
  private acceptLoss(group: number): void {
    this.positions.accept(group);
    const details = { partition: partitionOf(group) };
    const message = 'a partition that is not whole here has no other owner: what it lacks is lost';
    this.logger.log('ERROR', 'PERSISTENCE', message, { details });
  }

  /** Call this before a store's first operation in the current frame. */
  enterFrame(store: StoreShards, partition: number): void {
    this.usedStore = store;
    this.usedPartition = partition;
    this.inFrame.push(store);
    store.beginFrame();
  }

  /** Records latencies and relieves memory pressure after a frame whose operations took `elapsedMs` in total. */
  endFrame(elapsedMs: number, nowMs: number): void {
    const { inFrame, memory } = this;
    let operations = 0;
    for (const store of inFrame) operations += store.frameOperations;
    for (const store of inFrame) {
      store.statistics.latency.record(elapsedMs / operations, store.frameOperations);
      store.frameOperations = 0;
      store.growth.endFrame(store.grownBytes);
      memory.relieve(store, nowMs);
    }
    if (inFrame.length > 0 && this.logger.isEnabled('TRACE', 'STORAGE_ENGINE')) this.traceFilters(inFrame);
    emptyList(inFrame);
    memory.awaited.endTurn();
    this.plainValues?.endTurn();
  }

  /** Logs one line for each store whose filter was used in the frame. */
  private traceFilters(stores: readonly StoreShards[]): void {
    for (const { definition, entries } of stores) {
      const decisions = entries.takeDecisions();
      if (decisions === undefined || decisions.lookups + decisions.bypassed === 0) continue;
      this.logger.log('TRACE', 'STORAGE_ENGINE', `filter of store '${definition.name}' was asked`, {
        details: { store: definition.name, ...decisions },
      });
    }
  }

  /** Resets the counters of the node, its stores, their tiers and their filters. */
  resetStatistics(): void {
    this.statistics.reset();
    for (const { statistics, entries, tier } of this.byId.values()) {
      statistics.reset();
      tier?.resetStatistics();
      entries.resetCounters();
    }
  }

  /** Returns warnings for operators about memory pressure, history and the disk tier. */
  notices(): readonly string[] {
    const stores = [...this.byId.values()];
    const fault = this.tier?.disk.fault;
    return [
      ...(this.memory.lacksReplicas ? [NO_MEMORY_FOR_REPLICAS] : []),
      ...stores.filter((store) => store.pressure === 3).map(usageOf),
      ...stores.flatMap((store) => this.lackOfDisk(store)),
      ...(this.entryHistory?.notices() ?? []),
      ...(fault === undefined ? [] : [`tiered stores cannot write to disk: ${fault.message}`]),
    ];
  }

  /** Returns a warning if the store needs a disk that this node cannot use. */
  private lackOfDisk({ definition: { name, engine, historyMs }, tier }: StoreShards): readonly string[] {
    const { orderedFault } = this;
    const lack = orderedFault === undefined ? 'has no data folder' : `cannot load LevelDB (${orderedFault})`;
    if (engine === 'tiered' && tier === undefined)
      return [`store '${name}' is tiered, but this node ${lack}: it keeps only what memory has room for`];
    return historyMs > 0 && orderedFault !== undefined
      ? [`store '${name}' has no history here: this node ${lack}`]
      : [];
  }

  /** Runs one bounded step of each periodic maintenance task. Returns whether it cleaned pages or built filters. */
  sweep(): boolean {
    let steps = 0;
    for (const { cleaning } of this.byId.values()) steps += cleaning.sweep(this.options.reclaimPages);
    this.tier?.sweep(this.byId);
    steps += this.buildFilters();
    this.memory.sweep();
    this.zones.sweep();
    this.plainValues?.endTurn();
    for (const store of this.byId.values()) {
      store.labels.sweep();
      store.followForgetMarkers();
      store.engine.compression?.settle();
      this.reportPressure(store);
    }
    this.reportLackingReplicas();
    return steps > 0;
  }

  /** Advances the filter builds within one shared budget. The stores take turns at going first. Returns the keys read. */
  private buildFilters(): number {
    const filtered = [...this.byId.values()].filter(({ entries }) => entries.filter !== undefined);
    this.filterTurn++;
    let left = this.options.filterSweepKeys;
    for (let i = 0; i < filtered.length && left > 0; i++) {
      left -= filtered[(this.filterTurn + i) % filtered.length].entries.buildFilter(left);
    }
    return this.options.filterSweepKeys - left;
  }

  /** Logs once when eviction falls behind the writes, and once when it has caught up. */
  private reportPressure(store: StoreShards): void {
    const { pressure } = store;
    if (store.isShort ? pressure >= 2 : pressure < 3) return;
    store.isShort = !store.isShort;
    if (store.isShort) this.logger.log('WARN', 'STORAGE_ENGINE', `memory is short: ${usageOf(store)}`);
    else this.logger.log('INFO', 'STORAGE_ENGINE', `memory is no longer short: ${usageOf(store)}`);
  }

  /** Logs once when the node lacks memory for replicated records, and once when it has recovered. */
  private reportLackingReplicas(): void {
    const { lacksReplicas, usedBytes, limitBytes } = this.memory;
    if (lacksReplicas === this.hasLoggedLackingReplicas) return;
    this.hasLoggedLackingReplicas = lacksReplicas;
    const details = { usedBytes, limitBytes };
    if (lacksReplicas) this.logger.log('WARN', 'STORAGE_ENGINE', NO_MEMORY_FOR_REPLICAS, { details });
    else this.logger.log('INFO', 'STORAGE_ENGINE', 'there is room for copies again', { details });
  }
}

const NO_MEMORY_FOR_REPLICAS =
  'there is no room for copies of what other nodes store: raise memory.node_limit, add storage nodes, or remove entries';

function usageOf({ definition, engine, share }: StoreShards): string {
  return `store '${definition.name}' uses ${engine.usedBytes} of the ${share.targetBytes} bytes that it may`;
}
