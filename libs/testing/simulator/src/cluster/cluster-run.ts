/**
 * One run of a cluster: it forms, and clients and operators use it while the plan's steps inject faults. Then all
 * faults are healed and the cluster must work again. The first violation ends the run.
 */
import { smallestFactor, type ClusterTable, type TablePartition } from '#libs/control/cluster';
import { get, select } from '../client-command.js';
import {
  type ClusterSettings,
  DEFAULT_CLUSTER,
  drawCompression,
  drawPauseLimit,
  gatewayName,
  SINGLE_STORE,
  WIDE_STORE,
} from '../cluster-settings.js';
import type { Answer } from '../history.js';
import { HotLoad } from '../hot-reads/hot-load.js';
import { HotShare } from '../hot-reads/hot-share.js';
import { must } from '../raft/safety-checks.js';
import { FlushLoad } from '../relocation/flush-load.js';
import { findRemnant } from '../relocation/placement.js';
import { SimCluster } from '../sim-cluster.js';
import { formatLogLine } from '../sim-log.js';
import { ClusterChecks } from './cluster-checks.js';
import { ClusterLoad } from './cluster-load.js';
import { HEALTHY, type ClusterMutation } from './cluster-mutants.js';
import { ClusterOperator } from './cluster-operator.js';
import type { ClusterPlan } from './cluster-plan.js';
import { ClusterSteps } from './cluster-steps.js';
import type { ExtraLoad } from './extra-load.js';
import { FeedFollower } from './feed-follower.js';
import { RandomDemotions } from './random-demotions.js';
import { logMessage } from './cluster-transcript.js';

const FORMATION_LIMIT_MS = 10_000;
const HEALING_LIMIT_MS = 20_000;
/** The load continues this long after healing, so that it overlaps the resulting moves and elections. */
const LOAD_AFTER_HEALING_MS = 500;
const POLL_MS = 20;
const MEMORY_EVERY_MS = 100;
const REPLY_LIMIT_MS = 2_300;
const READ_LIMIT_MS = 2_500;
const FEED_LIMIT_MS = 3_000;
/** The step limit for the linearizability search of one key. */
const MAX_STEPS = 100_000;
const HEARTBEAT_MS = 200;
/** The log messages of exceptions that hosts catch. */
const DEFECTS = new Set(['command failed', 'a connection was closed by a defect']);

export interface ClusterRunResult {
  readonly seed: number;
  /** The violation, or undefined if there was none. */
  readonly problem: string | undefined;
  /** The time of the violation, or of the end of the run. */
  readonly atMs: number;
  /** Client operations that received a reply. */
  readonly operations: number;
  readonly entries: number;
  readonly terms: number;
  readonly tables: number;
  readonly moves: number;
  /** Changes that were acknowledged to operators. */
  readonly changes: number;
  /** Coordinators that lost their disk or were removed. */
  readonly replaced: number;
  readonly snapshots: number;
  /** Keys whose history the checker could not decide. */
  readonly undecided: number;
  /** Changes that the feed follower received, and how often it was notified of a gap. */
  readonly followed: number;
  readonly gaps: number;
  /** Switches to a higher replication factor that began. */
  readonly switches: number;
  /** Changes of prefixes that ended with a switch, and without one. */
  readonly relocations: number;
  readonly abortedRelocations: number;
  /** Entries that were moved to disk, if the store is tiered. */
  readonly demoted?: number;
  /** With hot keys: the reads of all clients, and those that gateways answered themselves. */
  readonly hotRunReads?: number;
  readonly hotReads?: number;
}

export interface ClusterRunOptions {
  readonly mutation?: ClusterMutation;
  readonly extraLoad?: (cluster: SimCluster) => ExtraLoad;
  /** Receives one line per event. */
  readonly logLine?: (line: string) => void;
}

