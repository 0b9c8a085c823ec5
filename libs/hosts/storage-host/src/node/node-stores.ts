import type { TableStore } from '#libs/control/cluster';
import type { EventBatch } from '#libs/data/events';
import type { Logger } from '#libs/foundation/ports';
import { factorOf, groupOf, GroupPositions, partitionOf } from '#libs/durability/replication';
import { EntryRemover } from '../stores/entry-remover.js';
import type { KeyspaceNotifier } from './keyspace-notifier.js';
import { ExpiryWriter } from '../keyspace/expiry-writer.js';
import type { EntryPasts } from './asked-operation.js';
import { LifetimeWalk } from '../keyspace/lifetime-walk.js';
import { NodeMemory } from '../memory/node-memory.js';
import type { StorageOptions } from '../context/options.js';
import { PressuredWrite } from '../memory/pressured-write.js';
import type { StorageStatistics } from '../stats/statistics.js';
import type { StoragePorts } from '../context/storage-ports.js';
import { StoreShards } from '../stores/store-shards.js';
import { NodeTier } from './node-tier.js';

/** A node's stores, and what they need besides operations: cleaning, eviction, an account of time spent. */
export class NodeStores {
  readonly byId = new Map<number, StoreShards>();
  /** What clients have used last. */
  usedStore: StoreShards | undefined;
  usedPartition = 0;
  /** The stores of the frame under way; {@link StoreShards.frameOperations} says how many operations each had. */
  readonly inFrame: StoreShards[] = [];
  readonly remover: EntryRemover;
  readonly memory: NodeMemory;
  readonly pressured: PressuredWrite;
  readonly lifetimes: LifetimeWalk;
  /** Undefined where the node has no place on disk for what memory has no room for: tiered stores are as others then. */
  tier: NodeTier | undefined;
  /** Undefined while nobody wants notifications of what happens to keys. */
  keyspaceEvents: KeyspaceNotifier | undefined;
  /** What entries were; undefined where the node keeps nothing on disk. */
  past: EntryPasts | undefined;
  /** Where the sequences of events stand; made for as many partitions as the cluster has. */
  positions = new GroupPositions(1);
  /** By store id: its replication factor, which its events carry. */
  readonly factors = new Uint8Array(0x1_0000);
  /** Whose turn it is to build its filter first. */
  private filterTurn = 0;
  /** Whether people have been told that copies find no room. */
  private isToldOfCopies = false;

  constructor(
    readonly events: EventBatch,
    private readonly statistics: StorageStatistics,
    private readonly options: StorageOptions,
    private readonly logger: Logger,
  ) {
    this.remover = new EntryRemover(events, statistics);
    this.memory = new NodeMemory(options.nodeMemoryBytes, options.pressureLevels, this.remover);
    this.pressured = new PressuredWrite(events, this.memory);
    this.lifetimes = new LifetimeWalk(this.remover, new ExpiryWriter(events, this.pressured));
  }

  /** Before any store is added. `wake`: executes what waits for a key. */
  openTier(ports: StoragePorts, wake: (name: string) => void): void {
    const { ordered } = ports;
    if (ordered !== undefined) this.tier = new NodeTier({ ...ports, ordered }, this.remover, this.pressured, wake);
  }

  add(definition: TableStore, hashSeed: number): void {
    const { positions, memory } = this;
    const { partitionCount } = positions;
    const disk = this.tier?.disk;
    const store = new StoreShards(definition, partitionCount, hashSeed, memory.limitBytes, positions, disk);
    this.tier?.add(store);
    if (isWithoutDisk(store)) this.logger.log('WARN', 'STORAGE_ENGINE', textWithoutDisk(definition.name));
    this.factors[definition.id] = store.factor;
    this.byId.set(definition.id, store);
    memory.add(store);
  }

  /** The replication factors that stores have: in each partition there is a group for each of them. */
  factorsInUse(): ReadonlySet<number> {
    return new Set(Array.from(this.byId.values(), ({ factor }) => factor));
  }

  /** The groups of a partition. */
  groupsIn(partition: number): readonly number[] {
    return Array.from(this.factorsInUse(), (factor) => groupOf(partition, factor));
  }

  /** Whether all that this node has of the partition, but for what is of no use to others, has records of this epoch, or a later one. */
  hasHeardOf(partition: number, epoch: number): boolean {
    const { epochs, incomplete } = this.positions;
    const held = this.groupsIn(partition).filter((group) => epochs[group] > 0);
    return held.length > 0 && held.every((group) => incomplete[group] === 1 || epochs[group] >= epoch);
  }

  /** Those whose events are of the group. */
  ofGroup(group: number): readonly StoreShards[] {
    return [...this.byId.values()].filter(({ factor }) => factor === factorOf(group));
  }

  /** Whether a store of the factor would rather not be served than lose what was acknowledged. */
  isSafe(factor: number): boolean {
    return [...this.byId.values()].some(
      ({ factor: own, definition }) => own === factor && definition.failover === 'safe',
    );
  }

  /** Records that this node decides about the group from now on, under this epoch. */
  startEpoch(group: number, epoch: number): void {
    const { sequences, epochs, incomplete } = this.positions;
    if (incomplete[group] === 1) this.acceptLoss(group);
    this.positions.endEpoch(group);
    const before = sequences[group]++;
    this.events.epochStarted(factorOf(group), partitionOf(group), sequences[group], epochs[group], before);
    epochs[group] = epoch;
  }

