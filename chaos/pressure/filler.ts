/** Writes new keys to one store or database until it is stopped, and remembers the outcome of each write. */
import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { errorText } from '#libs/foundation/kernel';
import { RespError } from '#libs/protocol/resp';
import { CommandClient, type Endpoint, type Reply } from '../../bench/lib/command-client.js';
import { classifyError } from '../load/classify.js';

export interface Write {
  readonly key: string;
  readonly bytes: number;
}

/** Large values fill the memory quickly, and small ones use up the space that is left between them. */
const VALUE_BYTES = [60_000, 30_000, 8_000, 900, 200, 40];
const BATCH = 48;
/** The pause after a batch once the memory is full, and before a new connection. */
const PAUSE_MS = 50;

/** A store can compress it by a quarter at most. */
const randomText = (bytes: number): string => randomBytes(bytes).toString('base64').slice(0, bytes);

export class Filler {
  readonly acknowledged: Write[] = [];
  /** The writes that got `OOM`. */
  readonly refused: Write[] = [];
  /** The first reply that no client may get. */
  defect: string | undefined;
  /** Whether to pause between batches. */
  isSlow = false;
  private readonly running: Promise<void>;
  private isStopped = false;
  private keys = 0;

  constructor(
    private readonly gateway: () => Endpoint,
    private readonly selection: string | number,
    private readonly prefix: string,
  ) {
    this.running = this.run();
  }

  async stop(): Promise<void> {
    this.isStopped = true;
    await this.running;
  }

  private async run(): Promise<void> {
    while (!this.isStopped) {
      let client: CommandClient | undefined;
      try {
        client = await CommandClient.connect(this.gateway());
        await client.call('SELECT', this.selection);
        while (!this.isStopped) await this.writeBatch(client);
      } catch {
        // Another fault has hit the gateway. The outcome of the batch is unknown.
        await sleep(PAUSE_MS);
      } finally {
        client?.close();
      }
    }
  }

  private async writeBatch(client: CommandClient): Promise<void> {
    const writes = Array.from({ length: BATCH }, (_, i) => ({
      key: `${this.prefix}:${this.keys++}`,
      bytes: VALUE_BYTES[i % VALUE_BYTES.length],
    }));
    const replies = await client.pipeline(writes.map(({ key, bytes }) => ['SET', key, randomText(bytes)]));
    replies.forEach((reply, i) => this.record(writes[i], reply));
    if (this.isSlow || !replies.includes('OK')) await sleep(PAUSE_MS);
  }

  private record(write: Write, reply: Reply): void {
    if (reply === 'OK') this.acknowledged.push(write);
    else if (!(reply instanceof RespError)) this.defect ??= `SET returned ${JSON.stringify(reply)}`;
    else if (reply.message.startsWith(errorText('OUT_OF_MEMORY'))) this.refused.push(write);
    else this.defect ??= classifyError(reply.message).defect;
  }
}
