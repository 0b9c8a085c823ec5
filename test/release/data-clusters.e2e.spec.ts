// The current build opens the data folders of each release's cluster.
import { ensureBuilt } from '../support/hypercache.js';
import { fileNeeds } from '../support/prerequisites.js';
import { fixturesNamed } from './fixture.js';
import { expectFolderOpens, LIMIT_MS, OPENS } from './folders.js';

fileNeeds('nats-server');
beforeAll(ensureBuilt, LIMIT_MS);

it.each(fixturesNamed('cluster.tar.gz'))(OPENS, expectFolderOpens, LIMIT_MS);
