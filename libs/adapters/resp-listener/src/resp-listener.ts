import type net from 'node:net';
import { performance } from 'node:perf_hooks';
import type { ListenerTraffic, ListenerTuning, RespListenerOptions } from './listener-options.js';
import { RespConnection } from './resp-connection.js';
import { SharedReader, withSharedReads } from './shared-reads.js';
import { SocketServer, type TlsCredentials } from './socket-server.js';
import { type ListenerState, TcpClientSocket } from './tcp-client-socket.js';
import type { UnixSocket } from './unix-socket.js';

const TOO_MANY_CLIENTS = 'ERR max number of clients reached';
/**
 * The most connections beyond `maxClients` that are sent a refusal at once. Further ones are closed without a reply.
 */
const MAX_REFUSALS = 256;
/** The interval at which connections that wait for their last reply are checked. */
const FINISH_CHECK_MS = 20;
/** How long a closing listener waits for a client to pause. Afterwards, any moment without an open request will do. */
const PAUSE_WAIT_MS = 250;
/**
 * How long commands may still run after a client has half-closed (`printf 'PING\r
 * ' | nc`).
 */
const HALF_CLOSED_MS = 2_000;
/** The number of idle sweeps per timeout. A connection may be closed up to one sweep late. */
const SWEEPS_PER_TIMEOUT = 8;
const MAX_SWEEP_INTERVAL_MS = 2 ** 31 - 1;

/** Accepts Redis clients over TCP or TLS and hands their bytes to the host. */
export class RespListener<Session> {
  readonly traffic: ListenerTraffic = {
    bytesIn: 0,
    bytesOut: 0,
    accepted: 0,
    refused: 0,
    timedOut: 0,
    failedHandshakes: 0,
    failedAccepts: 0,
  };
  private readonly state: ListenerState = { traffic: this.traffic, tick: 0 };
  private readonly server: SocketServer;
  private readonly connections = new Set<RespConnection<Session>>();
  /** The sockets that read into the shared buffer. The server knows only the sockets that they replaced. */
  private readonly sockets = new Set<net.Socket>();
  /** Connections that are to be ended once they are idle. */
  private readonly finishing = new Set<RespConnection<Session>>();
  private finishTimer: NodeJS.Timeout | undefined;
  private pauseWaitEndsAtMs = Infinity;
  private inputEndsAtMs = Infinity;
  private sweepTimer: NodeJS.Timeout | undefined;

  /**
   * The server applies the keep-alive time that it was created with. After a change, it is set on each new connection.
   */
  private isTuned = false;

  constructor(private options: RespListenerOptions<Session>) {
    this.server = new SocketServer({
      addresses: options.addresses,
      port: options.port,
      reusePort: options.reusePort,
      socket: this.socketOptions(),
      tls: options.tls,
      hasCapacity: () => this.server.openSockets < this.options.maxClients + MAX_REFUSALS,
      onSocket: options.tls ? this.accept : this.acceptPlain,
      counters: this.traffic,
    });
  }

  /** The number of connections that have a session. */
  get openConnections(): number {
    return this.connections.size;
  }

  /**
   * Changes limits while clients are connected. Lowering `maxClients` closes no existing connection. The keep-alive
   * time applies only to new connections.
   */
  tune({ maxClients, keepAliveMs, idleTimeoutMs }: ListenerTuning): void {
    this.options = { ...this.options, maxClients, keepAliveMs };
    this.isTuned = true;
    if (idleTimeoutMs === this.options.idleTimeoutMs) return;
    this.options = { ...this.options, idleTimeoutMs };
    clearInterval(this.sweepTimer);
    for (const { client } of this.connections) client.lastTick = this.state.tick;
    if (this.server.isListening) this.startSweeps();
  }

  /** Starts listening and resolves with the port. Rejects with a ListenError. */
  async start(): Promise<number> {
    const port = await this.server.start();
    this.startSweeps();
    return port;
  }

  /** Also accepts clients on a Unix socket. They share the limits of the others. */
  startUnix(address: UnixSocket): Promise<void> {
    this.state.unixPath = address.path;
    return this.server.startUnix(address, (socket) => this.acceptPlain(socket, true));
  }

  /** Stops accepting and drops all connections, as a crash would. The listener can then start again. */
  async interrupt(): Promise<void> {
    clearInterval(this.sweepTimer);
    const closed = this.server.close();
    this.destroyAll();
    await closed;
  }

  /** Uses other TLS credentials for new connections. */
  setCredentials(credentials: TlsCredentials): void {
    this.server.setCredentials(credentials);
  }

  /**
   * Stops accepting and closes each connection when its client pauses, so that an exchange of several requests can finish.
   * After half of `graceMs` it accepts no more input, so that a busy client also gets all its replies.
   * Destroys the remaining connections after `graceMs`. Resolves when all are closed.
   */
  async close({ graceMs }: { readonly graceMs: number }): Promise<void> {
    clearInterval(this.sweepTimer);
    const closed = this.server.close();
    this.pauseWaitEndsAtMs = performance.now() + PAUSE_WAIT_MS;
    this.inputEndsAtMs = performance.now() + graceMs / 2;
    for (const connection of this.connections) this.finish(connection, graceMs);
    const cutOff = setTimeout(() => this.destroyAll(), graceMs);
    await closed;
    clearTimeout(cutOff);
  }