export function simulateCluster(plan: ClusterPlan, options: ClusterRunOptions = {}): ClusterRunResult {
  const simulation = new ClusterRun(plan, options);
  let problem: string | undefined;
  try {
    simulation.execute();
  } catch (error) {
    if (!(error instanceof Error)) throw error;
    problem = error.name === 'SafetyViolation' ? error.message : `${error.name}: ${error.message}`;
    simulation.note(`VIOLATION  ${problem}`);
  }
  return simulation.result(problem);
}

class ClusterRun {
  private readonly cluster: SimCluster;
  private readonly checks = new ClusterChecks();
  /** One for each store. */
  private readonly loads: readonly ClusterLoad[];
  private readonly extraLoads: ExtraLoad[] = [];
  private readonly operator: ClusterOperator;
  private readonly steps: ClusterSteps;
  private readonly follower: FeedFollower;
  /** The value of each key since the load ended, by store and key. */
  private readonly settled = new Map<string, Answer>();
  private readonly demotions: RandomDemotions | undefined;
  private readonly hotShare = new HotShare();
  private undecided = 0;
  private terms = 0;

  constructor(
    private readonly plan: ClusterPlan,
    private readonly options: ClusterRunOptions,
  ) {
    const { logLine, mutation = HEALTHY } = options;
    this.cluster = new SimCluster({
      seed: plan.seed,
      settings: { ...settingsOf(plan), ...(plan.isTiered === true && { isTiered: true, nearStalenessMs: 0 }) },
      sabotage: mutation.make(),
      onMachineTurn: (machine) => {
        this.checks.onTurn(machine);
        this.steps.prefixes.onTurn(machine);
        this.demotions?.onTurn(machine);
        this.hotShare.onTurn(machine);
      },
      onEvents: (records, length) => {
        this.follower.record.add(records, length);
        for (const load of this.extraLoads) load.onEvents?.(records, length);
      },
      onLogLine: (line) => {
        logLine?.(formatLogLine(line));
        this.steps.folders.onLogLine(line);
        if (DEFECTS.has(line.message)) this.cluster.find(`${line.process}: ${line.message}\n${formatLogLine(line)}`);
      },
    });
    const { network, rng } = this.cluster;
    if (plan.isTiered === true) this.demotions = new RandomDemotions(rng.fork('demotions'));
    network.onPublished = (...message) => this.checks.onPublished(...message);
    network.onArrival = (passage) => {
      if (logLine !== undefined) logMessage(passage, (text) => this.note(text));
      this.checks.onArrival(passage);
      this.steps.prefixes.onArrival(passage);
    };
    this.loads = [
      new ClusterLoad(this.cluster, rng.fork('load')),
      ...(plan.hasSingleStore ? [new ClusterLoad(this.cluster, rng.fork('single load'), SINGLE_STORE)] : []),
      ...(plan.hasWideStore === true ? [new ClusterLoad(this.cluster, rng.fork('wide load'), WIDE_STORE)] : []),
    ];
    if (options.extraLoad !== undefined) this.extraLoads.push(options.extraLoad(this.cluster));
    if (plan.steps.some(({ kind }) => kind === 'relocate'))
      this.extraLoads.push(new FlushLoad(this.cluster, rng.fork('flushes')));
    // A plan without clients has only those of its suite.
    if (plan.hasHotKeys === true && plan.clients > 0) this.extraLoads.push(new HotLoad(this.cluster, rng.fork('hot')));
    this.operator = new ClusterOperator(this.cluster);
    this.steps = new ClusterSteps(this.cluster, this.operator);
    this.follower = new FeedFollower(this.cluster, () => this.steps.raises.readerPausesUntilMs);
    this.watchMemory();
  }

