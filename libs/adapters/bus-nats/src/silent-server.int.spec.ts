// A bus whose server completes the handshake and then reads nothing, as a frozen or overloaded one does.
import { once } from 'node:events';
import { createServer, type Server, type Socket } from 'node:net';
import { until } from '../../../../test/support/until.js';
import { connectNats, type NatsBus, type NatsOptions } from './index.js';

const PAYLOAD = new Uint8Array(1_000_000);
const INFO = { version: '2.9.10', headers: true, max_payload: PAYLOAD.length };

describe('nats bus with a server that does not read', () => {
  const sockets: Socket[] = [];
  const servers: Server[] = [];
  let bus: NatsBus;

  async function listen(): Promise<string> {
    const server = createServer((socket) => {
      sockets.push(socket.on('error', () => undefined));
      socket.write(`INFO ${JSON.stringify(INFO)}\r\n`);
      socket.on('data', (chunk) => chunk.includes('PING') && socket.pause().write('PONG\r\n'));
    });
    servers.push(server);
    await once(server.listen(0, '127.0.0.1'), 'listening');
    return `127.0.0.1:${server.address().port}`;
  }

  async function open(options: Partial<NatsOptions>): Promise<void> {
    bus = await connectNats({ servers: options.servers ?? [await listen()], closeTimeoutMs: 50, ...options });
  }

  function fillSendBuffer(): void {
    while (bus.publish('nobody', PAYLOAD));
    expect(bus.pendingBytes).toBeGreaterThan(PAYLOAD.length);
  }

  afterEach(async () => {
    for (const server of servers.splice(0)) server.close();
    for (const socket of sockets.splice(0)) socket.destroy();
    await bus.close();
  });

  it('reconnects although its send buffer is full', async () => {
    await open({ pingIntervalMs: 100 });
    fillSendBuffer();
    await until('the bus has connected again', () => sockets.length > 1);
  }, 30_000);

  it('tries another server before the one that fell silent', async () => {
    await open({ servers: [await listen(), await listen()], pingIntervalMs: 400 });
    const silentPort = sockets[0].localPort;
    await until('the bus has connected again', () => sockets.length > 1);
    expect(sockets[1].localPort).not.toBe(silentPort);
  }, 30_000);

  /** Connects by name. The server then announces addresses, which puts its name at the head of the client's list. */
  async function openAndAnnounce(othersOf: (own: string) => string[]): Promise<void> {
    const own = await listen();
    await open({ servers: [own.replace('127.0.0.1', 'localhost')], pingIntervalMs: 400, attemptTimeoutMs: 600_000 });
    sockets[0].write(`INFO ${JSON.stringify({ ...INFO, connect_urls: othersOf(own) })}\r\n`);
  }

  it('passes over the silent server both by name and by address', async () => {
    const other = await listen();
    await openAndAnnounce((own) => [own, other]);
    await until('the bus has connected again', () => sockets.length > 1);
    expect(`127.0.0.1:${sockets[1].localPort}`).toBe(other);
  }, 30_000);

  it('gives up another address that is silent too, and returns to the first server', async () => {
    const other = await listen();
    let isAbandoned = false;
    servers[0].removeAllListeners('connection');
    servers[0].on('connection', (socket) => socket.resume().on('close', () => (isAbandoned = true)));
    await openAndAnnounce(() => [other]);
    await until('the bus has connected again', () => isAbandoned && sockets.length > 1);
    expect(`127.0.0.1:${sockets[1].localPort}`).not.toBe(other);
  }, 30_000);

  it('closes although its send buffer is full', async () => {
    await open({ pingIntervalMs: 600_000 });
    fillSendBuffer();
    await bus.close();
    expect(bus.status).toBe('closed');
  });

  it.each([1, 2])('takes a message after unanswered ping %d as a sign of life', async (count) => {
    await open({ pingIntervalMs: 200 });
    bus.subscribe('news', () => undefined);
    const pings: number[] = [];
    for await (const status of bus.connection.status()) {
      if (status.type !== 'ping') break;
      if (pings.push(status.pendingPings) === count) sockets[0].write('MSG news 1 0\r\n\r\n');
    }
    expect(pings.slice(count + 1)).toEqual([1, 2, 3]);
  });
});
