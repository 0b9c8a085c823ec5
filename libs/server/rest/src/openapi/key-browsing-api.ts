/** The OpenAPI description of the routes that list keys, describe one, and change its TTL or elements. */
import { ApiOperation, ApiResponse, ApiTags } from '@nestjs/swagger';
import { TYPE_NAMES } from '#libs/commands';
import { DEFAULT_PAGE_ELEMENTS, MAX_PAGE_ELEMENTS } from '../collections/collection-pages.js';
import { CollectionsController } from '../collections/collections-controller.js';
import { KeyBrowsingController } from '../keys/key-browsing-controller.js';
import { MAX_PREVIEW_BYTES } from '../keys/key-queries.js';
import {
  commonHeaders,
  countQuery,
  DATA_PROBLEMS,
  databaseQuery,
  describe,
  flagQuery,
  jsonBody,
  jsonResponse,
  problemResponses,
  query,
  storeParameter,
} from './describe.js';
import { keyInputs } from './keys-api.js';
import { encoding } from './schema-parts.js';

const NO_SUCH_KEY = ['NO_SUCH_KEY', 'the store has no entry under this key'] as const;

export function describeKeyBrowsing(): void {
  describeScan();
  describe(
    KeyBrowsingController,
    'metadata',
    ApiOperation({
      operationId: 'readMetadata',
      summary: 'Read the type, TTL and length of a key',
      description: 'The fields are read one after another, so a concurrent write can fall between them.',
    }),
    ...keyInputs(),
    query(
      'preview',
      'Also return this many bytes from the start of a string.',
      { type: 'integer', minimum: 1, maximum: MAX_PREVIEW_BYTES },
      1024,
    ),
    flagQuery('details', 'Also return `allowed_writes`, `bloom` and `sketch`.', false),
    jsonResponse(200, 'The metadata', 'KeyMetadata', { type: 'string', ttl_ms: 59_957, length: 3, preview: 'QWRh' }),
    ...problemResponses(NO_SUCH_KEY, ...DATA_PROBLEMS),
  );
  describe(
    KeyBrowsingController,
    'expire',
    ApiOperation({ operationId: 'setTtl', summary: 'Set the TTL of a key of any type' }),
    ...keyInputs(),
    ...jsonBody('Ttl', { ttl_ms: 60_000 }),
    ApiResponse({ status: 204, description: 'The TTL is set' }),
    ...problemResponses(['INVALID_REQUEST', 'ttl_ms is 0; allowed: milliseconds'], NO_SUCH_KEY, ...DATA_PROBLEMS),
  );
  describe(
    KeyBrowsingController,
    'persist',
    ApiOperation({ operationId: 'removeTtl', summary: 'Remove the TTL of a key' }),
    ...keyInputs(),
    ApiResponse({ status: 204, description: 'The TTL is removed, the key had none, or the key does not exist' }),
    ...problemResponses(...DATA_PROBLEMS),
  );
  describe(
    CollectionsController,
    'edit',
    ApiOperation({
      operationId: 'editCollection',
      summary: 'Add, change or remove elements of a collection',
      description: 'Runs one Redis command on the key. The user needs the rights for that command.',
    }),
    ...keyInputs(),
    query('ttl_ms', 'Also set the TTL of the key, atomically.', { type: 'integer', minimum: 1 }, 60_000),
    ...jsonBody('CollectionEdit', { command: 'HSET', arguments: ['name', 'Ada'] }),
    jsonResponse(200, 'The reply of the command', 'CollectionEditResult', { result: 1 }),
    ...problemResponses(
      ['INVALID_REQUEST', 'command is "GET"; allowed: HSET, HDEL, …'],
      ['PRECONDITION_FAILED', 'the element has another value, or is gone'],
      NO_SUCH_KEY,
      ['WRONG_TYPE', 'Operation against a key holding the wrong kind of value'],
      ...DATA_PROBLEMS,
    ),
  );
}

function describeScan(): void {
  describe(
    KeyBrowsingController,
    'scan',
    ApiTags('keys'),
    ApiOperation({
      operationId: 'scanKeys',
      summary: 'List keys, one page at a time',
      description:
        'As with SCAN, a page can be empty before the last one, and a key can appear twice. Lists only the keys that the user may read.',
    }),
    storeParameter(),
    query('match', 'A glob pattern.', { type: 'string' }, 'user:*'),
    query('match_encoding', 'The encoding of `match`.', encoding('An encoding.'), 'utf8'),
    query('type', 'Only keys of this type.', { type: 'string', enum: [...TYPE_NAMES.values()] }, 'hash'),
    query('cursor', 'The `next_cursor` of the previous page.', { type: 'string' }, '0'),
    countQuery('count', 'About how many keys to examine.', MAX_PAGE_ELEMENTS, DEFAULT_PAGE_ELEMENTS),
    databaseQuery(),
    ...commonHeaders(),
    jsonResponse(200, 'The page', 'KeyPage', { keys: [{ key: 'user:1', key_encoding: 'utf8' }], next_cursor: null }),
    ...problemResponses(['INVALID_REQUEST', 'count is "0"; allowed: an integer from 1 to 1000'], ...DATA_PROBLEMS),
  );
}
