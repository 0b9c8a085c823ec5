// `hypercache recover` works with the folders of the newest release.
import { ensureBuilt } from '../support/hypercache.js';
import { fileNeeds } from '../support/prerequisites.js';
import { LIMIT_MS } from './folders.js';
import { itRecovers, RECOVERABLE } from './recovery.js';

fileNeeds('nats-server');
beforeAll(ensureBuilt, LIMIT_MS);

itRecovers(RECOVERABLE.slice(-1));
