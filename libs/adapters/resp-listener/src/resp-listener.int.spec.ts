import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import net from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import tls from 'node:tls';
import type { ClientSocket, ClientSocketHandler } from '#libs/foundation/ports';
import { clientSocketContract, type ClientPeer } from '#libs/testing/ports-contract';
import { ListenError, RespListener, type RespListenerOptions, type ServerTls } from './index.js';
import { fileNeeds } from '../../../../test/support/prerequisites.js';

fileNeeds('openssl');

const HOST = '127.0.0.1';
const pause = (): Promise<void> => new Promise((resolve) => void setTimeout(resolve, 2));

async function until(condition: () => boolean): Promise<void> {
  for (let round = 0; !condition() && round < 5_000; round++) await pause();
  expect(condition()).toBe(true);
}

class SocketPeer implements ClientPeer {
  private readonly chunks: Buffer[] = [];
  receivedBytes = 0;
  closed = false;

  constructor(readonly socket: net.Socket) {
    socket.on('data', (chunk: Buffer) => {
      this.chunks.push(chunk);
      this.receivedBytes += chunk.length;
    });
    socket.on('error', () => undefined);
    socket.on('close', () => (this.closed = true));
    socket.on('end', () => socket.end());
  }

  send(bytes: Uint8Array): void {
    this.socket.write(bytes);
  }

  received(): Uint8Array {
    return Buffer.concat(this.chunks);
  }

  get text(): string {
    return Buffer.from(this.received()).toString();
  }

  pauseReading(): void {
    this.socket.pause();
  }

  resumeReading(): void {
    this.socket.resume();
  }

  end(): void {
    this.socket.end();
  }

  destroy(): void {
    this.socket.destroy();
  }
}

const peers: SocketPeer[] = [];
const listeners: { close(options: { graceMs: number }): Promise<void> }[] = [];

async function connectTo(port: number, ca?: string): Promise<SocketPeer> {
  const options = { host: HOST, port, allowHalfOpen: true };
  const socket = ca === undefined ? net.connect(options) : tls.connect({ ...options, ca, servername: 'localhost' });
  const peer = new SocketPeer(socket);
  peers.push(peer);
  await new Promise<void>((resolve, reject) => {
    socket.once(ca === undefined ? 'connect' : 'secureConnect', resolve);
    socket.once('error', reject);
  });
  return peer;
}

async function listen<Session>(
  handler: ClientSocketHandler<Session>,
  options: Partial<RespListenerOptions<Session>> = {},
): Promise<{ listener: RespListener<Session>; port: number }> {
  const listener = new RespListener<Session>({
    addresses: [{ host: HOST }],
    port: 0,
    handler,
    maxClients: 100,
    keepAliveMs: 60_000,
    idleTimeoutMs: 0,
    highWaterBytes: 64 * 1024,
    ...options,
  });
  listeners.push(listener);
  return { listener, port: await listener.start() };
}

afterEach(async () => {
  for (const peer of peers.splice(0)) peer.destroy();
  await Promise.all(listeners.splice(0).map((listener) => listener.close({ graceMs: 0 })));
});

/** Answers every input with `+OK`, unless the input begins with `wait`. */
function echoHandler(): ClientSocketHandler<ClientSocket> & { sessions: ClientSocket[]; closes: number } {
  return {
    sessions: [] as ClientSocket[],
    closes: 0,
    onConnect(socket) {
      this.sessions.push(socket);
      return socket;
    },
    onData: (socket, chunk) => {
      if (chunk[0] !== 0x77) socket.write(Buffer.from('+OK\r\n'));
    },
    onDrain: () => undefined,
    onClose() {
      this.closes++;
    },
  };
}

clientSocketContract('tcp', async (handler) => {
  const { port } = await listen(handler);
  return { connect: () => connectTo(port), settle: pause, close: async () => undefined };
});

