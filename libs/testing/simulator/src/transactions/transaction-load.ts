/** The clients of the `transactions` suite, and the checks at the end of its runs. */
import { gatewayName } from '../cluster-settings.js';
import type { Await, ExtraLoad } from '../cluster/extra-load.js';
import { findDivergence } from '../cluster/replica-state.js';
import type { OperationOutcome } from '../history.js';
import { type ClientTurn, pacedReader } from '../hot-reads/paced-reader.js';
import { must } from '../raft/safety-checks.js';
import type { SimCluster } from '../sim-cluster.js';
import type { SimRng } from '../sim-rng.js';
import { Appends, QUEUE_PREFIXES } from './appends.js';
import { findLeftover } from './leftovers.js';
import { MinorityTakeovers } from './minority-takeovers.js';
import { MOVED_TYPES, Moves } from './moves.js';
import { replyConnectionOf } from './reply-connection.js';
import { Stamps } from './stamps.js';
import { type Reply, TransactionClient, type Words } from './transaction-client.js';
import { Transfers } from './transfers.js';
import type { HotRead, TransactionWorkload } from './workload.js';

const CLIENTS = 6;
const MAX_PENDING = 2;
const QUEUE_WEIGHT = 10;
/** A burst of requests arrives in one chunk, so that they can share a commit. */
const BURST = 4;
const BURST_SHARE = 0.1;
/** The share of requests during which the client disconnects. */
const LEAVING_SHARE = 0.02;
/** With hot keys, the other clients send only at the start of each period, so that the keys can be leased in the rest. */
const PERIOD_MS = 2_000;
const ACTIVE_MS = 300;
const END_LIMIT_MS = 10_000;
const RETRY_MS = 20;

export class TransactionLoad implements ExtraLoad {
  isOn = false;
  private readonly takeovers: MinorityTakeovers;
  private readonly workloads: readonly TransactionWorkload[];
  /** The workloads, each as often as it should be drawn. */
  private readonly weighted: readonly TransactionWorkload[];
  private readonly clients = new Set<TransactionClient>();
  private readonly outcomes: Record<OperationOutcome, number> = { ok: 0, failed: 0, unknown: 0 };
  /** The values that the first read after the load returned. */
  private readonly settled = new Map<TransactionWorkload, string>();
  private readonly report = (finding: string): void => this.cluster.find(finding);

  constructor(
    private readonly cluster: SimCluster,
    private readonly rng: SimRng,
    private readonly hasHotKeys = false,
  ) {
    const isStrict = cluster.settings.consistency !== 'ONE';
    this.takeovers = new MinorityTakeovers(cluster);
    const parts = { isStrict, rng, tears: this.takeovers, nowMs: () => cluster.queue.nowMs, report: this.report };
    const frequent = [new Transfers(parts), new Appends(parts), ...(isStrict ? [new Stamps(parts)] : [])];
    const queues = cluster.settings.gathersQueues === true ? [new Appends(parts, QUEUE_PREFIXES)] : [];
    this.workloads = [...frequent, ...MOVED_TYPES.map((type) => new Moves(parts, type)), ...queues];
    this.weighted = [
      ...frequent,
      ...this.workloads,
      ...queues.flatMap((queue) => Array<Appends>(QUEUE_WEIGHT).fill(queue)),
    ];
  }

  get counts(): Readonly<Record<string, number>> {
    const { ok, failed, unknown } = this.outcomes;
    const { count: minorityTakeovers, acceptedTears } = this.takeovers;
    return { committed: ok, aborted: failed, inDoubt: unknown, minorityTakeovers, acceptedTears };
  }

  onEvents(records: Uint8Array, length: number): void {
    this.takeovers.onEvents(records, length);
  }

  start(): void {
    this.isOn = true;
    for (let client = 0; client < CLIENTS; client++) this.startClient(this.rng.fork(`client ${client}`));
    if (!this.hasHotKeys) return;
    for (const [i, read] of this.workloads.flatMap(({ hotReads = [] }) => hotReads).entries())
      for (let gateway = 0; gateway < this.cluster.settings.gateways; gateway++)
        this.startReader(this.rng.fork(`reader ${i} ${gateway}`), gateway, read);
  }

