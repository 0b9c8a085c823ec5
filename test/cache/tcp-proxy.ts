// A loopback TCP proxy that can cut connections and delay replies.
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';

export class TcpProxy {
  private readonly sockets = new Set<Socket>();
  private readonly server = createServer((client) => this.forward(client));
  private isCut = false;
  private hold: { text: string; onHeld(release: () => void): void } | undefined;

  private constructor(private readonly targetPort: number) {}

  static async start(targetPort: number): Promise<TcpProxy> {
    const proxy = new TcpProxy(targetPort);
    await once(proxy.server.listen(0, '127.0.0.1'), 'listening');
    return proxy;
  }

  get address(): string {
    return `127.0.0.1:${(this.server.address() as AddressInfo).port}`;
  }

  /** Closes all connections, and new ones until `restore`. */
  cut(): void {
    this.isCut = true;
    for (const socket of this.sockets) socket.destroy();
  }

  restore(): void {
    this.isCut = false;
  }

  /** Holds back the next reply that contains `text`. Resolves with the function that lets it through. */
  holdReply(text: string): Promise<() => void> {
    return new Promise((onHeld) => (this.hold = { text, onHeld }));
  }

  async stop(): Promise<void> {
    this.cut();
    await once(this.server.close(), 'close');
  }

  private forward(client: Socket): void {
    if (this.isCut) return void client.destroy();
    const target = connect(this.targetPort, '127.0.0.1');
    for (const socket of [client, target]) {
      this.sockets.add(socket.setNoDelay());
      socket.on('error', () => {});
      socket.on('close', () => [client, target].forEach((end) => this.sockets.delete(end.destroy())));
    }
    client.pipe(target);
    target.on('data', (chunk) => {
      const { hold } = this;
      if (hold === undefined || !chunk.includes(hold.text)) return void client.write(chunk);
      this.hold = undefined;
      target.pause();
      hold.onHeld(() => {
        client.write(chunk);
        target.resume();
      });
    });
  }
}
