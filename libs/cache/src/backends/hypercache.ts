/** The backend for HyperCache: stores, consistency levels, conditional writes and failover between gateways. */
import type { Backend, BackendEntry, BackendListener, BackendSwap } from '../backend.js';
import { addressesOf, type Config } from '../config.js';
import { BackendUnavailableError } from '../errors.js';
import type { CallOptions } from '../options.js';
import { ChangeFeed } from './change-feed.js';
import { Endpoints, REPEATABLE, type RunOptions } from './connection.js';
import { call, isReply, type RespClient, RespDialer, type Word } from './resp-client.js';
import { expiryWords, RespPool } from './resp-pool.js';
import { subscribeListener, type SubscriptionParts } from './subscription.js';
import { TracePrefix, type TraceSource } from './trace-prefix.js';

const DEFAULT_PORT = 6379;
const DEFAULT_STORE = 'default';
/** The lowest `limits.max_value_bytes`. */
const SAFE_VALUE_BYTES = 1024;

/** It has no `ping`, so `health` reads a key. A gateway replies to `PING` even without storage nodes. */
export class HyperCacheBackend implements Backend {
  readonly name = 'hypercache';
  /** Without a configured store, the first connection finds the user's own. */
  private store: string;
  private readonly parts: SubscriptionParts;
  private readonly pool: RespPool;
  private readonly closing = new AbortController();
  private feed: ChangeFeed | undefined;

  constructor(
    private readonly config: Config,
    timeoutMs: number,
    traceSource: TraceSource = () => undefined,
  ) {
    this.store = config.store ?? DEFAULT_STORE;
    const endpoints = new Endpoints(addressesOf(config, DEFAULT_PORT));
    const single = new RespDialer(this.name, config).single();
    const dial: typeof single = (address, onLost) => {
      const link = single(address, onLost);
      return { ...link, ready: link.ready.then(() => this.enterStore(link.client)) };
    };
    this.parts = { endpoints, dial, timeoutMs, signal: this.closing.signal };
    const size = config.poolSize ?? 1;
    this.pool = new RespPool({ endpoints, dial, size, timeoutMs, safeValueBytes: SAFE_VALUE_BYTES });
    this.pool.tracing = new TracePrefix(traceSource);
  }

  async get(keys: readonly string[], options: CallOptions): Promise<(Buffer | undefined)[]> {
    const values = await this.send<Buffer | null>(
      keys.map((key) => ['get', key]),
      options,
      REPEATABLE,
    );
    return values.map((value) => value ?? undefined);
  }

  set(entries: readonly BackendEntry[], options: CallOptions): Promise<void> {
    return this.write(
      entries.map(({ key, value, ttl }) => ['set', key, value, ...expiryWords(ttl)]),
      options,
    );
  }

  async delete(keys: readonly string[], options: CallOptions): Promise<number> {
    const counts = await this.send<number>(
      keys.map((key) => ['del', key]),
      options,
      REPEATABLE,
    );
    return counts.reduce((sum, count) => sum + count, 0);
  }

  async swap({ key, expected, value, ttl }: BackendSwap, options: CallOptions): Promise<boolean> {
    let condition: Word[] = ['IFABSENT'];
    if (expected !== undefined) {
      const [entry] = await this.send<[value: Buffer, tag: Buffer] | null>([['hc.get', key]], options, REPEATABLE);
      if (entry === null || !entry[0].equals(expected)) return false;
      condition = ['IFTAG', entry[1]];
    }
    try {
      if (value === undefined) await this.send([['hc.del', key, ...condition]], options);
      else await this.write([['hc.set', key, value, ...expiryWords(ttl), ...condition]], options);
      return true;
    } catch (error) {
      if (isReply(error, /^PRECONDITION/)) return false;
      throw error;
    }
  }

  keys(prefix: string): AsyncIterable<string[]> {
    return this.pool.scan(prefix);
  }

  publish(channel: string, message: string): Promise<void> {
    return this.pool.publish(() => `${channel}@${this.store}`, message);
  }

  subscribe(channel: string, listener: BackendListener): void {
    const scoped = (): string => `${channel}@${this.store}`;
    if (this.config.changeFeed === false) subscribeListener(this.parts, scoped, listener);
    else this.feed = new ChangeFeed(this.parts, () => this.store, scoped, listener);
  }

  close(): void {
    this.closing.abort();
    this.pool.close();
  }

  /** ioredis would ignore a failed `SELECT`, so it is sent here. A confined user starts in its store, which `HELLO` names. */
  private async enterStore(client: RespClient): Promise<void> {
    const fields = (await call<unknown[]>(client, ['hello'])).map(String);
    const at = fields.findIndex((field, i) => i % 2 === 0 && field === 'store');
    const first = at < 0 ? DEFAULT_STORE : fields[at + 1];
    this.store = this.config.store ?? first;
    if (this.store !== first) await call(client, ['select', this.store]);
  }

  /** Sends commands that each cause one `set` change in the feed. */
  private async write(commands: readonly Command[], options: CallOptions): Promise<void> {
    const ownWrites = this.feed?.isFollowing ? this.feed.ownWrites : undefined;
    for (const [, key] of commands) ownWrites?.expect(key);
    try {
      await this.send(commands, options);
    } catch (error) {
      for (const [, key] of commands) ownWrites?.cancel(key);
      throw error;
    }
  }

  private async send<R>(commands: readonly Command[], options: CallOptions, run?: RunOptions): Promise<R[]> {
    const level = options.consistency ?? this.config.consistency;
    const prefix = level === undefined ? [] : ['consistency', level];
    try {
      return await this.pool.each<R>(
        commands.map((words) => ({ key: words[1], words: [...prefix, ...words] })),
        run,
      );
    } catch (error) {
      // A connection whose store was dropped must select it again, even if a new store has the same name.
      if (isReply(error, /^ERR unknown store/)) {
        for (const [, key] of commands) this.pool.of(key).reset(new BackendUnavailableError('The store was dropped'));
      }
      throw error;
    }
  }
}

type Command = readonly [name: string, key: string, ...words: Word[]];
