/** The pool of pipelined connections of the Redis and HyperCache backends. */
import { groupBy } from '../lists.js';
import { Connection, type Dial, Endpoints, REPEATABLE, type RunOptions } from './connection.js';
import { hash } from './hash.js';
import { call, type RespClient, type Word } from './resp-client.js';
import type { TracePrefix } from './trace-prefix.js';
import { ValueLimit } from './value-limit.js';

const SCAN_COUNT = 1000;

export interface PoolOptions {
  readonly endpoints: Endpoints;
  readonly dial: Dial<RespClient>;
  readonly size: number;
  readonly timeoutMs: number;
  /** The lowest limit on values that the server can have. */
  readonly safeValueBytes: number;
}

export class RespPool {
  /** Set by a backend whose server can run commands in the caller's trace. */
  tracing: TracePrefix | undefined;
  private readonly connections: Connection<RespClient>[];
  private readonly limit: ValueLimit;

  constructor({ endpoints, dial, size, timeoutMs, safeValueBytes }: PoolOptions) {
    this.limit = new ValueLimit(safeValueBytes, (send) => {
      const connection = new Connection(new Endpoints([endpoints.current]), dial, timeoutMs);
      return connection.run(send).finally(() => connection.close());
    });
    this.connections = Array.from({ length: size }, () => new Connection(endpoints, dial, timeoutMs));
  }

  /** A key always uses the same connection, so its commands keep their order. */
  of(key: string): Connection<RespClient> {
    const { connections } = this;
    return connections[connections.length === 1 ? 0 : hash(key) % connections.length];
  }

  /** Sends one pipelined command per item, and returns the replies in the order of the items. */
  async each<R>(commands: readonly KeyCommand[], options?: RunOptions): Promise<R[]> {
    const replies = new Array<R>(commands.length);
    const groups = groupBy([...commands.keys()], (at) => this.of(commands[at].key));
    const { tracing } = this;
    const header = tracing?.source();
    const sendWith = (client: RespClient, indexes: number[], prefix: readonly Word[]): Promise<unknown> =>
      Promise.all(
        indexes.map(async (at) => {
          const { words } = commands[at];
          replies[at] = await call<R>(client, prefix.length === 0 ? words : [...prefix, ...words]);
        }),
      );
    const send = (client: RespClient, indexes: number[]): Promise<unknown> =>
      tracing?.apply(client, header, (prefix) => sendWith(client, indexes, prefix)) ?? sendWith(client, indexes, []);
    await Promise.all(
      [...groups].map(([connection, indexes]) => {
        const bytes = indexes.reduce((largest, at) => commands[at].words.reduce(largerValue, largest), 0);
        return connection.run((shared) => this.limit.send(shared, bytes, (client) => send(client, indexes)), options);
      }),
    );
    return replies;
  }

  /** Lists keys page by page. `nodeOf` chooses the server of a cluster. */
  async *scan(prefix: string, nodeOf = (client: RespClient): RespClient => client): AsyncGenerator<string[]> {
    const pattern = `${prefix.replace(/[*?[\]\\]/g, '\\$&')}*`;
    let cursor = '0';
    do {
      const words = ['scan', cursor, 'MATCH', pattern, 'COUNT', SCAN_COUNT];
      const [next, keys] = await this.of('').run(
        (client) => call<[Buffer, Buffer[]]>(nodeOf(client), words),
        REPEATABLE,
      );
      cursor = next.toString();
      yield keys.map(String);
    } while (cursor !== '0');
  }

  /** Prefers an open connection, so that the message leaves even if the process exits right after its write. */
  async publish(channel: () => string, message: string): Promise<void> {
    const connection = this.connections.find(({ isReady }) => isReady) ?? this.of(channel());
    await connection.run((client) => call(client, ['publish', channel(), message]), REPEATABLE);
  }

  close(): void {
    for (const connection of this.connections) connection.close();
  }
}

export interface KeyCommand {
  readonly key: string;
  readonly words: readonly Word[];
}

function largerValue(bytes: number, word: Word): number {
  return typeof word === 'object' ? Math.max(bytes, word.length) : bytes;
}

export function expiryWords(ttl: number): Word[] {
  return ttl === Infinity ? [] : ['PX', ttl];
}
