/** The OpenAPI description of the routes for single entries. */
import { ApiBody, ApiConsumes, ApiOperation, ApiParam, ApiResponse, ApiTags } from '@nestjs/swagger';
import { CREATED_HEADER, TTL_HEADER } from '../keys/expiry.js';
import { KeysController } from '../keys/keys-controller.js';
import { REST_BOUNDS } from '../rest-options.js';
import {
  DATA_PROBLEMS,
  databaseQuery,
  dataHeaders,
  describe,
  flagQuery,
  header,
  type ProblemExample,
  problemResponses,
  query,
  requestHeader,
  storeParameter,
} from './describe.js';
import { KEY_PATH_ENCODING_SCHEMA, ref } from './schemas.js';

const ETAG = '"0001-9f86d081884c7d65"';
const DATE = 'Fri, 02 Jan 2026 03:00:07 GMT';
const BYTES = { schema: { type: 'string', format: 'binary', example: 'hello' } } as const;
const JSON_ENTRY = {
  schema: ref('Entry'),
  example: {
    key: 'dXNlcjox',
    value: 'aGVsbG8=',
    encoding: 'base64',
    etag: ETAG.slice(1, -1),
    ttl_ms: 60_000,
    created_at_ms: 1_767_322_800_123,
    modified_at_ms: 1_767_322_807_000,
  },
};
const INTEGER = { type: 'integer', minimum: 1 };

const ENTRY_HEADERS = {
  ETag: header('Version of the entry.', ETAG),
  [TTL_HEADER]: header('Remaining time to live in milliseconds; absent if the entry does not expire.', 60_000),
  [CREATED_HEADER]: header(
    'Creation time in Unix milliseconds; absent if the store keeps no timestamps.',
    1_767_322_800_123,
  ),
  'Last-Modified': header('Time of the last change; absent if the store keeps no timestamps.', DATE),
};

const INVALID_KEY = ['INVALID_REQUEST', 'key is "%zz"; allowed: percent-encoded bytes, such as %2F'] as const;
const WRONG_TYPE = ['WRONG_TYPE', 'Operation against a key holding the wrong kind of value'] as const;
const STALE = ['PRECONDITION_FAILED', 'the entry is not the expected version'] as const;
const LATE = [
  'READ_TIMEOUT',
  'no answer from the storage node within the deadline; a read changes nothing and may be repeated',
] as const;
const MISSING = ['NO_SUCH_KEY', 'the store has no entry under this key'] as const;

/** The problems that are returned if the requested history is not available. */
export const HISTORY_PROBLEMS = [
  ['NO_HISTORY', 'the store keeps no history: STORE ALTER default HISTORY 24h begins one'],
  [
    'HISTORY_TRIMMED',
    'first=1767322800123 the history does not reach back so far: it begins at 2026-01-02T03:00:00.123Z',
  ],
] as const;

export function keyInputs(): MethodDecorator[] {
  return [
    ApiTags('keys'),
    storeParameter(),
    ApiParam({
      name: 'key',
      description: 'The rest of the path: any bytes, percent-encoded. Slashes need no encoding.',
      schema: { type: 'string', example: 'user:1' },
    }),
    query('encoding', 'How the key is written in the path.', KEY_PATH_ENCODING_SCHEMA, 'percent'),
    databaseQuery(),
    ...dataHeaders(),
  ];
}

function readInputs(...problems: readonly ProblemExample[]): MethodDecorator[] {
  return [
    ...keyInputs(),
    query(
      'at',
      'Read the value as of this time, as raw bytes only. Needs a store with history.',
      { type: 'string' },
      '-10m',
    ),
    requestHeader('If-Match', '412 unless one of these strong tags is current.', ETAG),
    requestHeader('If-Unmodified-Since', '412 if the entry changed later. Needs a store with timestamps.', DATE),
    requestHeader('If-None-Match', '304 if one of these tags is current, or with `*`.', ETAG),
    requestHeader('If-Modified-Since', '304 unless the entry changed later. Needs a store with timestamps.', DATE),
    ApiResponse({
      status: 304,
      description: 'The client’s version is the current one',
      headers: { ETag: ENTRY_HEADERS.ETag },
    }),
    ...problemResponses(
      ...problems,
      INVALID_KEY,
      MISSING,
      STALE,
      WRONG_TYPE,
      ...HISTORY_PROBLEMS,
      LATE,
      ...DATA_PROBLEMS,
    ),
  ];
}

