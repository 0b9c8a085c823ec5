// The client cases that the smoke specs leave out.
import { furtherCases } from '../client-cases/all-cases.js';
import { useCluster, useStandalone } from '../client-cases/targets.js';
import { fileNeeds } from '../support/prerequisites.js';

fileNeeds('nats-server', 'redis-cli', 'redis-benchmark');

describe('standalone', () => {
  furtherCases(useStandalone());
});
describe('a cluster', () => {
  furtherCases(useCluster().target);
});
