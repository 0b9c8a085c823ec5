// No request may fail while three NATS servers are restarted in turn, or while one of them hangs.
import { untilReplicated, withRaw } from '../client-cases/target.js';
import { explorationSize } from '../support/long-run.js';
import { NatsFailover } from '../support/nats-failover.js';
import { rejoin } from '../support/nats-server.js';
import { usersConfig } from '../support/nats-users.js';
import { downAfter } from '../support/patience.js';
import { until } from '../support/until.js';
import { fileNeeds } from '../support/prerequisites.js';

fileNeeds('nats-server');

const CLIENTS = 16;
const ROUNDS = [0, 1, 2, 0, 1, 2];

describe.each([
  { signal: 'SIGUSR2', leaving: 'NATS at', arrived: 'moved to NATS' },
  { signal: 'SIGKILL', leaving: 'lost the connection', arrived: 'reconnected to NATS' },
])('$signal to one of three NATS servers', ({ signal, leaving, arrived }) => {
  let rig: NatsFailover;
  beforeAll(async () => {
    rig = await NatsFailover.start({
      storageNodes: 3,
      gateways: 2,
      environment: { HC_CLUSTER_REPLICATION_FACTOR: '3' },
    });
    const { respPort } = rig.cluster.gateways[0].ports;
    expect(await withRaw(respPort, (raw) => raw.run('STORE', 'ALTER', 'default', 'CONSISTENCY', 'quorum'))).toBe('OK');
  }, 120_000);
  afterAll(() => rig.stop());

  // Server 1 has a gateway and a storage node as its clients.
  it.each(explorationSize({ short: [1], long: ROUNDS }))(
    'server %i',
    async (index) => {
      const server = rig.servers[index];
      const before = rig.logged(leaving);
      const result = await rig.underLoad(CLIENTS, async () => {
        process.kill(server.pid, signal);
        await until('the services have noticed', () => rig.logged(leaving) > before);
        await until('they have changed servers', () => rig.logged(arrived) === rig.logged(leaving));
      });
      await rejoin(server, rig.servers, usersConfig());
      process.stdout.write(`${signal} ${index}: ${JSON.stringify(result)}\n`);
      expect(result).toMatchObject({ failedReads: [], failedWrites: [], wrongReplies: [] });
    },
    120_000,
  );
});

describe('a NATS server that hangs, with two of three storage nodes as its clients', () => {
  let rig: NatsFailover;
  beforeAll(async () => {
    // At this ping interval alone, the nodes would be down long before they left the server.
    const environment = { ...downAfter(9_000), HC_NATS_PING_INTERVAL_MS: '10000', HC_REPLICATION_FACTOR: '3' };
    rig = await NatsFailover.start({ environment }, (id) => (['storage-1', 'storage-2'].includes(id) ? 1 : 0));
    const { respPort } = rig.cluster.gateways[0].ports;
    await untilReplicated(respPort);
    expect(await withRaw(respPort, (raw) => raw.run('STORE', 'ALTER', 'default', 'DURABLE', 'yes'))).toBe('OK');
  }, 120_000);
  afterAll(() => rig.stop());

  it('fails no request', async () => {
    const result = await rig.underLoad(CLIENTS, async () => {
      await rig.servers[1].freeze();
      await until('both nodes have changed servers', () => rig.logged('reconnected to NATS') >= 4, 60_000);
    });
    expect(result).toMatchObject({ failedReads: [], failedWrites: [], wrongReplies: [] });
  });
});
