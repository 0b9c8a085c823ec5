import { complianceSuite } from './compliance.js';
import { fileNeeds } from '../support/prerequisites.js';
import { useTwoGateways } from './two-gateways.js';

fileNeeds('nats-server');

describe('a HyperCache cluster with two gateways', () => {
  const { open, movesToSecondGateway } = useTwoGateways();
  complianceSuite(open);

  it('moves to the second gateway after SIGSTOP, and keeps L1', () => movesToSecondGateway('SIGSTOP'));
});
