/**
 * Delivers the invalidations of a HyperCache store. Pub/sub is the fast path, because a blocked feed reader is woken
 * only by a poll. The change feed is the reliable one: it resumes from its position after any disconnect, on any
 * gateway. Without a feed, or for a user who may not read it, pub/sub alone applies, as with Redis.
 */
import type { BackendListener } from '../backend.js';
import { BackendUnavailableError } from '../errors.js';
import { pause, retryDelayMs } from '../timing.js';
import { Connection } from './connection.js';
import { OwnWrites } from './own-writes.js';
import { call, isReply, type RespClient } from './resp-client.js';
import { keepSubscribed, type SubscriptionParts } from './subscription.js';

const BLOCK_MS = 1000;
const IDLE_PAUSE_MS = 5;
const PROBE_INTERVAL_MS = 100;
const PROBE_TTL_MS = 1000;
const MAX_CHANGES_PER_READ = 1000;
/** How often a store without a feed is checked again. */
const RECHECK_MS = 10_000;
/** The feed needs read access to all keys. The server logs each refusal, so a restricted user rarely asks again. */
const DENIED_RECHECK_MS = 3_600_000;

type FeedReply = [stream: Buffer, changes: [id: Buffer, fields: Buffer[]][]][] | null;

export class ChangeFeed {
  readonly ownWrites: OwnWrites;
  private readonly connection: Connection<RespClient>;
  private position: string | undefined;
  /** Each is `undefined` until its first attempt has ended. */
  private hasFeed: boolean | undefined;
  private isSubscribed: boolean | undefined;
  /** The source of invalidations that the listener relies on. */
  private source: 'feed' | 'pubsub' | 'none' = 'none';

  constructor(
    private readonly parts: SubscriptionParts,
    private readonly store: () => string,
    private readonly channel: () => string,
    private readonly listener: BackendListener,
  ) {
    this.ownWrites = new OwnWrites((key) => listener.onChange(key, 'written'));
    this.connection = new Connection(parts.endpoints, parts.dial, parts.timeoutMs);
    parts.signal.addEventListener('abort', () => this.connection.close());
    void this.follow();
    void keepSubscribed(parts, channel, {
      onMessage: (message) => listener.onMessage(message),
      onError: (error) => listener.onError(error),
      onState: (isActive) => {
        this.isSubscribed = isActive;
        this.chooseSource();
      },
    });
  }

  get isFollowing(): boolean {
    return this.position !== undefined;
  }

  private get stream(): string {
    return `__changes__:${this.store()}`;
  }

  private chooseSource(): void {
    if (this.hasFeed === undefined || this.isSubscribed === undefined) return;
    const source = this.hasFeed ? 'feed' : this.isSubscribed ? 'pubsub' : 'none';
    if (source === this.source) return;
    this.source = source;
    this.listener.onReset(source !== 'none');
  }

  private async follow(): Promise<void> {
    const { signal } = this.parts;
    let failures = 0;
    while (!signal.aborted) {
      try {
        await (this.position === undefined ? this.findPosition() : this.read(this.position));
        failures = 0;
      } catch (error) {
        if (signal.aborted) return;
        const isTransient = error instanceof BackendUnavailableError;
        const wasFollowing = this.isFollowing;
        if (!isTransient || !wasFollowing) this.losePosition();
        if (isTransient || wasFollowing || !isReply(error, /change feed|^NOPERM/)) this.listener.onError(error);
        const recheckMs = isReply(error, /^NOPERM/) ? DENIED_RECHECK_MS : RECHECK_MS;
        await pause(isTransient || wasFollowing ? retryDelayMs(failures++) : recheckMs, signal);
      }
    }
  }

  /** After `TRIMMED`, or if the feed was turned off, changes have been missed. */
  private losePosition(): void {
    this.position = undefined;
    this.ownWrites.clear();
    this.hasFeed = false;
    this.chooseSource();
  }

  /** Reading from `$` yields a position only with a change, so this writes a short-lived key to cause one. */
  private async findPosition(): Promise<void> {
    // This fails for a store without a feed, before anything is written.
    await this.connection.run((client) => call(client, ['xread', 'STREAMS', this.stream, '$']), { isRepeatable: true });
    const reply = await this.connection.run((client) => this.probe(client), { isRepeatable: true, blockMs: BLOCK_MS });
    this.position = reply?.[0][1][0][0].toString();
    if (this.position === undefined) return;
    this.hasFeed = true;
    this.chooseSource();
  }

  /** The first write can be executed before `$` is resolved, so it is repeated while the read blocks. */
  private probe(client: RespClient): Promise<FeedReply> {
    return new Promise<FeedReply>((resolve, reject) => {
      const write = (): unknown => call(client, ['set', this.channel(), '', 'PX', PROBE_TTL_MS]).catch(reject);
      const timer = setInterval(write, PROBE_INTERVAL_MS).unref();
      call<FeedReply>(client, ['xread', 'COUNT', 1, 'BLOCK', BLOCK_MS, 'STREAMS', this.stream, '$'])
        .finally(() => clearInterval(timer))
        .then(resolve, reject);
      write();
    });
  }

  private async read(position: string): Promise<void> {
    const words = ['xread', 'COUNT', MAX_CHANGES_PER_READ, 'BLOCK', BLOCK_MS, 'STREAMS', this.stream, position];
    const reply = await this.connection.run((client) => call<FeedReply>(client, words), { blockMs: BLOCK_MS });
    const changes = reply?.[0][1] ?? [];
    for (const [id, fields] of changes) {
      this.apply(fields);
      this.position = id.toString();
    }
    if (changes.length < MAX_CHANGES_PER_READ) this.ownWrites.cancelOverdue();
    // A gateway that is stopping returns nothing without blocking.
    if (changes.length === 0) await pause(IDLE_PAUSE_MS, this.parts.signal);
  }

  private apply(fields: readonly Buffer[]): void {
    const change = new Map<string, Buffer>();
    for (let at = 0; at < fields.length; at += 2) change.set(fields[at].toString(), fields[at + 1]);
    const [cause, key, database = '0'] = ['cause', 'key', 'database'].map((name) => change.get(name)?.toString());
    if (database !== '0') return;
    if (key === undefined) this.listener.onReset(true);
    else if (cause !== 'set') this.listener.onChange(key, 'removed');
    else if (!this.ownWrites.take(key)) this.listener.onChange(key, 'written');
  }
}
