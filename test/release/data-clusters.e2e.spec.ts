// The current build opens the data folders of each release's cluster.
import { ensureBuilt } from '../support/hypercache.js';
import { fileNeeds } from '../support/prerequisites.js';
import { fixturesNamed } from './fixture.js';
import { itOpensFolders, LIMIT_MS } from './folders.js';

fileNeeds('nats-server');
beforeAll(ensureBuilt, LIMIT_MS);

itOpensFolders(fixturesNamed('cluster.tar.gz'));
