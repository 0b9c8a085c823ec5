/**
 * Keeps the system from handing out the fixed ports of a cluster as free ports. Admin listeners and outgoing connections
 * take free ports, and could otherwise get a gateway's port before it starts or while it restarts.
 *
 * A port is reserved by an idle connection that was accepted on it, after which the listener is closed. The system skips
 * such a port when it picks a free one, but a server that names the port can still listen on it.
 */
import { once } from 'node:events';
import { connect, createServer, type Server, type Socket } from 'node:net';
import type { Address } from '#libs/tools/client';

/** The reservation only makes a rare failure rarer, so the start does not wait long for it. */
const CONNECT_LIMIT_MS = 2_000;
const LOOPBACK: Readonly<Record<string, string>> = { '0.0.0.0': '127.0.0.1', '::': '::1' };

/** Returns a function that ends the reservations. They do not keep the process alive. A port that is in use is left out. */
export async function reservePorts(ports: readonly Address[]): Promise<() => void> {
  const sockets: Socket[] = [];
  const own: Socket[] = [];
  const keep = (socket: Socket): void => void sockets.push(socket.unref().on('error', () => undefined));
  // Windows does not let a server listen on a port that another process has bound.
  const wanted =
    process.platform === 'win32' ? [] : ports.map(({ host, port }) => ({ host: LOOPBACK[host] ?? host, port }));
  // All listeners are open before the first connection, whose own end also takes a free port.
  const servers = await Promise.all(wanted.map((address) => listen(address, keep)));
  await Promise.allSettled(
    servers.map(async (server, index) => {
      if (server === undefined) return;
      const socket = connect(wanted[index]);
      own.push(socket);
      keep(socket);
      await once(server, 'connection', { signal: AbortSignal.timeout(CONNECT_LIMIT_MS) });
    }),
  );
  for (const server of servers) server?.close();
  // A client that has connected meanwhile would wait for a reply for as long as the cluster runs.
  const ownPorts = new Set(own.map(({ localPort }) => localPort));
  for (const socket of sockets) if (!own.includes(socket) && !ownPorts.has(socket.remotePort)) socket.destroy();
  return () => sockets.forEach((socket) => socket.destroy());
}

function listen(address: Address, onConnection: (socket: Socket) => void): Promise<Server | undefined> {
  const server = createServer(onConnection);
  return new Promise((resolve) => {
    server.on('error', () => resolve(undefined)).listen({ ...address, exclusive: true }, () => resolve(server));
  });
}