function writeConditions(): MethodDecorator[] {
  return [
    requestHeader(
      'If-Match',
      '412 unless one of these strong tags is current; with `*`, unless the entry exists.',
      ETAG,
    ),
    requestHeader(
      'If-Unmodified-Since',
      '412 if the entry changed later. On a store without timestamps, 412 for any past date if the entry exists.',
      DATE,
    ),
    requestHeader('If-None-Match', '412 if one of these tags is current; with `*`, if the entry exists.', '*'),
  ];
}

export function describeKeys(): void {
  describe(
    KeysController,
    'get',
    ApiOperation({
      operationId: 'getEntry',
      summary: 'Read an entry',
      description: `The value's bytes; with \`Accept: application/json\` an object, for values up to ${REST_BOUNDS.maxJsonValueBytes} bytes.`,
    }),
    ApiResponse({
      status: 200,
      description: 'The entry',
      headers: ENTRY_HEADERS,
      content: { 'application/octet-stream': BYTES, 'application/json': JSON_ENTRY },
    }),
    ...readInputs(['NOT_ACCEPTABLE', 'the value is too long to be shown as JSON; ask for application/octet-stream']),
  );
  describe(
    KeysController,
    'head',
    ApiOperation({
      operationId: 'headEntry',
      summary: 'Read an entry’s headers',
      description: 'As GET, without the value.',
    }),
    ApiResponse({ status: 200, description: 'The entry exists', headers: ENTRY_HEADERS }),
    ...readInputs(),
  );
  describeWrites();
}

function describeWrites(): void {
  describe(
    KeysController,
    'put',
    ApiOperation({
      operationId: 'putEntry',
      summary: 'Write an entry',
      description:
        'The body is the value: its bytes are stored as they come, whatever their content type. `Content-Range` is rejected.',
    }),
    ApiConsumes('application/octet-stream'),
    ApiBody({ description: 'The value, up to limits.max_value_bytes', ...BYTES, required: true }),
    ...keyInputs(),
    query('ttl', 'Time to live in seconds.', INTEGER, 60),
    query('ttl_ms', 'Time to live in milliseconds.', INTEGER, 60_000),
    flagQuery('keep_ttl', 'Keep the current time to live.', true),
    requestHeader(TTL_HEADER, 'Time to live in milliseconds.', '60000'),
    ...writeConditions(),
    ApiResponse({ status: 201, description: 'The entry was created', headers: { ETag: ENTRY_HEADERS.ETag } }),
    ApiResponse({ status: 204, description: 'The entry was replaced', headers: { ETag: ENTRY_HEADERS.ETag } }),
    ...problemResponses(
      ['INVALID_REQUEST', 'ttl is "soon"; allowed: seconds, an integer from 1'],
      STALE,
      ['BODY_TOO_LARGE', 'the body is longer than 67108864 bytes'],
      ['UNSUPPORTED_MEDIA_TYPE', 'Content-Encoding is not taken: it would be lost, for values are stored as sent'],
      WRONG_TYPE,
      ['OUT_OF_MEMORY', "command not allowed when used memory > 'maxmemory'."],
      [
        'ENTRY_TOO_LARGE',
        "the entry is too large for its store: 70000 bytes, and store 'web' takes up to 65536 on this node",
      ],
      ...DATA_PROBLEMS,
    ),
  );
  describe(
    KeysController,
    'delete',
    ApiOperation({ operationId: 'deleteEntry', summary: 'Delete an entry' }),
    ...keyInputs(),
    ...writeConditions(),
    ApiResponse({ status: 204, description: 'The entry was deleted' }),
    ...problemResponses(INVALID_KEY, MISSING, STALE, WRONG_TYPE, ...DATA_PROBLEMS),
  );
}
