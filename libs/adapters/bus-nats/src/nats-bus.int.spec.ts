import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { connect as connectSocket, createServer, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { mock } from 'node:test';
import { nkeys } from '@nats-io/transport-node';
import { NO_BYTES } from '#libs/foundation/kernel';
import type { BusMessage, BusStatus, BusSubscription, RequestOutcome } from '#libs/foundation/ports';
import { busContract } from '#libs/testing/ports-contract';
import { startNatsServer, type NatsServer } from '../../../../test/support/nats-server.js';
import { clientInternals } from './client-internals.js';
import { connectNats, NatsConnectError, NatsConnections, type NatsBusError, type NatsOptions } from './index.js';
import { fileNeeds } from '../../../../test/support/prerequisites.js';
import { MANUAL_MS, manualTimers } from '../../../../test/timing/timers.js';

fileNeeds('nats-server', 'openssl');

const MAX_WAIT_MS = 15_000;
const QUICK: Partial<NatsOptions> = { reconnectWaitMs: 20, reconnectJitterMs: 10, attemptTimeoutMs: 4_000 };

/** Run after each test, in reverse order. */
const cleanups: (() => Promise<void>)[] = [];

afterEach(async () => {
  for (const cleanup of cleanups.splice(0).reverse()) await cleanup();
});

async function start(config?: string): Promise<NatsServer> {
  const server = await startNatsServer(config === undefined ? {} : { config });
  cleanups.push(() => server.stop());
  return server;
}

async function open(server: NatsServer, options: Partial<NatsOptions> = {}) {
  const errors: NatsBusError[] = [];
  const bus = await connectNats({
    ...QUICK,
    servers: [server.url],
    onError: (error) => errors.push(error),
    ...options,
  });
  cleanups.push(() => bus.close());
  const changes: BusStatus[] = [];
  bus.onStatus((status) => changes.push(status));
  return { bus, errors, changes };
}

async function until(condition: () => boolean, what = 'the condition'): Promise<void> {
  const start = performance.now();
  while (!condition()) {
    if (performance.now() - start > MAX_WAIT_MS) throw new Error(`${what} did not come about`);
    await new Promise((resolve) => setTimeout(resolve, 2));
  }
}

async function failureOf(options: NatsOptions): Promise<NatsConnectError> {
  try {
    const bus = await connectNats(options);
    await bus.close();
  } catch (error) {
    expect(error).toBeInstanceOf(NatsConnectError);
    return error as NatsConnectError;
  }
  throw new Error('the connection was made');
}

/** Lets the connect timeout end right after the first attempt has failed, so that the error names that failure. */
function failureAtTimeout(options: NatsOptions): Promise<NatsConnectError> {
  const timeout = manualTimers();
  return failureOf({ ...QUICK, ...options, connectTimeoutMs: MANUAL_MS, onError: timeout.fire }).finally(
    timeout.restore,
  );
}

let shared: NatsServer;
beforeAll(async () => {
  shared = await startNatsServer();
});
afterAll(() => shared.stop());

busContract({
  name: 'nats',
  create: async () => {
    const a = await connectNats({ servers: [shared.url], name: 'a' });
    const b = await connectNats({ servers: [shared.url], name: 'b' });
    return {
      a,
      b,
      // Settles a message, its reply and the reply to that. Each round covers one more hop through the server.
      settle: async () => {
        for (let round = 0; round < 3; round++) {
          await a.flush();
          await b.flush();
        }
      },
      close: async () => {
        await a.close();
        await b.close();
      },
    };
  },
});

describe('nats bus: a server outage', () => {
  it('refuses messages and reports the outage, and resumes its subscriptions afterwards', async () => {
    const server = await start();
    const { bus, changes } = await open(server);
    const received: BusMessage[] = [];
    bus.subscribe('survivor.*', (message) => received.push(message));
    bus.subscribe('silent', () => undefined);
    await bus.flush();
    const outcomes: RequestOutcome[] = [];
    bus.request('silent', NO_BYTES, 300, (outcome) => outcomes.push(outcome));

    await server.stop();
    await until(() => bus.status === 'disconnected', 'the loss');
    expect(bus.publish('survivor.lost', NO_BYTES)).toBe(false);
    expect(bus.traffic.dropped).toBe(1);
    bus.request('survivor.lost', NO_BYTES, 1_000, (outcome) => outcomes.push(outcome));
    expect(outcomes).toHaveLength(0);
    bus.subscribe('made.while.away', (message) => received.push(message));
    const ended = bus.subscribe('survivor.*', () => received.push(received[0]));
    ended.unsubscribe();
    await until(() => outcomes.length === 2, 'the outcomes');
    expect(outcomes.map((outcome) => !outcome.ok && outcome.reason).sort()).toEqual(['disconnected', 'timeout']);

    await server.restart();
    await until(() => bus.status === 'connected', 'the reconnect');
    expect(bus.publish('survivor.back', NO_BYTES)).toBe(true);
    expect(bus.publish('made.while.away', NO_BYTES)).toBe(true);
    await bus.flush();
    expect(received.map((message) => message.subject)).toEqual(['survivor.back', 'made.while.away']);
    const again: RequestOutcome[] = [];
    bus.subscribe('service', (message) => bus.publish(message.replyTo ?? '', NO_BYTES));
    bus.request('service', NO_BYTES, 5_000, (outcome) => again.push(outcome));
    await until(() => again.length === 1, 'the answer');
    expect(again[0].ok).toBe(true);
    expect(changes).toEqual(['disconnected', 'connected']);
  });

  it('adopts the limits of the server that it reconnects to', async () => {
    const server = await start('max_payload: 100000');
    const { bus } = await open(server);
    expect(bus.maxPayloadBytes).toBe(100_000);
    expect(bus.publish('x', NO_BYTES, { headers: { name: 'v'.repeat(100_001) } })).toBe(false);
    expect(bus.publish('x', new Uint8Array(100_000))).toBe(true);
    expect(bus.publish('x', new Uint8Array(100_001))).toBe(false);
    await bus.flush();
    await server.restart('max_payload: 200000');
    await until(() => bus.status === 'connected' && bus.maxPayloadBytes === 200_000, 'the new limit');
    expect(bus.publish('x', new Uint8Array(150_000))).toBe(true);
    await bus.flush();
  });

  it("adopts an account's lower limit, which arrives after the handshake", async () => {
    const server = await start(
      'accounts { A { users: [{ user: u, password: p }], limits { max_payload: 50000 } } }\nno_auth_user: u',
    );
    let release: (() => void) | undefined;
    // The proxy holds back everything behind the first PONG.
    const proxy = createServer((client) => {
      const upstream = connectSocket(server.port, '127.0.0.1');
      for (const socket of [client, upstream]) socket.on('error', () => undefined);
      client.pipe(upstream);
      upstream.on('data', function forward(chunk: Buffer) {
        const end = chunk.indexOf('PONG\r\n') + 6;
        client.write(end < 6 ? chunk : chunk.subarray(0, end));
        if (end < 6) return;
        upstream.off('data', forward).pause();
        release = () => {
          client.write(chunk.subarray(end));
          upstream.pipe(client);
        };
      });
    });
    await new Promise<void>((resolve) => proxy.listen(0, '127.0.0.1', resolve));
    cleanups.push(async () => void proxy.close());
    const { port } = proxy.address() as { port: number };
    const { bus, changes } = await open(server, { servers: [`127.0.0.1:${port}`], maxSplitBytes: 100_000 });
    release?.();
    await bus.flush();
    expect(bus.maxPayloadBytes).toBe(50_000);
    const sizes: number[] = [];
    bus.subscribe('large', ({ payload }) => sizes.push(payload.length));
    expect(bus.publish('large', new Uint8Array(80_000))).toBe(true);
    await until(() => sizes.length > 0, 'the message');
    expect([sizes, changes]).toEqual([[80_000], []]);
  });

  it('moves to another server of its list', async () => {
    const first = await start();
    const second = await start();
    const { bus, changes } = await open(first, { servers: [first.url, second.url] });
    const connectedTo = bus.connection.getServer();
    const left = first.url.endsWith(connectedTo) ? first : second;
    await left.stop();
    await until(() => changes.includes('disconnected'), 'the loss');
    await until(() => bus.status === 'connected', 'the move');
    expect(bus.connection.getServer()).not.toBe(connectedTo);
  });

  it('bounds its queue for a server that does not read, detects that, and recovers', async () => {
    const server = await start();
    const { bus, errors } = await open(server, { maxPendingBytes: 1_000_000, pingIntervalMs: 100 });
    const { heartbeats } = clientInternals(bus.connection);
    await server.freeze();
    const payload = new Uint8Array(50_000);
    let accepted = 0;
    while (bus.publish('nobody', payload)) {
      accepted++;
      expect(bus.pendingBytes).toBeLessThanOrEqual(1_000_000 + 100);
      if (accepted % 50 === 0) await new Promise((resolve) => setImmediate(resolve));
    }
    expect(bus.traffic.dropped).toBe(1);
    const outcomes: RequestOutcome[] = [];
    bus.request('nobody', payload, 1_000, (outcome) => outcomes.push(outcome));
    await until(() => outcomes.length === 1, 'the refusal');
    expect(outcomes).toEqual([{ ok: false, reason: 'disconnected' }]);
    await until(() => errors.some((error) => error.kind === 'stale-connection'), 'the notice');
    // A stall of the thawed server must not end the next connection too.
    heartbeats.interval = 60_000;
    server.thaw();
    await until(() => bus.status === 'connected' && bus.publish('nobody', payload), 'the recovery');
    await bus.flush();
    expect(bus.pendingBytes).toBe(0);
  });

  it('queues flow-controlled messages beyond that bound, and still takes others', async () => {
    const server = await start();
    const { bus } = await open(server, { maxPendingBytes: 1_000_000, pingIntervalMs: 60_000 });
    const marks: number[] = [];
    const note = ({ payload }: BusMessage) =>
      marks.push(Buffer.alloc(200_001, payload[0]).equals(payload) ? payload[0] : -1);
    bus.subscribe('burst', note, { isTransient: true });
    await server.freeze();
    const payload = new Uint8Array(200_001);
    for (let mark = 0; mark < 100; mark++) {
      expect(bus.publish('burst', payload.fill(mark), { isFlowControlled: true })).toBe(true);
      await Promise.resolve();
      expect(bus.isDrained).toBe(true);
    }
    expect(bus.pendingBytes).toBeGreaterThan(1_000_000);
    expect(bus.publish('burst', payload.fill(100))).toBe(true);
    expect(bus.publish('burst', new Uint8Array(1_000_000))).toBe(false);
    server.thaw();
    await bus.flush();
    expect(marks).toEqual(Array.from({ length: 101 }, (_, mark) => mark));
  });

  it('reuses memory only for the messages of transient subscriptions, also after a reconnect', async () => {
    const server = await start();
    const { bus, changes } = await open(server);
    const kept: BusMessage[] = [];
    const memory = new Set<ArrayBufferLike>();
    bus.subscribe('long.*', (message) => kept.push(message));
    bus.subscribe('long.*', ({ payload }) => memory.add(payload.buffer), { isTransient: true });
    await server.restart();
    await until(() => changes.includes('connected'), 'the reconnect');
    for (let mark = 0; mark < 10; mark++) bus.publish(`long.${mark}`, new Uint8Array(300_000).fill(mark));
    await bus.flush();
    expect(memory.size).toBe(1);
    const isIntact = ({ subject, payload }: BusMessage, mark: number) =>
      subject === `long.${mark}` && Buffer.alloc(300_000, mark).equals(payload);
    expect(kept.map(isIntact)).toEqual(new Array(10).fill(true));
  });

  it('stays connected while the replies to its pings wait behind a backlog of messages', async () => {
    const MESSAGES = 6_000;
    const server = await start();
    const pings = manualTimers();
    cleanups.push(async () => pings.restore());
    const { bus, changes } = await open(server, { pingIntervalMs: MANUAL_MS });
    let received = 0;
    bus.subscribe('backlog', () => {
      // The server has queued all messages before the first of these five pings. Two may stay unanswered.
      if (++received % 1_000 === 0 && received < MESSAGES) pings.fire();
    });
    await bus.flush();
    const publisher = `
      const socket = require('node:net').connect(${new URL(server.url).port}, '127.0.0.1');
      socket.write('CONNECT {"verbose":false}\\r\\n');
      socket.write(('PUB backlog 4096\\r\\n' + 'x'.repeat(4096) + '\\r\\n').repeat(${MESSAGES}) + 'PING\\r\\n');
      socket.on('data', (text) => text.includes('PONG') && socket.destroy());`;
    execFileSync(process.execPath, ['-e', publisher]);
    await until(() => received === MESSAGES || changes.length > 0, 'the last message');
    await bus.flush();
    expect(changes).toEqual([]);
  });

  it('closes when no reconnect attempts are left', async () => {
    const server = await start();
    const { bus, changes } = await open(server, { maxReconnectAttempts: 1 });
    await server.stop();
    await until(() => bus.status === 'closed', 'the end');
    expect(changes).toEqual(['disconnected', 'closed']);
    expect(bus.publish('x', NO_BYTES)).toBe(false);
  });
});

describe('nats bus: the first connection', () => {
  it('refuses a server whose max_payload is below the minimum', async () => {
    const server = await start('max_payload: 64KB');
    const error = await failureOf({ servers: [server.url], minPayloadBytes: 131_072 });
    expect(error.reason).toBe('configuration');
    expect(error.message).toContain('max_payload of 65536 bytes; at least 131072 are required');
  });

  it('fails after its timeout with an error that names the servers, without their passwords', async () => {
    const server = await start();
    const port = server.port;
    await server.stop();
    const error = await failureAtTimeout({ servers: [`nats://me:secret@127.0.0.1:${port}`, `127.0.0.1:${port}`] });
    expect(error.reason).toBe('unreachable');
    expect(error.message).toContain(
      `nats://127.0.0.1:${port}, 127.0.0.1:${port} within ${MANUAL_MS} ms: connection refused`,
    );
    expect(error.message).not.toContain('secret');
  });

  it('does not wait for a server that accepts the connection and stays silent', async () => {
    const accepted: Socket[] = [];
    const silent = createServer((socket) => accepted.push(socket.on('error', () => undefined)));
    await new Promise<void>((resolve) => silent.listen(0, '127.0.0.1', resolve));
    cleanups.push(async () => {
      silent.close();
      for (const socket of accepted) socket.destroy();
    });
    const address = silent.address();
    const port = typeof address === 'object' && address !== null ? address.port : 0;
    const error = await failureOf({
      servers: [`127.0.0.1:${port}`],
      connectTimeoutMs: 150,
      attemptTimeoutMs: 400,
    });
    expect(error.reason).toBe('unreachable');
    expect(error.message).toContain('no answer');
  });

  it('waits for a server that starts later', async () => {
    const server = await start();
    await server.stop();
    const opening = open(server, { waitOnFirstConnect: true, connectTimeoutMs: 1 });
    await server.restart();
    const { bus } = await opening;
    expect(bus.status).toBe('connected');
  });

  it('stops waiting when aborted', async () => {
    const server = await start();
    await server.stop();
    const abort = new AbortController();
    const failing = failureOf({ ...QUICK, servers: [server.url], waitOnFirstConnect: true, signal: abort.signal });
    setImmediate(() => abort.abort());
    expect((await failing).reason).toBe('aborted');
  });

  it('refuses an empty list of servers', async () => {
    expect((await failureOf({ servers: [] })).reason).toBe('configuration');
  });
});

describe('nats bus: credentials', () => {
  it('authenticates with a user from the options or the URL', async () => {
    const server = await start('authorization { user: me, password: "p:ss@1" }');
    await open(server, { credentials: { kind: 'user', user: 'me', password: 'p:ss@1' } });
    await open(server, { servers: [`nats://me:p%3Ass%401@127.0.0.1:${server.port}`] });
    const wrong = await failureOf({
      servers: [server.url],
      credentials: { kind: 'user', user: 'me', password: 'wrong' },
    });
    expect(wrong.reason).toBe('unauthorized');
    expect(wrong.message).toContain(`NATS at ${server.url} refused the credentials`);
    expect((await failureOf({ servers: [server.url] })).reason).toBe('unauthorized');
  });

  it('authenticates with a token', async () => {
    const server = await start('authorization { token: abc }');
    await open(server, { credentials: { kind: 'token', token: 'abc' } });
    await open(server, { servers: [`nats://abc@127.0.0.1:${server.port}`] });
    const wrong = await failureOf({ servers: [server.url], credentials: { kind: 'token', token: 'x' } });
    expect(wrong.reason).toBe('unauthorized');
  });

  it('authenticates with an nkey, from text or a file', async () => {
    const pair = nkeys.createUser();
    const seed = new TextDecoder().decode(pair.getSeed());
    const server = await start(`authorization { users: [ { nkey: ${pair.getPublicKey()} } ] }`);
    const folder = temporaryFolder();
    const seedFile = join(folder, 'seed.nk');
    writeFileSync(seedFile, `${seed}\n`);
    await open(server, { credentials: { kind: 'nkey', seed } });
    await open(server, { credentials: { kind: 'nkey-file', seedFile } });
    const other = new TextDecoder().decode(nkeys.createUser().getSeed());
    const wrong = await failureOf({ servers: [server.url], credentials: { kind: 'nkey', seed: other } });
    expect(wrong.reason).toBe('unauthorized');
  });

  it('says which file is missing or malformed before it connects', async () => {
    const folder = temporaryFolder();
    const missing = join(folder, 'none.creds');
    const error = await failureOf({
      servers: [shared.url],
      credentials: { kind: 'creds-file', credsFile: missing },
    });
    expect(error.reason).toBe('configuration');
    expect(error.message).toContain(missing);
    const malformed = join(folder, 'malformed.creds');
    writeFileSync(malformed, 'nothing of use');
    for (const credentials of [
      { kind: 'creds-file', credsFile: malformed },
      { kind: 'nkey', seed: 'nothing of use' },
    ] as const) {
      const refused = await failureOf({ servers: [shared.url], credentials });
      expect(refused.reason).toBe('configuration');
      expect(refused.message).toContain('malformed');
    }
  });

  it('uses the last valid credentials while their file is being rewritten', async () => {
    const [before, after] = [nkeys.createUser(), nkeys.createUser()];
    const accepting = (user: typeof before): string => `authorization { users: [ { nkey: ${user.getPublicKey()} } ] }`;
    const folder = temporaryFolder();
    const credsFile = join(folder, 'user.creds');
    const seedFile = join(folder, 'seed.nk');
    const write = (user: typeof before): void => {
      const seed = new TextDecoder().decode(user.getSeed());
      const block = (name: string, text: string): string =>
        `-----BEGIN ${name}-----\n${text}\n------END ${name}------\n`;
      writeFileSync(credsFile, block('NATS USER JWT', 'none') + block('USER NKEY SEED', seed));
      writeFileSync(seedFile, `${seed}\n`);
    };
    write(before);
    const server = await start(accepting(before));
    const opened = [
      await open(server, { credentials: { kind: 'creds-file', credsFile } }),
      await open(server, { credentials: { kind: 'nkey-file', seedFile } }),
    ];
    const reconnected = (times: number) => (): boolean =>
      opened.every(({ changes }) => changes.filter((status) => status === 'connected').length === times);
    writeFileSync(credsFile, '');
    writeFileSync(seedFile, '');
    await server.restart();
    await until(reconnected(1), 'the reconnect with the old ones');
    write(after);
    await server.restart(accepting(after));
    await until(reconnected(2), 'the reconnect with the new ones');
  });

  it('keeps trying when a server refuses them at a reconnect', async () => {
    const right = 'authorization { token: abc }';
    const server = await start(right);
    const { bus, errors } = await open(server, { credentials: { kind: 'token', token: 'abc' } });
    await server.restart('authorization { token: other }');
    await until(() => errors.filter((error) => error.kind === 'authorization').length >= 3, 'the refusals');
    expect(bus.status).toBe('disconnected');
    await server.restart(right);
    await until(() => bus.status === 'connected', 'the reconnect');
  });

  it('reports subjects that the user may not use', async () => {
    const server = await start(
      'authorization { users: [ { user: u, password: p, permissions: { publish: "yes.>", subscribe: "yes.>" } } ] }',
    );
    const { bus, errors } = await open(server, {
      credentials: { kind: 'user', user: 'u', password: 'p' },
      inboxPrefix: 'yes.inbox',
    });
    bus.subscribe('no.sub', () => undefined);
    bus.publish('no.pub', NO_BYTES);
    await until(() => errors.length >= 2, 'the reports');
    expect(errors.map((error) => error.kind)).toEqual(['permission', 'permission']);
    expect(bus.errorCount).toBe(2);
    expect(bus.status).toBe('connected');
    const outcomes: RequestOutcome[] = [];
    bus.subscribe('yes.service', (message) => bus.publish(message.replyTo ?? '', NO_BYTES));
    bus.request('yes.service', NO_BYTES, 5_000, (outcome) => outcomes.push(outcome));
    await until(() => outcomes.length === 1, 'the answer');
    expect(outcomes[0].ok).toBe(true);
  });

  it('retries subscriptions that a server has refused temporarily', async () => {
    const config = join(temporaryFolder(), 'nats.conf');
    const deny = (subjects: string): void =>
      writeFileSync(
        config,
        `authorization { users: [ { user: u, password: p, permissions: { subscribe: { deny: [${subjects}] } } } ] }`,
      );
    deny('"nothing"');
    const server = await startNatsServer({ args: ['-c', config] });
    cleanups.push(() => server.stop());
    const user = { kind: 'user', user: 'u', password: 'p' } as const;
    const { bus, errors } = await open(server, { credentials: user, refusedWaitMs: 50 });
    const received: string[] = [];
    const listen = (subject: string, queue?: string): BusSubscription =>
      bus.subscribe(subject, (message) => received.push(message.subject), queue === undefined ? {} : { queue });
    listen('refused.alone');
    listen('refused.shared', 'group');
    const ended = listen('refused.ended');
    bus.subscribe('service', (message) => bus.publish(message.replyTo ?? '', NO_BYTES));
    const outcomes: RequestOutcome[] = [];
    const ask = (): void => bus.request('service', NO_BYTES, 1_000, (outcome) => outcomes.push(outcome));
    ask();
    await until(() => outcomes.length === 1, 'the first answer');

    deny('"refused.>", "_INBOX.>"');
    process.kill(server.pid, 'SIGHUP');
    // Four refusals come at once, and four more from the retries.
    await until(() => errors.length >= 8, 'the refusals');
    ended.unsubscribe();
    deny('"nothing"');
    process.kill(server.pid, 'SIGHUP');
    await until(() => {
      for (const name of ['alone', 'shared', 'ended']) bus.publish(`refused.${name}`, NO_BYTES);
      return received.includes('refused.alone') && received.includes('refused.shared');
    }, 'the messages');
    expect(received).not.toContain('refused.ended');
    await until(() => {
      ask();
      return outcomes.slice(1).some((outcome) => outcome.ok);
    }, 'an answer');
    expect(bus.status).toBe('connected');
  });
});

describe('nats bus: permissions and sizes', () => {
  it('has a fault for as long as a needed subject is denied', async () => {
    const config = join(temporaryFolder(), 'nats.conf');
    const deny = (subject: string): void =>
      writeFileSync(
        config,
        `authorization { users: [ { user: u, password: p, permissions: { publish: { deny: "${subject}" } } } ] }`,
      );
    deny('*.denied');
    const server = await startNatsServer({ args: ['-c', config] });
    cleanups.push(() => server.stop());
    const isOwn = (subject: string): boolean => subject.startsWith('own.');
    const { bus, errors } = await open(server, {
      credentials: { kind: 'user', user: 'u', password: 'p' },
      neededSubjects: { probed: ['own.denied'], includes: isOwn, mayProbe: isOwn },
      refusedWaitMs: 100,
    });
    // Each denial advances the clock by one interval, so that a stall does not make the bus forget the fault.
    const startMs = performance.now();
    const { mock: clock } = mock.method(performance, 'now', () => startMs + 100 * errors.length);
    cleanups.push(async () => clock.restore());
    const received: BusMessage[] = [];
    bus.subscribe('own.denied', (message) => received.push(message));
    bus.publish('foreign.denied', NO_BYTES);
    await until(() => errors.length >= 6, 'the repeated probes');
    expect(errors.slice(0, 2).map(({ subject }) => subject)).toEqual(['own.denied', 'foreign.denied']);
    expect(bus.fault).toBe('NATS denies permission to publish to own.denied');
    clock.restore();
    deny('nothing');
    process.kill(server.pid, 'SIGHUP');
    await until(() => bus.fault === undefined, 'the end of the fault');
    expect(received).toEqual([]);
  });

  it('drops a message whose reply subject is not allowed', async () => {
    const { bus, errors } = await open(shared, { isReplyAllowed: (_subject, replyTo) => replyTo === 'good' });
    const received: BusMessage[] = [];
    bus.subscribe('asked', (message) => received.push(message));
    for (const replyTo of ['bad', 'good']) bus.publish('asked', NO_BYTES, { replyTo });
    await bus.flush();
    expect(received.map(({ replyTo }) => replyTo)).toEqual(['good']);
    expect(errors).toMatchObject([{ kind: 'reply-subject', subject: 'asked' }]);
  });

  it('splits requests and replies that exceed max_payload, and reports what is too large for that', async () => {
    const server = await start('max_payload: 10000');
    const { bus, errors } = await open(server, { maxSplitBytes: 100_000 });
    bus.subscribe('echo', ({ payload, replyTo }) => bus.publish(replyTo ?? '', payload));
    const ask = (subject: string, payload: Uint8Array) =>
      new Promise<RequestOutcome>((done) => bus.request(subject, payload, 5_000, done));
    for (const length of [10_000, 10_001, 2 * 9_872, 100_000]) {
      const payload = Uint8Array.from({ length }, (_, index) => index % 251);
      const outcome = await ask('echo', payload);
      expect(outcome.ok && Buffer.from(outcome.message.payload).equals(payload)).toBe(true);
    }
    expect(await ask('nobody', new Uint8Array(50_000))).toEqual({ ok: false, reason: 'no-responders' });
    expect(await ask('echo', new Uint8Array(100_001))).toEqual({ ok: false, reason: 'payload-too-large' });
    expect(errors).toMatchObject([{ kind: 'too-large', subject: 'echo' }]);
  });
});

describe('nats bus: TLS', () => {
  it('trusts the CA that it is given and no other', async () => {
    const folder = temporaryFolder();
    const certificates = makeCertificates(folder);
    const server = await start(
      `tls { cert_file: "${certificates.cert}", key_file: "${certificates.key}", ca_file: "${certificates.ca}", verify: true }`,
    );
    const client = { caFile: certificates.ca, certFile: certificates.cert, keyFile: certificates.key };
    const { bus } = await open(server, { tls: client });
    const received: BusMessage[] = [];
    bus.subscribe('secret', (message) => received.push(message));
    bus.publish('secret', Uint8Array.of(1, 2, 3));
    await bus.flush();
    expect([...received[0].payload]).toEqual([1, 2, 3]);
    const long = Uint8Array.from({ length: 700_000 }, (_, index) => index % 251);
    for (let count = 0; count < 3; count++) bus.publish('secret', long);
    await bus.flush();
    expect(received.map(({ payload }) => Buffer.from(long).equals(payload))).toEqual([false, true, true, true]);

    const stranger = await failureAtTimeout({ servers: [server.url], tls: {} });
    expect(stranger.message).toMatch(/self-signed|certificate/i);
    const missing = await failureOf({ servers: [server.url], tls: { caFile: join(folder, 'none.pem') } });
    expect(missing.reason).toBe('configuration');
    expect(missing.message).toContain('none.pem');
  });

  it('refuses a server without TLS when TLS is asked for', async () => {
    const error = await failureAtTimeout({ servers: [shared.url], tls: {} });
    expect(error.message).toContain("does not support 'tls'");
  });
});

describe('nats bus: errors and closing', () => {
  it('reports exceptions of handlers, callbacks and listeners, and headers that cannot be sent', async () => {
    const { bus, errors } = await open(shared);
    const fail = (): never => {
      throw new Error('boom');
    };
    bus.subscribe('throwing', fail);
    bus.publish('throwing', NO_BYTES);
    bus.request('nobody', NO_BYTES, 5_000, fail);
    expect(bus.publish('x', NO_BYTES, { headers: { name: 'line\r\nbreak' } })).toBe(false);
    await until(() => errors.length === 3, 'the reports');
    expect(errors.map(({ kind, subject }) => `${kind} ${subject}`).sort()).toEqual([
      'handler nobody',
      'handler throwing',
      'publish x',
    ]);
    bus.onStatus(fail);
    await bus.close();
    expect(errors).toHaveLength(4);
  });

  it('refuses requests beyond its bound', async () => {
    const { bus } = await open(shared, { maxPendingRequests: 1 });
    bus.subscribe('silent', () => undefined);
    const outcomes: RequestOutcome[] = [];
    bus.request('silent', NO_BYTES, 100, (outcome) => outcomes.push(outcome));
    bus.request('silent', NO_BYTES, 100, (outcome) => outcomes.push(outcome));
    await until(() => outcomes.length === 2, 'the outcomes');
    expect(outcomes.map((outcome) => !outcome.ok && outcome.reason)).toEqual(['disconnected', 'timeout']);
  });

  it('sends what was published before it closes', async () => {
    const { bus: reader } = await open(shared);
    const { bus: writer } = await open(shared);
    let received = 0;
    reader.subscribe('farewell', () => received++);
    await reader.flush();
    for (let i = 0; i < 1_000; i++) writer.publish('farewell', new Uint8Array(1_000));
    await Promise.all([writer.close(), writer.close()]);
    await until(() => received === 1_000, 'the messages');
    expect(writer.status).toBe('closed');
  });

  it('closes within its timeout if the server does not respond or is down', async () => {
    const server = await start();
    const { bus, errors } = await open(server, { closeTimeoutMs: 100, pingIntervalMs: 60_000 });
    const { bus: away } = await open(server, { closeTimeoutMs: 60_000 });
    await server.freeze();
    await bus.close();
    expect(bus.status).toBe('closed');
    expect(errors.map((error) => error.kind)).toEqual(['close']);
    await server.stop();
    await until(() => away.status === 'disconnected', 'the loss');
    await away.close();
    expect(away.status).toBe('closed');
  });
});

describe('nats connections', () => {
  it('opens control and data under their own names, and closes both', async () => {
    const server = await start('http: "127.0.0.1:-1"');
    const connections = await NatsConnections.open({ servers: [server.url], name: 'node-1' });
    const monitor = /http monitor on (\S+)/.exec(server.log())?.[1];
    const shown = (await (await fetch(`http://${monitor}/connz`)).json()) as { connections: { name: string }[] };
    expect(shown.connections.map(({ name }) => name).sort()).toEqual(['node-1-control', 'node-1-data']);
    const received: BusMessage[] = [];
    connections.data.subscribe('x', (message) => received.push(message));
    await connections.data.flush();
    connections.control.publish('x', NO_BYTES);
    await until(() => received.length === 1, 'the message');
    await connections.close();
    expect([connections.control.status, connections.data.status]).toEqual(['closed', 'closed']);
  });

  it('leaves none open when the second cannot be opened', async () => {
    const server = await start('max_connections: 1');
    await expect(
      NatsConnections.open({ servers: [server.url], connectTimeoutMs: 400, attemptTimeoutMs: 100 }),
    ).rejects.toThrow('cannot connect');
    // The server may not have noticed the close yet. An attempt that it refuses can hang until its timeout.
    const { bus } = await open(server, { attemptTimeoutMs: 1_000, connectTimeoutMs: MAX_WAIT_MS });
    expect(bus.status).toBe('connected');
  });
});

function temporaryFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'hc-bus-nats-'));
  cleanups.push(async () => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

/** Creates a CA and one certificate for both sides, valid for 127.0.0.1. */
function makeCertificates(folder: string): { ca: string; cert: string; key: string } {
  const path = (name: string): string => join(folder, name);
  const openssl = (...args: string[]): void => {
    execFileSync('openssl', args, { stdio: 'pipe' });
  };
  const keyArguments = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:prime256v1', '-nodes'];
  openssl(
    'req',
    '-x509',
    ...keyArguments,
    '-keyout',
    path('ca.key'),
    '-out',
    path('ca.pem'),
    '-subj',
    '/CN=Test CA',
    '-days',
    '2',
  );
  openssl('req', ...keyArguments, '-keyout', path('key.pem'), '-out', path('request.pem'), '-subj', '/CN=localhost');
  writeFileSync(
    path('extensions'),
    'subjectAltName=IP:127.0.0.1,DNS:localhost\nextendedKeyUsage=serverAuth,clientAuth\n',
  );
  openssl(
    'x509',
    '-req',
    '-in',
    path('request.pem'),
    '-CA',
    path('ca.pem'),
    '-CAkey',
    path('ca.key'),
    '-CAcreateserial',
    '-out',
    path('cert.pem'),
    '-days',
    '2',
    '-extfile',
    path('extensions'),
  );
  return { ca: path('ca.pem'), cert: path('cert.pem'), key: path('key.pem') };
}

describe('answers to a frame', () => {
  it.each([
    ['wait for the end of its turn', 100, false],
    ['leave at once if it is long', 200_000, true],
  ])('%s', async (_, bytes, isDrained) => {
    const { bus } = await open(await start());
    const answers = [];
    let wasDrained;
    const onFrame = () => {
      bus.publish('answer', Uint8Array.of(1));
      setImmediate(() => {
        wasDrained = bus.isDrained;
        bus.publish('answer', Uint8Array.of(2));
      });
    };
    bus.subscribe('frame', onFrame, { isTransient: true });
    bus.subscribe('answer', ({ payload }) => answers.push(...payload));
    bus.publish('frame', new Uint8Array(bytes));
    await until(() => answers.length === 2);
    expect({ answers, wasDrained }).toEqual({ answers: [1, 2], wasDrained: isDrained });
  });
});