function selfSigned(): ServerTls & { cert: string } {
  const folder = mkdtempSync(join(tmpdir(), 'hc-tls-'));
  try {
    const files = ['-keyout', join(folder, 'key.pem'), '-out', join(folder, 'cert.pem')];
    const subject = ['-subj', '/CN=localhost', '-addext', 'subjectAltName=DNS:localhost'];
    const curve = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:prime256v1'];
    const made = spawnSync('openssl', ['req', '-x509', '-nodes', '-days', '2', ...curve, ...files, ...subject]);
    expect(made.status).toBe(0);
    return {
      // Longer than any test, so a test fails if the listener waits for it.
      handshakeTimeoutMs: 600_000,
      key: readFileSync(join(folder, 'key.pem')),
      cert: readFileSync(join(folder, 'cert.pem'), 'utf8'),
    };
  } finally {
    rmSync(folder, { recursive: true });
  }
}

describe('with TLS', () => {
  let material: ServerTls & { cert: string };
  beforeAll(() => {
    material = selfSigned();
  });

  clientSocketContract('tls', async (handler) => {
    const { port } = await listen(handler, { tls: material });
    return { connect: () => connectTo(port, material.cert), settle: pause, close: async () => undefined };
  });

  it('survives clients that do not speak TLS', async () => {
    const { listener, port } = await listen(echoHandler(), { tls: material });
    const stranger = await connectTo(port);
    stranger.send(Buffer.from('PING\r\n'));
    await until(() => stranger.closed && listener.traffic.failedHandshakes === 1);
    const client = await connectTo(port, material.cert);
    client.send(Buffer.from('PING\r\n'));
    await until(() => client.text === '+OK\r\n');
  });

  it('counts unfinished handshakes as clients', async () => {
    const { listener, port } = await listen(echoHandler(), { tls: material, maxClients: 2 });
    const [silent] = [await connectTo(port), await connectTo(port)];
    const refused = await connectTo(port, material.cert);
    await until(() => refused.closed);
    expect(refused.text).toBe('-ERR max number of clients reached\r\n');
    silent.destroy();
    await until(() => listener.traffic.failedHandshakes === 1);
    const client = await connectTo(port, material.cert);
    client.send(Buffer.from('PING\r\n'));
    await until(() => client.text === '+OK\r\n');
  });

  it('closes connections beyond the margin for refusals before their handshake', async () => {
    const { port } = await listen(echoHandler(), { tls: material, maxClients: 1 });
    const waiting = await Promise.all(Array.from({ length: 257 }, () => connectTo(port)));
    const extra = await connectTo(port);
    await until(() => extra.closed);
    expect(waiting.filter((peer) => peer.closed)).toEqual([]);
  });

  it('ends a handshake at its timeout, even while bytes trickle in', async () => {
    const { listener, port } = await listen(echoHandler(), { tls: { ...material, handshakeTimeoutMs: 100 } });
    const slow = await connectTo(port);
    // The header of a 16 KB handshake record, whose body then arrives byte by byte.
    slow.send(Uint8Array.of(0x16, 3, 1, 0x3f, 0xff));
    const timer = setInterval(() => slow.send(Uint8Array.of(1)), 10);
    await until(() => slow.closed).finally(() => clearInterval(timer));
    expect(listener.traffic.failedHandshakes).toBe(1);
  });

  it('requires a client certificate if a CA is given', async () => {
    const handler = echoHandler();
    const { listener, port } = await listen(handler, { tls: { ...material, clientCa: material.cert } });
    const client = await connectTo(port, material.cert);
    await until(() => client.closed && listener.traffic.failedHandshakes === 1);
    expect(handler.sessions).toHaveLength(0);
  });

  it('does not wait for unfinished handshakes when it closes', async () => {
    const { listener, port } = await listen(echoHandler(), { tls: material });
    const client = await connectTo(port);
    await listener.close({ graceMs: 50 });
    await until(() => client.closed);
    expect(client.closed).toBe(true);
  });
});

