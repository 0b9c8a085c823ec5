/** Clients that run the simulator's transfers against real gateways, one request at a time. */
import { setTimeout as sleep } from 'node:timers/promises';
import { type Reply, type SimRng, TransactionClient, Transfers, type Words } from '#libs/testing/simulator';
import { formatCount } from '../../bench/lib/table.js';
import { openSocket, PATIENCE_MS } from './chaos-connection.js';
import type { Address, Client, OnEnd } from './client.js';
import { RespConnection } from './resp-connection.js';
import { afterRunning } from './running-time.js';

const POLL_MS = 2;
const RECONNECT_MS = 100;
const FINAL_READ_LIMIT_MS = 30_000;
const MAX_FINDINGS = 10;
/** A transfer reads this many keys after WATCH. That read must stay plain, because EXEC would end the watch. */
const WATCHED_KEYS = 2;

interface Session {
  readonly connection: RespConnection;
  readonly client: TransactionClient;
}

/** At ONE, a plain MGET is split by node, so this client reads the sum in a transaction instead. */
class ClientAtOne extends TransactionClient {
  override command(words: Words, onOutcome: Parameters<TransactionClient['command']>[1]): void {
    if (words[0] === 'MGET' && words.length - 1 > WATCHED_KEYS) this.multi([words], onOutcome);
    else super.command(words, onOutcome);
  }
}

export class TransferLoad {
  readonly findings: string[] = [];
  private readonly transfers: Transfers;
  private readonly clients: readonly Promise<void>[];
  private isStopped = false;
  private connections = 0;

  constructor(
    private readonly gateways: readonly Address[],
    clients: readonly Client[],
    rng: SimRng,
    private readonly nowMs: () => number,
    private readonly isAtOne: boolean,
  ) {
    // A run uses the level ONE only with one replica, where no read is stale.
    this.transfers = new Transfers({ isStrict: true, report: this.report });
    this.clients = clients.map((client, i) => this.work(client, rng.fork(`client ${i}`)));
  }

  get summary(): string {
    const { outcomes, audits } = this.transfers;
    const [ok, failed, unknown] = [outcomes.ok, outcomes.failed, outcomes.unknown].map(formatCount);
    return `transfers: ${ok} ok, ${failed} aborted or failed, ${unknown} unknown; the sum was checked in ${formatCount(audits)} reads`;
  }

  /** Resolves once every request has a reply or has been given up. */
  async stop(): Promise<void> {
    this.isStopped = true;
    await Promise.all(this.clients);
  }

  /** Checks the final balances through every gateway. A lock that was left behind would block these reads. */
  async verify(): Promise<void> {
    const { transfers } = this;
    if (transfers.outcomes.ok === 0 || transfers.audits === 0)
      this.report('no transfer or no read of the sum succeeded');
    for (const gateway of this.gateways) {
      const balances = await this.readBalances(gateway);
      if (balances === undefined) this.report(`the accounts cannot be read through port ${gateway.port} in the end`);
      else transfers.verify(balances);
    }
  }

  private readonly report = (finding: string): void => {
    if (this.findings.length < MAX_FINDINGS)
      this.findings.push(`at ${(this.nowMs() / 1_000).toFixed(2)} s: ${finding}`);
  };

  private async work(client: Client, rng: SimRng): Promise<void> {
    let session: Session | undefined;
    for (; !this.isStopped; await client.pause()) {
      if (client.shouldReconnect) session?.connection.close();
      if (session?.connection.isOpen !== true)
        session = await client.connect((gateway) => this.open(gateway, () => client.track()));
      if (session === undefined) continue;
      this.transfers.send(session.client, rng);
      await this.whenAnswered(session);
    }
    session?.connection.close();
  }

  private async readBalances(gateway: Address): Promise<readonly Reply[] | undefined> {
    const reads = this.transfers.keys.map((key) => this.transfers.readOf(key));
    for (const endMs = this.nowMs() + FINAL_READ_LIMIT_MS; this.nowMs() < endMs; await sleep(RECONNECT_MS)) {
      const session = await this.open(gateway);
      if (session === undefined) continue;
      let balances: readonly Reply[] = [];
      session.client.multi(reads, (_, replies) => (balances = replies));
      await this.whenAnswered(session);
      session.connection.close();
      if (balances.length > 0) return balances;
    }
    return undefined;
  }

  private async open(gateway: Address, track?: () => OnEnd): Promise<Session | undefined> {
    const socket = await openSocket(gateway);
    if (socket === undefined) return undefined;
    const connection = new RespConnection(++this.connections, socket, this.report, track);
    return { connection, client: new (this.isAtOne ? ClientAtOne : TransactionClient)(connection, this.report) };
  }

  private async whenAnswered({ connection, client }: Session): Promise<void> {
    const cancel = afterRunning(PATIENCE_MS, () => {
      this.report(`a transaction had no reply within ${PATIENCE_MS / 1_000} s`);
      connection.close();
    });
    while (client.pending > 0) await sleep(POLL_MS);
    cancel();
  }
}
