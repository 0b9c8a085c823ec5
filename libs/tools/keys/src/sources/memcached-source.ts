/**
 * Memcached 1.6 as a source. `lru_crawler metadump` lists the keys into a temporary file, because the crawler would wait
 * for a slow reader. The values are then read with meta commands. A first pass looks for client flags, so that an import
 * that would lose them ends before it has changed the target.
 */
import { randomUUID } from 'node:crypto';
import { type FileHandle, open, unlink } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Duplex } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import type { RdbKey } from '#libs/protocol/rdb';
import {
  counted,
  keyText,
  type Server,
  type SilenceOptions,
  SilenceWatch,
  StreamReader,
  ToolError,
} from '#libs/tools/client';
import { type Batch, MAX_BATCH_BYTES, MAX_BATCH_KEYS, type Source } from './source.js';

const PLACE = { store: 'default', database: 0 };
const BUSY_DELAY_MS = 200;
/** Memcached counts in whole seconds, on a clock that it advances once per second. */
const EXPIRY_PRECISION_MS = 3_000;

export interface MemcachedOptions extends SilenceOptions {
  readonly retryMs: number;
  /** Accepts items with client flags. */
  readonly dropsFlags?: boolean;
  readonly warn: (text: string) => void;
}

export async function openMemcachedSource(server: Server, options: MemcachedOptions): Promise<Source> {
  const socket = await server.connect().catch((error: NodeJS.ErrnoException) => {
    throw new ToolError(`${server.name}: ${error.message || error.code}`);
  });
  const client = new MemcachedClient(server.name, socket, options);
  let list: FileHandle | undefined;
  const close = async (): Promise<void> => {
    socket.destroy();
    await list?.close();
  };
  try {
    const path = join(tmpdir(), `hypercache-keys-${randomUUID()}`);
    const file = (list = await open(path, 'wx+', 0o600));
    await unlink(path);
    const keys = await client.listKeys(file, options.retryMs);
    if (options.dropsFlags !== true) for await (const names of namesIn(file)) await client.checkFlags(names);
    return {
      // The next listing has another order, so no position stays valid.
      identity: randomUUID(),
      sizes: [{ place: PLACE, keys }],
      libraries: [],
      policy: 'allkeys-lru',
      expiryPrecisionMs: EXPIRY_PRECISION_MS,
      batches: () => batchesOf(client, file, options),
      close,
    };
  } catch (error) {
    const problem = socket.readable ? undefined : await server.tlsProblem?.();
    await close();
    throw problem === undefined ? error : new ToolError(`${server.name}: ${problem}`);
  }
}

async function* namesIn(list: FileHandle): AsyncGenerator<Buffer[]> {
  const lines = StreamReader.ofFile(list);
  for (let line = await lines.line(); line !== undefined;) {
    const names: Buffer[] = [];
    for (let bytes = 0; line !== undefined && names.length < MAX_BATCH_KEYS && bytes < MAX_BATCH_BYTES;) {
      const [name, size] = line.split(' ');
      const text = name.replaceAll(/%([\dA-F]{2})/gi, (_, hex: string) => String.fromCharCode(parseInt(hex, 16)));
      names.push(Buffer.from(text, 'latin1'));
      bytes += Number(size);
      line = await lines.line();
    }
    yield names;
  }
}

async function* batchesOf(
  client: MemcachedClient,
  list: FileHandle,
  { warn }: MemcachedOptions,
): AsyncGenerator<Batch> {
  client.flaggedItems = client.missingItems = 0;
  for await (const names of namesIn(list)) yield { place: PLACE, keys: await client.read(names) };
  const { flaggedItems, missingItems } = client;
  if (missingItems > 0) warn(`${counted(missingItems, 'listed key')} had expired or could not be found again.`);
  if (flaggedItems > 0) warn(`${counted(flaggedItems, 'item')} had client flags, which are not kept.`);
}

class MemcachedClient {
  flaggedItems = 0;
  missingItems = 0;
  private readonly input: StreamReader;

  constructor(
    private readonly name: string,
    private readonly socket: Duplex,
    private readonly options: MemcachedOptions,
  ) {
    // The reader reports errors. This listener covers the time before its first read.
    socket.on('error', () => undefined);
    this.input = new StreamReader(this.chunks());
  }

