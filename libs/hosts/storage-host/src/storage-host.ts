import type { CommandTable } from '#libs/commands';
import { type ClusterTable, lastMarkerMs, lastRaise, type RoutingTable } from '#libs/control/cluster';
import type { EventBatch } from '#libs/data/events';
import type { SyncPolicy } from '#libs/durability/event-log';
import { OWNERSHIP_BOUNDS } from '#libs/durability/ownership';
import { errorText } from '#libs/foundation/kernel';
import {
  asLongWork,
  type Bus,
  type BusMessage,
  type BusStatus,
  type BusSubscription,
  type TimerHandle,
} from '#libs/foundation/ports';
import { type ClusterMember, type ClusterMemberHost, Prober, QuietTimers } from '#libs/hosts/cluster-member';
import { NODE_CELL } from '#libs/protocol/wire';
import type { NodeConflicts } from './conflicts/node-conflicts.js';
import type { StorageOptions } from './context/options.js';
import type { PartitionOwnership } from './context/partition-ownership.js';
import type { StoragePorts } from './context/storage-ports.js';
import { checkCatchUp } from './health/catch-up-check.js';
import type { NodeStores } from './node/node-stores.js';
import type { NodePersistence } from './persistence/node-persistence.js';
import { SyncRequests } from './persistence/sync-requests.js';
import type { NodeRepair } from './repair/node-repair.js';
import type { NodeReplication } from './replication/node-replication.js';
import type { ReplicaReport } from './replication/replica-lags.js';
import type { StorageStatistics } from './stats/statistics.js';
import type { StoreShards } from './stores/store-shards.js';
import { keyspaceEventsFor } from './subscribers/notifications/keyspace-events.js';
import { answerSavedState } from './topology/saved-state-requests.js';
import { prepareTable } from './topology/table-preparation.js';
import { type ReplicationParts, type StorageParts, wireReplication, wireStorageNode } from './wiring.js';

const TICK_MS = 50;
const FEED_TICK_MS = 100;
/** A node is not quiet if an entry expires within this time. */
const EXPIRY_LOOKAHEAD_MS = 1_000;

/**
 * A storage node. It executes the operations of the partitions that the cluster table assigns to it, and replies with
 * encoded RESP. Execution is synchronous: the operations of a frame run in the call that delivers the frame.
 *
 * This class is the node's lifecycle: `recover`, `start`, optionally `drain`, then `stop`. The components are
 * constructed in `wiring.ts`, and the end of each turn is defined in `turn-pipeline.ts`.
 */
export class StorageHost {
  readonly statistics: StorageStatistics;
  /** Distinguishes this process from earlier and later processes with the same node id. */
  readonly incarnation: number;
  readonly nodeStores: NodeStores;
  /** The stores by id. */
  readonly stores: ReadonlyMap<number, StoreShards>;
  /** Undefined if persistence is off. */
  readonly persistence: NodePersistence | undefined;
  readonly member: ClusterMember;

  /** Called when another process holds this node id. This process should exit. */
  onIdLost: ClusterMemberHost['onIdLost'] = () => undefined;
  /** Called when the node cannot read its seals from disk, and so cannot take part safely. This process should exit. */
  onFailed: (error: Error) => void = () => undefined;
  /** Called with each cluster table before it is applied, and with the saved table before the WAL is replayed. */
  onNewTable: (table: ClusterTable) => void = () => undefined;
  /** Called with the events of each turn. The batch is reused, so the callback must copy what it keeps. */
  onEvents: (events: EventBatch) => void = () => undefined;

  private readonly parts: StorageParts;
  private replicated: ReplicationParts | undefined;
  private readonly subscriptions: BusSubscription[] = [];
  private readonly handles: TimerHandle[] = [];
  private readonly timers: QuietTimers;
  /** Whether the last sweep did something that further sweeps continue. */
  private isSweeping = false;
  private sweptEvents = 0;

  constructor(ports: StoragePorts, options: StorageOptions, commands: CommandTable) {
    const parts = wireStorageNode(ports, options, commands, {
      onTable: (routing) => this.applyTable(routing),
      onSavedTable: (table) => this.onNewTable(table),
      onTableNeeded: () => this.member.requestTable(),
      onKeyReady: (name) => this.wake(name),
      onEvents: (events) => this.onEvents(events),
      onFailed: (error) => this.onFailed(error),
      onIdLost: (to) => this.onIdLost(to),
    });
    this.parts = parts;
    this.timers = new QuietTimers(ports, () => this.hasWork);
    this.statistics = parts.statistics;
    this.incarnation = parts.state.incarnation;
    this.nodeStores = parts.stores;
    this.stores = parts.stores.byId;
    this.persistence = parts.persistence;
    this.member = parts.member;
  }

