/** The backend for one or more Memcached servers. */
import { createHash } from 'node:crypto';
import type { Backend, BackendEntry, BackendSwap } from '../backend.js';
import { addressesOf, type Config } from '../config.js';
import { BackendError, ValueTooLargeError } from '../errors.js';
import { Connection, Endpoints } from './connection.js';
import { hash } from './hash.js';
import { type MemcachedClient, memcachedDial, type MemcachedReply, type MemcachedRequest } from './memjs-client.js';

const DEFAULT_PORT = 11_211;
const OPCODE = { get: 0x00, set: 0x01, add: 0x02, delete: 0x04, noop: 0x0a };
const STATUS = { ok: 0, notFound: 1, exists: 2, tooLarge: 3 };
const PLAIN_KEY = /^[!-~]{1,250}$/;
/** Memcached reads a longer TTL as a Unix time. */
const MAX_RELATIVE_SECONDS = 30 * 86_400;
const MAX_UNIX_SECONDS = 2 ** 31 - 1;

export class MemcachedBackend implements Backend {
  readonly name = 'memcached';
  readonly shards: { readonly names: readonly string[]; of(key: string): string };
  private readonly connections = new Map<string, Connection<MemcachedClient>>();

  constructor(config: Config, timeoutMs: number) {
    const dial = memcachedDial(config);
    for (const address of addressesOf(config, DEFAULT_PORT)) {
      this.connections.set(
        `${address.host}:${address.port}`,
        new Connection(new Endpoints([address]), dial, timeoutMs),
      );
    }
    const names = [...this.connections.keys()].sort();
    this.shards = { names, of: (key) => serverOf(names, key) };
  }

  async get(keys: readonly string[]): Promise<(Buffer | undefined)[]> {
    const replies = await Promise.all(keys.map((key) => this.send({ opcode: OPCODE.get, key })));
    return replies.map((reply) => reply?.val);
  }

  async set(entries: readonly BackendEntry[]): Promise<void> {
    await Promise.all(
      entries.map(({ key, value, ttl }) => this.send({ opcode: OPCODE.set, key, value, extras: extrasOf(ttl) })),
    );
  }

  async delete(keys: readonly string[]): Promise<number> {
    const replies = await Promise.all(keys.map((key) => this.send({ opcode: OPCODE.delete, key })));
    return replies.filter((reply) => reply !== undefined).length;
  }

  async swap({ key, expected, value, ttl }: BackendSwap): Promise<boolean> {
    const current = expected && (await this.send({ opcode: OPCODE.get, key }));
    if (expected !== undefined && !current?.val.equals(expected)) return false;
    const cas = current?.header.cas;
    const opcode = expected === undefined ? OPCODE.add : OPCODE.set;
    const request = value === undefined ? { opcode: OPCODE.delete } : { opcode, value, extras: extrasOf(ttl) };
    return (await this.send({ ...request, key, cas })) !== undefined;
  }

  async ping(): Promise<void> {
    const noop = (client: MemcachedClient): Promise<unknown> => client({ opcode: OPCODE.noop, key: '' });
    await Promise.all([...this.connections.values()].map((connection) => connection.run(noop, { isRepeatable: true })));
  }

  close(): void {
    for (const connection of this.connections.values()) connection.close();
  }

  /** Returns `undefined` if the key is missing or the condition does not hold. */
  private async send(request: MemcachedRequest): Promise<MemcachedReply | undefined> {
    const connection = this.connections.get(this.shards.of(request.key))!;
    const isRepeatable = request.value === undefined;
    const reply = await connection.run((client) => client({ ...request, key: wireKey(request.key) }), { isRepeatable });
    const { status } = reply.header;
    if (status === STATUS.ok) return reply;
    if (status === STATUS.notFound || status === STATUS.exists) return undefined;
    if (status === STATUS.tooLarge) throw new ValueTooLargeError("The value exceeds Memcached's item size limit");
    throw new BackendError(`Memcached replied with status ${status}: ${reply.val.toString()}`);
  }
}

/** Rendezvous hashing: adding or removing a server moves only the keys of that server. */
function serverOf(names: readonly string[], key: string): string {
  if (names.length === 1) return names[0];
  const pinned = key.slice(key.lastIndexOf('@') + 1);
  if (names.includes(pinned)) return pinned;
  const seed = hash(key);
  const scores = names.map((name) => hash(name, seed));
  return names[scores.indexOf(Math.max(...scores))];
}

/** No other key starts with `hc#`, so a hashed key cannot collide with a plain one. */
function wireKey(key: string): string {
  return PLAIN_KEY.test(key) ? key : `hc#${createHash('sha256').update(key).digest('base64url')}`;
}

/** The flags and the expiry. Memcached counts whole seconds and can be one early, so the TTL is rounded up by one. */
function extrasOf(ttl: number): Buffer {
  const seconds = Math.ceil(ttl / 1000) + 1;
  const expiry = seconds <= MAX_RELATIVE_SECONDS ? seconds : Math.ceil(Date.now() / 1000) + seconds;
  const extras = Buffer.alloc(8);
  extras.writeUInt32BE(expiry <= MAX_UNIX_SECONDS ? expiry : 0, 4);
  return extras;
}
