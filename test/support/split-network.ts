// One NATS server for each machine. Their routes pass through proxies, so that any machine can be cut off from the others.
import { TcpProxy } from '../cache/tcp-proxy.js';
import { type NatsServer, routeOf, startNatsServer, whenRouted } from './nats-server.js';

export class SplitNetwork {
  readonly servers: NatsServer[] = [];
  private readonly links: { readonly machines: readonly number[]; readonly proxy: TcpProxy }[] = [];

  async start(machines: number, config: string): Promise<void> {
    // Servers also dial the addresses that their peers advertise. That would bypass the proxies, so this one refuses them.
    const refusing = await this.link(0, []);
    refusing.cut();
    for (let machine = 0; machine < machines; machine++) {
      const routes: string[] = [];
      for (const [other, server] of this.servers.entries()) {
        const proxy = await this.link(Number(routeOf(server)?.split(':')[1]), [machine, other]);
        routes.push(`"nats://${proxy.address}"`);
      }
      const addresses = `listen: "127.0.0.1:-1", advertise: "${refusing.address}", routes: [${routes.join()}]`;
      const cluster = `cluster { name: test, no_advertise: true, ${addresses} }`;
      this.servers.push(await startNatsServer({ config: `${config}\n${cluster}` }));
      await whenRouted(this.servers[machine], machine);
    }
  }

  /** Returns the function that ends the split. */
  cutOff(machine: number): () => void {
    const links = this.links.filter(({ machines }) => machines.includes(machine));
    for (const { proxy } of links) proxy.cut();
    return () => links.forEach(({ proxy }) => proxy.restore());
  }

  async stop(): Promise<void> {
    await Promise.all([...this.servers, ...this.links.map(({ proxy }) => proxy)].map((each) => each.stop()));
  }

  private async link(port: number, machines: readonly number[]): Promise<TcpProxy> {
    const proxy = await TcpProxy.start(port);
    this.links.push({ machines, proxy });
    return proxy;
  }
}
