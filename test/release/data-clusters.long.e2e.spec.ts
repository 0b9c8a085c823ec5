// The clusters of the earlier releases accept writes, and keep them through a restart.
import { ensureBuilt } from '../support/hypercache.js';
import { fileNeeds } from '../support/prerequisites.js';
import { fixturesNamed } from './fixture.js';
import { itRestartsOtherFolders, LIMIT_MS } from './folders.js';

fileNeeds('nats-server');
beforeAll(ensureBuilt, LIMIT_MS);

itRestartsOtherFolders(fixturesNamed('cluster.tar.gz'));
