/** A minimal pipelining RESP2 client. Every error message starts with the server's address. */
import { connect, type Socket } from 'node:net';
import { connect as connectTls, type ConnectionOptions, TLSSocket } from 'node:tls';
import { decodeReply, encodeCommand, replyLength, RespError } from '#libs/protocol/resp';
import { addressText, type Address, type Connection } from './connection-options.js';
import { NO_CLUSTER_SUPPORT, readClusterReport } from './cluster-report.js';
import { NEEDS_TLS, speaksTls, TLS_FLAG_ADVICE } from './speaks-tls.js';

const CONNECT_LIMIT_MS = 5_000;
const REPLY_LIMIT_MS = 10_000;
/** While a reply is late, the client asks this often whether a node is busy. */
const BUSY_CHECK_MS = 2_000;
/** One check also finds nodes that delay nothing, such as another gateway that collects its garbage. */
const CHECKS_BEFORE_NAMING = 2;
/** The reply limit is not extended beyond this time. Normally the gateway's own deadline ends the wait much earlier. */
const MAX_BUSY_WAIT_MS = 300_000;

export type Reply = string | number | null | Reply[];

/** The server could not be reached or did not reply. A command that was sent may have been executed. */
export class ConnectionError extends Error {}

/** The server replied with an error. */
export class ReplyError extends Error {
  constructor(
    message: string,
    /** The error as the server sent it. */
    readonly reply: string,
  ) {
    super(message);
  }
}

type Login = Partial<Pick<Connection, 'user' | 'password'>>;

interface PendingCommand {
  readonly name: string;
  readonly sentAtMs: number;
  readonly timeout: NodeJS.Timeout;
  readonly resolve: (reply: Reply) => void;
  readonly reject: (error: Error) => void;
}

export class RespClient {
  readonly name: string;
  private readonly socket: Socket;
  private readonly pending: PendingCommand[] = [];
  private unread: Buffer = Buffer.alloc(0);
  private login: Login = {};
  /** True for a plain connection until its first reply, or until this side closes it. */
  private mayNeedTls: boolean;
  private busyCheck: NodeJS.Timeout | undefined;
  /** The second connection, while it asks for the busy nodes. */
  private probe: RespClient | undefined;
  /** The number of checks that found each node busy. A node is named once, although its work may change while it catches up. */
  private readonly busyCounts = new Map<string, number>();

  /** With `onBusy`, a command waits beyond the reply limit while a node is busy. It is called with a message for the user. */
  constructor(
    readonly address: Address,
    private readonly tls?: ConnectionOptions,
    private readonly onBusy?: (message: string) => void,
  ) {
    const { host, port } = address;
    this.name = addressText(address);
    this.socket = (tls === undefined ? connect(port, host) : connectTls(port, host, tls)).setNoDelay();
    this.socket.on('data', (chunk: Buffer) => this.onData(chunk));
    this.mayNeedTls = tls === undefined;
    let reason: string | undefined;
    this.socket.on('error', (error) => (reason ??= error.message));
    this.socket.on('close', () => void this.rejectPending(reason ?? 'the connection was closed'));
  }

  /** Waits for the connection, and authenticates if there is a password. */
  async open({ user, password }: Login): Promise<void> {
    this.login = { user, password };
    await this.whenConnected();
    if (password !== undefined) await this.run('AUTH', ...(user === undefined ? [] : [user]), password);
  }

  /** Rejects on an error reply. */
  run(name: string, ...args: string[]): Promise<Reply> {
    return new Promise((resolve, reject) => {
      if (this.isClosed)
        return reject(new ConnectionError(`${this.name}: the connection was closed before ${name} was sent`));
      const timeout = setTimeout(
        () => reject(new ConnectionError(`${this.name}: no reply to ${name} within ${REPLY_LIMIT_MS / 1000} s`)),
        REPLY_LIMIT_MS,
      );
      this.pending.push({ name, sentAtMs: performance.now(), timeout, resolve, reject });
      if (this.onBusy !== undefined) this.busyCheck ??= setInterval(() => void this.checkBusy(), BUSY_CHECK_MS).unref();
      this.socket.write(encodeCommand([name, ...args].map((word) => Buffer.from(word, 'utf8'))));
    });
  }

  get isClosed(): boolean {
    return this.socket.destroyed;
  }

  close(): void {
    this.mayNeedTls = false;
    this.socket.destroy();
  }

