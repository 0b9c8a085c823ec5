/**
 * Runs operations on registers and counters until it is stopped. A scheduled client sends one at a time, without waiting
 * for replies. Any other client sends a few, and waits for their replies. A client that cannot connect records a failed
 * operation and tries again.
 */
import type { SimRng } from '#libs/testing/simulator';
import { type Client, NOT_CONNECTED, type OnEnd, type Open } from './client.js';
import type { Operation, Workload } from './operation.js';
import type { Recorder } from './recorder.js';

/** The most operations that a client without a schedule has in flight. */
const MAX_PIPELINE = 6;

export interface Connection {
  /** Whether it takes further operations. */
  readonly isOpen: boolean;
  readonly isIdle: boolean;
  perform(operations: readonly Operation[], track: () => OnEnd): Promise<void>;
  close(): void;
}

/** The clients of one protocol. */
export interface ClientGroup {
  readonly clients: readonly Client[];
  readonly open: Open<Connection>;
}

export class Load {
  private isStopped = false;
  private readonly clients: readonly Promise<void>[];

  constructor(
    private readonly recorder: Recorder,
    private readonly workload: Workload,
    groups: readonly ClientGroup[],
    rng: SimRng,
  ) {
    this.clients = groups.flatMap(({ clients, open }) =>
      clients.map((client, i) => this.work(client, open, rng.fork(`client ${i}`))),
    );
  }

  /** Resolves once every operation has a reply or has been given up. */
  async stop(): Promise<void> {
    this.isStopped = true;
    await Promise.all(this.clients);
  }

  private async work(client: Client, open: Open<Connection>, rng: SimRng): Promise<void> {
    let connection: Connection | undefined;
    const pending = new Set<Promise<unknown>>();
    for (; !this.isStopped; await client.pause()) {
      if (connection?.isIdle === true && client.shouldReconnect) connection.close();
      if (connection?.isOpen !== true) connection = await client.connect(open);
      if (connection === undefined) {
        this.refused();
        continue;
      }
      const count = client.isScheduled ? 1 : 1 + rng.below(MAX_PIPELINE);
      const operations = Array.from({ length: count }, () => this.workload.next());
      const answered: Promise<unknown> = connection
        .perform(operations, () => client.track())
        .then(() => pending.delete(answered));
      pending.add(answered);
      if (!client.isScheduled) await answered;
    }
    await Promise.all(pending);
    connection?.close();
  }

  private refused(): void {
    const id = this.recorder.invoke(this.recorder.newClient(), this.workload.next());
    this.recorder.complete(id, { outcome: 'failed', reason: NOT_CONNECTED });
  }
}
