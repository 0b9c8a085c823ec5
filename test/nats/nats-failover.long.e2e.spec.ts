// No request may fail while three NATS servers are restarted, one at a time, or while two are down.
import type { NatsFailover } from '../support/nats-failover.js';
import { type NatsServer, rejoin } from '../support/nats-server.js';
import { rejections, usersConfig } from '../support/nats-users.js';
import { until } from '../support/until.js';
import { fileNeeds } from '../support/prerequisites.js';
import { CLIENTS, startOnThreeServers } from './server-loss.js';

fileNeeds('nats-server');

const ROUNDS = [0, 1, 2, 0, 1, 2];

describe('one of three NATS servers', () => {
  let rig: NatsFailover;
  beforeAll(async () => {
    rig = await startOnThreeServers();
  }, 120_000);
  afterAll(() => rig?.stop());

  async function expectNoFailure(server: NatsServer, signal: string, whenMoved: () => Promise<void>): Promise<void> {
    const result = await rig.underLoad(CLIENTS, async () => {
      process.kill(server.pid, signal);
      await whenMoved();
      await server.stop();
    });
    await rejoin(server, rig.servers, usersConfig());
    expect(result).toMatchObject({ failedReads: [], failedWrites: [], wrongReplies: [] });
    expect(rejections(rig.cluster)).toEqual([]);
  }

  it('fails no request when it shuts down in lame duck mode', () =>
    expectNoFailure(rig.servers[1], 'SIGUSR2', async () => {
      // Each process has two connections.
      await until('the connections have moved', () => rig.logged('moved to NATS') === 6);
      expect(rig.logged('NATS at')).toBeGreaterThanOrEqual(6);
    }));

  it('is logged when it is killed, and fails no request', () =>
    expectNoFailure(rig.servers[2], 'SIGKILL', async () => {
      const loss = `lost the connection to NATS at 127.0.0.1:${rig.servers[2].port}`;
      await until('the loss is logged', () => rig.logged(loss) >= 4);
      await until('all have changed servers', () => rig.logged('reconnected to NATS') === rig.logged(loss));
    }));

  describe.each([
    { signal: 'SIGUSR2', leaving: 'NATS at', arrived: 'moved to NATS' },
    { signal: 'SIGKILL', leaving: 'lost the connection', arrived: 'reconnected to NATS' },
  ])('fails no request when each gets $signal in turn', ({ signal, leaving, arrived }) => {
    it.each(ROUNDS)('server %i', (index) => {
      const before = rig.logged(leaving);
      return expectNoFailure(rig.servers[index], signal, async () => {
        await until('the services have noticed', () => rig.logged(leaving) > before);
        await until('they have changed servers', () => rig.logged(arrived) === rig.logged(leaving));
      });
    });
  });
});

describe('the last of three NATS servers', () => {
  let rig: NatsFailover;
  beforeAll(async () => {
    rig = await startOnThreeServers();
  }, 120_000);
  afterAll(() => rig?.stop());

  it('serves all requests alone, after one server has shut down and another has been killed', async () => {
    const [first, second] = rig.servers;
    const result = await rig.underLoad(CLIENTS, async () => {
      const [notices, moves] = [rig.logged('NATS at'), rig.logged('moved to NATS')];
      process.kill(first.pid, 'SIGUSR2');
      await until('the services have noticed', () => rig.logged('NATS at') > notices);
      await until(
        'they have changed servers',
        () => rig.logged('moved to NATS') - moves === rig.logged('NATS at') - notices,
      );
      await first.stop();
      await second.stop();
    });
    expect(result).toMatchObject({ failedReads: [], failedWrites: [], wrongReplies: [] });
    expect(rejections(rig.cluster)).toEqual([]);
  });
});