  /** Whether the cluster table lists this process, the data bus is connected and the node is not stopping. */
  get ready(): boolean {
    const { state, ports } = this.parts;
    return !state.isStopping && state.isMember && ports.data.status === 'connected';
  }

  /** Describes the current step of recovery. Undefined if no recovery is in progress. */
  get recovering(): string | undefined {
    return this.persistence?.progress;
  }

  /** The cluster table in effect. */
  get routing(): RoutingTable | undefined {
    return this.parts.state.routing;
  }

  /** This node's role and epoch in each partition. */
  get ownership(): PartitionOwnership {
    return this.parts.state.ownership;
  }

  /** Undefined before the first cluster table, and in a cluster with too many partitions for replication. */
  get replication(): NodeReplication | undefined {
    return this.replicated?.replication;
  }

  /** Conflict resolution. Defined whenever {@link replication} is. */
  get conflicts(): NodeConflicts | undefined {
    return this.replicated?.conflicts;
  }

  /** Anti-entropy repair. Defined whenever {@link replication} is. */
  get repair(): NodeRepair | undefined {
    return this.replicated?.repair;
  }

  /** The bytes that this process has sent to other nodes to move partitions. */
  get movedBytes(): number {
    return this.parts.moveSource.bytesSent;
  }

  /** The number of registrations of blocked clients at this node. */
  get waiterCount(): number {
    return this.parts.intake.hints.registry.size;
  }

  /** The number of keys that clients watch at this node. */
  get watchedKeyCount(): number {
    return this.parts.intake.transactions.watches.size;
  }

  /** The cuts that backups have on this node, and the memory of the entries that they have saved. */
  get cuts(): { readonly count: number; readonly savedBytes: number } {
    return this.parts.cuts;
  }

  /** Returns the status of each node that this node replicates to. */
  replicas(): readonly ReplicaReport[] {
    return this.replication?.replicas() ?? [];
  }

  /** Returns the current warnings about the stores and the disk, for operators. */
  notices(): readonly string[] {
    const { refusal } = this.parts.durability;
    const refusals = refusal === undefined ? [] : [errorText(refusal)];
    return [...refusals, ...(this.persistence?.notices() ?? []), ...this.nodeStores.notices()];
  }

  /** Calls back with the reason why the cluster cannot rely on this node in place of another one, or with undefined. */
  whyBehind(onVerdict: (reason: string | undefined) => void): void {
    const { state, ports, options, durability } = this.parts;
    if (durability.refusal !== undefined) onVerdict(errorText(durability.refusal));
    else checkCatchUp(state, new Prober(ports.control, options.cluster), onVerdict);
  }

  /** Changes when the WAL is synced to disk. */
  setSyncPolicy(policy: SyncPolicy): void {
    this.persistence?.log.setPolicy(policy);
  }

  /** Limits the keys that this node tracks for client-side caching, as Redis's `tracking-table-max-keys` does. */
  limitTrackedKeys(maxKeys: number): void {
    this.parts.intake.tracking.setLimit(maxKeys);
  }

  /** Selects the keyspace notifications to publish, in the letters of Redis's `notify-keyspace-events`. */
  notifyKeyspaceEvents(classes: string, bus: Bus): void {
    const { events, subjects, watches } = this.parts;
    const sender = { bus, subject: subjects.keyspaceEvents, watch: watches.notifications };
    this.nodeStores.keyspaceEvents = keyspaceEventsFor(classes, { events, stores: this.stores, ...sender });
    // Gateways may have kept the replies for missing keys.
    if (this.nodeStores.keyspaceEvents?.reportsMisses === true) this.nodeStores.leases.revoke(NODE_CELL);
    this.introduceNotifier();
  }

  /** Writes do not wait for the introduction, so it is made as early as possible. */
  private introduceNotifier(): void {
    const { options, watches } = this.parts;
    if (this.nodeStores.keyspaceEvents !== undefined && !options.isStandalone) watches.notifications.introduce();
  }

  /** Restores the node's data from disk. Call {@link start} once the callback reports no error. */
  recover(onRecovered: (error: Error | undefined) => void): void {
    if (this.persistence === undefined) onRecovered(undefined);
    else this.persistence.open(onRecovered);
  }

