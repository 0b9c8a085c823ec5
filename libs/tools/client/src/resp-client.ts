/**
 * Runs the commands of the admin tools, with text as arguments and replies. Unlike a `Connection`, it limits the time for
 * each reply and repeats nothing. Every error message starts with the server's address.
 */
import type { Socket } from 'node:net';
import type { ConnectionOptions } from 'node:tls';
import { RespError } from '#libs/protocol/resp';
import { type ConnectionLost, Pipeline } from './pipeline.js';
import { dial, whenConnected } from './tcp-server.js';
import { type Address, addressText, type ServerAccess } from './address.js';
import { NO_CLUSTER_SUPPORT, readClusterReport } from './cluster-report.js';
import { NEEDS_TLS, speaksTls, TLS_FLAG_ADVICE } from './speaks-tls.js';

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

type Login = Partial<Pick<ServerAccess, 'user' | 'password'>>;

export class RespClient {
  readonly name: string;
  private readonly socket: Socket;
  private readonly pipeline: Pipeline;
  /** The reply limits of the commands in flight, oldest first, with the times at which they were sent. */
  private readonly limits = new Map<NodeJS.Timeout, number>();
  private login: Login = {};
  /** True for a plain connection until its first reply, or until this side closes it. */
  private mayNeedTls: boolean;
  private tlsCheck: Promise<boolean> | undefined;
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
    this.name = addressText(address);
    this.socket = dial(address, tls).on('close', () => {
      clearInterval(this.busyCheck);
      this.probe?.close();
    });
    this.pipeline = new Pipeline(this.socket, { maxSilenceMs: Infinity });
    this.mayNeedTls = tls === undefined;
  }

  /** Waits for the connection, and authenticates if there is a password. */
  async open({ user, password }: Login): Promise<void> {
    this.login = { user, password };
    await whenConnected(this.socket).catch((error: NodeJS.ErrnoException) => {
      throw this.failure(error.message || error.code);
    });
    if (password !== undefined) await this.run('AUTH', ...(user === undefined ? [] : [user]), password);
  }

  /** Rejects on an error reply. */
  run(name: string, ...args: string[]): Promise<Reply> {
    return new Promise((resolve, reject) => {
      if (this.isClosed) return reject(this.failure(`the connection was closed before ${name} was sent`));
      const giveUp = (): void => reject(this.failure(`no reply to ${name} within ${REPLY_LIMIT_MS / 1000} s`));
      const limit = setTimeout(giveUp, REPLY_LIMIT_MS);
      this.limits.set(limit, performance.now());
      if (this.onBusy !== undefined) this.busyCheck ??= setInterval(() => void this.checkBusy(), BUSY_CHECK_MS).unref();
      void this.exchange(name, args)
        .then(resolve, reject)
        .finally(() => {
          clearTimeout(limit);
          this.limits.delete(limit);
        });
    });
  }

  get isClosed(): boolean {
    return this.pipeline.isClosed;
  }

  close(): void {
    this.mayNeedTls = false;
    this.pipeline.close();
  }

  private async exchange(name: string, args: readonly string[]): Promise<Reply> {
    const [reply] = await this.pipeline.send([[name, ...args]]).catch(async ({ message }: ConnectionLost) => {
      const needsTls = this.mayNeedTls && (await (this.tlsCheck ??= speaksTls(this.address)));
      throw this.failure(needsTls ? `${NEEDS_TLS}: ${TLS_FLAG_ADVICE}` : `${message} before ${name} was answered`);
    });
    this.mayNeedTls = false;
    if (reply instanceof RespError)
      throw new ReplyError(`${this.name}: ${name} answered "${reply.message}"`, reply.message);
    return decodeStrings(reply);
  }

  private failure(problem: string | undefined): ConnectionError {
    return new ConnectionError(`${this.name}: ${problem}`);
  }

  /** Restarts the reply limits if a node is busy. A user who may not ask still learns that the gateway is alive. */
  private async checkBusy(): Promise<void> {
    const [sentAtMs = Infinity] = this.limits.values();
    const waitedMs = performance.now() - sentAtMs;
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
    for (const limit of this.limits.keys()) limit.refresh();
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
