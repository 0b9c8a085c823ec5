/** The entry histories of a storage node, one for each store that enables it. Nothing is kept if no store does. */
import { isUsed, type RoutingTable } from '#libs/control/cluster';
import type { CommandTable, EntryHistory, HistoryValues } from '#libs/commands';
import { errorText } from '#libs/foundation/kernel';
import type { OrderedStores } from '#libs/foundation/ports';
import type { Subjects } from '#libs/protocol/wire';
import type { NodeState } from '../../context/node-state.js';
import type { NodeStores } from '../../node/node-stores.js';
import type { HybridClock } from '../../persistence/hybrid-clock.js';
import type { NodeLog } from '../../persistence/node-log.js';
import type { StoragePorts } from '../../context/storage-ports.js';
import type { StoreShards } from '../../stores/store-shards.js';
import type { AskedOperation, EntryHistories } from '../../node/asked-operation.js';
import { ChangeScan } from './change-scan.js';
import { HistoryAuthors } from './history-authors.js';
import { RecentChanges } from './recent-changes.js';
import { HistoryLookup } from './history-lookup.js';
import { FoundEntries } from './found-entries.js';
import { HistoryIndex } from './history-index.js';
import { HistoryDisk } from './history-disk.js';
import { HistoryPruner } from './history-pruner.js';
import { InheritedHistories } from './inherited-histories.js';
import { VersionLayers } from './layers/version-layers.js';
import { LogRecorder } from './log-recorder.js';
import { HistoryReceiver } from './history-receiver.js';
import type { HistoryTransfer } from './history-transfer.js';
import { HistorySender } from './history-sender.js';
import { HistoryReader } from './history-reader.js';
import { Restoration } from './restoration.js';
import { runTask } from './task.js';
import { VersionChains } from './version-chains.js';

/** The interval between pruning runs. */
const PRUNE_MS = 1_000;

