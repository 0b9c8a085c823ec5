// The cases of start-errors.e2e.spec.ts for the other ports and roles.
import { useFailingServices } from './failing-services.js';

const { namesTakenPorts, showsHelpOf, givesUpWithoutNats } = useFailingServices();

describe('a service that cannot start', () => {
  namesTakenPorts('http_port', 'admin_port');
  showsHelpOf('gateway', 'storage-node', 'coordinator');
});

describe('without a nats-server', () => {
  givesUpWithoutNats('gateway', 'coordinator');
});
