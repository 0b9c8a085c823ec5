import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import net from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { connectNats } from '#libs/adapters/bus-nats';
import { busContract } from '#libs/testing/ports-contract';
import { type CertificateFiles, makeCertificate } from '../../../../test/support/certificates.js';
import { type NatsServer, startNatsServer } from '../../../../test/support/nats-server.js';
import { areAllThreadsStopped } from '../../../../test/support/stopped-threads.js';
import { until } from '../../../../test/support/until.js';
import {
  cleanUp,
  cleanups,
  introduce,
  LOOPBACK,
  MEMBERS,
  type Node,
  type NodeOptions,
  Relay,
  shorten,
  startNode,
  whenConnected,
} from './direct-pair.support.spec.js';
import { fileNeeds } from '../../../../test/support/prerequisites.js';

fileNeeds('nats-server', 'openssl');

const HELLO_BYTES = 53;
/** The contract's subjects that their sender also receives, and the replies to requests, are not point-to-point. */
const SHARED_SUBJECT = /^(?:self|loop|x\.y|work|job\.x|_INBOX\..*)$/;

let nats: NatsServer;
let folder: string;
let trusted: NodeOptions;
let untrusted: NodeOptions;

function tlsOptions(own: CertificateFiles, authority: CertificateFiles): NodeOptions {
  const [cert, key, ca] = [own.cert, own.key, authority.cert].map((path) => readFileSync(path, 'utf8'));
  return { clientTls: { cert, key, ca }, serverTls: { cert, key, clientCa: ca, handshakeTimeoutMs: 5_000 } };
}

beforeAll(async () => {
  nats = await startNatsServer();
  folder = mkdtempSync(join(tmpdir(), 'hc-direct-'));
  const [ca, otherCa] = ['ca', 'other-ca'].map((name) => makeCertificate(folder, name));
  trusted = tlsOptions(makeCertificate(folder, 'node', { issuer: ca }), ca);
  untrusted = tlsOptions(makeCertificate(folder, 'stranger', { issuer: otherCa }), ca);
});
afterEach(cleanUp);
afterAll(async () => {
  await nats.stop();
  rmSync(folder, { recursive: true, force: true });
});

const startPair = (ofA: NodeOptions = {}, ofB = ofA, url = nats.url) =>
  Promise.all([startNode(url, 'a', ofA), startNode(url, 'b', ofB)]);
const reasonsOf = ({ events }: Node) => events.flatMap((event) => (event.kind === 'fallback' ? [event.reason] : []));

/** Returns the numbers that arrive at a node. */
async function listen(node: Node, subject: string): Promise<number[]> {
  const numbers: number[] = [];
  node.bus.subscribe(subject, ({ payload }) => numbers.push(Number(Buffer.from(payload).toString())));
  await node.nats.flush();
  return numbers;
}

async function expectDelivery(a: Node, b: Node): Promise<void> {
  const [atA, atB] = [await listen(a, 'check.a'), await listen(b, 'check.b')];
  a.bus.publish('check.b', Buffer.from('1'));
  b.bus.publish('check.a', Buffer.from('2'));
  await until('both messages arrive', () => atA.length + atB.length === 2);
  expect([atB, atA]).toEqual([[1], [2]]);
}

/** Sends bytes to a node's port, and returns the response once the node has closed the connection. */
async function responseTo(node: Node, bytes: Buffer): Promise<string> {
  let response = '';
  const socket = net.connect(node.port, LOOPBACK, () => socket.write(bytes));
  socket.on('data', (chunk) => (response += chunk)).on('error', () => undefined);
  await new Promise((resolve) => socket.once('close', resolve));
  return response;
}

for (const name of ['TCP', 'TLS']) {
  busContract({
    name: `direct over ${name}`,
    create: async () => {
      const to = (peer: string): NodeOptions => ({
        ...(name === 'TLS' && trusted),
        routes: { receiverOf: (subject) => (SHARED_SUBJECT.test(subject) ? undefined : peer) },
      });
      const [a, b] = await startPair(to('b'), to('a'));
      introduce(a, b);
      await whenConnected(a, b);
      // The contract counts its own messages only.
      for (const node of [a, b]) Object.assign(node.nats.traffic, node.bus.statistics.traffic);
      const [ofA, ofB] = [a, b].map(({ bus }) => bus.statistics.traffic);
      const settle = async (): Promise<void> => {
        for (let round = 0; round < 3; round++) {
          await a.nats.flush();
          await b.nats.flush();
          await until(
            'nothing is in flight',
            () => ofA.messagesOut === ofB.messagesIn && ofB.messagesOut === ofA.messagesIn,
          );
        }
      };
      return { a: a.bus, b: b.bus, settle, close: () => a.close().then(b.close) };
    },
  });
}

