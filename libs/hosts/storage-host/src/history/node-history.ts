/** The entry histories of a storage node, one for each store that enables it. Nothing is kept if no store does. */
import { type ClusterTable, type RoutingTable } from '#libs/control/cluster';
import type { CommandTable, EntryHistory, HistoryValues } from '#libs/commands';
import { DiskError, type OrderedStores } from '#libs/foundation/ports';
import type { NodeLog } from '../persistence/node-log.js';
import type { StoragePorts } from '../context/storage-ports.js';
import type { StoreShards } from '../stores/store-shards.js';
import type { AskedOperation, EntryHistories, HistoryIncident } from '../node/asked-operation.js';
import { ChangeScan } from './reading/change-scan.js';
import { ForgettableKeys } from './reading/forgettable-keys.js';
import { HistoryChecker } from './upkeep/history-checker.js';
import { HistoryIncidents } from './storage/history-incidents.js';
import { HistoryLoader } from './upkeep/history-loader.js';
import { HistoryStatus } from './upkeep/history-status.js';
import type { StoreHistory } from './storage/store-history.js';
import { HistoryAuthors } from './reading/history-authors.js';
import { RecentChanges } from './restoring/recent-changes.js';
import { HistoryLookup } from './history-lookup.js';
import { FoundEntries } from './recording/found-entries.js';
import { HistoryIndex } from './storage/history-index.js';
import { HistoryDisk } from './storage/history-disk.js';
import { HistoryLimits } from './upkeep/history-limits.js';
import { HistoryPruner } from './upkeep/history-pruner.js';
import { HistoryReclaimer } from './upkeep/history-reclaimer.js';
import { InheritedHistories } from './transfer/inherited-histories.js';
import { VersionLayers } from './storage/layers/version-layers.js';
import { LogRecorder } from './recording/log-recorder.js';
import { HistoryReceiver } from './transfer/history-receiver.js';
import type { HistoryTransfer } from './transfer/history-transfer.js';
import { HistorySender } from './transfer/history-sender.js';
import { HistoryReader } from './reading/history-reader.js';
import { Restoration } from './restoring/restoration.js';
import { VersionChains } from './storage/version-chains.js';
import { WriteBudget } from './recording/write-budget.js';
import { MovedKeys } from './storage/moved-keys.js';
import type { HostParts } from './storage/history-parts.js';

/** The interval between pruning runs. */
const PRUNE_MS = 1_000;
/** While the disk returns errors, loading is tried this often. The histories then count as damaged. */
const LOAD_TRIES = { count: 60, delayMs: 1_000 } as const;

export interface NodeHistoryParts extends HostParts {
  readonly ports: StoragePorts;
  readonly commands: CommandTable;
  /** Undefined if the node has no persistence. */
  readonly persistence: { readonly log: NodeLog } | undefined;
}

/** Returns undefined if the node has no log to build histories from, or no ordered store to hold them. */
export function historyOf(parts: NodeHistoryParts): NodeHistory | undefined {
  const { ports, persistence, stores } = parts;
  if (persistence === undefined || ports.ordered === undefined) return undefined;
  const history = new NodeHistory(parts, persistence.log, ports.ordered);
  stores.entryHistory = history;
  return history;
}

export class NodeHistory implements EntryHistories {
  private readonly recentChanges: RecentChanges;
  private readonly budget: WriteBudget;
  private readonly entryHistory: HistoryLookup;
  private readonly disk: HistoryDisk;
  private readonly historyIndex: HistoryIndex;
  private readonly recorder: LogRecorder;
  private readonly found: FoundEntries;
  private readonly limits: HistoryLimits;
  private readonly pruner: HistoryPruner;
  private readonly reclaimer: HistoryReclaimer;
  private readonly inherited: InheritedHistories;
  private readonly sender: HistorySender;
  private readonly receiver: HistoryReceiver;
  private readonly restoration: Restoration;
  private readonly checker: HistoryChecker;
  private readonly incidents: HistoryIncidents;
  private readonly status: HistoryStatus;
  /** The table of an earlier process, until its histories have been loaded. */
  private savedTable: ClusterTable | undefined;
  /** The stores whose history was suspended, and has not begun again. */
  private readonly suspended = new Set<number>();
  private state: 'new' | 'unused' | 'opening' | 'open' | 'closed' = 'new';
  /** Operations that arrived before the history was open. The node's bound on waiting operations limits them. */
  private waiting: (() => void)[] = [];
  private routing!: RoutingTable;
  private prunedAtMs = 0;

