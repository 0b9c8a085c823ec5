// The current build opens the variants of each release's cluster.
import { ensureBuilt } from '../support/hypercache.js';
import { fileNeeds } from '../support/prerequisites.js';
import { clusterVariants, itOpensFolders, LIMIT_MS } from './folders.js';

fileNeeds('nats-server');
beforeAll(ensureBuilt, LIMIT_MS);

itOpensFolders(clusterVariants());