describe('a change of carrier', () => {
  it('keeps every message and their order, in both directions, although NATS is slower', async () => {
    const server = await startNatsServer();
    cleanups.push(() => server.stop());
    const [a, b] = await startPair({}, {}, server.url);
    const [atA, atB] = [await listen(a, 'to.a'), await listen(b, 'to.b')];
    const relay = await Relay.before(b);
    let sent = 0;
    const send = async (): Promise<void> => {
      a.bus.publish('to.b', Buffer.from(String(sent)));
      b.bus.publish('to.a', Buffer.from(String(sent++)));
      await nextTurn();
    };
    // NATS stalls before the dialer switches, so its messages on the connection arrive first.
    relay.rewrite = (chunk) => {
      if (a.bus.statistics.traffic.messagesOut > 0) return chunk;
      process.kill(server.pid, 'SIGSTOP');
      // The chunk must not be forwarded while a thread of the server still runs.
      while (!areAllThreadsStopped(server.pid));
      return chunk;
    };
    introduce(a, b);
    while (a.bus.statistics.traffic.messagesOut < 50) await send();
    expect(b.bus.statistics.traffic.messagesIn).toBe(0);
    server.thaw();
    while (b.bus.statistics.traffic.messagesOut < 50) await send();
    await until('all messages arrive', () => atA.length >= sent && atB.length >= sent);
    const expected = Array.from({ length: sent }, (_, index) => index);
    expect([atA, atB]).toEqual([expected, expected]);
    expect([a.statuses, b.statuses]).toEqual([[], []]);
  });

  it.each(['reset', 'black hole'])('follows a %s, reports possible loss once, and is undone later', async (fault) => {
    const [a, b] = await startPair();
    const relay = await Relay.before(b);
    introduce(a, b);
    await whenConnected(a, b);
    shorten({ silenceMs: 200, handshakeMs: 200 }, a, b);
    relay.isBlackHole = true;
    if (fault === 'reset') relay.cut();
    await until('a new attempt has failed', () => a.bus.statistics.failedAttempts > 0);
    await expectDelivery(a, b);
    for (const node of [a, b]) {
      expect(node.statuses).toEqual(['connected']);
      expect(reasonsOf(node)).toHaveLength(1);
      expect(node.bus.statistics).toMatchObject({ fallbacks: 1, traffic: { messagesOut: 0 } });
    }
    relay.isBlackHole = false;
    await whenConnected(a, b);
    await expectDelivery(a, b);
    expect(a.bus.statistics.traffic).toMatchObject({ messagesOut: 1, messagesIn: 1 });
  });

  it('loses nothing when a node stops, and reports what that node did not handle', async () => {
    const [a, b] = await startPair({ bounds: { closeMs: 15_000 } });
    introduce(a, b);
    await whenConnected(a, b);
    const notices: string[] = [];
    a.bus.subscribe('reply.*', ({ subject, noResponders }) => noResponders && notices.push(subject));
    const atA = await listen(a, 'to.a');
    b.bus.publish('to.a', Buffer.from('1'));
    const closed = b.bus.close();
    a.bus.publish('to.b', Buffer.from('2'), { replyTo: 'reply.17' });
    await closed;
    await until('the connection has ended', () => a.events.at(-1)?.kind === 'ended');
    expect({ atA, notices, statuses: a.statuses }).toEqual({ atA: [1], notices: ['reply.17'], statuses: [] });
    expect(a.bus.statistics.fallbacks).toBe(0);
  });

  it('follows NATS: connections close while it is away, and return with it', async () => {
    const server = await startNatsServer();
    cleanups.push(() => server.stop());
    const [a, b] = await startPair({ bounds: { handshakeMs: 200 } }, undefined, server.url);
    introduce(a, b);
    await whenConnected(a, b);
    await server.stop();
    await until('both are disconnected', () => a.bus.status === 'disconnected' && b.bus.status === 'disconnected');
    expect([a.bus.peerCounts.connected, a.bus.publish('to.b', Buffer.from('1'))]).toEqual([0, false]);
    await server.restart();
    await whenConnected(a, b);
    await expectDelivery(a, b);
  });

  it('follows the table: a replaced process loses its connection and gets no new one', async () => {
    const [a, b] = await startPair();
    introduce(a, b);
    await whenConnected(a, b);
    const members = [MEMBERS[0], { ...MEMBERS[1], incarnation: 3 }];
    const successor = await startNode(nats.url, 'b');
    successor.bus.follow(members, 3);
    a.bus.follow(members, 1);
    await whenConnected(a, successor);
    expect(reasonsOf(a)).toEqual(['another process has its node id']);
    expect(b.bus.peerCounts.connected).toBe(0);
  });

  it('follows the table: a peer that stays down loses its connection', async () => {
    const [a, b] = await startPair();
    introduce(a, b);
    await whenConnected(a, b);
    shorten({ downGraceMs: 30, handshakeMs: 200 }, a, b);
    b.bus.follow([{ ...MEMBERS[0], isUp: false }, MEMBERS[1]], 2);
    await until('the connection is closed', () => b.bus.statistics.fallbacks > 0);
    await until('a new offer has failed', () => a.bus.statistics.failedAttempts > 0);
    expect(reasonsOf(b)).toEqual(['the cluster table does not list it as running']);
  });

  it("waits for the listener's table if the offer arrives first", async () => {
    const [a, b] = await startPair();
    a.bus.follow(MEMBERS, 1);
    await until('the offer has arrived', () => b.nats.traffic.messagesIn === 1);
    b.bus.follow(MEMBERS.slice(1), 2);
    b.bus.follow(MEMBERS, 2);
    await whenConnected(a, b);
    expect(a.bus.statistics.failedAttempts).toBe(0);
  });
});

