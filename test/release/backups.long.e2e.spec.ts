// The current build restores every point of the earlier releases' archives.
import { ensureBuilt } from '../support/hypercache.js';
import { checkArchive, EARLIER_ARCHIVES, expectPointsRestored } from './archive.js';
import { LIMIT_MS } from './folders.js';

beforeAll(ensureBuilt, LIMIT_MS);

it.each(EARLIER_ARCHIVES)(
  '%s is restored to each of its points',
  (archive) => checkArchive(archive, expectPointsRestored),
  LIMIT_MS,
);