  verify(until: Await): void {
    const { cluster } = this;
    const isAnswered = (): boolean => [...this.clients].every(({ pending }) => pending === 0);
    until(() => (isAnswered() ? undefined : 'a transaction has no reply'), END_LIMIT_MS);
    until(() => findLeftover(cluster), END_LIMIT_MS);
    for (const [i, workload] of this.workloads.entries()) {
      const reads = workload.keys.map((key) => workload.readOf(key));
      const values = this.commit(until, i % cluster.settings.gateways, reads);
      const text = JSON.stringify(values);
      if (!this.settled.has(workload)) workload.verify(values);
      else
        must(this.settled.get(workload) === text, `${workload.keys[0]} or a related key changed after the load ended`);
      this.settled.set(workload, text);
      must(cluster.findings.length === 0, cluster.findings[0]);
    }
    const writes = Array.from({ length: 4 }, (_, i) => ['INCR', `progress:${i}`]);
    for (let gateway = 0; gateway < cluster.settings.gateways; gateway++) this.commit(until, gateway, writes);
    const keys = this.workloads.flatMap((workload) => workload.keys);
    until(() => findLeftover(cluster) ?? findDivergence(cluster, keys), END_LIMIT_MS);
  }

  /** Repeats a transaction until it commits, and returns its replies. */
  private commit(until: Await, gateway: number, commands: readonly Words[]): readonly Reply[] {
    const connection = this.cluster.connect(gatewayName(gateway));
    must(connection !== undefined, `${gatewayName(gateway)} takes no connection in the end`);
    const client = new TransactionClient(replyConnectionOf(connection), this.report);
    let result: readonly Reply[] | undefined;
    const attempt = (): void =>
      client.multi(commands, (outcome, replies) => {
        if (outcome === 'ok') result = replies;
        else this.cluster.queue.after(RETRY_MS, attempt);
      });
    attempt();
    until(
      () => (result === undefined ? `no transaction commits through ${gatewayName(gateway)}` : undefined),
      END_LIMIT_MS,
    );
    return result ?? [];
  }

  /** Starts a client of all workloads, at random gateways. */
  private startClient(rng: SimRng): void {
    const { queue } = this.cluster;
    this.connect(rng, undefined, (client) => (connection) => {
      const isActive = !this.hasHotKeys || queue.nowMs % PERIOD_MS < ACTIVE_MS;
      if (isActive && client.pending < MAX_PENDING && !client.isWatching) {
        const count = rng.chance(BURST_SHARE) ? BURST : 1;
        connection.together(() => {
          for (let i = 0; i < count && !client.isWatching; i++) rng.pick(this.weighted).send(client, rng);
        });
        if (rng.chance(LEAVING_SHARE)) queue.after(rng.between(0, 10), () => connection.close());
      }
      return rng.chance(0.25) ? rng.between(0, 1) : rng.between(5, 80);
    });
  }

  /** Starts a client that repeats one read at one gateway. */
  private startReader(rng: SimRng, gateway: number, read: HotRead): void {
    this.connect(rng, gateway, (client) => pacedReader(rng, () => read(client)));
  }

  /** A client reconnects whenever its connection breaks. A reader has a fixed gateway, and its outcomes are not counted. */
  private connect(rng: SimRng, readsAt: number | undefined, turnOf: (client: TransactionClient) => ClientTurn): void {
    if (!this.isOn) return;
    const { cluster } = this;
    const retry = (): void => void cluster.queue.after(rng.between(20, 100), () => this.connect(rng, readsAt, turnOf));
    const connection = cluster.connect(gatewayName(readsAt ?? rng.below(cluster.settings.gateways)), retry);
    if (connection === undefined) return retry();
    const client = new TransactionClient(replyConnectionOf(connection), this.report, (outcome) => {
      if (readsAt === undefined) this.outcomes[outcome]++;
    });
    this.clients.add(client);
    const turn = turnOf(client);
    const resume = (): void => {
      if (connection.isOpen && this.isOn) cluster.queue.after(turn(connection), resume);
    };
    resume();
  }
}
