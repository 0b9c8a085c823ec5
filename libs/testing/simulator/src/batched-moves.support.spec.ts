// A fourth storage node joins or is drained under load, and a process crashes in the middle of a batch of moves.
import {
  ARCHIVE_PATH,
  archiveReportText,
  type ClusterTable,
  decodeClusterTable,
  DEFAULT_STORE_ID,
  NO_NODE,
} from '#libs/control/cluster';
import { groupOf } from '#libs/durability/replication';
import type { StorageHost } from '#libs/hosts/storage-host';
import { subjectsOf } from '#libs/protocol/wire';
import { get, set } from './client-command.js';
import { CLUSTER_NAME } from './cluster-settings.js';
import { findDivergence } from './cluster/replica-state.js';
import type { SimCluster } from './sim-cluster.js';
import { Stage } from './stage.js';

const SUBJECTS = subjectsOf(CLUSTER_NAME);
const PARTITIONS = Array.from({ length: 16 }, (_, partition) => partition);
const REPLICAS = 3;
const FOURTH = 'st4';
export const NODES = ['st1', 'st2', 'st3', FOURTH];
export const PREPARE_SUBJECTS = new Set(NODES.map((nodeId) => SUBJECTS.prepareTable(nodeId)));
const GATEWAYS = ['gw1', 'gw2'];
/** A partition takes several chunks to copy, and a whole step to drop. */
const KEYS_PER_PARTITION = 4;
/** At this rate, the moves of one source finish one after the other. */
const SLOW_BYTES_PER_SECOND = 600;
export const LIMIT_MS = 10_000;
/** No message travels faster than this, so a moment that ends with a message is not missed. */
const POLL_MS = 0.05;
/** Longer than the leader waits between two steps of a rebalance. */
export const QUIET_MS = 1_000;

type Change = 'join' | 'drain';
type Power = 'kept' | 'lost';

interface Move {
  readonly source: string;
  readonly target: string;
}

/** A table for which storage nodes were asked to prepare. */
export interface Preparation {
  readonly table: ClusterTable;
  /** The partitions whose epochs it changes. */
  readonly changed: readonly number[];
  isPublished: boolean;
}

export class RebalancingCluster {
  readonly cluster: SimCluster;
  /** By partition, its latest move. */
  readonly moves = new Map<number, Move>();
  readonly publishedVersions = new Set<number>();
  readonly preparations: Preparation[] = [];
  private readonly stage: Stage;
  private readonly keys: string[] = [];
  private published: ClusterTable | undefined;
  private isLoading = true;

  constructor(
    private readonly change: Change,
    seed: number,
    power: Power = 'lost',
  ) {
    const lateStorageNodes = change === 'join' ? 1 : 0;
    this.stage = new Stage(seed, {
      ...{ coordinators: 3, storageNodes: NODES.length - lateStorageNodes, lateStorageNodes, gateways: 2 },
      ...{ partitionCount: PARTITIONS.length, replicas: REPLICAS, consistency: 'QUORUM', maxConcurrentMoves: 0 },
      tuning: { checkpointBytes: 4 * 1024, retentionBytes: 0, backlogBytes: 512 },
      storageSync: power === 'lost' ? 'always' : 'everysec',
    });
    this.cluster = this.stage.cluster;
    this.watchBus();
    this.stage.form();
    this.until('every partition is served', () => PARTITIONS.every((partition) => this.isServed(partition)));
    const firstSegments = this.segments();
    this.writeKeys();
    for (const gateway of [...GATEWAYS, ...GATEWAYS]) this.startClient(gateway);
    // A learner gets a snapshot only if the log no longer has the partition's first record.
    this.until('the logs are trimmed', () => !this.segments().some((path) => firstSegments.includes(path)));
    this.publishedVersions.clear();
  }

  get table(): ClusterTable {
    return this.cluster.invariants.durableTable!;
  }

  /** The latest preparation, with the partitions that it gives a new owner. */
  get batch(): (Preparation & { readonly moved: readonly number[] }) | undefined {
    const last = this.preparations.at(-1);
    return last && { ...last, moved: last.changed.filter((at) => last.table.partitions[at].outgoing.length > 0) };
  }

