/** Connects a Nest application to the listening addresses. Nest alone can listen on only one address. */
import type { Socket } from 'node:net';
import type { NestExpressApplication } from '@nestjs/platform-express';
import { SocketServer } from '#libs/adapters/resp-listener';
import type { ListenerTls } from './listener-tls.js';
import { listenError } from './ports.js';
import type { ServiceContext } from '../service-context.js';

export class HttpListener {
  private readonly server: SocketServer;
  private readonly tls: ListenerTls | undefined;
  private readonly isShared: boolean;
  /** Many standalone servers get no HTTP request, so their plain ports create the application for the first connection. */
  private readonly isLazy: boolean;
  private loading: Promise<void> | undefined;
  private app: NestExpressApplication | undefined;
  private closed: Promise<void> | undefined;

  constructor(
    private readonly setting: 'admin_port' | 'http_port',
    { addresses, config, endpoints, role, settings, tls }: ServiceContext,
    private readonly createApp: () => Promise<NestExpressApplication>,
  ) {
    this.tls = setting === 'http_port' ? tls.rest : undefined;
    this.isShared = setting === 'http_port' && config.network.reusePort;
    this.isLazy = role === 'standalone' && this.tls === undefined;
    this.server = new SocketServer({
      addresses,
      port: setting === 'http_port' ? endpoints.httpPort : endpoints.adminPort,
      reusePort: this.isShared,
      socket: { allowHalfOpen: true, noDelay: true },
      tls: this.tls?.serverOptions,
      hasCapacity: () => this.server.pendingHandshakes < settings.current.limits.maxClients,
      onSocket: (socket) => this.accept(socket),
    });
  }

  /** Creates the application, unless the first connection is to do that. */
  async prepare(): Promise<void> {
    if (!this.isLazy) await this.load();
  }

  /** Rejects with a StartError if the port cannot be used. */
  async open(): Promise<void> {
    await this.prepare();
    await this.listen();
    this.tls?.watch((credentials) => this.server.setCredentials(credentials));
  }

  async listen(): Promise<void> {
    await this.server
      .start()
      .catch((error: unknown) => Promise.reject(listenError(this.setting, error, this.isShared)));
  }

  /** Stops accepting and drops all connections, until the next {@link listen}. */
  async interrupt(): Promise<void> {
    const closed = this.server.close();
    this.server.destroySockets();
    await closed;
  }

  /** Closes idle connections and waits for the others, which are destroyed after `limitMs`. */
  close(limitMs: number): Promise<void> {
    this.tls?.stop();
    const limit = setTimeout(() => this.server.destroySockets(), limitMs);
    this.closed ??= Promise.all([this.server.close(), this.loading?.then(() => this.app?.close())]).then(
      () => undefined,
    );
    return this.closed.finally(() => clearTimeout(limit));
  }

  private accept(socket: Socket): void {
    if (this.app !== undefined) return void this.app.getHttpServer().emit('connection', socket);
    // Meanwhile the socket buffers its input, up to its high-water mark. It ends only if it has received nothing.
    const drop = (): void => void socket.destroy();
    socket.on('error', drop).on('end', drop);
    void this.load().then(() => {
      if (!socket.destroyed) this.accept(socket.off('error', drop).off('end', drop));
    });
  }

  private load(): Promise<void> {
    return (this.loading ??= this.createApp().then(async (app) => {
      await app.init();
      // On this event, the HTTP server starts to track connections, which its request timeouts and `close` depend on.
      app.getHttpServer().emit('listening');
      this.app = app;
    }));
  }
}
