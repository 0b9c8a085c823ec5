/** A large simulated cluster with production timing. It keeps one key in each partition and watches the failure verdicts. */
import { isReachable, NO_NODE, type ClusterTable } from '#libs/control/cluster';
import { get, set, type ClientCommand, type CommandResult } from '../client-command.js';
import { gatewayName } from '../cluster-settings.js';
import type { SimClient } from '../sim-client.js';
import { SimCluster } from '../sim-cluster.js';
import type { SimLogLine } from '../sim-log.js';
import { TrafficMeter } from './traffic-meter.js';

export interface ScaleOptions {
  readonly seed: number;
  readonly storageNodes: number;
  readonly partitions: number;
  readonly onLogLine?: (line: SimLogLine) => void;
}

export const REPLICAS = 3;
export const GATEWAYS = 4;
export const COORDINATORS = 3;
/** The resolution of all measured times. */
const POLL_MS = 10;
/** The invariants visit every partition of every node, so they are checked less often than in small clusters. */
const CHECK_EVERY_MS = 250;
const REPLY_LIMIT_MS = 5_000;

/** Ends a run whose next step cannot start. */
export class ScaleFailure extends Error {}

export class ScaleStage {
  readonly cluster: SimCluster;
  readonly meter: TrafficMeter;
  /** The members that the scenario has stopped, until they are up again. Any other must never be suspected. */
  readonly stopped = new Set<string>();
  /** The key of each partition. */
  readonly keys: string[] = [];
  private readonly clients = new Map<string, SimClient>();
  private readonly values = new Map<string, string>();
  private checkedVersion = 0;
  private writes = 0;

  constructor({ seed, storageNodes, partitions, onLogLine }: ScaleOptions) {
    this.cluster = new SimCluster({
      seed,
      settings: {
        hasProductionTiming: true,
        coordinators: COORDINATORS,
        gateways: GATEWAYS,
        storageNodes,
        lateStorageNodes: 1,
        partitionCount: partitions,
        heartbeatMs: 500,
        replicas: REPLICAS,
        consistency: 'QUORUM',
        storageSync: 'everysec',
      },
      onMachineTurn: ({ coordinator }) => this.checkVerdicts(coordinator?.clusterTable()),
      ...(onLogLine !== undefined && { onLogLine }),
    });
    this.meter = new TrafficMeter(this.cluster.network);
    for (let i = 0, found = 0; found < partitions; i++) {
      const partition = this.cluster.partitionOf(`k${i}`);
      if (partition in this.keys) continue;
      this.keys[partition] = `k${i}`;
      this.cluster.keys.add(`k${i}`);
      found++;
    }
    this.watchInvariants();
  }

  get table(): ClusterTable {
    const table = this.cluster.invariants.durableTable;
    if (table === undefined) throw new ScaleFailure('no cluster was formed');
    return table;
  }

  get nowMs(): number {
    return this.cluster.queue.nowMs;
  }

  /** Runs until the condition holds. Throws a ScaleFailure after the limit. */
  waitFor(what: string, limitMs: number, condition: () => boolean): void {
    const endMs = this.nowMs + limitMs;
    while (!condition()) {
      if (this.nowMs >= endMs) throw new ScaleFailure(`not within ${limitMs} ms: ${what}`);
      this.cluster.queue.runFor(POLL_MS);
    }
  }

  crash(nodeId: string): void {
    this.stopped.add(nodeId);
    this.cluster.crash(nodeId);
  }

  /** Whether every partition has all its replicas on live nodes, none is changing, and every process has that table. */
  isConverged(): boolean {
    const { nodes, partitions, tableVersion } = this.table;
    const isSettled = partitions.every(
      ({ owners, primary, outgoing, movingTo }) =>
        owners.length === REPLICAS &&
        primary !== NO_NODE &&
        outgoing.length === 0 &&
        movingTo === NO_NODE &&
        owners.every((owner) => nodes[owner].status === 'up'),
    );
    return (
      isSettled &&
      this.cluster.isReady &&
      [...this.cluster.machines.values()].every(({ gateway, storageNode }) => {
        const host = gateway ?? storageNode;
        return host === undefined || host.routing?.tableVersion === tableVersion;
      })
    );
  }

  /** Writes a new value to each key, and repeats failed writes until all are acknowledged. */
  write(keys: readonly string[], limitMs: number): void {
    let remaining = keys.length;
    const attempt = (key: string, gateway: number): void => {
      const value = `v${++this.writes}`;
      this.client(gateway).send([set(key, value)], ({ outcome }) => {
        if (outcome !== 'ok') return void this.cluster.queue.after(POLL_MS, () => attempt(key, gateway));
        this.values.set(key, value);
        remaining--;
      });
    };
    keys.forEach(attempt);
    this.waitFor('every write is acknowledged', limitMs, () => remaining === 0);
  }

  /** Reads every key once. Each read must return the last acknowledged value. */
  checkKeys(when: string): void {
    let remaining = this.keys.length;
    this.keys.forEach((key, partition) => {
      this.client(partition + 1).send([get(key)], ({ outcome, answers }) => {
        remaining--;
        if (outcome === 'ok' && answers[0] === this.values.get(key)) return;
        this.cluster.find(`${when}: GET ${key} was ${outcome} with ${answers[0]}, not ${this.values.get(key)}`);
      });
    });
    this.waitFor('every read is answered', REPLY_LIMIT_MS, () => remaining === 0);
  }

  ask(command: ClientCommand): CommandResult {
    const results: CommandResult[] = [];
    this.client(0).send([command], (result) => results.push(result));
    this.waitFor(`a reply to ${command.words.join(' ')}`, REPLY_LIMIT_MS, () => results.length > 0);
    return results[0];
  }

  private client(index: number): SimClient {
    const name = gatewayName(index % GATEWAYS);
    const client = this.clients.get(name) ?? this.cluster.connect(name);
    if (client === undefined) throw new ScaleFailure(`${name} is down`);
    this.clients.set(name, client);
    return client;
  }

  private checkVerdicts(table: ClusterTable | undefined): void {
    if (table === undefined || table.tableVersion <= this.checkedVersion) return;
    this.checkedVersion = table.tableVersion;
    for (const { nodeId, status } of table.nodes) {
      if ((status === 'suspect' || !isReachable(status)) && !this.stopped.has(nodeId)) {
        this.cluster.find(`${nodeId} is running, but was declared ${status}`);
      }
    }
  }

  private watchInvariants(): void {
    this.cluster.invariants.check(this.cluster.machines.values());
    this.cluster.queue.after(CHECK_EVERY_MS, () => this.watchInvariants());
  }
}