describe('write', () => {
  it.each(['TCP', 'TLS'])('does not retain the buffers of small replies that wait on %s', async (transport) => {
    const handler = echoHandler();
    const material = transport === 'TLS' ? selfSigned() : undefined;
    const { port } = await listen(handler, { tls: material });
    const peer = await connectTo(port, material?.cert);
    await until(() => handler.sessions.length === 1);
    const [socket] = handler.sessions;
    let written = 0;
    do written += 1_000_000;
    while (socket.write(new Uint8Array(1_000_000)));
    const reply = Buffer.from('+OK\r\n');
    expect(socket.write(reply)).toBe(true);
    reply.fill(0);
    await until(() => peer.receivedBytes === written + reply.length);
    expect(peer.text.slice(written)).toBe('+OK\r\n');
  });

  it('returns true for small replies to a client that reads', async () => {
    const handler = echoHandler();
    const { port } = await listen(handler);
    await connectTo(port);
    await until(() => handler.sessions.length === 1);
    for (let i = 0; i < 100; i++) expect(handler.sessions[0].write(Buffer.from('+OK\r\n'))).toBe(true);
    expect(handler.sessions[0].queuedBytes).toBe(0);
  });
});

describe('RespListener', () => {
  it('refuses clients beyond its bound, and accepts another when one has left', async () => {
    const { listener, port } = await listen(echoHandler(), { maxClients: 2 });
    const first = await connectTo(port);
    await connectTo(port);
    const third = await connectTo(port);
    await until(() => third.closed);
    expect(third.text).toBe('-ERR max number of clients reached\r\n');
    expect(listener.traffic.refused).toBe(1);
    first.destroy();
    await until(() => listener.openConnections === 1);
    const fourth = await connectTo(port);
    fourth.send(Buffer.from('PING\r\n'));
    await until(() => fourth.text === '+OK\r\n');
    expect(listener.traffic).toMatchObject({ accepted: 3, bytesIn: 6 });
  });

  it('follows limits that change while clients are connected', async () => {
    const { listener, port } = await listen(echoHandler(), { maxClients: 1 });
    const first = await connectTo(port);
    await until(() => listener.openConnections === 1);
    listener.tune({ maxClients: 2, keepAliveMs: 60_000, idleTimeoutMs: 0 });
    const second = await connectTo(port);
    second.send(Buffer.from('PING\r\n'));
    await until(() => second.text === '+OK\r\n');
    listener.tune({ maxClients: 2, keepAliveMs: 0, idleTimeoutMs: 100 });
    await until(() => first.closed && second.closed);
    expect(listener.traffic).toMatchObject({ accepted: 2, refused: 0, timedOut: 2 });
  });

  it('names the remedy if the port is in use', async () => {
    const { port } = await listen(echoHandler());
    const second = listen(echoHandler(), { port });
    await expect(second).rejects.toBeInstanceOf(ListenError);
    await expect(second).rejects.toThrow(
      `cannot listen for Redis clients on ${HOST}:${port}: port ${port} is in use; stop the program that has it or choose another port`,
    );
  });

  it.each(['TCP', 'TLS'])('shares a %s port on request', async (kind) => {
    const credentials = kind === 'TLS' ? selfSigned() : undefined;
    const options = { reusePort: true, tls: credentials };
    const [first, second] = [echoHandler(), echoHandler()];
    const { listener, port } = await listen(first, options);
    await listen(second, { ...options, port });
    await expect(listen(echoHandler(), { port })).rejects.toThrow('is in use');
    const ask = async (): Promise<void> => {
      const peer = await connectTo(port, credentials?.cert);
      peer.send(Buffer.from('ping'));
      await until(() => peer.text === '+OK\r\n');
    };
    for (let i = 0; i < 40 && (first.sessions.length === 0 || second.sessions.length === 0); i++) await ask();
    expect([first.sessions.length > 0, second.sessions.length > 0]).toEqual([true, true]);
    await listener.close({ graceMs: 0 });
    for (let i = 0; i < 4; i++) await ask();
  });

  it('names the remedy if the address is not local', async () => {
    await expect(listen(echoHandler(), { addresses: [{ host: '192.0.2.1' }] })).rejects.toThrow(
      'is no address of this machine',
    );
  });

  it('closes connections that are idle for too long, and only those', async () => {
    const { listener, port } = await listen(echoHandler(), { idleTimeoutMs: 200 });
    const idle = await connectTo(port);
    const busy = await connectTo(port);
    const timer = setInterval(() => busy.send(Buffer.from('PING\r\n')), 10);
    try {
      await until(() => idle.closed);
      expect(busy.closed).toBe(false);
      expect(listener.traffic.timedOut).toBe(1);
    } finally {
      clearInterval(timer);
    }
  });

  it('does not close a connection whose reply takes longer than the idle timeout', async () => {
    const handler = echoHandler();
    const owed = new Set<ClientSocket>();
    const { listener, port } = await listen(handler, { idleTimeoutMs: 50, isIdle: (session) => !owed.has(session) });
    const waiting = await connectTo(port);
    await until(() => handler.sessions.length === 1);
    owed.add(handler.sessions[0]);
    const idle = await connectTo(port);
    await until(() => idle.closed);
    const later = await connectTo(port);
    await until(() => later.closed);
    expect(waiting.closed).toBe(false);
    handler.sessions[0].write(Buffer.from('+LATE\r\n'));
    owed.clear();
    await until(() => waiting.closed);
    expect(waiting.text).toBe('+LATE\r\n');
    expect(listener.traffic.timedOut).toBe(3);
  });

  it('does not close a subscribed connection', async () => {
    const handler = echoHandler();
    const isListening = (session: ClientSocket): boolean => session === handler.sessions[0];
    const { listener, port } = await listen(handler, { idleTimeoutMs: 50, isListening });
    const listening = await connectTo(port);
    await until(() => handler.sessions.length === 1);
    for (let i = 0; i < 2; i++) {
      const idle = await connectTo(port);
      await until(() => idle.closed);
    }
    expect(listening.closed).toBe(false);
    expect(listener.traffic.timedOut).toBe(2);
  });

  it('closes a connection whose handler throws, and keeps the others', async () => {
    const errors: unknown[] = [];
    const handler = echoHandler();
    const broken: ClientSocketHandler<ClientSocket> = {
      ...handler,
      onConnect: (socket) => {
        if (handler.sessions.push(socket) === 2) throw new Error('no session');
        return socket;
      },
      onData: (socket, chunk) => {
        if (chunk[0] === 0x21) throw new Error('a defect');
        handler.onData(socket, chunk);
      },
      onClose: () => undefined,
    };
    const { listener, port } = await listen(broken, { onHandlerError: (error) => errors.push(error) });
    const first = await connectTo(port);
    const second = await connectTo(port);
    const third = await connectTo(port);
    await until(() => second.closed);
    first.send(Buffer.from('!'));
    await until(() => first.closed);
    third.send(Buffer.from('PING\r\n'));
    await until(() => third.text === '+OK\r\n');
    expect(errors.map(String)).toEqual(['Error: no session', 'Error: a defect']);
    expect(listener.openConnections).toBe(1);
  });

  it('sends a whole reply to a half-closed client that reads slowly', async () => {
    const reply = Buffer.alloc(50_000_000, 'x');
    let isAnswered = false;
    const handler: ClientSocketHandler<ClientSocket> = {
      ...echoHandler(),
      onConnect: (socket) => socket,
      onData: (socket) => {
        socket.write(reply);
        isAnswered = true;
      },
      onClose: () => undefined,
    };
    const { port } = await listen(handler, { isIdle: () => isAnswered });
    const client = await connectTo(port);
    client.send(Buffer.from('GET large\r\n'));
    client.end();
    client.pauseReading();
    await new Promise((resolve) => setTimeout(resolve, 3_000));
    client.resumeReading();
    await until(() => client.closed);
    expect(client.receivedBytes).toBe(reply.length);
  });

  it('retains little of the input that arrives after a connection was ended', async () => {
    const handler = echoHandler();
    const { port } = await listen(handler);
    const client = await connectTo(port);
    await until(() => handler.sessions.length === 1);
    handler.sessions[0].end();
    for (let i = 0; i < 64; i++) client.send(Buffer.alloc(64 * 1024));
    await until(() => handler.closes === 1);
  });

  it('closes a connection whose client never closes its side', async () => {
    const handler = echoHandler();
    const { port } = await listen(handler);
    const client = net.connect({ host: HOST, port, allowHalfOpen: true });
    client.on('error', () => undefined).resume();
    await until(() => handler.sessions.length === 1);
    handler.sessions[0].end();
    await until(() => handler.closes === 1);
    client.destroy();
  });

  describe('close', () => {
    it('lets in-flight replies reach their clients, and ends the other connections', async () => {
      const handler = echoHandler();
      const { listener, port } = await listen(handler);
      const idle = await connectTo(port);
      const waiting = await connectTo(port);
      waiting.send(Buffer.from('wait'));
      await until(() => listener.traffic.bytesIn === 4);
      const closed = listener.close({ graceMs: 20_000 });
      await until(() => idle.closed);
      expect(waiting.closed).toBe(false);
      handler.sessions[1].write(Buffer.from('+LATE\r\n'));
      await closed;
      await until(() => waiting.closed);
      expect(waiting.text).toBe('+LATE\r\n');
      await expect(connectTo(port)).rejects.toThrow('ECONNREFUSED');
    });

    it('answers a request that has arrived but was not read yet', async () => {
      const handler = echoHandler();
      const { listener, port } = await listen(handler, { isIdle: () => true });
      const client = await connectTo(port);
      await until(() => handler.sessions.length === 1);
      client.send(Buffer.from('ping'));
      await listener.close({ graceMs: 20_000 });
      await until(() => client.closed);
      expect(client.text).toBe('+OK\r\n');
    });

    it('answers every accepted request of a client that always has one in flight', async () => {
      let accepted = 0;
      let answered = 0;
      const onData = (socket: ClientSocket, { length }: Uint8Array): void => {
        accepted += length;
        setTimeout(() => {
          answered += length;
          socket.write(Buffer.alloc(length, '+'));
        }, 200);
      };
      const { listener, port } = await listen({ ...echoHandler(), onData }, { isIdle: () => answered === accepted });
      const client = await connectTo(port);
      const timer = setInterval(() => client.closed || client.send(Buffer.from('?')), 2);
      await until(() => accepted > 0);
      await listener.close({ graceMs: 10_000 }).finally(() => clearInterval(timer));
      await until(() => client.closed);
      expect(client.text.length).toBe(accepted);
    }, 30_000);

    it('answers the rest of a pipeline that the host has held back', async () => {
      let accepted = 0;
      let isPaused = false;
      const onData = (socket: ClientSocket, { length }: Uint8Array): void => {
        socket.write(Buffer.alloc(length, '+'));
        if (accepted++ > 0) return;
        isPaused = true;
        socket.pauseReading();
        setTimeout(() => {
          isPaused = false;
          socket.resumeReading();
        }, 400);
      };
      const { listener, port } = await listen({ ...echoHandler(), onData }, { isIdle: () => !isPaused });
      const client = await connectTo(port);
      client.send(Buffer.from('?'));
      await until(() => accepted > 0);
      client.send(Buffer.from('???'));
      await listener.close({ graceMs: 20_000 });
      await until(() => client.closed);
      expect(client.text).toBe('++++');
    });

    it('asks the host which connections are idle', async () => {
      const handler = echoHandler();
      let busy = true;
      const { listener, port } = await listen(handler, { isIdle: () => !busy });
      const client = await connectTo(port);
      await until(() => handler.sessions.length === 1);
      const closed = listener.close({ graceMs: 20_000 });
      for (let round = 0; round < 50; round++) await pause();
      expect(client.closed).toBe(false);
      busy = false;
      await closed;
    });

    it('destroys connections that do not finish in time', async () => {
      const { listener, port } = await listen(echoHandler());
      const client = await connectTo(port);
      client.send(Buffer.from('wait'));
      await until(() => listener.traffic.bytesIn === 4);
      await listener.close({ graceMs: 30 });
      await until(() => client.closed);
      expect(listener.openConnections).toBe(0);
    });
  });
});