  /** The end of the log is lost, some of it found no room, or its last copy was not ended, and no other node has the group. */
  private acceptLoss(group: number): void {
    this.positions.accept(group);
    const details = { partition: partitionOf(group) };
    const message = 'a partition that is not whole here has no other owner: what it lacks is lost';
    this.logger.log('ERROR', 'PERSISTENCE', message, { details });
  }

  /** The store's first operation of the frame under way follows, on this partition. */
  enterFrame(store: StoreShards, partition: number): void {
    this.usedStore = store;
    this.usedPartition = partition;
    this.inFrame.push(store);
    store.beginFrame();
  }

  /** After the operations of a frame, which took `elapsedMs` together. */
  endFrame(elapsedMs: number, nowMs: number): void {
    const { inFrame, memory } = this;
    let operations = 0;
    for (const store of inFrame) operations += store.frameOperations;
    for (const store of inFrame) {
      store.statistics.latency.record(elapsedMs / operations, store.frameOperations);
      store.frameOperations = 0;
      store.growth.endFrame(store.heldBytes);
      memory.relieve(store, nowMs);
    }
    if (inFrame.length > 0 && this.logger.isEnabled('TRACE', 'STORAGE_ENGINE')) this.traceFilters(inFrame);
    inFrame.length = 0;
    memory.awaited.endTurn();
  }

  /** One line for each store of a frame whose filter has decided something. */
  private traceFilters(stores: readonly StoreShards[]): void {
    for (const { definition, entries } of stores) {
      const decisions = entries.takeDecisions();
      if (decisions === undefined || decisions.lookups + decisions.bypassed === 0) continue;
      this.logger.log('TRACE', 'STORAGE_ENGINE', `filter of store '${definition.name}' was asked`, {
        details: { store: definition.name, ...decisions },
      });
    }
  }

  /** Counts from zero again what was done here, to each store, and by its filter. */
  resetStatistics(): void {
    this.statistics.reset();
    for (const { statistics, entries, tier } of this.byId.values()) {
      statistics.reset();
      tier?.resetStatistics();
      entries.resetCounters();
    }
  }

  /** What to tell people about stores that are under back-pressure, or have no disk that they need. */
  notices(): readonly string[] {
    const stores = [...this.byId.values()];
    const fault = this.tier?.disk.fault;
    return [
      ...(this.memory.lacksCopies ? [NO_ROOM_FOR_COPIES] : []),
      ...stores.filter((store) => store.pressure === 3).map(usageOf),
      ...stores.filter(isWithoutDisk).map(({ definition }) => textWithoutDisk(definition.name)),
      ...(this.past?.notices() ?? []),
      ...(fault === undefined ? [] : [`tiered stores cannot write to disk: ${fault.message}`]),
    ];
  }

  /** Bounded steps of all that is to be done from time to time. */
  sweep(): void {
    for (const { engine } of this.byId.values()) engine.reclaim(this.options.reclaimPages);
    this.tier?.sweep(this.byId);
    this.buildFilters();
    this.memory.sweep();
    for (const store of this.byId.values()) this.reportPressure(store);
    this.reportLackingCopies();
  }

  /** One step for all filters together; stores take turns at being first. */
  private buildFilters(): void {
    const filtered = [...this.byId.values()].filter(({ entries }) => entries.filter !== undefined);
    this.filterTurn++;
    let left = this.options.filterSweepKeys;
    for (let i = 0; i < filtered.length && left > 0; i++) {
      left -= filtered[(this.filterTurn + i) % filtered.length].entries.buildFilter(left);
    }
  }

  /** Says once when evicting does not keep up with writes, and once when it is over. */
  private reportPressure(store: StoreShards): void {
    const { pressure } = store;
    if (store.isShort ? pressure >= 2 : pressure < 3) return;
    store.isShort = !store.isShort;
    if (store.isShort) this.logger.log('WARN', 'STORAGE_ENGINE', `memory is short: ${usageOf(store)}`);
    else this.logger.log('INFO', 'STORAGE_ENGINE', `memory is no longer short: ${usageOf(store)}`);
  }

  /** The same where the node as a whole keeps replicas from taking what their primaries have. */
  private reportLackingCopies(): void {
    const { lacksCopies, usedBytes, limitBytes } = this.memory;
    if (lacksCopies === this.isToldOfCopies) return;
    this.isToldOfCopies = lacksCopies;
    const details = { usedBytes, limitBytes };
    if (lacksCopies) this.logger.log('WARN', 'STORAGE_ENGINE', NO_ROOM_FOR_COPIES, { details });
    else this.logger.log('INFO', 'STORAGE_ENGINE', 'there is room for copies again', { details });
  }
}

const NO_ROOM_FOR_COPIES =
  'there is no room for copies of what other nodes store: raise memory.node_limit, add storage nodes, or remove entries';

function isWithoutDisk({ definition, tier }: StoreShards): boolean {
  return definition.engine === 'tiered' && tier === undefined;
}

function textWithoutDisk(name: string): string {
  return `store '${name}' is tiered, but this node has no data folder: it keeps only what memory has room for`;
}

function usageOf({ definition, engine, share }: StoreShards): string {
  return `store '${definition.name}' uses ${engine.usedBytes} of the ${share.targetBytes} bytes that it may`;
}