  constructor(
    private readonly parts: NodeHistoryParts,
    log: NodeLog,
    ordered: OrderedStores,
  ) {
    const { ports, stores, state } = parts;
    const disk = (this.disk = new HistoryDisk(ordered, ports.timers, ports.logger, state.work));
    const historyIndex = (this.historyIndex = new HistoryIndex(disk));
    const limits = (this.limits = new HistoryLimits(historyIndex, ports.clock, ports.diskSpace));
    const layers = new VersionLayers(disk, historyIndex);
    const chains = new VersionChains(layers, () => this.routing.table.hashSeed);
    const incidents = (this.incidents = new HistoryIncidents(stores, ports.logger));
    const latestMs = (): number => this.latestMs();
    const isInherited = (partition: number): boolean => this.inherited.isAwaited(partition);
    const stored = { ...parts, ...ports, disk, historyIndex, limits, layers, chains, incidents, latestMs, isInherited };
    this.recorder = new LogRecorder({ ...stored, log, onStep: () => this.paceWriters() });
    const authors = new HistoryAuthors(layers, parts.commands);
    const reader = new HistoryReader(layers, chains, authors);
    const shared = { ...stored, recorder: this.recorder, reader, forgettable: new ForgettableKeys(layers, chains) };
    this.inherited = new InheritedHistories(shared);
    this.sender = new HistorySender(shared);
    this.receiver = new HistoryReceiver(shared);
    this.found = new FoundEntries(shared);
    this.pruner = new HistoryPruner({ ...shared, whenRoom: () => this.reclaimer.whenRoom() });
    this.budget = new WriteBudget(ports.clock, historyIndex.stores);
    this.reclaimer = new HistoryReclaimer(shared);
    const { pruner, receiver, reclaimer } = this;
    this.status = new HistoryStatus({ ...shared, pruner, receiver, reclaimer });
    this.checker = new HistoryChecker({
      ...shared,
      awaitsHistory: (store) => store.shards.some((_, partition) => receiver.lacksHistory(store, partition)),
    });
    disk.onSalvaged = () => this.checker.checkAll();
    this.recentChanges = new RecentChanges(stores.events);
    this.restoration = new Restoration({ ...shared, recentChanges: this.recentChanges });
    this.entryHistory = new HistoryLookup({
      ...shared,
      restoration: this.restoration,
      scan: new ChangeScan(layers, authors),
      whenOpen: (done) => this.whenOpen(done),
      status: this.status,
      hurry: (store, partition) => this.state === 'open' && receiver.hurry(this.routing, store, partition),
    });
  }

  of(asked: AskedOperation): EntryHistory {
    return this.entryHistory.of(asked);
  }

  report(store: StoreShards): HistoryValues {
    return this.status.report(store);
  }

  notices(): readonly string[] {
    return this.status.notices();
  }

  takeIncidents(): readonly HistoryIncident[] {
    return this.incidents.take();
  }

  expect(table: ClusterTable): void {
    this.savedTable = table;
  }

  startTransfer(partition: number): HistoryTransfer | undefined {
    return this.state === 'open' ? this.sender.all(partition) : undefined;
  }

  take(partition: number, frame: Uint8Array, offset: number): void {
    if (this.state === 'open') this.inherited.take(partition, frame, offset);
  }

  forget(partition: number): void {
    this.inherited.forget(partition);
  }

  isArriving(partition: number): boolean {
    return this.state === 'opening' || (this.state === 'open' && this.receiver.isWanted(partition));
  }

  mayHaveFlushed(storeId: number, partition: number, afterMs: number): boolean {
    const store = this.historyIndex.stores.get(storeId);
    if (this.state !== 'open' || store === undefined) return this.state === 'opening';
    const last = store.shards[partition].flushes.all.at(-1);
    if (last !== undefined && last.ms > afterMs) return true;
    return this.receiver.lacksHistory(store, partition) || this.inherited.isAwaited(partition);
  }

  hasAppliedMarkers(storeId: number): boolean {
    if (this.state !== 'open') return this.state === 'unused';
    const store = this.historyIndex.stores.get(storeId);
    return store?.shards.every(({ sinceMs }, at) => sinceMs === 0 || store.dueMarkers(at).length === 0) ?? true;
  }

