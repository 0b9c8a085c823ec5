// A client of two gateways that writes new keys, reads acknowledged ones back, and watches for failed slots.
import { setTimeout as sleep } from 'node:timers/promises';
import { Redis } from 'ioredis';

const KEYS_PER_ROUND = 20;
const PAUSE_MS = 100;
const MAX_ATTEMPTS = 10;
/** A gateway restarts, or the machine is slow. Any other error, such as CLUSTERDOWN, is a failure. */
const RETRIED = /^(LOADING|TIMEOUT|TRYAGAIN|Connection is closed)|ECONNRESET|EPIPE/;

export class CheckedLoad {
  /** The keys `load:0` and up, to this count, are acknowledged. Each has its name as its value. */
  written = 0;
  readonly failures = new Set<string>();
  /** Counts the errors after which a command was repeated. */
  readonly retried = new Map<string, number>();
  private readonly clients: Redis[] = [];
  private running: Promise<void> | undefined;
  private isStopping = false;

  constructor(
    private readonly ports: readonly number[],
    public password: string,
  ) {}

  start(): void {
    this.isStopping = false;
    this.running = this.run();
  }

  async stop(): Promise<void> {
    this.isStopping = true;
    await this.running;
    this.clients.splice(0).forEach((client) => client.disconnect());
  }

  /** Sends a command, and repeats it at the other gateway if necessary. */
  async call(name: string, ...args: (string | number)[]): Promise<unknown> {
    const first = this.written / KEYS_PER_ROUND;
    for (let attempt = 1; ; attempt++) {
      try {
        return await this.client((first + attempt) % this.ports.length).call(name, ...args);
      } catch (error) {
        const kind = RETRIED.exec((error as Error).message)?.[0];
        if (kind === undefined || attempt === MAX_ATTEMPTS) throw error;
        this.retried.set(kind, (this.retried.get(kind) ?? 0) + 1);
        await sleep(attempt * PAUSE_MS);
      }
    }
  }

  private client(index: number): Redis {
    if ((this.clients[index]?.status ?? 'end') === 'end') {
      const options = { password: this.password, retryStrategy: () => null, enableReadyCheck: false };
      this.clients[index] = new Redis(this.ports[index], '127.0.0.1', options).on('error', () => undefined);
    }
    return this.clients[index];
  }

  private async run(): Promise<void> {
    while (!this.isStopping) {
      await this.round().catch((error: Error) => this.failures.add(error.message));
      await sleep(PAUSE_MS);
    }
  }

  private async round(): Promise<void> {
    const numbers = Array.from({ length: KEYS_PER_ROUND }, (_, index) => this.written + index);
    await Promise.all(numbers.map((number) => this.call('SET', `load:${number}`, `load:${number}`)));
    this.written += KEYS_PER_ROUND;
    await Promise.all(
      numbers.map(async (number) => {
        const key = `load:${number % 2 === 0 ? number : number >> 1}`;
        const value = await this.call('GET', key);
        if (value !== key) this.failures.add(`${key} is ${value}`);
      }),
    );
    const failed = /cluster_slots_fail:\d+/.exec(String(await this.call('CLUSTER', 'INFO')))?.[0];
    if (failed !== 'cluster_slots_fail:0') this.failures.add(String(failed));
  }
}