  /** Subscribes to the node's subjects, starts its timers and joins the cluster. */
  start(): void {
    const { ports, options, subjects, state, intake, moveEndpoint, changes, pipeline } = this.parts;
    const { control, data } = ports;
    const { nodeId } = options;
    const guarded = (bus: Bus, subject: string, handle: (message: BusMessage) => void): BusSubscription =>
      bus.subscribe(subject, (message) => intake.guard(() => handle(message)));
    const relocations = this.parts.relocationRequests;
    const clusterId = (): string | undefined => this.routing?.table.clusterId;
    const syncs = new SyncRequests({ bus: data, log: this.persistence?.log, relocations, clusterId });
    this.subscriptions.push(
      guarded(control, subjects.savedState(nodeId), (message) =>
        answerSavedState(this.parts, message, relocations.copiedAtMs),
      ),
      guarded(control, subjects.prepareTable(nodeId), (message) => prepareTable(this.parts, this.replication, message)),
      data.subscribe(subjects.syncLog(nodeId), (message) => syncs.onRequest(message)),
      data.subscribe(subjects.peerSyncLog(nodeId), (message) => syncs.onRequest(message)),
      data.subscribe(subjects.operations(nodeId), (message) => this.onOperations(message), {
        isTransient: true,
        ignoresReplyToken: true,
      }),
      data.subscribe(subjects.cancellations(nodeId), ({ payload }) => intake.onCancellations(payload)),
      guarded(data, subjects.tracking(nodeId), ({ payload }) => intake.tracking.onRenewal(payload)),
      guarded(data, subjects.subscriberCounts(nodeId), (message) => this.parts.subscribers.onMessage(message)),
      guarded(data, subjects.messageReceipts(nodeId), (message) => intake.transactions.relay.onAwaited(message)),
      data.subscribe(subjects.moves(nodeId), (message) => {
        asLongWork(state.work, 'move', () => intake.guard(() => moveEndpoint.onMessage(message)));
        pipeline.endTurn();
      }),
    );
    this.handles.push(changes.start(), {
      cancel: data.onStatus((status, isDirect) => this.onBusStatus(status, isDirect)),
    });
    this.timers.start(
      { intervalMs: TICK_MS, run: (nowMs, intervalMs) => this.tick(nowMs, intervalMs) },
      { intervalMs: options.expirySweepMs, run: () => asLongWork(state.work, 'expiry', () => this.sweep()) },
      { intervalMs: FEED_TICK_MS, run: (nowMs) => changes.tick(nowMs) },
    );
    if (ports.sharedCalls !== undefined) ports.sharedCalls.node = { nodeId, incarnation: this.member.incarnation };
    this.member.fence = this.persistence?.fence ?? 0;
    this.member.start();
  }

  /**
   * Transfers this node's partitions while it keeps serving. Calls back when the transfer finishes or cannot proceed.
   * Call {@link stop} afterwards.
   */
  drain(onDrained: () => void): void {
    this.parts.drain.begin(this.routing, onDrained);
    this.member.announce();
  }

  /** Leaves the cluster. No operation executes between turns, so the callback waits only for the WAL to close. */
  stop(onStopped: () => void): void {
    const { state, memorySlices, expirySlices, moveSource, history } = this.parts;
    state.isStopping = true;
    this.member.stop();
    this.timers.stop();
    for (const handle of this.handles) handle.cancel();
    memorySlices.stop();
    expirySlices.stop();
    this.parts.indexes.stop();
    moveSource.stop();
    history?.stop();
    for (const subscription of this.subscriptions) subscription.unsubscribe();
    if (this.persistence === undefined) onStopped();
    else this.persistence.log.close(onStopped);
  }

  /** Resumes, in order, the operations that wait for a key. `name` is the result of `keyName`. */
  wake(name: string | readonly string[]): void {
    if (!this.parts.state.isStopping) this.parts.intake.wake(name);
  }

  private onOperations(message: BusMessage): void {
    this.timers.wake();
    this.parts.intake.onOperations(message);
  }

  /** Whether work is in progress that only the ticks advance. That of a history or a tier is not tracked. */
  private get hasWork(): boolean {
    const { state, stores, persistence, durability, shardTimeMs } = this.parts;
    if (!state.isMember || this.isSweeping || state.ownership.released.size > 0) return true;
    if (durability.refusal !== undefined || persistence?.log.checkpoints.isRunning === true) return true;
    // The time since a refusal is counted in sweeps.
    if (stores.memory.lacksReplicas) return true;
    const soonMs = shardTimeMs() + EXPIRY_LOOKAHEAD_MS;
    for (const { definition, tier, engine } of stores.byId.values())
      if (definition.historyMs > 0 || tier !== undefined || engine.collector.isDue(soonMs)) return true;
    return this.replication?.hasWork === true;
  }

  private onBusStatus(status: BusStatus, isDirect = false): void {
    const { missed, links } = this.parts.intake;
    if (status !== 'connected') return;
    missed.onReconnect(links.all());
    if (!isDirect) for (const watch of Object.values(this.parts.watches)) watch.onReconnect();
  }

