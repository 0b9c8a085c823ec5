// Each write at QUORUM has one effect, although a storage node is killed under load.
import { fileNeeds } from '../support/prerequisites.js';
import { describeLevel } from './exactly-once-cases.js';

fileNeeds('nats-server');

describeLevel('quorum', { faults: ['kills of storage nodes'], clocks: [] });