  execute(): void {
    const { cluster, plan, loads, steps } = this;
    cluster.startAll();
    this.await(
      () => cluster.isReady,
      FORMATION_LIMIT_MS,
      () => 'no cluster was formed',
    );
    const beginMs = cluster.queue.nowMs;
    for (const step of plan.steps) {
      cluster.queue.at(beginMs + step.atMs, () => {
        const { atMs: _, ...what } = step;
        if (this.options.logLine !== undefined) this.note(`STEP  ${JSON.stringify(what)}`);
        if (step.kind === 'lose-coordinators') this.checks.onCoordinatorsLost();
        steps.run(step);
      });
    }
    for (const load of loads) load.start(plan.clients, plan.hasReaders);
    for (const load of this.extraLoads) load.start();
    this.follower.start();
    this.runUntil(beginMs + plan.endMs);
    this.heal();
    this.awaitReplies();
    this.readEverything();
    this.verify();
    this.verifyFollower();
    if (!plan.isKept) return;
    this.restartStorage();
    this.readEverything();
  }

  result(problem: string | undefined): ClusterRunResult {
    const { cluster, checks, operator } = this;
    const { tables, group } = checks;
    const answered = cluster.history.operations.reduce((sum, { outcome }) => sum + (outcome === 'ok' ? 1 : 0), 0);
    return {
      seed: this.plan.seed,
      problem,
      atMs: cluster.queue.nowMs,
      operations: answered,
      entries: group.checks.maxCommitted,
      terms: this.terms,
      tables: tables.newest?.tableVersion ?? 0,
      moves: tables.moves,
      changes: group.acknowledged,
      replaced: operator.replaced,
      snapshots: group.snapshotsInstalled,
      undecided: this.undecided,
      followed: this.follower.seen,
      gaps: this.follower.gaps,
      ...(this.demotions && { demoted: this.demotions.count }),
      ...(this.plan.hasHotKeys === true && { hotRunReads: cluster.history.reads, hotReads: this.hotShare.hotReads }),
      switches: this.steps.raises.switches,
      ...this.steps.prefixes.counts,
      ...Object.fromEntries(this.extraLoads.flatMap(({ counts }) => Object.entries(counts))),
    };
  }

  note(text: string): void {
    this.options.logLine?.(`${this.cluster.queue.nowMs.toFixed(3).padStart(10)} ${text}`);
  }

  /** Heals all faults. All nodes must then agree on a table, finish their pending work and accept changes. */
  private heal(): void {
    const { cluster, steps, operator, loads } = this;
    this.note('everything works again');
    steps.heal();
    this.runUntil(cluster.queue.nowMs + LOAD_AFTER_HEALING_MS);
    for (const load of [...loads, ...this.extraLoads]) load.isOn = false;
    steps.heal();
    this.await(
      () => !operator.isBusy && this.whyUnsettled() === undefined,
      HEALING_LIMIT_MS,
      () => this.whyUnsettled() ?? 'a coordinator waits for its place',
    );
    let isDone = false;
    const ask = (): void =>
      operator.ask(gatewayName(0), { type: 'Rebalance' }, ({ ok }) => {
        if (ok) isDone = true;
        else cluster.queue.after(POLL_MS, ask);
      });
    ask();
    this.await(
      () => isDone && this.whyUnsettled() === undefined,
      HEALING_LIMIT_MS,
      () => this.whyUnsettled() ?? 'no change is made',
    );
    const { leader } = cluster;
    if (leader?.coordinator !== undefined) this.checks.group.checkKept(leader.name, leader.coordinator.agreed);
    this.terms = leader?.coordinator?.raft?.status.term ?? 0;
  }

  /** A command is added to the history only when it ends, and until then it may still change its keys. */
  private awaitReplies(): void {
    for (const load of this.loads) {
      this.await(
        () => load.unanswered === undefined,
        REPLY_LIMIT_MS,
        () => load.unanswered ?? '',
      );
    }
  }

