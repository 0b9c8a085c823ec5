/** One connection to a primary, on which this process is a replica: the handshake, the snapshot and the stream. */
import type { FileHandle } from 'node:fs/promises';
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { isTransient } from '#libs/protocol/rdb';
import { encodeCommand, RespError } from '#libs/protocol/resp';
import { ConnectionLost, type Server, StreamReader, ToolError } from '#libs/tools/client';
import { type EmptiedDocuments, ruleOfModules } from '../replay/emptied-documents.js';
import type { AnnouncedPort } from './announced-port.js';
import { append } from './temporary-file.js';

/** A primary sends a line every second while it prepares a snapshot, and by default a PING every 10 s afterwards. */
const MAX_SILENCE_MS = 60_000;
/** Valkey writes only the types that this version of itself can load, and ends the transfer at any other. */
const VALKEY_VERSION = '9.2.0';
const TRANSFER_HEADER = /^\$(?:EOF:(.{40})|(\d{1,15}))$/;

/** A point in the history of a primary. */
export interface Position {
  readonly replicationId: string;
  /** The number of bytes in the stream up to this point. */
  readonly offset: number;
}

/** Its methods throw `ConnectionLost` for a failure that a new connection may not have. */
export class ReplicaLink {
  /** Where the stream of this connection starts. */
  start: Position = { replicationId: '?', offset: -2 };
  /** Whether a snapshot precedes the stream. */
  hasSnapshot = true;
  /** The rule of the primary's JSON module, if it names one. */
  emptiedDocuments: EmptiedDocuments | undefined;
  private readonly input: StreamReader;
  private readonly onAbort = (): void => this.close();

  private constructor(
    readonly name: string,
    private readonly socket: Duplex,
    private readonly signal: AbortSignal,
  ) {
    const chunks: AsyncIterator<Buffer> = socket.on('error', () => undefined)[Symbol.asyncIterator]();
    this.input = new StreamReader({ next: () => this.nextChunk(chunks) });
    signal.addEventListener('abort', this.onAbort);
  }

  /** Asks to continue after `position`, or for a snapshot. The signal closes the link. */
  static async open(
    server: Server,
    position: Position | undefined,
    port: AnnouncedPort | undefined,
    signal: AbortSignal,
  ): Promise<ReplicaLink> {
    const socket = await server.connect().catch((error: NodeJS.ErrnoException) => {
      throw new ConnectionLost(error.message || error.code);
    });
    const link = new ReplicaLink(server.name, socket, signal);
    try {
      signal.throwIfAborted();
      await link.greet(server);
      link.emptiedDocuments = ruleOfModules(await link.modules());
      if (port !== undefined) await link.announce(port);
      await link.synchronize(position ?? link.start);
      return link;
    } catch (error) {
      link.close();
      throw error;
    }
  }

  /** Appends the snapshot to the file, and returns its length. */
  async receiveSnapshot(file: FileHandle, onProgress: (bytes: number) => void): Promise<number> {
    const line = await this.line();
    const header = TRANSFER_HEADER.exec(line);
    if (header === null) throw new ConnectionLost(`the source sent no snapshot: ${line}`);
    // A diskless transfer has no length. It ends with the mark, and nothing follows before the first acknowledgement.
    const mark = header[1] === undefined ? undefined : Buffer.from(header[1], 'latin1');
    const length = Number(header[2] ?? Infinity);
    let tail = Buffer.alloc(0);
    for (let bytes = 0; bytes < length;) {
      const chunk = await this.read(length - bytes);
      await append(file, chunk);
      onProgress((bytes += chunk.length));
      if (mark === undefined) continue;
      tail = Buffer.concat([tail, chunk.subarray(-mark.length)]).subarray(-mark.length);
      if (tail.equals(mark)) return bytes - mark.length;
    }
    return length;
  }

  /** Returns the next bytes. */
  async read(maxBytes = Infinity): Promise<Buffer> {
    return (await this.input.some(maxBytes)) ?? closed();
  }

  acknowledge(offset: number): void {
    if (this.socket.writable && !this.socket.writableNeedDrain) this.send(['REPLCONF', 'ACK', String(offset)]);
  }

  close(): void {
    this.signal.removeEventListener('abort', this.onAbort);
    this.socket.destroy();
  }

  private async greet({ user, password }: Server): Promise<void> {
    if (password !== undefined) await this.call(['AUTH', ...(user === undefined ? [] : [user]), password]);
    await this.call(['REPLCONF', 'capa', 'eof', 'capa', 'psync2']);
    // Redis refuses this option.
    this.send(['REPLCONF', 'version', VALKEY_VERSION]);
    await this.line();
  }

  /** Returns the reply to INFO modules, or no text if the source refuses it. */
  private async modules(): Promise<string> {
    this.send(['INFO', 'modules']);
    const length = /^\$(\d{1,7})$/.exec(await this.line())?.[1];
    return length === undefined ? '' : ((await this.input.bytes(Number(length))) ?? closed()).toString('latin1');
  }

  private async announce(port: AnnouncedPort): Promise<void> {
    const { localAddress } = this.socket as Partial<Socket>;
    const number = localAddress === undefined ? undefined : await port.openOn(localAddress);
    if (number !== undefined) await this.call(['REPLCONF', 'listening-port', String(number)]);
  }

  private async synchronize({ replicationId, offset }: Position): Promise<void> {
    const reply = await this.call(['PSYNC', replicationId, String(offset + 1)]);
    const full = /^\+FULLRESYNC (\w+) (\d+)$/.exec(reply);
    // After a failover, the new primary continues the same history under a new id.
    const partial = /^\+CONTINUE(?: (\w+))?$/.exec(reply);
    if (full !== null) this.start = { replicationId: full[1], offset: Number(full[2]) };
    else if (partial !== null && offset >= 0) this.start = { replicationId: partial[1] ?? replicationId, offset };
    else throw new ToolError(`${this.name}: the reply to PSYNC is not that of Redis or Valkey`);
    this.hasSnapshot = full !== null;
  }

  private async call(words: readonly string[]): Promise<string> {
    this.send(words);
    const line = await this.line();
    if (!line.startsWith('-')) return line;
    const error = new RespError(line.slice(1));
    if (isTransient(error) || error.code === 'NOMASTERLINK') throw new ConnectionLost(error.message);
    const advice = words[0] === 'AUTH' ? '' : '; --follow needs a source that accepts this user as a replica';
    throw new ToolError(`${this.name}: ${words[0]}: ${error.message.replace(/\.$/, '')}${advice}`);
  }

  private send(words: readonly string[]): void {
    this.socket.write(encodeCommand(words));
  }

  /** Skips the empty lines that keep the connection alive. */
  private async line(): Promise<string> {
    for (;;) {
      const line = (await this.input.line()) ?? closed();
      if (line !== '') return line;
    }
  }

  private async nextChunk(chunks: AsyncIterator<Buffer>): Promise<IteratorResult<Buffer>> {
    const giveUp = (): void => void this.socket.destroy(new Error(`no data for ${MAX_SILENCE_MS / 1000} s`));
    const silence = setTimeout(giveUp, MAX_SILENCE_MS);
    try {
      return await chunks.next();
    } catch (error) {
      this.signal.throwIfAborted();
      throw new ConnectionLost((error as Error).message);
    } finally {
      clearTimeout(silence);
    }
  }
}

function closed(): never {
  throw new ConnectionLost('the connection was closed');
}