  private socketOptions(): net.ServerOpts {
    const { keepAliveMs, highWaterBytes } = this.options;
    return {
      noDelay: true,
      keepAlive: keepAliveMs > 0,
      keepAliveInitialDelay: keepAliveMs,
      highWaterMark: highWaterBytes,
      allowHalfOpen: true,
    };
  }

  private readonly track = (socket: net.Socket): void => {
    this.sockets.add(socket);
    socket.on('close', () => this.sockets.delete(socket));
  };

  private readonly acceptPlain = (accepted: net.Socket, isUnix = false): void => {
    const reader = new SharedReader();
    const socket = withSharedReads(accepted, reader);
    if (socket === undefined) return this.accept(accepted, undefined, isUnix);
    this.track(socket);
    this.accept(socket, reader, isUnix);
  };

  private readonly accept = (socket: net.Socket, reader?: SharedReader, isUnix = false): void => {
    socket.on('error', ignoreBecauseCloseFollows);
    // A handshake can finish after `close`.
    if (!this.server.isListening) return void socket.destroy();
    if (this.connections.size + this.server.pendingHandshakes >= this.options.maxClients)
      return this.refuse(socket, TOO_MANY_CLIENTS);
    const refusal = isUnix ? undefined : this.options.refusalOf?.(socket);
    if (refusal !== undefined) return this.refuse(socket, refusal);
    if (this.isTuned) socket.setKeepAlive(this.options.keepAliveMs > 0, this.options.keepAliveMs);
    this.traffic.accepted++;
    try {
      this.connections.add(new RespConnection(socket, reader, this.state, this.options, this.onEnd, this.onClose));
    } catch (error) {
      socket.destroy();
      if (!this.options.onHandlerError) throw error;
      this.options.onHandlerError(error, String(socket.remoteAddress));
    }
  };

  private refuse(socket: net.Socket, error: string): void {
    this.traffic.refused++;
    this.options.onRefused?.();
    const client = new TcpClientSocket(socket, this.state, () => undefined);
    client.write(Buffer.from(`-${error}\r\n`));
    client.end();
  }

  private readonly onEnd = (connection: RespConnection<Session>): void => {
    this.finish(connection, HALF_CLOSED_MS);
  };

  private readonly onClose = (connection: RespConnection<Session>): void => {
    this.connections.delete(connection);
    this.finishing.delete(connection);
  };

  /**
   * Ends the connection once all replies are written, and destroys it after `withinMs`. The client may take longer to
   * read what was written by then.
   */
  private finish(connection: RespConnection<Session>, withinMs: number): void {
    const nowMs = performance.now();
    connection.finishByMs = Math.min(connection.finishByMs, nowMs + withinMs);
    if (this.isFinished(connection, nowMs)) return;
    this.finishing.add(connection);
    // An immediate runs just after the sockets were read, so a check sees the requests that have arrived.
    this.finishTimer ??= setInterval(() => setImmediate(this.checkFinishing), FINISH_CHECK_MS);
  }

  private readonly checkFinishing = (): void => {
    const nowMs = performance.now();
    for (const connection of this.finishing) {
      if (this.isFinished(connection, nowMs)) this.finishing.delete(connection);
    }
    if (this.finishing.size > 0) return;
    clearInterval(this.finishTimer);
    this.finishTimer = undefined;
  };

  private isFinished(connection: RespConnection<Session>, nowMs: number): boolean {
    // The replies to a half-closed client's pipeline are paced by its reading. A listener that closes has its own limit.
    if (connection.isSending()) connection.finishByMs = Math.max(connection.finishByMs, nowMs + HALF_CLOSED_MS);
    if (nowMs >= this.inputEndsAtMs) connection.acceptsInput = false;
    const awaitsPause = connection.acceptsInput && nowMs < this.pauseWaitEndsAtMs;
    if (nowMs >= connection.finishByMs) connection.client.destroy();
    else if (awaitsPause ? connection.isAtRest() : connection.isAnswered()) connection.client.end();
    return connection.client.isEnding;
  }

  private destroyAll(): void {
    for (const connection of this.connections) connection.client.destroy();
    for (const socket of this.sockets) socket.destroy();
    this.server.destroySockets();
  }

  /**
   * Detects idle connections with a tick counter that every read and write stores, because net's own setTimeout moves a
   * timer each time.
   */
  private startSweeps(): void {
    const { idleTimeoutMs } = this.options;
    if (idleTimeoutMs <= 0) return;
    const intervalMs = Math.min(Math.max(1, Math.floor(idleTimeoutMs / SWEEPS_PER_TIMEOUT)), MAX_SWEEP_INTERVAL_MS);
    this.sweepTimer = setInterval(this.sweep, intervalMs).unref();
  }

  private readonly sweep = (): void => {
    const oldestTick = ++this.state.tick - SWEEPS_PER_TIMEOUT;
    for (const connection of this.connections) {
      if (connection.client.lastTick >= oldestTick || connection.awaitsReply()) continue;
      this.traffic.timedOut++;
      connection.client.destroy();
    }
  };
}

/** Ignores a reset or broken pipe, because the 'close' event follows. */
function ignoreBecauseCloseFollows(): void {}