  /** Returns why the healed cluster has not settled yet, or undefined if it has. */
  private whyUnsettled(): string | undefined {
    const { cluster } = this;
    const leader = cluster.leader?.coordinator;
    const table = leader?.agreed.table;
    if (leader?.raft === undefined || table === undefined) return 'nobody leads';
    // Check all machines, because a coordinator is removed through a gateway.
    for (const machine of cluster.machines.values()) {
      if (!machine.isUp && !this.operator.isRemoving(machine.name)) machine.start();
    }
    for (const { name, isUp, gateway, storageNode, coordinator } of cluster.machines.values()) {
      if (!isUp) return `${name} is down`;
      if (gateway?.ready === false) return `${name} is not ready: ${gateway.unreadyReasons().join(', ')}`;
      const host = gateway ?? storageNode;
      const version = host === undefined ? coordinator?.agreed.table?.tableVersion : host.routing?.tableVersion;
      if (version !== table.tableVersion) return `${name} has table ${version}, the leader ${table.tableVersion}`;
      if (coordinator?.strayBatches === undefined) continue;
      if (coordinator.raft?.status.commit !== leader.raft.status.commit) return `${name} is behind the leader`;
    }
    if (this.steps.folders.isBusy) return 'a storage node has not recovered from the fault of its folder';
    if (this.steps.raises.isBusy) return 'the replication factor has not been raised';
    if (this.steps.prefixes.isBusy) return 'the prefixes have not been changed';
    const moving = table.partitions.findIndex(({ moveId }) => moveId !== 0);
    return moving < 0 ? (this.whyUnserved(table) ?? findRemnant(cluster)) : `partition ${moving} is still moving`;
  }

  private whyUnserved(table: ClusterTable): string | undefined {
    const { nodes, partitions } = table;
    const { machines } = this.cluster;
    const leaders = smallestFactor(table);
    const hiding = partitions.findIndex(({ owners, primary }) => owners.indexOf(primary) >= leaders);
    if (hiding >= 0) return `partition ${hiding} is led by an owner that has no copy of some store`;
    const isServed = ({ primary }: TablePartition, partition: number): boolean => {
      const node = machines.get(nodes[primary].nodeId)?.storageNode;
      // A new sole owner first waits out its predecessor's leases, which takes as long as a simulated request timeout.
      return node?.ownership.isServing(partition) === true && !node.nodeStores.leases.inherited.has(partition);
    };
    const idle = partitions.findIndex((each, partition) => !isServed(each, partition));
    return idle < 0 ? undefined : `partition ${idle} is not served by ${nodes[partitions[idle].primary].nodeId}`;
  }

  /**
   * Checks that every key can be read through every gateway. With persistence, partitions may still be returning to
   * their previous primaries or waiting for their disks. A read that fails for that reason is retried, as clients do.
   */
  private readEverything(): void {
    for (let i = 0; i < this.cluster.settings.gateways; i++) {
      for (const load of this.loads) this.readAllOf(load, gatewayName(i));
    }
    for (const load of this.extraLoads)
      load.verify((problem, limitMs) =>
        this.await(
          () => problem() === undefined,
          limitMs,
          () => problem() ?? '',
        ),
      );
  }

  private readAllOf(load: ClusterLoad, name: string): void {
    const { cluster, plan } = this;
    const client = cluster.connect(name);
    must(client !== undefined, `${name} takes no connection in the end`);
    if (load.store !== undefined) client.send([select(load.store)]);
    const unread = new Set(load.allKeys);
    const read = (key: string): void =>
      client.send([get(key)], ({ outcome, answers: [answer] }) => {
        if (outcome === 'ok') {
          this.checkSettled(`${load.store ?? ''} ${key}`, answer, name);
          return void unread.delete(key);
        }
        must(plan.isKept, `a read through ${name} was ${outcome} in the end`);
        cluster.queue.after(POLL_MS, () => read(key));
      });
    for (const key of unread) read(key);
    this.await(
      () => unread.size === 0,
      READ_LIMIT_MS,
      () => `${name} does not answer ${[...unread].join(' ')} in the end`,
    );
  }

  /** No client writes any more, so a value must not change, whatever happened before. */
  private checkSettled(name: string, answer: Answer, gateway: string): void {
    const before = this.settled.has(name) ? this.settled.get(name) : answer;
    must(before === answer, `${name} was ${before} in the end, and is ${answer} through ${gateway}`);
    this.settled.set(name, answer);
  }

