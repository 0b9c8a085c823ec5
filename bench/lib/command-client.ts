/** A small RESP client with a promise per reply. It never reconnects or retries, so the caller sees every failure. */
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import {
  decodeReply,
  encodeCommand,
  replyLength,
  RespError,
  RespPush,
  type RespValue,
  RespVerbatim,
} from '#libs/protocol/resp';

export interface Endpoint {
  readonly host: string;
  readonly port: number;
}

export type Command = readonly (string | number)[];
/** Bulk strings are decoded as Latin-1 text. Maps are arrays of pairs. */
export type Reply = null | boolean | number | bigint | string | RespError | readonly Reply[];

interface Waiter {
  readonly resolve: (reply: Reply) => void;
  readonly reject: (error: Error) => void;
}

/** The connection is closed if a reply is outstanding and no byte moves for this long. */
const SILENCE_LIMIT_MS = 30_000;

export class NoReply extends Error {}

export const encodeCommands = (commands: readonly Command[]): Buffer =>
  Buffer.concat(commands.map((command) => encodeCommand(command.map(String))));

export class CommandClient {
  /** Receives RESP3 push messages. */
  onPush: (items: readonly Reply[]) => void = () => undefined;
  private readonly waiters: Waiter[] = [];
  private unread: Buffer = Buffer.alloc(0);
  private failure = new Error('the connection was closed');

  private constructor(readonly socket: Socket) {
    socket.on('data', (chunk: Buffer) => this.onData(chunk));
    socket.on('error', (error) => (this.failure = error));
    socket.on('close', () => this.waiters.splice(0).forEach(({ reject }) => reject(this.failure)));
    socket.on('timeout', () => {
      if (socket.connecting || this.waiters.length > 0)
        socket.destroy(new NoReply(`no reply within ${SILENCE_LIMIT_MS / 1_000} s`));
    });
  }

  static async connect({ host, port }: Endpoint): Promise<CommandClient> {
    const client = new CommandClient(connect({ host, port, noDelay: true, timeout: SILENCE_LIMIT_MS }));
    await once(client.socket, 'connect');
    return client;
  }

  /** Sends the commands in one write. Error replies are returned; the promise rejects only if the connection ends. */
  pipeline(commands: readonly Command[]): Promise<Reply[]> {
    if (this.socket.destroyed) return Promise.reject(this.failure);
    const replies = commands.map(() => new Promise<Reply>((resolve, reject) => this.waiters.push({ resolve, reject })));
    this.socket.write(encodeCommands(commands));
    return Promise.all(replies);
  }

  /** Sends one command, and rejects on an error reply. */
  async call(...command: Command): Promise<Reply> {
    const [reply] = await this.pipeline([command]);
    if (reply instanceof RespError) throw new Error(`${command[0]}: ${reply.message}`);
    return reply;
  }

  close(): void {
    this.socket.destroy();
  }

  private onData(chunk: Buffer): void {
    this.unread = this.unread.length === 0 ? chunk : Buffer.concat([this.unread, chunk]);
    while (!this.socket.destroyed) {
      const length = replyLength(this.unread, 0, this.unread.length);
      if (length === 0) return;
      if (length < 0) return void this.socket.destroy(new Error('a reply is malformed'));
      const value = decodeReply(this.unread, 0, length);
      this.unread = this.unread.subarray(length);
      this.deliver(value);
    }
  }

  private deliver(value: RespValue): void {
    if (value instanceof RespPush) return this.onPush(value.items.map(toReply));
    const waiter = this.waiters.shift();
    if (waiter === undefined) this.socket.destroy(new Error('a reply has no command'));
    else waiter.resolve(toReply(value));
  }
}

function toReply(value: RespValue): Reply {
  if (value === null || typeof value !== 'object' || value instanceof RespError) return value;
  if (value instanceof Uint8Array) return Buffer.from(value.buffer, value.byteOffset, value.length).toString('latin1');
  if (value instanceof RespVerbatim) return toReply(value.content);
  return (value instanceof RespPush ? value.items : value).map(toReply);
}