export interface NodeHistoryParts {
  readonly ports: StoragePorts;
  readonly options: { readonly nodeId: string };
  readonly subjects: Subjects;
  readonly commands: CommandTable;
  /** Undefined if the node has no persistence. */
  readonly persistence: { readonly log: NodeLog } | undefined;
  readonly stores: NodeStores;
  readonly hybridClock: HybridClock;
  readonly state: NodeState;
  shardTimeMs(): number;
  /** Runs the operations that wait for a key. */
  wake(name: string): void;
  /** Wraps the decoding of received messages. */
  guard(action: () => void): void;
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
  readonly recentChanges: RecentChanges;
  private readonly entryHistory: HistoryLookup;
  private readonly disk: HistoryDisk;
  private readonly historyIndex: HistoryIndex;
  private readonly recorder: LogRecorder;
  private readonly found: FoundEntries;
  private readonly pruner: HistoryPruner;
  private readonly inherited: InheritedHistories;
  private readonly sender: HistorySender;
  private readonly receiver: HistoryReceiver;
  private readonly restoration: Restoration;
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
    const { ports, stores, hybridClock, state, shardTimeMs } = parts;
    const { timers, logger } = ports;
    const disk = new HistoryDisk(ordered, timers, logger);
    const historyIndex = new HistoryIndex(disk);
    this.disk = disk;
    this.historyIndex = historyIndex;
    this.recorder = new LogRecorder({
      log,
      disk,
      historyIndex,
      stores,
      logger,
      onStep: () => this.paceWriters(),
    });
    const { recorder } = this;
    this.inherited = new InheritedHistories({ disk, historyIndex, recorder, hybridClock, state });
    const latestMs = (): number => this.latestMs();
    const isInherited = (partition: number): boolean => this.inherited.isAwaited(partition);
    const layers = new VersionLayers(disk, historyIndex);
    const chains = new VersionChains(layers, () => this.routing.table.hashSeed);
    const authors = new HistoryAuthors(layers, parts.commands);
    const reader = new HistoryReader(layers, chains, authors);
    const shared = { ...parts, ...ports, layers, chains, reader, disk, historyIndex, recorder, latestMs, isInherited };
    this.sender = new HistorySender(shared);
    this.receiver = new HistoryReceiver(shared);
    this.found = new FoundEntries(shared);
    this.pruner = new HistoryPruner({ ...shared, nowMs: shardTimeMs });
    this.recentChanges = new RecentChanges(stores.events);
    this.restoration = new Restoration({ ...shared, recentChanges: this.recentChanges });
    this.entryHistory = new HistoryLookup({
      ...shared,
      restoration: this.restoration,
      scan: new ChangeScan(layers, authors),
      whenOpen: (done) => this.whenOpen(done),
      whyNone: (store) => this.whyNone(store),
    });
  }

  of(asked: AskedOperation): EntryHistory {
    return this.entryHistory.of(asked);
  }

  report(store: StoreShards): HistoryValues {
    const history = this.historyIndex.stores.get(store.definition.id);
    const values = {
      history_shards: 0,
      history_ready_shards: 0,
      history_since_ms: 0,
      history_bytes: history?.bytes ?? 0,
      history_cut_ms: history !== undefined && this.pruner.isCutShort(history, store.definition) ? history.floorMs : 0,
    };
    for (let partition = 0; partition < store.engine.partitionCount; partition++) {
      if (!store.decides(partition)) continue;
      const reachMs = history?.reachMs(partition);
      values.history_shards++;
      if (reachMs !== undefined) values.history_ready_shards++;
      values.history_since_ms = Math.max(values.history_since_ms, reachMs ?? 0);
    }
    return values;
  }

  notices(): readonly string[] {
    const { fault } = this.disk;
    const names = [...this.pruner.tooLarge.keys()].map((id) => this.parts.stores.byId.get(id)?.definition.name);
    return [
      ...(fault === undefined ? [] : [`the history of entries cannot be written: ${fault.message}`]),
      ...names.filter((name) => name !== undefined).map(textTooLarge),
    ];
  }

  startTransfer(partition: number): HistoryTransfer | undefined {
    const mayMove = isUsed('movedHistories', this.routing.table.featureLevel);
    return this.state === 'open' && mayMove ? this.sender.all(partition) : undefined;
  }

  take(partition: number, frame: Uint8Array, offset: number): void {
    if (this.state === 'open') this.inherited.take(partition, frame, offset);
  }

  forget(partition: number): void {
    this.inherited.forget(partition);
  }

  isArriving(partition: number): boolean {
    return this.state === 'open' && this.receiver.isWanted(partition);
  }

  /** Call this with each table, once its stores exist. */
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
    } else if (this.state === 'open') this.followStores();
  }

  /** Call this several times a second. */
  tick(nowMs: number): void {
    const isYetToOpen = this.state === 'new' || this.state === 'opening';
    if (isYetToOpen && this.wanted().length > 0) this.recorder.hold();
    if (this.state !== 'open') return;
    this.recorder.step();
    this.paceWriters();
    if (this.recorder.isCaughtUp) {
      this.inherited.settle();
      this.receiver.step(this.routing);
      this.found.step();
    }
    if (nowMs - this.prunedAtMs < PRUNE_MS) return;
    this.prunedAtMs = nowMs;
    // A history that was abandoned as too large may fit again.
    this.followStores();
    this.restoration.tick();
    this.pruner.step();
  }

  stop(): void {
    this.state = 'closed';
    this.sender.stop();
    this.recorder.close();
    this.disk.close();
  }

  /** A failing disk does not hold writers, because it may never recover. */
  private paceWriters(): void {
    const { disk, recorder, pruner, historyIndex } = this;
    const { isFarBehind } = recorder;
    for (const [id, store] of this.parts.stores.byId) {
      const history = disk.fault === undefined ? historyIndex.stores.get(id) : undefined;
      store.awaitsHistory = history !== undefined && (isFarBehind || pruner.pausesWriters(history));
    }
  }

  private latestMs(): number {
    return Math.max(this.parts.hybridClock.wallMs, this.parts.shardTimeMs());
  }

  /** Returns the stores that keep a history on this node. */
  private wanted(): readonly StoreShards[] {
    const { tooLarge } = this.pruner;
    return [...this.parts.stores.byId.values()].filter(({ definition, engine }) => {
      const { id, historyMs, maxHistoryBytes } = definition;
      const before = tooLarge.get(id);
      const hasCapacity =
        before !== undefined && (engine.usedBytes < before.usedBytes / 2 || maxHistoryBytes > before.maxHistoryBytes);
      if (hasCapacity) tooLarge.delete(id);
      return historyMs > 0 && !tooLarge.has(id);
    });
  }

  /**
   * Loads the history of earlier processes, provided that the log continues from it. `isFirst` means that there is
   * none, because no store had a history until now. The other owners then start theirs too, and need not be asked.
   */
  private load(isFirst: boolean): void {
    if (this.state === 'closed') return;
    const kept = isFirst ? [] : this.wanted();
    for (const { definition } of kept) this.historyIndex.add(definition.id, this.routing.partitionCount);
    runTask(this.historyIndex.load(this.latestMs()), (error, mark) => {
      if (this.state === 'closed') return;
      if (error !== undefined) {
        this.parts.ports.logger.log('ERROR', 'STORAGE_ENGINE', 'the history of entries does not read', { error });
        this.historyIndex.dropAll();
      }
      this.state = 'open';
      this.sender.start();
      this.recorder.begin(mark);
      this.followStores();
      for (const done of this.waiting.splice(0)) done();
    });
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
    if (wanted.size === 0) recorder.close();
    else if (!recorder.isReading) recorder.begin(undefined);
    const isOwner = (partition: number): boolean => this.parts.state.ownership.isOwner(partition);
    for (const id of wanted)
      if (!historyIndex.stores.has(id)) historyIndex.begin(id, this.routing.partitionCount, isOwner);
  }

  private whyNone({ definition: { id, name, engine, historyMs } }: StoreShards): string {
    const none = errorText('NO_HISTORY');
    if (engine === 'tiered') return `${none}: tiered stores have none`;
    if (historyMs === 0) return `${none}: STORE ALTER ${name} HISTORY 24h begins one`;
    if (this.pruner.tooLarge.has(id)) return `${none}: ${textTooLarge(name)}`;
    return 'TRYAGAIN the history of the store is being begun';
  }
}

function textTooLarge(name: string): string {
  return `the present values of store '${name}' alone exceed what its history may take`;
}
