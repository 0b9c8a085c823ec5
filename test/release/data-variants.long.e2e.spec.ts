// The variants of each release's cluster accept writes, and keep them through a restart.
import { ensureBuilt } from '../support/hypercache.js';
import { fileNeeds } from '../support/prerequisites.js';
import { clusterVariants, itRestartsOtherFolders, LIMIT_MS } from './folders.js';

fileNeeds('nats-server');
beforeAll(ensureBuilt, LIMIT_MS);

itRestartsOtherFolders(clusterVariants());
