/**
 * A coordinator on fake ports, with storage nodes that are simulated as far as a coordinator can observe them. A
 * candidate serves once majorities of its old and new owners have been reachable for one lease. Copying takes time, and
 * a returning owner lags at first.
 */
import {
  decodeClusterTable,
  decodeHeartbeat,
  encodeEpochReports,
  encodeHeartbeat,
  encodeMoveFinished,
  FEATURE_LEVEL,
  isReachable,
  NO_NODE,
  NO_STATS,
  storeFromPreset,
  type ClusterTable,
  type Heartbeat,
  type LaggingPartition,
  type PromotionFailure,
  type TablePartition,
} from '#libs/control/cluster';
import { subjectsOf } from '#libs/protocol/wire';
import { CoordinatorHost } from '../coordinator-host.js';
import { CollectingLogger, FakeDisk, ManualTime, RecordingBus, SeededRng } from '../context/fake-ports.support.spec.js';
import type { CoordinatorOptions } from '../context/options.js';

export const SUBJECTS = subjectsOf('test');
const TICK_MS = 100;
const HEARTBEAT_MS = 500;
/** The time from receiving a table to serving, and to giving up if no majority agrees. */
const PROMOTION_MS = 300;
const GIVE_UP_MS = 1_000;
/** The interval at which a report is repeated. */
const REPEAT_MS = 500;
/** The time to copy a partition, or to catch up after an absence. */
const COPY_MS = 200;
const CATCH_UP_MS = 1_500;

interface Candidacy {
  readonly epoch: number;
  readonly sinceMs: number;
  serves: boolean;
  hasFailed: boolean;
  reportAtMs: number;
}

export class ScriptedNode {
  isAlive = true;
  /** Cut off from the bus, and from the other nodes. */
  isCutOff = false;
  incarnation = 100;
  /** Candidates of these partitions give up at once, with that reason. */
  readonly failing = new Map<number, PromotionFailure>();
  /** If true, the node never catches up. */
  lagsForEver = false;
  /** A partition in which the node never catches up. */
  lagsIn: number | undefined;
  /** Replaces the statistics of its heartbeats. */
  stats = NO_STATS;
  private caughtUpMs = 0;
  private readonly candidacies = new Map<number, Candidacy>();
  private readonly replicaCount = new Map<number, number>();

  constructor(
    private readonly world: ReplicatingWorld,
    readonly nodeId: string,
    readonly zone = '',
    readonly weight = 1,
  ) {}

  get isThere(): boolean {
    return this.isAlive && !this.isCutOff;
  }

  kill(): void {
    this.isAlive = false;
    this.candidacies.clear();
    this.replicaCount.clear();
  }

  /** Starts a new process, which keeps the disk but lacks the writes made in the meantime. */
  restart(): void {
    this.kill();
    this.isAlive = true;
    this.incarnation++;
    this.caughtUpMs = this.world.nowMs + CATCH_UP_MS;
  }

  /** Reconnects the same process. */
  reconnect(): void {
    this.isCutOff = false;
    this.caughtUpMs = this.world.nowMs + CATCH_UP_MS;
  }

  isInSync(nowMs: number, partition: number): boolean {
    return this.isThere && !this.lagsForEver && partition !== this.lagsIn && nowMs >= this.caughtUpMs;
  }

  beat(table: ClusterTable | undefined): void {
    if (this.isThere) this.world.bus.deliver(SUBJECTS.heartbeat, encodeHeartbeat(this.heartbeat(table)));
  }

  tick(table: ClusterTable, nowMs: number): void {
    if (!this.isThere || !this.counts(table)) return;
    table.partitions.forEach((partition, number) => this.lead(table, partition, number, nowMs));
  }

  serves(partition: number): boolean {
    return this.candidacies.get(partition)?.serves === true;
  }

  private lead(table: ClusterTable, partition: TablePartition, number: number, nowMs: number): void {
    if (table.nodes[partition.primary].nodeId !== this.nodeId) {
      this.candidacies.delete(number);
      this.replicaCount.delete(number);
      return;
    }
    const { epoch } = partition;
    const known = this.candidacies.get(number);
    const candidacy =
      known?.epoch === epoch ? known : { epoch, sinceMs: nowMs, serves: false, hasFailed: false, reportAtMs: 0 };
    this.candidacies.set(number, candidacy);
    if (!candidacy.serves) this.stand(table, partition, number, candidacy, nowMs);
    if (candidacy.serves) {
      if (partition.outgoing.length > 0) this.report(table, { served: [{ partition: number, epoch }] });
      this.copy(table, partition, number, nowMs);
    }
  }