  /** Writes one line per key, with its encoded name and its size. Returns the number of keys. */
  async listKeys(file: FileHandle, retryMs: number): Promise<number> {
    const deadlineMs = performance.now() + retryMs;
    // Walking the hash table finds every key once. Older servers walk the LRU lists, in which keys can move.
    let line = await this.ask('lru_crawler metadump hash');
    const walk = line.startsWith('BADCLASS') ? 'all' : 'hash';
    while (/^(BUSY|BADCLASS|ERROR locked)/.test(line) && performance.now() < deadlineMs) {
      await sleep(BUSY_DELAY_MS);
      line = await this.ask(`lru_crawler metadump ${walk}`);
    }
    let count = 0;
    let unwritten = '';
    for (; line !== 'END'; line = await this.line()) {
      const item = /^key=(\S+) .*\bsize=(\d+)/.exec(line);
      if (item === null) throw this.failure(`lru_crawler metadump: ${line}`);
      unwritten += `${item[1]} ${item[2]}\n`;
      if (++count % MAX_BATCH_KEYS !== 0) continue;
      await file.appendFile(unwritten, 'latin1');
      unwritten = '';
    }
    await file.appendFile(unwritten, 'latin1');
    return count;
  }

  /** Asks for the value, the remaining seconds and the client flags, without counting as a use. */
  async read(names: readonly Buffer[]): Promise<RdbKey[]> {
    this.socket.write(names.map((name) => `mg ${keyArgument(name)} v t f u\r\n`).join(''), 'latin1');
    const keys: RdbKey[] = [];
    for (const key of names) {
      const line = await this.line();
      const item = /^VA (\d+) t(-?\d+) f(\d+)/.exec(line);
      if (line.startsWith('EN')) this.missingItems++;
      else if (item === null) throw this.failure(`cannot read key ${keyText(key)}: ${line}`);
      if (item === null) continue;
      const [length, seconds, flags] = item.slice(1).map(Number);
      const bytes = await this.input.bytes(length + 2);
      if (bytes === undefined) throw this.failure(`the connection was closed in the value of key ${keyText(key)}`);
      this.admitFlags(key, flags);
      const expiresAtMs = seconds < 0 ? 0 : Date.now() + seconds * 1000;
      keys.push({ key, expiresAtMs, value: { type: 'string', bytes: bytes.subarray(0, length) } });
    }
    return keys;
  }

  async checkFlags(names: readonly Buffer[]): Promise<void> {
    this.socket.write(names.map((name) => `mg ${keyArgument(name)} f u\r\n`).join(''), 'latin1');
    // `read` reports any other reply.
    for (const key of names) this.admitFlags(key, Number(/^\w\w f(\d+)/.exec(await this.line())?.[1] ?? 0));
  }

  private admitFlags(key: Buffer, flags: number): void {
    if (flags === 0) return;
    this.flaggedItems++;
    if (this.options.dropsFlags === true) return;
    throw this.failure(
      `key ${keyText(key)} has the client flags ${flags}, which often mark a serialized or compressed value and cannot be kept; --drop-flags imports the values without them`,
    );
  }

  private ask(command: string): Promise<string> {
    this.socket.write(`${command}\r\n`);
    return this.line();
  }

  private async line(): Promise<string> {
    const line = await this.input.line();
    if (line === undefined) throw this.failure('the connection was closed');
    return line;
  }

  private async *chunks(): AsyncGenerator<Buffer> {
    const { socket } = this;
    const chunks = socket[Symbol.asyncIterator]() as AsyncIterator<Buffer>;
    for (;;) {
      const silence = new SilenceWatch(this.options, (problem) => socket.destroy(new Error(problem)));
      const chunk = await chunks
        .next()
        .catch((error: Error) => Promise.reject(this.failure(error.message)))
        .finally(() => silence.stop());
      if (chunk.done === true) return;
      yield chunk.value;
    }
  }

  private failure(problem: string): ToolError {
    return new ToolError(`${this.name}: ${problem}`);
  }
}

/** Keys from the binary protocol can contain any byte. */
function keyArgument(name: Buffer): string {
  return name.some((byte) => byte <= 0x20) ? `${name.toString('base64')} b` : name.toString('latin1');
}
