// The current build opens clusters that were held at level 1, whose replication factor was raised, or that have dead members.
import { ensureBuilt } from '../support/hypercache.js';
import { fileNeeds } from '../support/prerequisites.js';
import { fixturesNamed } from './fixture.js';
import { itOpensFolders, LIMIT_MS } from './folders.js';

fileNeeds('nats-server');
beforeAll(ensureBuilt, LIMIT_MS);

const FILES = ['cluster-level-1.tar.gz', 'cluster-raised.tar.gz', 'cluster-dead-members.tar.gz'];

itOpensFolders(FILES.flatMap((file) => fixturesNamed(file)));