  /** Restarts the reply limits if a node is busy. A user who may not ask still learns that the gateway is alive. */
  private async checkBusy(): Promise<void> {
    const waitedMs = performance.now() - (this.pending[0]?.sentAtMs ?? Infinity);
    if (waitedMs < BUSY_CHECK_MS || waitedMs > MAX_BUSY_WAIT_MS || this.probe !== undefined) return;
    const probe = (this.probe = new RespClient(this.address, this.tls));
    try {
      await probe.open(this.login);
      const report = await readClusterReport((subcommand) =>
        probe.run('CLUSTER', subcommand).catch((error: unknown) => {
          if (!(error instanceof ReplyError && NO_CLUSTER_SUPPORT.test(error.reply))) throw error;
        }),
      );
      const busy = /^hypercache_busy_nodes:(.+)$/m.exec(report ?? '')?.[1];
      if (busy === undefined) return;
      for (const [node, work] of busy.split(',').map((entry) => entry.split('='))) {
        const count = (this.busyCounts.get(node) ?? 0) + 1;
        this.busyCounts.set(node, count);
        if (count === CHECKS_BEFORE_NAMING)
          this.onBusy?.(`Waiting for ${node}, which is busy with long work (${work}).`);
      }
    } catch (error) {
      if (!(error instanceof ReplyError && error.reply.startsWith('NOPERM'))) return;
    } finally {
      probe.close();
      this.probe = undefined;
    }
    for (const { timeout } of this.pending) timeout.refresh();
  }

  private whenConnected(): Promise<void> {
    return new Promise((resolve, reject) => {
      const fail = (reason: string | undefined): void => {
        clearTimeout(timeout);
        reject(new ConnectionError(`${this.name}: ${reason}`));
      };
      const timeout = setTimeout(() => fail(`no connection within ${CONNECT_LIMIT_MS / 1000} s`), CONNECT_LIMIT_MS);
      this.socket.once('error', (error: NodeJS.ErrnoException) => fail(error.message || error.code));
      this.socket.once('close', () => fail('the connection was closed'));
      this.socket.once(this.socket instanceof TLSSocket ? 'secureConnect' : 'connect', () => {
        clearTimeout(timeout);
        resolve();
      });
    });
  }

  private onData(chunk: Buffer): void {
    const bytes = this.unread.length === 0 ? chunk : Buffer.concat([this.unread, chunk]);
    let offset = 0;
    while (offset < bytes.length) {
      const length = replyLength(bytes, offset, bytes.length);
      if (length === 0) break;
      if (length < 0) return void this.socket.destroy(new Error('the server does not speak the Redis protocol'));
      this.onReply(decodeReply(bytes.subarray(offset, offset + length)));
      offset += length;
    }
    this.unread = bytes.subarray(offset);
  }

  private onReply(reply: unknown): void {
    this.mayNeedTls = false;
    const command = this.pending.shift();
    if (command === undefined) return;
    clearTimeout(command.timeout);
    if (reply instanceof RespError) {
      command.reject(new ReplyError(`${this.name}: ${command.name} answered "${reply.message}"`, reply.message));
    } else {
      command.resolve(decodeStrings(reply));
    }
  }

  private async rejectPending(reason: string): Promise<void> {
    clearInterval(this.busyCheck);
    this.probe?.close();
    const needsTls = this.mayNeedTls && this.pending.length > 0 && (await speaksTls(this.address));
    for (const { name, timeout, reject } of this.pending.splice(0)) {
      clearTimeout(timeout);
      const problem = needsTls ? `${NEEDS_TLS}: ${TLS_FLAG_ADVICE}` : `${reason} before ${name} was answered`;
      reject(new ConnectionError(`${this.name}: ${problem}`));
    }
  }
}

function decodeStrings(value: unknown): Reply {
  if (value instanceof Uint8Array) return Buffer.from(value).toString('utf8');
  return Array.isArray(value) ? value.map(decodeStrings) : (value as Reply);
}

/** Converts a RESP2 map, which is a flat list of names and values, to an object. */
export function fieldsOf(reply: Reply): Record<string, Reply> {
  const list = Array.isArray(reply) ? reply : [];
  const fields: Record<string, Reply> = Object.create(null);
  for (let index = 0; index < list.length; index += 2) fields[String(list[index])] = list[index + 1];
  return fields;
}

export function listOf(reply: Reply | undefined): Reply[] {
  return Array.isArray(reply) ? reply : [];
}
