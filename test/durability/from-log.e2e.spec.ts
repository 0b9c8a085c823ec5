import { fileNeeds } from '../support/prerequisites.js';
import { timed } from './backup-rig.js';
import { expectKeysBack } from './from-log-case.js';

fileNeeds('nats-server');

timed('the log brings back exactly the deleted keys that were not written again', () => expectKeysBack({}));
