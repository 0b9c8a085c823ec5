/** Accepts connections on one port of several addresses, and completes their TLS handshakes if TLS is configured. */
import net from 'node:net';
import tls from 'node:tls';
import { ListenError } from './listen-error.js';
import { listenOnPath, type UnixSocket } from './unix-socket.js';

const BACKLOG = 4_096;

export interface BindAddress {
  readonly host: string;
  /** Whether `::` refuses IPv4 clients. */
  readonly ipv6Only?: boolean;
}

/** The PEM texts that can be replaced while the server runs. */
export interface TlsCredentials {
  readonly key: string | Buffer;
  readonly cert: string | Buffer;
  readonly passphrase?: string | undefined;
  /** If set, clients are asked for a certificate, which must be signed by one of these CAs. */
  readonly clientCa?: string | Buffer | undefined;
}

export interface ServerTls extends TlsCredentials {
  /** Whether a client may connect without a certificate although `clientCa` is set. */
  readonly isClientCertOptional?: boolean;
  readonly minVersion?: tls.SecureVersion;
  readonly handshakeTimeoutMs: number;
  readonly onFailedHandshake?: (reason: string) => void;
}

export interface SocketServerOptions {
  readonly addresses: readonly BindAddress[];
  /** 0 picks a port that is free on the first address. */
  readonly port: number;
  /** Whether other processes that also set this option may listen on the port (SO_REUSEPORT). */
  readonly reusePort?: boolean | undefined;
  readonly socket: net.ServerOpts;
  readonly tls?: ServerTls | undefined;
  /** Called before the handshake. If it returns false, the connection is closed without a reply. */
  readonly hasCapacity: () => boolean;
  /** Called after the handshake. */
  readonly onSocket: (socket: net.Socket) => void;
  readonly counters?: { failedHandshakes: number; failedAccepts: number };
}

export class SocketServer {
  private readonly servers: net.Server[] = [];
  private readonly sockets = new Set<net.Socket>();
  /** Does not listen itself. It receives the connections of all addresses. */
  private readonly tlsServer: tls.Server | undefined;
  private handshakes = 0;
  private removeSocketFile: (() => void) | undefined;

  constructor(private readonly options: SocketServerOptions) {
    this.tlsServer = options.tls && this.createTlsServer(options.tls);
  }

  get isListening(): boolean {
    return this.servers.length > 0;
  }

  /** The number of open connections, including those that are still in their handshake. */
  get openSockets(): number {
    return this.sockets.size;
  }

  get pendingHandshakes(): number {
    return this.handshakes;
  }

  /** Resolves with the port. Rejects with a {@link ListenError}, and then listens on no address. */
  async start(): Promise<number> {
    let { port } = this.options;
    try {
      for (const address of this.options.addresses) port = await this.listen(address, port);
    } catch (error) {
      void this.close();
      throw error;
    }
    return port;
  }

  /** Also listens on a Unix socket, whose connections have no TLS. */
  async startUnix(address: UnixSocket, onSocket: (socket: net.Socket) => void): Promise<void> {
    const server = net.createServer(this.options.socket, (socket) => {
      if (this.admit(socket)) onSocket(socket);
    });
    this.removeSocketFile = await listenOnPath(server, address, BACKLOG);
    this.servers.push(server.on('error', () => this.count('failedAccepts')));
  }

  /** Uses other credentials for new connections. Sessions from before the change cannot be resumed. */
  setCredentials(credentials: TlsCredentials): void {
    this.tlsServer?.setSecureContext(this.contextOptions(credentials));
  }

  /** Stops accepting. Resolves when every connection has closed. */
  async close(): Promise<void> {
    this.removeSocketFile?.();
    this.removeSocketFile = undefined;
    await Promise.all(this.servers.splice(0).map((server) => new Promise((resolve) => server.close(resolve))));
  }

  destroySockets(): void {
    for (const socket of this.sockets) socket.destroy();
  }

  private listen({ host, ipv6Only = false }: BindAddress, port: number): Promise<number> {
    const server = net.createServer(this.options.socket, this.accept);
    const { reusePort = false } = this.options;
    return new Promise((resolve, reject) => {
      const onError = (error: NodeJS.ErrnoException): void => reject(new ListenError(host, port, error));
      server.once('error', onError);
      server.listen({ host, port, ipv6Only: ipv6Only && net.isIPv6(host), reusePort, backlog: BACKLOG }, () => {
        server.off('error', onError);
        server.on('error', () => this.count('failedAccepts'));
        this.servers.push(server);
        resolve((server.address() as net.AddressInfo).port);
      });
    });
  }

  private admit(socket: net.Socket): boolean {
    if (!this.options.hasCapacity()) {
      socket.destroy();
      return false;
    }
    this.sockets.add(socket);
    socket.on('close', () => this.sockets.delete(socket));
    return true;
  }

  private readonly accept = (socket: net.Socket): void => {
    if (!this.admit(socket)) return;
    if (this.tlsServer === undefined) return this.options.onSocket(socket);
    this.handshakes++;
    // A client that leaves during the handshake must not hold its place until the timeout.
    socket.allowHalfOpen = false;
    this.tlsServer.emit('connection', socket);
  };

  /** Each connection ends its handshake with exactly one of the two events. */
  private createTlsServer(settings: ServerTls): tls.Server {
    const server = tls.createServer({
      ...this.options.socket,
      ...this.contextOptions(settings),
      handshakeTimeout: settings.handshakeTimeoutMs,
      requestCert: settings.clientCa !== undefined,
      rejectUnauthorized: settings.isClientCertOptional !== true,
    });
    server.on('secureConnection', (socket) => {
      this.handshakes--;
      // An optional certificate must still be valid if the client presents one.
      if (!socket.authorized && socket.getPeerX509Certificate() !== undefined) return this.failHandshake(socket);
      // Renegotiation would let a client repeat the expensive part of the handshake.
      socket.disableRenegotiation();
      socket.allowHalfOpen = this.options.socket.allowHalfOpen === true;
      this.options.onSocket(socket);
    });
    server.on('tlsClientError', (error, socket) => {
      this.handshakes--;
      this.failHandshake(socket, error);
    });
    return server;
  }

  private failHandshake(socket: tls.TLSSocket, error?: NodeJS.ErrnoException): void {
    this.count('failedHandshakes');
    socket.destroy();
    this.options.tls?.onFailedHandshake?.(String(socket.authorizationError ?? error?.code ?? error?.message));
  }

  private contextOptions({ key, cert, passphrase, clientCa }: TlsCredentials): tls.SecureContextOptions {
    return { key, cert, passphrase, ca: clientCa, minVersion: this.options.tls?.minVersion };
  }

  private count(counter: 'failedHandshakes' | 'failedAccepts'): void {
    if (this.options.counters !== undefined) this.options.counters[counter]++;
  }
}