  private stand(
    table: ClusterTable,
    { owners, outgoing }: TablePartition,
    partition: number,
    candidacy: Candidacy,
    nowMs: number,
  ): void {
    const waitedMs = nowMs - candidacy.sinceMs;
    const agree = [owners, outgoing].every((set) => {
      const there = set.filter((owner) => this.world.nodes.get(table.nodes[owner].nodeId)?.isThere);
      const asked = this.world.excusesAbsent ? set.filter((owner) => isReachable(table.nodes[owner].status)) : set;
      return asked.length === 0 || 2 * there.length > asked.length;
    });
    const reason = this.failing.get(partition) ?? 'no-majority';
    candidacy.serves = agree && !this.failing.has(partition) && waitedMs >= PROMOTION_MS;
    candidacy.hasFailed ||= this.failing.has(partition) || (!agree && waitedMs >= GIVE_UP_MS);
    if (!candidacy.hasFailed || candidacy.serves || nowMs < candidacy.reportAtMs) return;
    candidacy.reportAtMs = nowMs + REPEAT_MS;
    this.report(table, { failed: [{ partition, epoch: candidacy.epoch, reason }] });
  }

  private copy(table: ClusterTable, partition: TablePartition, number: number, nowMs: number): void {
    const { movingTo, moveId, epoch } = partition;
    if (movingTo === NO_NODE) return void this.replicaCount.delete(number);
    const startedMs = this.replicaCount.get(number) ?? nowMs;
    this.replicaCount.set(number, startedMs);
    const target = this.world.nodes.get(table.nodes[movingTo].nodeId);
    if (nowMs - startedMs < COPY_MS || target?.isThere !== true) return;
    const report = {
      clusterId: table.clusterId,
      partition: number,
      epoch,
      source: this.nodeId,
      target: target.nodeId,
      moveId,
      incarnation: this.incarnation,
      targetIncarnation: target.incarnation,
      ok: true,
      reason: '',
    };
    this.world.bus.deliver(SUBJECTS.moveFinished, encodeMoveFinished(report), 'reply');
  }

  private report(table: ClusterTable, fields: Partial<Parameters<typeof encodeEpochReports>[0]>): void {
    const { nodeId, incarnation } = this;
    const reports = { clusterId: table.clusterId, nodeId, incarnation, served: [], failed: [], ...fields };
    this.world.bus.deliver(SUBJECTS.epochReports, encodeEpochReports(reports), 'reply');
  }

  private counts({ nodes }: ClusterTable): boolean {
    return nodes.some(({ nodeId, incarnation }) => nodeId === this.nodeId && incarnation === this.incarnation);
  }

  private lagging({ nodes, partitions }: ClusterTable): readonly LaggingPartition[] {
    const { nowMs } = this.world;
    return partitions.flatMap(({ owners, primary, epoch }, partition) => {
      if (nodes[primary].nodeId !== this.nodeId) return [];
      const bits = owners.reduce((sum, owner, rank) => {
        const isInSync =
          owner === primary
            ? this.serves(partition)
            : this.world.nodes.get(nodes[owner].nodeId)?.isInSync(nowMs, partition) === true;
        return isInSync ? sum : sum | (1 << rank);
      }, 0);
      return bits === 0 ? [] : [{ partition, epoch, owners: bits }];
    });
  }

  private heartbeat(table: ClusterTable | undefined): Heartbeat {
    const { nodeId, incarnation, zone, weight } = this;
    const lagging = table !== undefined && this.counts(table) ? this.lagging(table) : [];
    return {
      featureLevel: FEATURE_LEVEL,
      cluster: 'test',
      nodeId,
      role: 'storage-node',
      incarnation,
      softwareVersion: '1',
      endpoints: { host: nodeId, respPort: 0, httpPort: 0, adminPort: 0 },
      zone,
      weight,
      tableVersion: table?.tableVersion ?? 0,
      clusterId: table?.clusterId ?? '',
      state: 'ready',
      stats: this.stats,
      moves: [],
      capabilities: [],
      replication: { laggingCount: lagging.length, lagging },
    };
  }
}

