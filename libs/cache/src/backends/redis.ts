/** The backend for Redis and Redis Cluster. Every command has one key, so none spans cluster slots. */
import type { Cluster } from 'ioredis';
import type { Backend, BackendEntry, BackendListener, BackendSwap } from '../backend.js';
import { addressesOf, type Config } from '../config.js';
import { BackendUnavailableError } from '../errors.js';
import { Endpoints } from './connection.js';
import { call, isReply, type RespClient, RespDialer, type Word } from './resp-client.js';
import { expiryWords, REPEATABLE, RespPool } from './resp-pool.js';
import { keepSubscribed } from './subscription.js';

const DEFAULT_PORT = 6379;
/** Runs the command in the further arguments if the key holds the first. */
const IF_EQUAL = `if redis.call('GET', KEYS[1]) ~= ARGV[1] then return false end
return redis.call(ARGV[2], KEYS[1], unpack(ARGV, 3))`;
const NO_SCRIPTS = /unknown command|^NOPERM.*eval/i;

export class RedisBackend implements Backend {
  readonly name = 'redis';
  private readonly dialer: RespDialer;
  private readonly endpoints: Endpoints;
  private readonly pool: RespPool;
  private readonly closing = new AbortController();
  private hasScripts = true;

  constructor(
    private readonly config: Config,
    private readonly timeoutMs: number,
  ) {
    this.dialer = new RespDialer(this.name, config);
    this.endpoints = new Endpoints(addressesOf(config, DEFAULT_PORT));
    const dial = config.cluster ? this.dialer.cluster() : this.dialer.single(config.db);
    this.pool = new RespPool(this.endpoints, dial, config.poolSize ?? 1, timeoutMs);
  }

  async get(keys: readonly string[]): Promise<(Buffer | undefined)[]> {
    const values = await this.pool.each<Buffer | null>(
      keys.map((key) => ({ key, words: ['get', key] })),
      REPEATABLE,
    );
    return values.map((value) => value ?? undefined);
  }

  async set(entries: readonly BackendEntry[]): Promise<void> {
    await this.pool.each(
      entries.map(({ key, value, ttl }) => ({ key, words: ['set', key, value, ...expiryWords(ttl)] })),
    );
  }

  async delete(keys: readonly string[]): Promise<number> {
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
    const [current] = await this.get([key]);
    return current?.equals(expected) === true && send(name, key, ...words);
  }

  async *keys(prefix: string): AsyncGenerator<string[]> {
    if (!this.config.cluster) return yield* this.pool.scan(prefix);
    const names = await this.pool.of('').run(async (client) => [...primariesOf(client).keys()], REPEATABLE);
    for (const name of names) {
      yield* this.pool.scan(prefix, (client) => {
        const node = primariesOf(client).get(name);
        if (node === undefined) throw new BackendUnavailableError(`${name} is no longer a primary of the cluster`);
        return node;
      });
    }
  }

  publish(channel: string, message: string): Promise<void> {
    return this.pool.publish(this.scoped(channel), message);
  }

  /** A cluster forwards messages to all nodes, so a plain connection to one seed receives them all. */
  subscribe(channel: string, listener: BackendListener): void {
    const { endpoints, timeoutMs } = this;
    let wasActive = false;
    void keepSubscribed(
      { endpoints, dial: this.dialer.single(), timeoutMs, signal: this.closing.signal },
      this.scoped(channel),
      {
        onMessage: (message) => listener.onMessage(message),
        onError: (error) => listener.onError(error),
        onState(isActive) {
          if (isActive !== wasActive) listener.onReset((wasActive = isActive));
        },
      },
    );
  }

  async ping(): Promise<void> {
    const nodesOf = (client: RespClient): RespClient[] =>
      this.config.cluster ? [...primariesOf(client).values()] : [client];
    await this.pool
      .of('')
      .run((client) => Promise.all(nodesOf(client).map((node) => call(node, ['ping']))), REPEATABLE);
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

function primariesOf(client: RespClient): Map<string, RespClient> {
  return new Map(
    (client as Cluster).nodes('master').map((node) => [`${node.options.host}:${node.options.port}`, node]),
  );
}
