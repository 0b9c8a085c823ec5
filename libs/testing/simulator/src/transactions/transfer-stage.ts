/** The steps from which scenarios about one transfer between two accounts are built. */
import { DEFAULT_STORE_ID } from '#libs/control/cluster';
import { subjectsOf } from '#libs/protocol/wire';
import { CLUSTER_NAME } from '../cluster-settings.js';
import { findDivergence } from '../cluster/replica-state.js';
import type { OperationOutcome } from '../history.js';
import type { SimCluster } from '../sim-cluster.js';
import type { Passage } from '../sim-network.js';
import type { Stage } from '../stage.js';
import { findLeftover } from './leftovers.js';
import { replyConnectionOf } from './reply-connection.js';
import { type OnOutcome, type Reply, TransactionClient, type Words } from './transaction-client.js';
import { sumOf, transferCommands } from './transfers.js';

export type TransactionStage = 'draft' | 'prepared' | 'decided';

const SUBJECTS = subjectsOf(CLUSTER_NAME);
const AMOUNT = 7;
const LIMIT_MS = 10_000;

export class TransferStage {
  readonly cluster: SimCluster;
  /** The account in the lower partition, which therefore is the transaction's home. */
  readonly home: string;
  readonly participant: string;
  /** The outcome that the transfer's client received. */
  outcome: OperationOutcome = 'unknown';

  /** The accounts have different primaries, unless they are to share a partition. */
  constructor(
    readonly stage: Stage,
    sharePartition = false,
  ) {
    const { cluster } = stage;
    this.cluster = cluster;
    stage.form();
    const first = stage.keyOf('st1');
    const accounts = [first, sharePartition ? `{${first}}other` : stage.keyOf('st2')];
    [this.home, this.participant] = accounts.toSorted((a, b) => cluster.partitionOf(a) - cluster.partitionOf(b));
    for (const account of accounts) this.repeat(['SET', account, '0']);
  }

  client(gateway: string): TransactionClient {
    return new TransactionClient(replyConnectionOf(this.stage.client(gateway)), (finding) =>
      this.cluster.find(finding),
    );
  }

  /** Sends the transfer through gw1, without waiting. */
  begin(): void {
    const commands = transferCommands(this.home, this.participant, AMOUNT);
    this.client('gw1').multi(commands, (outcome) => (this.outcome = outcome));
  }

  /** Runs event by event, so that the next fault hits the moment at which the condition begins to hold. */
  until(condition: () => boolean, complaint: string): void {
    const { queue } = this.cluster;
    const endMs = queue.nowMs + LIMIT_MS;
    while (!condition() && queue.step(endMs));
    this.stage.demand(condition(), complaint);
  }

  /** Whether a node has a transaction at this stage in the account's partition. */
  has(node: string, account: string, stage: TransactionStage): boolean {
    const transactions = this.cluster.machine(node).storageNode?.stores.get(DEFAULT_STORE_ID)?.transactions;
    const partition = this.cluster.partitionOf(account);
    return transactions?.all().some((each) => each.stage === stage && each.partition === partition) === true;
  }

  untilStage(account: string, stage: TransactionStage): void {
    const primary = this.cluster.primaryOf(account);
    this.until(() => this.has(primary, account, stage), `the transfer is never ${stage} at ${primary}`);
  }

  /** Leaves the transfer decided at its home and prepared at its participant, until the network is healed. */
  leaveInDoubt(): void {
    this.cluster.network.interfere = ({ subject }) => ({ drop: subject === SUBJECTS.unresolvedTransactions });
    this.begin();
    this.untilStage(this.home, 'decided');
    this.cluster.crash('gw1');
    this.cluster.queue.runFor(50);
    // The decision is committed by now, so the transfer must take effect although its client has no reply.
    this.outcome = 'ok';
  }

  /** Returns a storage node that has no replica of the account's partition. */
  nonOwnerOf(account: string): string {
    const { cluster } = this;
    const table = cluster.invariants.durableTable;
    const owners = table?.partitions[cluster.partitionOf(account)].owners.map((owner) => table.nodes[owner].nodeId);
    return cluster.of('storage-node').find(({ name }) => owners?.includes(name) === false)?.name ?? '';
  }

  /** Makes a node the primary of the account's partition. */
  movePrimary(account: string, target: string): void {
    const { cluster } = this;
    const { process, gateway } = cluster.machine('gw2');
    const partition = cluster.partitionOf(account);
    process?.enter(() => gateway?.change([{ type: 'MovePrimary', partition, target }], () => undefined));
    const isMoved = (): boolean =>
      cluster.primaryOf(account) === target &&
      cluster.machine(target).storageNode?.ownership.isServing(partition) === true;
    this.stage.demand(cluster.runUntil(isMoved), `partition ${partition} does not move to ${target}`);
  }

  /** Sends a request and runs until it has its reply. */
  ask(send: (onOutcome: OnOutcome) => void): { outcome: OperationOutcome; replies: readonly Reply[] } {
    let result: ReturnType<TransferStage['ask']> | undefined;
    send((outcome, replies) => (result = { outcome, replies }));
    this.until(() => result !== undefined, 'a request has no reply');
    return result ?? { outcome: 'unknown', replies: [] };
  }

  /** Repeats commands as a transaction through gw2 until they succeed. */
  repeat(...commands: readonly Words[]): readonly Reply[] {
    const { queue, findings } = this.cluster;
    const client = this.client('gw2');
    for (const endMs = queue.nowMs + LIMIT_MS; queue.nowMs < endMs && findings.length === 0; queue.runFor(20)) {
      const { outcome, replies } = this.ask((onOutcome) => client.multi(commands, onOutcome));
      if (outcome === 'ok') return replies;
    }
    if (findings.length === 0) this.cluster.find(`${commands[0].slice(0, 2).join(' ')} never succeeds`);
    return [];
  }

  /** Heals the network and checks the balances. Then restarts all processes that are down and checks every replica. */
  verify(): void {
    const { cluster, home, participant } = this;
    cluster.network.healAll();
    this.checkBalances();
    for (const machine of cluster.machines.values()) if (machine.incarnations > 0) machine.start();
    this.awaitAgreement([home, participant]);
    this.checkBalances();
  }

  /** Runs until no transaction is left, and all replicas of the accounts agree. */
  awaitAgreement(accounts: readonly string[]): void {
    const { cluster, stage } = this;
    const problem = (): string | undefined => findLeftover(cluster) ?? findDivergence(cluster, accounts);
    stage.demand(
      cluster.runUntil(() => problem() === undefined),
      problem() ?? '',
    );
  }

  private checkBalances(): void {
    const { stage, outcome } = this;
    const balances = this.repeat(['GET', this.home], ['GET', this.participant]);
    if (balances.length === 0) return;
    const allowed = { ok: [AMOUNT], failed: [0], unknown: [0, AMOUNT] }[outcome];
    stage.demand(sumOf(balances) === 0, `the sum of the accounts is ${sumOf(balances)}`);
    stage.demand(allowed.includes(Number(balances[1])), `the transfer was ${outcome} and moved ${Number(balances[1])}`);
  }
}

/** Whether a message carries records from this primary to a replica. */
export function isReplication({ subject, to }: Passage, primary: string): boolean {
  return subject === SUBJECTS.replicate(to, primary);
}
