// No request may fail while one of three NATS servers hangs.
import { untilReplicated, withRaw } from '../client-cases/target.js';
import { NatsFailover } from '../support/nats-failover.js';
import { downAfter } from '../support/patience.js';
import { until } from '../support/until.js';
import { fileNeeds } from '../support/prerequisites.js';
import { CLIENTS } from './server-loss.js';

fileNeeds('nats-server');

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