  /** Returns a function that tells whether the versions that have been erased so far have left the files. */
  purge(): () => boolean {
    return this.state === 'open' ? this.reclaimer.purgeSoon() : () => true;
  }

  get isSending(): boolean {
    return this.sender.isSending;
  }

  /** Fetches begin only once the history has caught up with the log, so catching up is progress too. */
  get arrivalProgress(): number {
    return this.receiver.progress + this.recorder.piecesBehind;
  }

  /**
   * Call this with each table from the coordinators, once its stores exist. A saved table must not open the history, because
   * loading converts an old one, and the node may have been started by mistake beside an older cluster.
   */
  follow(routing: RoutingTable): void {
    this.routing = routing;
    const isWanted = this.wanted().length > 0;
    if (this.state === 'new' && !isWanted) {
      this.state = 'unused';
      this.recorder.close();
      this.disk.clear();
    } else if ((this.state === 'new' || this.state === 'unused') && isWanted) {
      const isFirst = this.state === 'unused';
      this.state = 'opening';
      this.disk.open(() => this.load(isFirst));
    } else if (this.state === 'opening' && !isWanted) this.disk.clear();
    else if (this.state === 'open') this.followStores();
  }

  /** Call this several times a second. */
  tick(nowMs: number): void {
    const isYetToOpen = this.state === 'new' || this.state === 'opening';
    if (isYetToOpen && this.wanted().length > 0) this.recorder.hold();
    this.status.tick();
    const { readError } = this.status;
    if (readError !== undefined) this.entryHistory.failReads(readError);
    if (this.state !== 'open') return;
    this.recorder.step();
    this.paceWriters();
    this.reclaimer.step();
    if (this.recorder.isCaughtUp) {
      this.inherited.settle();
      this.receiver.step(this.routing);
      this.found.step();
      this.checker.step();
    }
    if (nowMs - this.prunedAtMs < PRUNE_MS) return;
    this.prunedAtMs = nowMs;
    // A history that was abandoned as too large may fit again.
    this.followStores();
    this.restoration.tick();
    this.pruner.step();
    this.incidents.log();
  }

  /** Call this before the turn's batch is reset. */
  endTurn(): void {
    this.recentChanges.endTurn();
    this.budget.charge(this.parts.stores.events);
    if (this.budget.isSpent) this.paceWriters();
  }

  stop(): void {
    this.state = 'closed';
    this.sender.stop();
    this.recorder.close();
    this.disk.close();
  }

  /** A disk that fails or hangs does not hold writers, because it may never recover. */
  private paceWriters(): void {
    const { status, recorder, pruner, historyIndex, budget } = this;
    const { isFarBehind } = recorder;
    budget.bytesPerMs = status.readError === undefined ? this.reclaimer.writeBytesPerMs : Infinity;
    for (const [id, store] of this.parts.stores.byId) {
      const history = historyIndex.stores.get(id);
      store.awaitsHistory =
        history !== undefined &&
        (budget.isSpent || (!status.isFailing && (isFarBehind || pruner.pausesWriters(history))));
    }
  }

  private latestMs(): number {
    return Math.max(this.parts.hybridClock.wallMs, this.parts.shardTimeMs());
  }

  /** Returns the stores that keep a history on this node. */
  private wanted(): readonly StoreShards[] {
    const { tooLarge } = this.pruner;
    return [...this.parts.stores.byId.values()].filter((store) => {
      const { id, historyMs, maxHistoryBytes } = store.definition;
      const before = tooLarge.get(id);
      const hasCapacity =
        before !== undefined &&
        (store.engine.usedBytes < before.usedBytes / 2 ||
          maxHistoryBytes > before.maxHistoryBytes ||
          this.limits.bytesOf(store) > 2 * before.limitBytes);
      if (hasCapacity) this.suspended.add(id);
      if (hasCapacity || historyMs === 0) tooLarge.delete(id);
      if (historyMs === 0) this.suspended.delete(id);
      return historyMs > 0 && !tooLarge.has(id);
    });
  }

