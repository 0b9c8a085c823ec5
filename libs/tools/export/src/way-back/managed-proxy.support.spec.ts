// A proxy in front of one real Redis that enforces the documented rules of two kinds of managed service.
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';
import { latin1Bytes } from '#libs/foundation/kernel';
import { textOf, wordsOf } from '#libs/protocol/rdb';
import { encodeCommand, replyLength } from '#libs/protocol/resp';
import { keysOfCommand, slotOf } from '#libs/tools/import';

/**
 * `serverless` is ElastiCache Serverless: a cluster with one virtual node. The others are Redis Cloud and Azure Managed Redis,
 * which look like one server, with the hashing policies "Redis" and "Standard".
 */
export type ManagedKind = 'serverless' | 'sharded' | 'sharded-standard';

const MAX_SERVERLESS_WORDS = 3_999;
const NOT_SERVERLESS = new Set(['FUNCTION', 'FCALL', 'KEYS', 'MEMORY', 'MOVE', 'OBJECT', 'SWAPDB', 'WAIT', 'WATCH']);
const SLOTS_PER_SHARD = 4_096;
const NODE_ID = 'a'.repeat(40);
const CROSSSLOT = "-CROSSSLOT Keys in request don't hash to the same slot\r\n";

const bulk = (text: string) => `$${text.length}\r\n${text}\r\n`;
const sha = (text: string) => createHash('sha1').update(text, 'latin1').digest('hex');

/** Makes a script fail if it uses a key that it has not declared, or calls a command with too many words. */
function guarded(script: string, maxWords: number): string {
  return `local declared = {}
for _, key in ipairs(KEYS) do declared[key] = true end
local function guard(call) return function(...)
  if select('#', ...) > ${maxWords} then error('too many arguments') end
  if not declared[(select((...) == 'XGROUP' and 3 or 2, ...))] then error('undeclared key') end
  return call(...)
end end
local redis = { call = guard(redis.call), pcall = guard(redis.pcall) }
${script}`;
}

/** Passes on the complete RESP values of each chunk. */
function onValues(socket: Socket, take: (values: Buffer[]) => void): void {
  let rest = Buffer.alloc(0);
  socket.on('data', (chunk: Buffer) => {
    const values: Buffer[] = [];
    rest = Buffer.concat([rest, chunk]);
    for (let length; rest.length > 0 && (length = replyLength(rest, 0, rest.length)) > 0; rest = rest.subarray(length))
      values.push(rest.subarray(0, length));
    take(values);
  });
}

export async function startManagedProxy(kind: ManagedKind, redisPort: number) {
  const sockets = new Set<Socket>();
  /** Each shard has its own script cache. */
  const scripts = new Map<string, string>();
  const isServerless = kind === 'serverless';

  function slotOfKey(key: Uint8Array): number {
    const tag = kind === 'sharded-standard' ? /^.*\{(.*)\}.*$/s.exec(textOf(key))?.[1] : undefined;
    return slotOf(tag === undefined ? key : latin1Bytes(tag));
  }

  function serverlessReply(name: string, argument: string, count: number): string | undefined {
    if (count > MAX_SERVERLESS_WORDS) return '-ERR Protocol error: too many arguments\r\n';
    if (NOT_SERVERLESS.has(name)) return `-ERR unknown command '${name}'\r\n`;
    // The sections of INFO are not documented, so this has only what a cluster client needs.
    if (name === 'INFO') return bulk(argument === 'cluster' ? '# Cluster\r\ncluster_enabled:1\r\n' : '');
    if (name !== 'CLUSTER') return undefined;
    if (argument === 'NODES') return bulk(`${NODE_ID} 127.0.0.1:${port}@0 myself,master - 0 0 0 connected 0-16383\n`);
    return `*1\r\n*3\r\n:0\r\n:16383\r\n*3\r\n${bulk('127.0.0.1')}:${port}\r\n${bulk(NODE_ID)}`;
  }

  function serve(client: Socket): void {
    const redis = connect(redisPort, '127.0.0.1').setNoDelay();
    /** For each pending request, the reply that replaces that of Redis. */
    const replacements: (string | undefined)[] = [];
    let transaction: { slots: Set<number>; hasFailed: boolean } | undefined;

    /** Returns the request for Redis, or the proxy's own reply. */
    function route(bytes: Buffer, name: string, words: Uint8Array[]): Uint8Array | string {
      const argument = textOf(words[1] ?? '');
      const reply = isServerless ? serverlessReply(name, argument, words.length) : undefined;
      if (reply !== undefined) return reply;
      if (name === 'SELECT' && argument !== '0') return '-ERR DB index is out of range\r\n';
      const slots = transaction?.slots ?? new Set<number>();
      for (const key of keysOfCommand(name, bytes)) slots.add(slotOfKey(key));
      if (slots.size > 1) return CROSSSLOT;
      if (name !== 'EVAL' && name !== 'EVALSHA') return bytes;
      if (slots.size === 0) return '-ERR a script needs a key\r\n';
      const shard = Math.floor([...slots][0] / SLOTS_PER_SHARD);
      if (name === 'EVALSHA') {
        const known = scripts.get(`${shard} ${argument}`);
        return known === undefined
          ? '-NOSCRIPT No matching script.\r\n'
          : encodeCommand([name, known, ...words.slice(2)]);
      }
      const script = guarded(argument, isServerless ? MAX_SERVERLESS_WORDS : 2 ** 31);
      scripts.set(`${shard} ${sha(argument)}`, sha(script));
      return encodeCommand([name, script, ...words.slice(2)]);
    }

    function forward(bytes: Buffer): Uint8Array {
      const words = wordsOf({ bytes });
      const name = textOf(words[0]).toUpperCase();
      const isAborted = name === 'EXEC' && transaction?.hasFailed === true;
      if (name === 'MULTI') transaction = { slots: new Set(), hasFailed: false };
      if (name === 'EXEC' || name === 'DISCARD') transaction = undefined;
      const routed = isAborted ? '-EXECABORT Transaction discarded.\r\n' : route(bytes, name, words);
      replacements.push(typeof routed === 'string' ? routed : undefined);
      if (typeof routed !== 'string') return routed;
      if (transaction !== undefined) transaction.hasFailed = true;
      return encodeCommand([isAborted ? 'DISCARD' : 'PING']);
    }

    onValues(client, (requests) => redis.write(Buffer.concat(requests.map(forward))));
    onValues(redis, (replies) => {
      const own = replacements.splice(0, replies.length);
      client.write(Buffer.concat(replies.map((reply, i) => (own[i] === undefined ? reply : Buffer.from(own[i])))));
    });
    for (const socket of [client, redis]) {
      sockets.add(socket);
      socket.on('error', () => undefined).on('close', () => [client, redis].forEach((each) => each.destroy()));
    }
  }

  const server = createServer({ noDelay: true }, serve).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as { port: number };
  return {
    port,
    async stop(): Promise<void> {
      for (const socket of sockets) socket.destroy();
      await once(server.close(), 'close');
    },
  };
}