  private applyTable(routing: RoutingTable): void {
    const { state, events, moveSource, roles, changes, history, intake, pipeline, drain } = this.parts;
    if (state.isStopping) return;
    this.timers.wake();
    state.routing = routing;
    this.onNewTable(routing.table);
    this.introduceNotifier();
    roles.resize(routing.partitionCount);
    // A new epoch may have lost records.
    events.signer.redefineAll();
    moveSource.clusterId = routing.table.clusterId;
    state.isMember = state.isListedIn(routing);
    this.replicated ??= this.startReplication();
    const hasLostSeals = this.persistence?.follow(routing.table, state.isMember) === true;
    if (hasLostSeals) this.replication?.leadership.restoreSeals(routing);
    this.parts.moveTraces.onTable(routing);
    roles.apply(routing);
    changes.onTable(routing);
    // Feed readers expect every change with a raised factor to be dated after the raise.
    const raise = lastRaise(routing.table);
    if (raise !== undefined && state.isMember) this.parts.hybridClock.witness(raise.atMs + 1, 0);
    // So they do for a key in its new partition.
    for (const { placement } of routing.table.stores)
      if (placement?.atMs && state.isMember) this.parts.hybridClock.witness(placement.atMs + 1, 0);
    if (state.isMember) this.passMarkers(routing.table);
    history?.follow(routing);
    intake.missed.onTable(state.isMember, this.member.incarnation);
    // Operations that waited for this table resume here, so the roles, the feed and the history must be up to date.
    intake.onTable(state.ownership, state.isMember, routing.tableVersion);
    pipeline.endTurn();
    drain.check(routing);
  }

  /** Dates this node's next changes after the markers of HISTORY-FORGET, which would otherwise erase them. */
  private passMarkers({ stores }: ClusterTable): void {
    const { hybridClock, options, shardTimeMs } = this.parts;
    const markerMs = Math.max(0, ...stores.map(lastMarkerMs));
    if (markerMs > 0) hybridClock.witnessWithin(markerMs + 1, 0, shardTimeMs() + options.maxClockSkewMs);
  }

  /** Returns undefined if there are more partitions than the ownership protocol supports. Each then has one owner. */
  private startReplication(): ReplicationParts | undefined {
    const { tables, intake } = this.parts;
    const { seals } = tables;
    if (seals === undefined || seals.stored.length > OWNERSHIP_BOUNDS.maxPartitions) return undefined;
    const replicated = wireReplication(this.parts, seals);
    const { replication, conflicts, reads, repair } = replicated;
    const guard = (action: () => void): void => intake.guard(action);
    this.subscriptions.push(
      ...replication.subscribe(),
      conflicts.subscribe(),
      reads.subscribe(guard),
      ...repair.subscribe(guard),
    );
    return replicated;
  }

  private tick(nowMs: number, intervalMs: number): void {
    const { ports, history, moveSource, drain, intake } = this.parts;
    this.member.onTick(nowMs, this.timers.isQuiet);
    this.parts.vitals.tick(nowMs, intervalMs);
    this.persistence?.tick(nowMs);
    history?.tick(nowMs);
    this.parts.erasure.tick(nowMs);
    moveSource.tick(nowMs);
    this.parts.roles.dropSome();
    drain.check(this.routing);
    this.parts.cuts.tick(nowMs);
    this.parts.relocationRequests.tick();
    intake.relocations.tick(ports.clock.wallMs());
    intake.tick(nowMs, this.member.extensions.extensionMs(nowMs));
    this.parts.subscribers.sweep(nowMs, this.member.extensions);
    if (!this.parts.options.isStandalone) {
      this.parts.watches.messages.sweep(nowMs);
      this.parts.watches.notifications.sweep(nowMs);
    }
    if (this.replicated !== undefined) this.tickReplication(this.replicated);
    this.parts.readiness.tick();
    this.tickHealth(nowMs, intervalMs);
  }

  private tickHealth(nowMs: number, intervalMs: number): void {
    const { ports, state, delays, nodeEvents } = this.parts;
    const replicas = this.replicas();
    delays.tick(nowMs, intervalMs, replicas);
    if (state.isMember && ports.control.status === 'connected') nodeEvents.tick(nowMs, replicas);
  }

  private tickReplication({ replication, repair, reads }: ReplicationParts): void {
    const nowMs = this.parts.ports.clock.monotonicMs();
    replication.tick(nowMs);
    repair.tick(nowMs);
    reads.tick(nowMs);
    replication.flush();
  }

  /** Runs one bounded step of active expiry, store maintenance and eviction. */
  private sweep(): void {
    // An eviction is a record in the log, which must not change before the cluster has admitted this process.
    if (this.persistence?.rollback.isAdmitted === false) return;
    const { expirySlices, memorySlices, pipeline } = this.parts;
    expirySlices.run();
    const hasWorked = this.nodeStores.sweep();
    this.parts.indexes.sweep();
    memorySlices.run();
    pipeline.endTurn();
    this.isSweeping = hasWorked || this.statistics.events !== this.sweptEvents;
    this.sweptEvents = this.statistics.events;
  }
}