  /**
   * Loads the history of earlier processes, provided that the log continues from it. `isFirst` means that there is
   * none, because no store had a history until now. The other owners then start theirs too, and need not be asked.
   */
  private load(isFirst: boolean, triesLeft: number = LOAD_TRIES.count): void {
    if (this.state === 'closed') return;
    const { disk, historyIndex, status } = this;
    const ids = new Set([...historyIndex.stores.keys(), ...this.wanted().map(({ definition }) => definition.id)]);
    const stores = isFirst ? [] : Array.from(ids, (id) => historyIndex.add(id, this.routing.partitionCount));
    disk.run(new HistoryLoader(disk, historyIndex, this.latestMs()).load(), (error) => {
      if (this.state === 'closed') return;
      status.loadFault = error instanceof DiskError && triesLeft > 0 ? error : undefined;
      if (status.loadFault !== undefined)
        return void this.parts.ports.timers.after(LOAD_TRIES.delayMs, () => this.load(isFirst, triesLeft - 1));
      if (error !== undefined) historyIndex.endAll('damaged');
      for (const store of stores) this.reportBroken(store, error === undefined ? 'missing' : 'damaged');
      this.savedTable = undefined;
      this.state = 'open';
      if (historyIndex.mark !== undefined) this.reclaimer.purgeAll();
      this.sender.start();
      this.recorder.begin(historyIndex.mark);
      this.followStores();
      for (const done of this.waiting.splice(0)) done();
    });
  }

  /** Reports the shards that an earlier process had, and that have no history now. */
  private reportBroken(store: StoreHistory, cause: 'missing' | 'damaged'): void {
    const hadHistory =
      this.savedTable?.stores.some(({ id, historyMs }) => id === store.storeId && historyMs > 0) === true;
    const entries = this.parts.stores.byId.get(store.storeId);
    // If the files are there, the earlier process was still fetching what they lack.
    const wasFetching = this.historyIndex.mark !== undefined && (entries?.factor ?? 1) > 1;
    for (const [partition, shard] of store.shards.entries()) {
      if (shard.sinceMs > 0) continue;
      if (!this.isHolder(store, partition)) shard.loss = undefined;
      else if (hadHistory && (entries?.sequenceIn(partition) ?? 0) > 0)
        shard.loss ??= wasFetching ? 'not-supplied' : cause;
      if (shard.isBroken) this.incidents.add('HistoryDamaged', { store, partition }, shard.loss ?? cause);
    }
  }

  private isHolder({ storeId }: StoreHistory, partition: number): boolean {
    const { routing, parts } = this;
    const place = routing.table.partitions[partition].owners.indexOf(routing.nodeIndexOf(parts.state.nodeId));
    return place >= 0 && place < parts.stores.factors[storeId];
  }

  private whenOpen(done: () => void): void {
    if (this.state === 'opening') this.waiting.push(done);
    else done();
  }

  private followStores(): void {
    const { historyIndex, recorder } = this;
    const wanted = new Set(this.wanted().map(({ definition }) => definition.id));
    for (const id of historyIndex.stores.keys()) if (!wanted.has(id)) historyIndex.drop(id);
    // This comes first, because a recorder that starts again resets the existing histories.
    if (wanted.size === 0) return this.rest();
    if (!recorder.isReading) recorder.begin(undefined);
    for (const id of wanted) this.followStore(historyIndex.stores.get(id) ?? this.begin(id));
  }

  /** Removes the files once no store has a history. */
  private rest(): void {
    if (!this.recorder.isReading) return;
    this.historyIndex.endAll('missing');
    this.recorder.stop();
  }

  private begin(storeId: number): StoreHistory {
    const { ownership } = this.parts.state;
    const store = this.historyIndex.begin(storeId, this.routing.partitionCount, (partition) =>
      ownership.isOwner(partition),
    );
    if (this.suspended.delete(storeId)) for (const shard of store.shards) shard.loss = 'too-large';
    return store;
  }

  private followStore(store: StoreHistory): void {
    const { lastMarkerMs } = store;
    const definition = this.parts.stores.byId.get(store.storeId)?.definition;
    store.setMarkers(definition?.forgetMarkers);
    store.moved = new MovedKeys(definition?.placement?.moved);
    if (store.lastMarkerMs > lastMarkerMs) this.prunedAtMs = -Infinity;
    // Other nodes are recording these partitions. If this one becomes an owner, it must get their history.
    for (const [partition, shard] of store.shards.entries()) {
      const isServed = this.routing.table.partitions[partition].owners.length > 0;
      if (shard.sinceMs === 0 && isServed && !this.isHolder(store, partition)) shard.loss ??= 'not-supplied';
    }
  }
}
