// The current build opens clusters that were held at level 1, whose replication factor was raised, or that have dead members.
import { ensureBuilt } from '../support/hypercache.js';
import { fileNeeds } from '../support/prerequisites.js';
import { fixturesNamed } from './fixture.js';
import { expectFolderOpens, LIMIT_MS, OPENS } from './folders.js';

fileNeeds('nats-server');
beforeAll(ensureBuilt, LIMIT_MS);

const FILES = ['cluster-level-1.tar.gz', 'cluster-raised.tar.gz', 'cluster-dead-members.tar.gz'];

it.each(FILES.flatMap((file) => fixturesNamed(file)))(OPENS, expectFolderOpens, LIMIT_MS);