  host(nodeId: string): StorageHost | undefined {
    return this.cluster.machine(nodeId).storageNode;
  }

  entriesOf(nodeId: string, partition: number): number {
    return this.host(nodeId)?.stores.get(DEFAULT_STORE_ID)?.count(partition) ?? 0;
  }

  /** Whether the partition's primary serves its epoch in this table. */
  isServed(partition: number, { nodes, partitions } = this.table): boolean {
    const { primary, epoch } = partitions[partition];
    const ownership = this.host(nodes[primary].nodeId)?.ownership;
    return ownership?.isServing(partition) === true && ownership.epochs[partition] === epoch;
  }

  begin(): void {
    if (this.change === 'join') return this.cluster.machine(FOURTH).start();
    this.cluster.machine('gw1').gateway!.change([{ type: 'DrainNode', nodeId: FOURTH }], () => undefined);
  }

  reportArchive(asksForPause: boolean): void {
    const reportedAtMs = Math.floor(this.cluster.queue.nowMs);
    const value = archiveReportText({
      destination: '',
      restorableMs: 1,
      intervalMs: 1,
      sinceMs: 1,
      reportedAtMs,
      asksForPause,
    });
    this.cluster
      .machine('gw1')
      .gateway!.change([{ type: 'ChangeSetting', path: ARCHIVE_PATH, value }], () => undefined);
    this.cluster.queue.runFor(100);
  }

  /** Changes `rebalance.max_bytes_per_second` of the running nodes. 0 means no limit. */
  limitCopying(bytesPerSecond: number): void {
    for (const nodeId of NODES)
      Object.assign(this.host(nodeId)?.replication?.['parts'].budget ?? {}, { bytesPerSecond });
  }

  /** A restart cancels a drain, so the operator repeats it. */
  restart(name: string): void {
    this.cluster.machine(name).start();
    if (name !== FOURTH || this.change !== 'drain') return;
    this.until('the drained node is admitted', () => this.host(FOURTH)?.ready === true);
    this.begin();
  }

  /** Runs until `find` returns something, and stops at that instant. */
  runTo<T>(find: () => T | undefined): T | undefined {
    const { queue } = this.cluster;
    for (const endMs = queue.nowMs + LIMIT_MS; queue.nowMs < endMs; queue.runFor(POLL_MS)) {
      const found = find();
      if (found !== undefined) return found;
    }
    return undefined;
  }

  /** Runs until the shares are even and the table has stopped changing. */
  settle(): void {
    const endMs = this.cluster.queue.nowMs + LIMIT_MS;
    for (let version = 0; version !== this.table.tableVersion; this.cluster.queue.runFor(QUIET_MS)) {
      this.cluster.runUntil(() => this.unevenness() === undefined, endMs - this.cluster.queue.nowMs);
      expect(this.unevenness()).toBeUndefined();
      expect(this.cluster.queue.nowMs).toBeLessThan(endMs);
      version = this.table.tableVersion;
    }
  }

  /** Ends the load, and checks the entries of every node and the history of every key. */
  verify(): void {
    const { cluster, keys, stage, table } = this;
    this.isLoading = false;
    for (const gateway of GATEWAYS) {
      const client = stage.client(gateway);
      const reads = keys.map((key) => stage.submit(client, get(key)));
      for (const read of reads) stage.demandOk(read.wait(), `a final read through ${gateway}`);
    }
    cluster.queue.runFor(100);
    const share = (nodeId: string, partition: number): number =>
      table.partitions[partition].owners.some((owner) => table.nodes[owner].nodeId === nodeId) ? KEYS_PER_PARTITION : 0;
    const byNode = (count: typeof share): unknown =>
      Object.fromEntries(NODES.map((nodeId) => [nodeId, PARTITIONS.map((at) => count(nodeId, at)).join(' ')]));
    expect(byNode((nodeId, partition) => this.entriesOf(nodeId, partition))).toEqual(byNode(share));
    expect(findDivergence(cluster, keys)).toBeUndefined();
    expect(cluster.history.losses.size).toBe(0);
    expect(cluster.verify()).toEqual({ violations: [], undecidedKeys: [] });
    expect(cluster.findings).toEqual([]);
  }