  /** Restarts all storage nodes at once, so that only the data on their disks remains. */
  private restartStorage(): void {
    const { cluster, plan } = this;
    this.note('all storage nodes die at once');
    const nodes = cluster.of('storage-node').filter(({ isUp }) => isUp);
    for (const { name } of nodes) cluster.crash(name, plan.sync === 'always' ? 'lost' : 'kept');
    this.runUntil(cluster.queue.nowMs + POLL_MS);
    for (const node of nodes) node.start();
    this.await(
      () => this.whyUnsettled() === undefined,
      HEALING_LIMIT_MS,
      () => this.whyUnsettled() ?? 'a partition is not served',
    );
  }

  private verify(): void {
    const { violations, undecidedKeys } = this.cluster.verify(MAX_STEPS);
    this.undecided = undecidedKeys.length;
    for (const violation of violations) for (const line of violation.split('\n')) this.note(line);
    must(violations.length === 0, violations[0]);
  }

  /**
   * A large clock skew delays changes, so the check does not wait for the last ones. With one replica, no other node
   * can take over from the skewed one, and changes of partitions that move to or from it are out of order.
   */
  private verifyFollower(): void {
    const { follower, plan } = this;
    const isSkewed = plan.steps.some(({ kind }) => kind === 'skew');
    if (isSkewed && plan.isKept && plan.copies === 1) return;
    // The reference is each primary's log, which is complete only when it serves. A rebalance may just have replaced one.
    const unserved = (): string | undefined => this.whyUnserved(this.cluster.invariants.durableTable as ClusterTable);
    this.await(
      () => unserved() === undefined,
      HEALING_LIMIT_MS,
      () => unserved() ?? '',
    );
    const found = follower.complaint(false);
    must(found === undefined, found ?? '');
    if (isSkewed) return;
    this.await(
      () => follower.complaint(true) === undefined,
      FEED_LIMIT_MS,
      () => follower.complaint(true) ?? '',
    );
  }

  private watchMemory(): void {
    const { queue, machines } = this.cluster;
    this.checks.checkMemory(machines.values());
    this.checks.checkReplicas(machines.values());
    queue.after(MEMORY_EVERY_MS, () => this.watchMemory());
  }

  private await(condition: () => boolean, limitMs: number, complaint: () => string): void {
    const { queue } = this.cluster;
    const endMs = queue.nowMs + limitMs;
    while (!condition()) {
      must(queue.nowMs < endMs, `${complaint()}, although everything works`);
      this.runUntil(queue.nowMs + POLL_MS);
    }
  }

  private runUntil(timeMs: number): void {
    const { queue, findings } = this.cluster;
    while (queue.step(timeMs)) if (findings.length > 0) must(false, findings[0]);
    queue.runUntil(timeMs);
  }
}

function settingsOf(plan: ClusterPlan): ClusterSettings {
  const { coordinators, spareCoordinators, storageNodes, lateStorageNodes, gateways, partitions, snapshotEvery } = plan;
  const { copies, isKept, hasSingleStore, sync, tuning, locks, isAtOne, isAvailable, firstCopies, hasWideStore } = plan;
  return {
    ...DEFAULT_CLUSTER,
    coordinators,
    spareCoordinators,
    storageNodes,
    lateStorageNodes,
    gateways,
    volumeBytes: plan.volumeBytes,
    partitionCount: partitions,
    heartbeatMs: HEARTBEAT_MS,
    snapshotEvery,
    hasSingleStore,
    hasChanges: true,
    tuning,
    locks,
    gathersQueues: plan.gathersQueues,
    clockDrift: plan.clockDrift,
    ...drawPauseLimit(plan.seed),
    ...drawCompression(plan.seed),
    ...(isKept && { consistency: isAtOne === true ? 'ONE' : 'QUORUM', storageSync: sync }),
    ...(isAtOne === true && { isSafe: isAvailable !== true }),
    ...(firstCopies !== undefined && { firstReplicas: firstCopies, hasWideStore: hasWideStore === true }),
    ...(copies > 1 && { replicas: copies, heartbeatMs: HEARTBEAT_MS / 2 }),
  };
}