export class ReplicatingWorld {
  readonly time = new ManualTime();
  readonly bus = new RecordingBus();
  readonly logger = new CollectingLogger();
  readonly disk = new FakeDisk(this.time);
  readonly nodes = new Map<string, ScriptedNode>();
  readonly host: CoordinatorHost;
  /** If true, candidates do not wait for absent owners, as when all stores are `available`. */
  excusesAbsent = false;
  /** Called with each published table. */
  onTable: (table: ClusterTable, before: ClusterTable | undefined) => void = () => undefined;
  /** The coordinator's last heartbeat. */
  heartbeat: Heartbeat | undefined;
  private latest: ClusterTable | undefined;
  private requests = 0;

  constructor(replicas: number, ids: readonly string[], options: Partial<CoordinatorOptions> = {}) {
    this.host = new CoordinatorHost({
      bus: this.bus,
      disk: this.disk,
      clock: this.time,
      timers: this.time,
      rng: new SeededRng(),
      logger: this.logger,
      options: {
        cluster: 'test',
        nodeId: 'c1',
        partitionCount: 64,
        expectedStorageNodes: ids.length,
        stores: [storeFromPreset('general', { name: 'default', replicas })],
        ...options,
      },
    });
    this.host.start(() => undefined);
    this.time.advance(0);
    this.host.bindToBus();
    for (const id of ids) this.add(id);
    this.run(1_000);
  }

  get nowMs(): number {
    return this.time.monotonicMs();
  }

  get table(): ClusterTable {
    this.takeTables();
    if (this.latest === undefined) throw new Error('no table has been published');
    return this.latest;
  }

  add(nodeId: string, zone = '', weight = 1): ScriptedNode {
    const node = new ScriptedNode(this, nodeId, zone, weight);
    this.nodes.set(nodeId, node);
    return node;
  }

  node(nodeId: string): ScriptedNode {
    return this.nodes.get(nodeId) as ScriptedNode;
  }

  run(ms: number): void {
    for (let passed = 0; passed < ms; passed += TICK_MS) {
      this.time.advance(TICK_MS);
      this.takeTables();
      const beats = Math.round(this.nowMs) % HEARTBEAT_MS === 0;
      for (const node of this.nodes.values()) {
        if (this.latest !== undefined) node.tick(this.latest, this.nowMs);
        if (beats) node.beat(this.latest);
      }
    }
    this.takeTables();
  }

  /** Runs until the condition holds, and fails if that takes too long. */
  runUntil(holds: () => boolean, limitMs: number): number {
    const startMs = this.nowMs;
    while (!holds()) {
      if (this.nowMs - startMs > limitMs) throw new Error(`not within ${limitMs} ms`);
      this.run(TICK_MS);
    }
    return this.nowMs - startMs;
  }

  change(...changes: Parameters<CoordinatorHost['change']>[0]['changes']): boolean | undefined {
    let isAccepted: boolean | undefined;
    const request = { clusterId: this.table.clusterId, requestId: `r${++this.requests}`, changes };
    this.host.change(request, ({ accepted }) => (isAccepted = accepted));
    this.time.advance(0);
    return isAccepted;
  }

  /** Partitions by the id of their primary. */
  primaries(): Record<string, number> {
    const { nodes, partitions } = this.table;
    return countBy(partitions.map(({ primary }) => nodes[primary].nodeId));
  }

  replicaCount(): Record<string, number> {
    const { nodes, partitions } = this.table;
    return countBy(partitions.flatMap(({ owners }) => owners.map((owner) => nodes[owner].nodeId)));
  }

  /** True if every partition is served by its primary under the current epoch, with settled owners. */
  get isServed(): boolean {
    const { nodes, partitions } = this.table;
    return partitions.every(
      ({ primary, outgoing }, number) => outgoing.length === 0 && this.nodes.get(nodes[primary].nodeId)?.serves(number),
    );
  }

  get isSettled(): boolean {
    return this.isServed && this.table.partitions.every(({ movingTo }) => movingTo === NO_NODE);
  }

  private takeTables(): void {
    for (const { subject, payload } of this.bus.published.splice(0)) {
      if (subject === SUBJECTS.heartbeat) this.heartbeat = decodeHeartbeat(payload);
      if (subject !== SUBJECTS.table) continue;
      const table = decodeClusterTable(payload);
      if (table.tableVersion <= (this.latest?.tableVersion ?? 0)) continue;
      const before = this.latest;
      this.latest = table;
      this.onTable(table, before);
    }
  }
}

function countBy(names: readonly string[]): Record<string, number> {
  const counts: Record<string, number> = {};
  for (const name of names.toSorted()) counts[name] = (counts[name] ?? 0) + 1;
  return counts;
}
