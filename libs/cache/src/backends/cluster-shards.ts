/** The primaries of a Redis Cluster as shards, according to the slot table of the client that connected last. */
import type { Cluster } from 'ioredis';
import type { Dial } from './connection.js';
import type { RespClient, RespDialer } from './resp-client.js';

/** The shard of a key before the first connection, and of a slot that no node serves. */
const UNKNOWN = '';

export class ClusterShards {
  readonly dial: Dial<RespClient>;
  private client: Cluster | undefined;

  constructor(private readonly dialer: RespDialer) {
    const dial = dialer.cluster();
    this.dial = (address, onLost) => {
      const link = dial(address, onLost);
      return { ...link, ready: link.ready.then(() => (this.client = link.client as Cluster)) };
    };
  }

  get names(): string[] {
    return this.client === undefined ? [UNKNOWN] : [...new Set(this.client.slots.flatMap(([primary]) => primary))];
  }

  of(key: string): string {
    return this.client?.slots[this.dialer.slotOf(key)]?.[0] ?? UNKNOWN;
  }
}
