// The client cases that the smoke specs leave out.
import { furtherCases } from '../client-cases/all-cases.js';
import { useCluster, useStandalone } from '../client-cases/targets.js';
import { fileNeeds } from '../support/prerequisites.js';
import { rotated } from '../support/rotation.js';

fileNeeds('nats-server', 'redis-cli', 'redis-benchmark');

const loaded = rotated('servers under the loads of clients', ['standalone', 'cluster'], { turns: 2 });

describe('standalone', () => {
  furtherCases(useStandalone(), loaded.includes('standalone'));
});
describe('a cluster', () => {
  furtherCases(useCluster().target, loaded.includes('cluster'));
});
