/** The backend for Redis and Redis Cluster. Every command has one key, so none spans cluster slots. */
import type { Cluster } from 'ioredis';
import type { Backend, BackendEntry, BackendListener, BackendSwap } from '../backend.js';
import { addressesOf, type Config } from '../config.js';
import { BackendUnavailableError } from '../errors.js';
import { LocalSwaps } from '../local-swaps.js';
import { ClusterShards } from './cluster-shards.js';
import { Endpoints, REPEATABLE } from './connection.js';
import { call, isReply, type RespClient, RespDialer, type Word } from './resp-client.js';
import { expiryWords, RespPool } from './resp-pool.js';
import { subscribeListener } from './subscription.js';
import { USUAL_VALUE_BYTES } from './value-limit.js';

const DEFAULT_PORT = 6379;
/** Runs the command in the further arguments if the key holds the first. */
const IF_EQUAL = `if redis.call('GET', KEYS[1]) ~= ARGV[1] then return false end
return redis.call(ARGV[2], KEYS[1], unpack(ARGV, 3))`;
const NO_SCRIPTS = /unknown command|need feature level|^NOPERM.*eval/i;

export class RedisBackend implements Backend {
  readonly name = 'redis';
  readonly shards: ClusterShards | undefined;
  private readonly dialer: RespDialer;
  private readonly endpoints: Endpoints;
  private readonly pool: RespPool;
  private readonly closing = new AbortController();
  private readonly swaps = new LocalSwaps();
  private hasScripts = true;

  constructor(
    private readonly config: Config,
    private readonly timeoutMs: number,
  ) {
    this.dialer = new RespDialer(this.name, config);
    this.endpoints = new Endpoints(addressesOf(config, DEFAULT_PORT));
    this.shards = config.cluster ? new ClusterShards(this.dialer) : undefined;
    const dial = this.shards?.dial ?? this.dialer.single(config.db);
    const size = config.poolSize ?? 1;
    this.pool = new RespPool({ endpoints: this.endpoints, dial, size, timeoutMs, safeValueBytes: USUAL_VALUE_BYTES });
  }

  async get(keys: readonly string[]): Promise<(Buffer | undefined)[]> {
    const values = await this.pool.each<Buffer | null>(
      keys.map((key) => ({ key, words: ['get', key] })),
      REPEATABLE,
    );
    return values.map((value) => value ?? undefined);
  }

  async set(entries: readonly BackendEntry[]): Promise<void> {
    for (const { key } of entries) this.swaps.noteWrite(key);
    await this.pool.each(
      entries.map(({ key, value, ttl }) => ({ key, words: ['set', key, value, ...expiryWords(ttl)] })),
    );
  }

  async delete(keys: readonly string[]): Promise<number> {
    for (const key of keys) this.swaps.noteWrite(key);
    const counts = await this.pool.each<number>(
      keys.map((key) => ({ key, words: ['del', key] })),
      REPEATABLE,
    );
    return counts.reduce((sum, count) => sum + count, 0);
  }

  async swap({ key, expected, value, ttl }: BackendSwap): Promise<boolean> {
    const send = async (...words: Word[]): Promise<boolean> => Boolean((await this.pool.each([{ key, words }]))[0]);
    if (expected === undefined) return send('set', key, value!, 'NX', ...expiryWords(ttl));
    const [name, ...words] = value === undefined ? ['del'] : ['set', value, 'XX', ...expiryWords(ttl)];
    if (this.hasScripts) {
      try {
        return await send('eval', IF_EQUAL, 1, key, expected, name, ...words);
      } catch (error) {
        if (!isReply(error, NO_SCRIPTS)) throw error;
        this.hasScripts = false;
      }
    }
    const compare = async (): Promise<boolean> => (await this.get([key]))[0]?.equals(expected) === true;
    return this.swaps.run(key, compare, () => send(name, key, ...words));
  }

  async *keys(prefix: string): AsyncGenerator<string[]> {
    if (!this.config.cluster) return yield* this.pool.scan(prefix);
    const names = await this.pool.of('').run(primariesOf, REPEATABLE);
    for (const name of names) yield* this.pool.scan(prefix, (client) => nodeOf(client, name));
  }

  publish(channel: string, message: string): Promise<void> {
    return this.pool.publish(() => this.scoped(channel), message);
  }

  /** A cluster forwards messages to all nodes, so a plain connection to one seed receives them all. */
  subscribe(channel: string, listener: BackendListener): void {
    const { endpoints, timeoutMs } = this;
    const parts = { endpoints, dial: this.dialer.single(), timeoutMs, signal: this.closing.signal };
    subscribeListener(parts, () => this.scoped(channel), listener);
  }

  async ping(): Promise<void> {
    await this.pool.of('').run(async (client) => {
      const nodes = this.config.cluster ? (await primariesOf(client)).map((name) => nodeOf(client, name)) : [client];
      await Promise.all(nodes.map((node) => call(node, ['ping'], client.isCluster)));
    }, REPEATABLE);
  }

  close(): void {
    this.closing.abort();
    this.pool.close();
  }

  /** All databases share one set of channels. */
  private scoped(channel: string): string {
    return `${channel}@${this.config.db ?? 0}`;
  }
}

/** ioredis forgets a node whose connection has closed, so the primaries come from a fresh slot table. */
async function primariesOf(client: RespClient): Promise<string[]> {
  const cluster = client as Cluster;
  await new Promise<void>((resolve, reject) =>
    cluster.refreshSlotsCache((error) => (error ? reject(error) : resolve())),
  );
  return [...new Set(cluster.slots.flatMap(([primary]) => primary))];
}

function nodeOf(client: RespClient, name: string): RespClient {
  const node = (client as Cluster).nodes('master').find(({ options }) => `${options.host}:${options.port}` === name);
  if (node === undefined) throw new BackendUnavailableError(`The cluster node ${name} is not connected`);
  return node;
}
