/**
 * Runs operations on registers and counters until it is stopped. A scheduled client sends one at a time, without waiting
 * for replies. Any other client sends a few, and waits for their replies. A client that cannot connect records a failed
 * operation and tries again.
 */
import type { SimRng } from '#libs/testing/simulator';
import { ChaosConnection } from './chaos-connection.js';
import { type Client, NOT_CONNECTED } from './client.js';
import type { Workload } from './operation.js';
import type { Recorder } from './recorder.js';

/** The most operations that a client without a schedule has in flight. */
const MAX_PIPELINE = 6;

export class Load {
  private isStopped = false;
  private readonly clients: readonly Promise<void>[];

  constructor(
    private readonly recorder: Recorder,
    private readonly workload: Workload,
    clients: readonly Client[],
    rng: SimRng,
  ) {
    this.clients = clients.map((client, i) => this.work(client, rng.fork(`client ${i}`)));
  }

  /** Resolves once every operation has a reply or has been given up. */
  async stop(): Promise<void> {
    this.isStopped = true;
    await Promise.all(this.clients);
  }

  private async work(client: Client, rng: SimRng): Promise<void> {
    let connection: ChaosConnection | undefined;
    let answered: Promise<void> | undefined;
    for (; !this.isStopped; await client.pause()) {
      if (connection?.isIdle === true && client.shouldReconnect) connection.close();
      if (connection?.isOpen !== true)
        connection = await client.connect((gateway) => ChaosConnection.open(gateway, this.recorder));
      if (connection === undefined) {
        this.refused();
        continue;
      }
      const count = client.isScheduled ? 1 : 1 + rng.below(MAX_PIPELINE);
      const operations = Array.from({ length: count }, () => this.workload.next());
      answered = connection.perform(operations, () => client.track());
      if (!client.isScheduled) await answered;
    }
    await answered;
    connection?.close();
  }

  private refused(): void {
    const id = this.recorder.invoke(this.recorder.newClient(), this.workload.next());
    this.recorder.complete(id, { outcome: 'failed', reason: NOT_CONNECTED });
  }
}
