/** The OpenAPI description of the routes for groups of keys. */
import { ApiOperation, ApiTags } from '@nestjs/swagger';
import { MAX_DATABASES } from '#libs/foundation/kernel';
import { KEY_PATH_ENCODINGS } from '../keys/key-queries.js';
import { PrefixesController } from '../keys/prefixes-controller.js';
import {
  commonHeaders,
  countQuery,
  DATA_PROBLEMS,
  describe,
  jsonBody,
  jsonResponse,
  problemResponses,
  query,
  storeParameter,
} from './describe.js';

const FIGURES = {
  bytes: 52_000,
  disk_bytes: 0,
  keys: 400,
  sampled_keys: 400,
  estimated_collections: 0,
  no_expiry_keys: 100,
  no_expiry_share: 0.25,
  types: { hash: 400 },
};
const REPORT = {
  ...FIGURES,
  prefixes: [{ prefix: 'user:', prefix_encoding: 'utf8', database: 0, ...FIGURES }],
  large_key_count: 0,
  large_keys: [],
};

function shared(database: string): MethodDecorator[] {
  return [
    ApiTags('keys'),
    storeParameter(),
    query('database', database, { type: 'integer', minimum: 0, maximum: MAX_DATABASES - 1 }, 0),
    ...commonHeaders(),
  ];
}

export function describePrefixes(): void {
  describe(
    PrefixesController,
    'memory',
    ApiOperation({
      operationId: 'readMemoryByPrefix',
      summary: 'Estimate the memory of each key prefix',
      description: 'As MEMORY PREFIXES. Counts only the keys that the user may read.',
    }),
    ...shared('Only this database.'),
    query('prefix', 'Only keys that start with this, grouped by their next part.', { type: 'string' }, 'user:'),
    query('encoding', 'How the prefix is written.', { type: 'string', enum: [...KEY_PATH_ENCODINGS] }, 'percent'),
    query('separator', 'The text that ends a prefix.', { type: 'string', default: ':' }, ':'),
    countQuery('count', 'The most prefixes and large keys.', 1_000, 20),
    jsonResponse(200, 'The report', 'MemoryByPrefix', REPORT),
    ...problemResponses(['INVALID_REQUEST', 'count is "0"; allowed: an integer from 1 to 1000'], ...DATA_PROBLEMS),
  );
  describe(
    PrefixesController,
    'unlink',
    ApiOperation({
      operationId: 'unlinkKeys',
      summary: 'Delete the keys that match a pattern',
      description: 'As UNLINK-MATCH. Deletes only the keys that the user may write, and replies when it has finished.',
    }),
    ...shared('The database. The default is 0.'),
    ...jsonBody('Unlink', { match: 'session:*', dry_run: true }),
    jsonResponse(200, 'The number of keys', 'Unlinked', { keys: 1200 }),
    ...problemResponses(
      ['INVALID_REQUEST', 'match is missing; allowed: a pattern such as user:*, or * for all keys'],
      ...DATA_PROBLEMS,
    ),
  );
}
