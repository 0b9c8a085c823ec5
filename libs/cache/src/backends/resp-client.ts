/** Opens ioredis clients for Redis and HyperCache, and converts their errors. */
import type * as IoRedis from 'ioredis';
import type { Address } from '../config.js';
import { BackendError, BackendUnavailableError, CacheError, messageOf, ValueTooLargeError } from '../errors.js';
import type { RespOptions } from '../options.js';
import { type Dial, tlsOptionsOf } from './connection.js';
import { loadClient } from './load-client.js';

export type RespClient = IoRedis.Redis | IoRedis.Cluster;
export type Word = string | number | Buffer;

const UNAVAILABLE = /^(?:CLUSTERDOWN|TRYAGAIN|TIMEOUT|NOREPLICAS|LOADING|MASTERDOWN|BUSY)\b/;
const TOO_LARGE = /exceeds maximum allowed size|too large|invalid bulk length/;
const NO_RECONNECT = (): null => null;

/** Sends a command. Strings in the reply are Buffers. Pass `inCluster` if `client` is one node of a cluster. */
export async function call<T>(
  client: RespClient,
  [name, ...words]: readonly Word[],
  inCluster: boolean = client.isCluster,
): Promise<T> {
  try {
    return (await client.callBuffer(name as string, words)) as T;
  } catch (error) {
    const failure = converted(error);
    // One failed node must not end the requests to the others, so it does not count as a broken link.
    if (!inCluster || failure instanceof CacheError) throw failure;
    throw new BackendUnavailableError(`A node of the cluster failed: ${messageOf(failure)}`);
  }
}

/** Whether an error is an error reply that matches `pattern`. */
export function isReply(error: unknown, pattern: RegExp): boolean {
  return error instanceof BackendError && pattern.test(error.message);
}

export class RespDialer {
  private readonly ioredis: typeof IoRedis;

  constructor(
    backend: string,
    private readonly options: RespOptions,
  ) {
    this.ioredis = loadClient('ioredis', backend);
  }

  /** Connects to one server. ioredis would ignore a failed `SELECT` and use database 0, so it is sent here. */
  single(database?: number): Dial<RespClient> {
    return (address, onLost) => {
      const client = new this.ioredis.Redis({
        ...address,
        ...this.clientOptions(address),
        lazyConnect: true,
        enableOfflineQueue: false,
        retryStrategy: NO_RECONNECT,
      });
      client.on('error', (error) => onLost(converted(error)));
      client.on('end', () => onLost('closed by the server'));
      const ready = client.connect().then(() => (database ? call(client, ['select', database]) : undefined));
      return { client, ready, destroy: () => destroy(client) };
    };
  }

  /** Connects to a Redis Cluster. The client follows redirections and reconnects to single nodes by itself. */
  cluster(): Dial<RespClient> {
    return (address, onLost) => {
      const client = new this.ioredis.Cluster([address], {
        redisOptions: this.clientOptions(address),
        lazyConnect: true,
        // Without it, a command fails while the connection to its node is being opened.
        enableOfflineQueue: true,
        clusterRetryStrategy: NO_RECONNECT,
        // The check asks a random node, so it can fail because of a dead one.
        enableReadyCheck: false,
        // A command whose node disconnects is not sent again.
        retryDelayOnFailover: 0,
        // Certificates name hosts, so seed names must not be replaced by addresses.
        dnsLookup: (host, done) => done(null, host),
      });
      client.on('error', (error) => onLost(converted(error.lastNodeError ?? error)));
      client.on('end', () => onLost('closed by the server'));
      return { client, ready: client.connect(), destroy: () => client.disconnect() };
    };
  }

  slotOf(key: string): number {
    return new this.ioredis.Command('get', [key]).getSlot()!;
  }

  private clientOptions(address: Address): object {
    const { username, password, tls } = this.options;
    return {
      username,
      password,
      tls: tlsOptionsOf(address, tls),
      // These would send `INFO` and `CLIENT SETINFO`, which a restricted user may not run.
      enableReadyCheck: false,
      disableClientInfo: true,
      // ioredis 5 speaks only RESP2 and ignores this option.
      protocol: 2,
      // The connection has its own timeout, and a frozen server never completes a graceful close.
      connectTimeout: 0,
      disconnectTimeout: 0,
      autoResendUnfulfilledCommands: false,
    };
  }
}

function destroy(client: IoRedis.Redis): void {
  if (client.status !== 'end') client.disconnect();
}

/** The original is not kept as the cause, because it holds the command's arguments, which can be a password. */
function converted(error: unknown): unknown {
  if (!(error instanceof Error) || error.name !== 'ReplyError') return error;
  const message = error.message.replace(/,? with args beginning with.*/s, '');
  // The server has become a replica. A new connection resolves the host name again.
  if (message.startsWith('READONLY')) return new Error(message);
  if (UNAVAILABLE.test(message)) return new BackendUnavailableError(message);
  return TOO_LARGE.test(message) ? new ValueTooLargeError(message) : new BackendError(message);
}