describe('a peer without a usable carrier', () => {
  async function expectFallback(a: Node, b: Node, reason: RegExp): Promise<void> {
    await until('several attempts have failed', () => a.bus.statistics.failedAttempts >= 3);
    await expectDelivery(a, b);
    expect(reasonsOf(a)).toEqual([expect.stringMatching(reason)]);
    expect([a.bus.statistics.traffic.messagesOut, b.bus.statistics.traffic.messagesOut]).toEqual([0, 0]);
    expect([a.statuses, b.statuses]).toEqual([[], []]);
  }

  it('is served over NATS if it has none', async () => {
    const [a, b] = await startPair();
    await b.bus.close();
    await b.nats.flush();
    introduce(a, b);
    await expectFallback(a, b, /has the direct carrier disabled/);
  });

  it('is served over NATS if its port closes connections', async () => {
    const [a, b] = await startPair();
    b.bus.address = { host: LOOPBACK, port: a.port };
    introduce(a, b);
    await expectFallback(a, b, /closed|ECONNRESET|EPIPE/);
  });

  it('is served over NATS if its proof is wrong', async () => {
    const [a, b] = await startPair();
    (await Relay.before(b)).rewrite = (chunk) => Buffer.alloc(chunk.length);
    introduce(a, b);
    await expectFallback(a, b, /failed to authenticate/);
  });

  it.each([
    ['only the dialer has TLS', () => [trusted, {}], /only one of the two nodes/],
    ['only the listener has TLS', () => [{}, trusted], /only one of the two nodes/],
    ["the listener's certificate is not trusted", () => [trusted, untrusted], /certificate/],
    ["the dialer's certificate is not trusted", () => [untrusted, trusted], /closed|alert|ECONNRESET/],
    [
      'the certificate is for another name',
      () => [{ clientTls: { ...trusted.clientTls, servername: 'other' } }, trusted],
      /altnames/,
    ],
  ])('is served over NATS if %s', async (_, options, reason) => {
    const [a, b] = await startPair(...options());
    introduce(a, b);
    await expectFallback(a, b, reason);
  });
});