  private until(what: string, condition: () => boolean): void {
    expect({ [what]: this.cluster.runUntil(condition, LIMIT_MS) }).toEqual({ [what]: true });
  }

  private segments(): string[] {
    const paths = NODES.flatMap((nodeId) => [...this.cluster.machine(nodeId).storage.files.keys()]);
    return paths.filter((path) => path.endsWith('.seg'));
  }

  /** Describes why the rebalance has not ended. */
  private unevenness(): string | undefined {
    const { nodes, partitions } = this.table;
    const unsettled = partitions.findIndex(
      ({ owners, outgoing, movingTo }, at) =>
        owners.length !== REPLICAS || outgoing.length > 0 || movingTo !== NO_NODE || !this.isServed(at),
    );
    if (unsettled >= 0) return `partition ${unsettled} is ${JSON.stringify(partitions[unsettled])}`;
    const holders = this.change === 'join' ? NODES : NODES.filter((nodeId) => nodeId !== FOURTH);
    const indexes = holders.map((holder) => nodes.findIndex(({ nodeId }) => nodeId === holder));
    const replicas = indexes.map((node) => partitions.filter(({ owners }) => owners.includes(node)).length);
    const primaries = indexes.map((node) => partitions.filter(({ primary }) => primary === node).length);
    const isEven =
      replicas.every((count) => count * holders.length === REPLICAS * partitions.length) &&
      Math.max(...primaries) - Math.min(...primaries) <= 1;
    return isEven ? undefined : `replicas ${replicas.join()}, primaries ${primaries.join()}`;
  }

  private watchBus(): void {
    const { network } = this.cluster;
    const checkInvariants = network.onPublished;
    network.onPublished = (from, subject, payload, replyTo) => {
      checkInvariants?.(from, subject, payload, replyTo);
      if (subject === SUBJECTS.table) this.onPublished(decodeClusterTable(payload));
      else if (PREPARE_SUBJECTS.has(subject)) this.onPrepare(decodeClusterTable(payload));
    };
  }

  private onPublished(table: ClusterTable): void {
    const { nodes, partitions, tableVersion } = table;
    if (tableVersion <= (this.published?.tableVersion ?? 0)) return;
    this.published = table;
    this.publishedVersions.add(tableVersion);
    for (const each of this.preparations) each.isPublished ||= each.table.tableVersion <= tableVersion;
    partitions.forEach(({ primary, movingTo }, at) => {
      if (movingTo !== NO_NODE) this.moves.set(at, { source: nodes[primary].nodeId, target: nodes[movingTo].nodeId });
    });
  }

  private onPrepare(table: ClusterTable): void {
    if (this.preparations.at(-1)?.table.tableVersion === table.tableVersion) return;
    const changed = PARTITIONS.filter((at) => table.partitions[at].epoch !== this.published?.partitions[at].epoch);
    this.preparations.push({ table, changed, isPublished: false });
  }

  private writeKeys(): void {
    const { cluster, keys, stage } = this;
    const counts = PARTITIONS.map(() => 0);
    for (let i = 0; keys.length < KEYS_PER_PARTITION * PARTITIONS.length; i++)
      if (counts[cluster.partitionOf(`k${i}`)]++ < KEYS_PER_PARTITION) keys.push(`k${i}`);
    const client = stage.client();
    const writes = keys.map((key) => stage.submit(client, set(key, key)));
    for (const write of writes) stage.demandOk(write.wait(), 'a first write');
  }

  /** Each value is written once. */
  private startClient(gateway: string): void {
    const { queue } = this.cluster;
    const client = this.stage.client(gateway);
    const rng = this.cluster.rng.fork(`load ${client.id}`);
    let sent = 0;
    const work = (): void => {
      if (!this.isLoading) return;
      const key = rng.pick(this.keys);
      if (client.pending < 8) client.send([rng.chance(0.6) ? set(key, `${client.id}.${++sent}`) : get(key)]);
      queue.after(rng.between(1, 40), work);
    };
    work();
  }
}

const COPYING = 'finished moves wait for others that still copy';

