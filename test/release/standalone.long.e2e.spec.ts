// The standalone servers of the earlier releases accept writes, and keep them through a restart.
import { ensureBuilt } from '../support/hypercache.js';
import { fixturesNamed } from './fixture.js';
import { itRestartsOtherFolders, LIMIT_MS } from './folders.js';

beforeAll(ensureBuilt, LIMIT_MS);

itRestartsOtherFolders(fixturesNamed('standalone.tar.gz'));
