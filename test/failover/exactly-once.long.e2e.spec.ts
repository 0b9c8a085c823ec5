// Each write has one effect through freezes, kills of NATS servers and wrong clocks, and at the level ONE.
import { fileNeeds } from '../support/prerequisites.js';
import { describeLevel } from './exactly-once-cases.js';

fileNeeds('nats-server');

describeLevel('quorum', { faults: ['freezes of storage nodes', 'kills of NATS servers'], clocks: ['behind', 'ahead'] });

describeLevel('one', {
  faults: ['kills of storage nodes', 'freezes of storage nodes', 'kills of NATS servers'],
  clocks: ['behind', 'ahead'],
});
