// The client cases that the smoke specs leave out, each on one kind of server. The long spec runs them on the other.
import { distributedCases, featureCases } from '../client-cases/all-cases.js';
import { useCluster, useStandalone } from '../client-cases/targets.js';
import { fileNeeds } from '../support/prerequisites.js';

fileNeeds('nats-server', 'redis-cli', 'redis-benchmark');

describe('standalone', () => {
  featureCases(useStandalone());
});
describe('a cluster', () => {
  distributedCases(useCluster().target);
});
