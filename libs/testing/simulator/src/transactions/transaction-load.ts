/** The clients of the `transactions` suite, and the checks at the end of its runs. */
import { gatewayName } from '../cluster-settings.js';
import type { Await, ExtraLoad } from '../cluster/extra-load.js';
import { findDivergence } from '../cluster/replica-state.js';
import type { OperationOutcome } from '../history.js';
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
import type { TransactionWorkload } from './workload.js';

const CLIENTS = 6;
const MAX_PENDING = 2;
const QUEUE_WEIGHT = 10;
/** A burst of requests arrives in one chunk, so that they can share a commit. */
const BURST = 4;
const BURST_SHARE = 0.1;
/** The share of requests during which the client disconnects. */
const LEAVING_SHARE = 0.02;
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
    for (let client = 0; client < CLIENTS; client++) this.connect(this.rng.fork(`client ${client}`));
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

  /** A client reconnects, to a random gateway, whenever its connection breaks. */
  private connect(rng: SimRng): void {
    if (!this.isOn) return;
    const { cluster } = this;
    const retry = (): void => void cluster.queue.after(rng.between(20, 100), () => this.connect(rng));
    const gateway = gatewayName(rng.below(cluster.settings.gateways));
    const connection = cluster.connect(gateway, retry);
    if (connection === undefined) return retry();
    const client = new TransactionClient(
      replyConnectionOf(connection),
      this.report,
      (outcome) => this.outcomes[outcome]++,
    );
    this.clients.add(client);
    const resume = (): void => {
      if (!connection.isOpen || !this.isOn) return;
      if (client.pending < MAX_PENDING && !client.isWatching) {
        const count = rng.chance(BURST_SHARE) ? BURST : 1;
        connection.together(() => {
          for (let i = 0; i < count && !client.isWatching; i++) rng.pick(this.weighted).send(client, rng);
        });
        if (rng.chance(LEAVING_SHARE)) cluster.queue.after(rng.between(0, 10), () => connection.close());
      }
      cluster.queue.after(rng.chance(0.25) ? rng.between(0, 1) : rng.between(5, 80), resume);
    };
    resume();
  }
}
