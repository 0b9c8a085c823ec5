/** With `--tiered`: overwrites more than the store's memory at intervals, so that every owner demotes the checked keys. */
import { setTimeout as sleep } from 'node:timers/promises';
import { CommandClient, type Endpoint } from '../../bench/lib/command-client.js';

const STORE = { name: 'default', engine: 'tiered', memory_limit: '4mb' };
const VALUE = 't'.repeat(50_000);
const WRITES = Array.from({ length: 100 }, (_, i) => ['SET', `churn:${i}`, VALUE]);
const PAUSE_MS = 2_000;

export function tierFlags(replicas: number): string[] {
  return ['--stores', JSON.stringify([{ ...STORE, replicas }])];
}

export class TierChurn {
  private readonly running: Promise<void>;
  private isStopped = false;
  private mostHits = 0;

  constructor(private readonly gateways: readonly Endpoint[]) {
    this.running = this.run();
  }

  /** Returns a finding if the run has not exercised the tier. */
  async stop(): Promise<string[]> {
    this.isStopped = true;
    await this.running;
    return this.mostHits > 0 ? [] : ['no value was read from the disk tier: use more --keys'];
  }

  private async run(): Promise<void> {
    for (let round = 0; !this.isStopped; round++) {
      let client: CommandClient | undefined;
      try {
        client = await CommandClient.connect(this.gateways[round % this.gateways.length]);
        await client.pipeline(WRITES);
        const hits = /disk_hits\D+(\d+)/.exec(String(await client.call('HSTATS', 'default')));
        this.mostHits = Math.max(this.mostHits, Number(hits?.[1] ?? 0));
      } catch {
        // A fault has hit the gateway. The next round uses another one.
      } finally {
        client?.close();
      }
      await sleep(PAUSE_MS);
    }
  }
}