/** Each function returns a move that is at its moment now. */
const MOMENTS: Record<string, (run: RebalancingCluster) => Move | undefined> = {
  [COPYING]: (run) => {
    const waiting = run.cluster.leader?.coordinator?.['parts'].duties['rebalancing']['batch']['waiting'];
    const isCopying = ({ source, target }: Move): boolean =>
      (run.host(source)?.replication?.links.links.get(target)?.link.countOf('copying') ?? 0) > 0;
    return [...(waiting?.keys() ?? [])].map((partition) => run.moves.get(partition)!).find(isCopying);
  },
  'the nodes have been asked to prepare': ({ batch, moves }) =>
    batch?.isPublished === false ? moves.get(batch.moved[0]) : undefined,
  'the seals are saved in advance': (run) => {
    const { batch, moves } = run;
    if (batch?.isPublished !== false) return undefined;
    const isSavedEarly = (partition: number): boolean => {
      const node = run.host(moves.get(partition)!.source)?.replication?.leadership.node;
      const [group, { epoch }] = [groupOf(partition, REPLICAS), batch.table.partitions[partition]];
      return node !== undefined && !node.needsSaving(group, epoch) && node['grantor'].knownEpoch(group) < epoch;
    };
    return moves.get(batch.moved.filter(isSavedEarly)[0]);
  },
  'the promotions are in progress': (run) => {
    const { batch, moves } = run;
    if (batch?.isPublished !== true) return undefined;
    const isPromoting = (partition: number): boolean => {
      const { epoch, primary } = batch.table.partitions[partition];
      const node = run.host(batch.table.nodes[primary].nodeId)?.replication?.leadership.node;
      const isKnown = node?.['grantor'].knownEpoch(groupOf(partition, REPLICAS)) === epoch;
      return isKnown && !run.isServed(partition, batch.table);
    };
    return moves.get(batch.moved.filter(isPromoting)[0]);
  },
  // Here the source is the outgoing owner, which need not be the node that sent the snapshot.
  'an outgoing owner has dropped only some of its partitions': (run) => {
    for (const source of NODES) {
      const left = [...(run.host(source)?.ownership.released ?? [])].find((at) => run.entriesOf(source, at) > 0);
      if (left === undefined) continue;
      const hasHeld = ({ table }: Preparation, at: number): boolean =>
        table.partitions[at].outgoing.some((node) => table.nodes[node].nodeId === source);
      const isDropped = (at: number): boolean =>
        run.entriesOf(source, at) === 0 && run.preparations.some((each) => hasHeld(each, at));
      if (PARTITIONS.some(isDropped)) return { source, target: run.moves.get(left)!.target };
    }
    return undefined;
  },
};

/** A process returns before it is suspected, or after it has been declared down. */
const DOWN_MS = [100, 1_200];

const CASES = (['join', 'drain'] as const)
  .flatMap((change) => Object.keys(MOMENTS).map((moment) => ({ change, moment })))
  .flatMap((each) => (['source', 'target', 'leader'] as const).map((victim) => ({ ...each, victim })))
  .flatMap((each, i) =>
    (['kept', 'lost'] as const).map((power, j) => ({
      ...each,
      power,
      downMs: DOWN_MS[(i + j) % 2],
      seed: 1 + 2 * i + j,
    })),
  );

/** The sample has each change, moment, victim and kind of crash. */
export const SAMPLED_CRASHES = CASES.filter((_, index) => index % 7 === 0);
export const OTHER_CRASHES = CASES.filter((each) => !SAMPLED_CRASHES.includes(each));

export function itSurvives(crashes: typeof CASES): void {
  it.each(crashes)(
    'of a $change survives a crash of the $victim when $moment (power $power, down for $downMs ms, seed $seed)',
    ({ change, moment, victim, power, downMs, seed }) => {
      const run = new RebalancingCluster(change, seed, power);
      const { cluster } = run;
      if (moment === COPYING) run.limitCopying(SLOW_BYTES_PER_SECOND);
      run.begin();
      const move = run.runTo(() => MOMENTS[moment](run));
      expect(move).toBeDefined();
      run.limitCopying(0);
      const name = victim === 'leader' ? cluster.leader!.name : move![victim];
      cluster.crash(name, power);
      cluster.queue.runFor(downMs);
      run.restart(name);
      run.settle();
      run.verify();
    },
  );
}
