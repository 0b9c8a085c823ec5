import { BackendError } from '#libs/cache';
import { eventually } from '../support/until.js';
import { fileNeeds } from '../support/prerequisites.js';
import { useTwoGateways } from './two-gateways.js';

fileNeeds('nats-server');

describe('a HyperCache cluster with two gateways', () => {
  const { cluster, open, movesToSecondGateway } = useTwoGateways();

  it('moves to the second gateway after SIGKILL, and keeps L1', () => movesToSecondGateway('SIGKILL'));

  it('starts while the first gateway is down, and applies the consistency level of a call', async () => {
    const cache = open({ l1: false });
    await cache.set('k', 1, { consistency: 'all' });
    await cluster().storageNodes[0].kill();
    await eventually('a quorum write succeeds', () => cache.set('k', 2, { consistency: 'quorum' }));
    await expect(cache.set('k', 3, { consistency: 'all' })).rejects.toThrow(BackendError);
  });
});
