// A bus whose server is slow, shuts down or is killed, in a cluster of three real servers.
import { utf8Bytes, utf8Text } from '#libs/foundation/kernel';
import type { BusStatus } from '#libs/foundation/ports';
import { type NatsServer, startNatsCluster } from '../../../../test/support/nats-server.js';
import { until } from '../../../../test/support/until.js';
import { connectNats, type NatsBus, type NatsOptions } from './index.js';
import { SlowServerReport } from './slow-server-report.js';
import { SlowServerWatch } from './slow-server.js';
import { fileNeeds } from '../../../../test/support/prerequisites.js';

fileNeeds('nats-server');

let servers: NatsServer[] = [];
const buses: NatsBus[] = [];

beforeEach(async () => {
  servers = await startNatsCluster(3);
});
afterEach(async () => {
  await Promise.all(buses.splice(0).map((bus) => bus.close()));
  await Promise.all(servers.map((server) => server.stop()));
});

async function open(server: NatsServer, options: Partial<NatsOptions> = {}) {
  const events: string[] = [];
  const statuses: BusStatus[] = [];
  const bus = await connectNats({ servers: [server.url], onServerEvent: ({ kind }) => events.push(kind), ...options });
  buses.push(bus);
  bus.onStatus((status) => statuses.push(status));
  await until('the other servers are known', () => bus.connection.getServers().length === 3);
  return { bus, events, statuses };
}

/** Stops the servers for 400 of every 500 ms, until the returned function is called. */
function slowDown(slow: readonly NatsServer[]): () => void {
  const signal = (name: string): void => slow.forEach(({ pid }) => process.kill(pid, name));
  let ticks = 0;
  const timer = setInterval(() => signal(++ticks % 5 === 0 ? 'SIGCONT' : 'SIGSTOP'), 100);
  return () => {
    clearInterval(timer);
    signal('SIGCONT');
  };
}

/** Watches the first server until it is found to be slow, and returns the servers that the watch would move to. */
async function choicesAfterSlowing(slow: readonly NatsServer[]): Promise<(string | undefined)[]> {
  const { bus } = await open(servers[0]);
  const choices: (string | undefined)[] = [];
  const watch = new SlowServerWatch({
    client: {},
    connection: () => bus.connection,
    onSlow: (_server, faster) => choices.push(faster),
  });
  const heal = slowDown(slow);
  const running = watch.run();
  try {
    await until('the servers have been compared', () => choices.length > 0);
  } finally {
    heal();
    watch.stop();
    await running;
  }
  return choices;
}

describe('nats bus in a cluster', () => {
  it.each(['lame-duck', 'slow'])(
    'leaves a %s server without losing, repeating or reordering a message',
    async (cause) => {
      const optionsAt = (server: NatsServer) =>
        cause === 'slow' && server === servers[0] ? { slowServers: new SlowServerReport() } : {};
      const members = await Promise.all(
        [servers[0], servers[0], servers[1]].map((server) => open(server, optionsAt(server))),
      );
      const received = members.map(({ bus }) => {
        const bySender: number[][] = members.map(() => []);
        bus.subscribe('count.*', ({ subject, payload }) =>
          bySender[Number(subject.at(-1))].push(Number(utf8Text(payload))),
        );
        return bySender;
      });
      for (const [index, { bus }] of members.entries()) {
        bus.subscribe(`hello.${index}`, ({ replyTo }) => bus.publish(replyTo ?? '', utf8Bytes('hello')));
        for (const other of members) {
          const greet = () =>
            new Promise<boolean>((done) =>
              other.bus.request(`hello.${index}`, utf8Bytes(''), 500, ({ ok }) => done(ok)),
            );
          await until('the subscriptions have reached all servers', greet);
        }
      }

      let sent = 0;
      const send = (): void => {
        for (const [index, { bus }] of members.entries()) bus.publish(`count.${index}`, utf8Bytes(String(sent)));
        sent++;
      };
      const timer = setInterval(send, 1);
      try {
        const old = members.slice(0, 2).map(({ bus }) => bus.connection);
        if (cause === 'lame-duck') process.kill(servers[0].pid, 'SIGUSR2');
        const heal = slowDown(cause === 'slow' ? [servers[0]] : []);
        await until(
          'the old connections are closed',
          () => old.every((connection) => connection.isClosed()),
          60_000,
        ).finally(heal);
        await servers[0].stop();
        const sentBefore = sent;
        await until('more messages are sent', () => sent > sentBefore + 20);
      } finally {
        clearInterval(timer);
      }

      await until('the last messages have arrived', () => received.flat().every((list) => list.at(-1) === sent - 1));
      for (const list of received.flat()) expect(list).toEqual(Array.from({ length: sent }, (_, index) => index));
      expect(members.map(({ events }) => events)).toEqual([[cause, 'moved'], [cause, 'moved'], []]);
      expect(members[0].bus.slowServer).toBe(cause === 'slow' ? `127.0.0.1:${servers[0].port}` : undefined);
      expect(members.flatMap(({ statuses }) => statuses)).toEqual([]);
    },
    90_000,
  );

  it('finds no server to move to if all are slow', async () => {
    expect(await choicesAfterSlowing(servers)).toEqual([undefined]);
  }, 90_000);

  it('finds a faster server although this process is busy half of the time', async () => {
    const work = setInterval(() => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 10), 20);
    const [choice] = await choicesAfterSlowing([servers[0]]).finally(() => clearInterval(work));
    expect(servers.slice(1).map(({ port }) => `127.0.0.1:${port}`)).toContain(choice);
  }, 90_000);

  it('holds messages while it reconnects after a kill, and gives up when no server is left', async () => {
    const { bus: reader } = await open(servers[1]);
    const received: string[] = [];
    reader.subscribe('held', ({ payload }) => received.push(utf8Text(payload)));
    reader.subscribe('ready', ({ replyTo }) => reader.publish(replyTo ?? '', utf8Bytes('')));
    // One bus has time to reconnect on any machine, and the other gives up soon.
    const { bus: brief } = await open(servers[2], {
      reconnectGraceMs: 50,
      onServerEvent: ({ kind }) => kind === 'lost' && brief.publish('held', utf8Bytes('dropped')),
    });
    await until(
      'the subscriptions have reached the third server',
      () => new Promise<boolean>((done) => brief.request('ready', utf8Bytes(''), 500, ({ ok }) => done(ok))),
    );
    const { bus, events, statuses } = await open(servers[0], {
      reconnectGraceMs: 60_000,
      onServerEvent: ({ kind }) => {
        events.push(kind);
        if (kind === 'lost') events.push(`accepted: ${bus.publish('held', utf8Bytes('meanwhile'))}`);
      },
    });
    await servers[0].stop();
    await until('the held message has arrived', () => received.length === 1);
    expect(events).toEqual(['lost', 'accepted: true', 'reconnected']);
    expect(statuses).toEqual(['connected']);

    await Promise.all(servers.map((server) => server.stop()));
    await until('the grace period is over', () => brief.status === 'disconnected');
    expect(brief.publish('held', utf8Bytes('late'))).toBe(false);
    expect(brief.isDrained).toBe(true);
  }, 30_000);
});