describe('the port', () => {
  /** Returns a pair whose hello was recorded and did not arrive, so that `b` still expects it. */
  async function interruptedPair(bounds = {}) {
    const [a, b] = await startPair({ bounds: { handshakeMs: 60_000 } }, { bounds: { handshakeMs: 60_000, ...bounds } });
    const relay = await Relay.before(b);
    relay.isBlackHole = true;
    introduce(a, b);
    await until('the hello is recorded', () => relay.fromDialer.length === HELLO_BYTES);
    return { a, b, hello: relay.fromDialer };
  }

  it('closes connections with garbage or a wrong proof, and accepts the right proof only once', async () => {
    const { a, b, hello } = await interruptedPair();
    const changed = (at: number) => Buffer.from(hello.map((byte, index) => (index === at ? byte ^ 1 : byte)));
    const wrong = [
      Buffer.alloc(100_000, 'garbage'),
      changed(4),
      changed(10),
      changed(52),
      Buffer.concat([hello, hello]),
    ];
    for (const bytes of wrong) expect(await responseTo(b, bytes)).toBe('');
    expect(b.bus.statistics.rejectedConnections).toBe(wrong.length);
    const socket = net.connect(b.port, LOOPBACK).on('error', () => undefined);
    cleanups.push(() => socket.destroy());
    socket.write(hello);
    expect((await once(socket, 'data'))[0]).toHaveLength(32);
    expect(await responseTo(b, hello)).toBe('');
    await expectDelivery(a, b);
  });

  it('bounds the connections that have not authenticated', async () => {
    const { b, hello } = await interruptedPair({ maxUnauthenticated: 1 });
    expect(await responseTo(b, hello)).toBe('');
  });

  it('closes a silent connection after the handshake timeout', async () => {
    const { b } = await interruptedPair({ handshakeMs: 300 });
    expect(await responseTo(b, Buffer.from('HYPD'))).toBe('');
  });

  it('gets a proof that cannot be read from NATS', async () => {
    const observer = await connectNats({ servers: [nats.url] });
    cleanups.push(() => observer.close());
    const signals: string[] = [];
    observer.subscribe('signal.>', ({ payload }) => signals.push(Buffer.from(payload).toString()));
    await observer.flush();
    const { hello } = await interruptedPair();
    await until('the offer and the answer are seen', () => signals.length === 2);
    expect(signals.map((text) => Object.keys(JSON.parse(text)).join())).toEqual([
      'kind,key,tls,attempt,from,to',
      'kind,key,host,port,attempt,from,to',
    ]);
    for (const encoding of ['hex', 'base64'] as const)
      expect(signals.join()).not.toContain(hello.toString(encoding, 21));
  });
});

describe('a connection', () => {
  it('is closed when the peer sends what it may not, which is not delivered', async () => {
    const [a, b] = await startPair({}, { routes: { isAllowed: (_from, _to, subject) => subject !== 'forbidden' } });
    introduce(a, b);
    await whenConnected(a, b);
    const received = await listen(b, 'forbidden');
    a.bus.publish('forbidden', Buffer.from('1'));
    await until('the connection has failed', () => b.bus.statistics.fallbacks === 1);
    expect([received, reasonsOf(b)]).toEqual([[], [expect.stringContaining('may not send on forbidden')]]);
  });

  it('is closed when a record is malformed', async () => {
    const [a, b] = await startPair();
    const relay = await Relay.before(b);
    introduce(a, b);
    await whenConnected(a, b);
    relay.rewrite = (chunk) => Buffer.alloc(chunk.length, 0xff);
    await until('the connection has failed', () => a.bus.statistics.fallbacks === 1);
    expect(reasonsOf(a)).toEqual([expect.stringContaining('too long')]);
  });

  it('refuses messages while its queue is full, and keeps those that it took', async () => {
    const [a, b] = await startPair({ bounds: { maxQueuedBytes: 10_000 } });
    introduce(a, b);
    await whenConnected(a, b);
    const received = await listen(b, 'to.b');
    const taken = [1, 2, 3, 4].map((number) => a.bus.publish('to.b', Buffer.from(String(number).padStart(3_000))));
    expect(taken).toEqual([true, true, true, false]);
    await until('the queue is empty', () => received.length === 3);
    expect([a.bus.traffic.dropped, a.bus.publish('to.b', Buffer.from('5'))]).toEqual([1, true]);
  });

  it('carries more subjects than it has channels', async () => {
    const [a, b] = await startPair();
    introduce(a, b);
    await whenConnected(a, b);
    const received: string[] = [];
    b.bus.subscribe('many.*', ({ subject, replyTo }) => received.push(`${subject} ${replyTo}`));
    const sent = Array.from({ length: 900 }, (_, index) => [`many.${index % 300}`, `reply.${index}`]);
    for (const [subject, replyTo] of sent) a.bus.publish(subject, Buffer.alloc(0), { replyTo });
    await until('all messages arrive', () => received.length === sent.length);
    expect(received).toEqual(sent.map((each) => each.join(' ')));
  });
});
