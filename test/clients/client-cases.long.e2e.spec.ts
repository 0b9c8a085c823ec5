// The cases of client-cases.e2e.spec.ts, each on the other kind of server.
import { distributedCases, featureCases } from '../client-cases/all-cases.js';
import { useCluster, useStandalone } from '../client-cases/targets.js';
import { fileNeeds } from '../support/prerequisites.js';

fileNeeds('nats-server', 'redis-cli', 'redis-benchmark');

describe('standalone', () => {
  distributedCases(useStandalone());
});
describe('a cluster', () => {
  featureCases(useCluster().target);
});
