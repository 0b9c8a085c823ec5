// No request may fail during rolling restarts of three NATS servers.
import type { NatsFailover } from '../support/nats-failover.js';
import { until } from '../support/until.js';
import { fileNeeds } from '../support/prerequisites.js';
import { expectNoFailure, startOnThreeServers } from './server-loss.js';

fileNeeds('nats-server');

const ROUNDS = [0, 1, 2, 0, 1, 2];

describe('one of three NATS servers', () => {
  let rig: NatsFailover;
  beforeAll(async () => {
    rig = await startOnThreeServers();
  }, 120_000);
  afterAll(() => rig?.stop());

  describe.each([
    { signal: 'SIGUSR2', leaving: 'NATS at', arrived: 'moved to NATS' },
    { signal: 'SIGKILL', leaving: 'lost the connection', arrived: 'reconnected to NATS' },
  ])('fails no request when each gets $signal in turn', ({ signal, leaving, arrived }) => {
    it.each(ROUNDS)('server %i', (index) => {
      const before = rig.logged(leaving);
      return expectNoFailure(rig, rig.servers[index], signal, async () => {
        await until('the services have noticed', () => rig.logged(leaving) > before);
        await until('they have changed servers', () => rig.logged(arrived) === rig.logged(leaving));
      });
    });
  });
});
