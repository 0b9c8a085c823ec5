// The cases of client-cases.e2e.spec.ts, each on the other kind of server.
import { featureCases, loadCases } from '../client-cases/all-cases.js';
import { useCluster, useStandalone } from '../client-cases/targets.js';
import { fileNeeds } from '../support/prerequisites.js';

fileNeeds('nats-server', 'redis-cli', 'redis-benchmark');

describe('standalone', () => {
  featureCases(useStandalone());
});
describe('a cluster', () => {
  loadCases(useCluster().target);
});
