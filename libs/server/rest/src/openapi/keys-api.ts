/** Describes the operations on single entries, JSON documents and collections. */
import { CollectionEditBody } from '../collections/collection-edits.js';
import { CollectionPageReply, EditReply } from '../collections/collection-schemas.js';
import { CollectionsController } from '../collections/collections-controller.js';
import { GroupsController, GroupsReply } from '../collections/groups-controller.js';
import { DocumentsController } from '../documents/documents-controller.js';
import { having, integer, text, unchecked } from '../http/schema.js';
import { CREATED_HEADER, TTL_HEADER } from '../keys/expiry.js';
import {
  CollectionEditQuery,
  CollectionQuery,
  DocumentPutQuery,
  DocumentQuery,
  GetQuery,
  PutQuery,
} from '../keys/key-queries.js';
import { EntryReply } from '../keys/key-schemas.js';
import { KeysController } from '../keys/keys-controller.js';
import { REST_BOUNDS } from '../rest-options.js';
import { describe, like } from './describe.js';
import {
  HISTORY_TRIMMED,
  INVALID_COUNT,
  NO_HISTORY,
  NO_SUCH_KEY,
  ON_KEY,
  OUT_OF_MEMORY,
  tooLarge,
  UNSUPPORTED_MEDIA_TYPE,
  WRONG_TYPE,
} from './shared-inputs.js';

const ETAG = '"0001-9f86d081884c7d65"';
const DATE = 'Fri, 02 Jan 2026 03:00:07 GMT';
const BYTES_TYPE = 'application/octet-stream';
const BYTES = having(text(undefined, 'hello'), { format: 'binary' });
const BODY_TOO_LARGE = tooLarge(67_108_864);

const VERSION = { ETag: text('Version of the entry.', ETAG) };
const ENTRY_HEADERS = {
  ...VERSION,
  [TTL_HEADER]: integer('Remaining time to live in milliseconds; absent if the entry does not expire.', 60_000),
  [CREATED_HEADER]: integer(
    'Creation time in Unix milliseconds; absent if the store keeps no timestamps.',
    1_767_322_800_123,
  ),
  'Last-Modified': text('Time of the last change; absent if the store keeps no timestamps.', DATE),
};
const NOT_MODIFIED = { description: 'The client’s version is the current one', headers: VERSION };

const READ_CONDITIONS = {
  'If-Match': text('412 unless one of these strong tags is current.', ETAG),
  'If-Unmodified-Since': text('412 if the entry changed later. Needs a store with timestamps.', DATE),
  'If-None-Match': text('304 if one of these tags is current, or with `*`.', ETAG),
  'If-Modified-Since': text('304 unless the entry changed later. Needs a store with timestamps.', DATE),
};
const WRITE_CONDITIONS = {
  'If-Match': text('412 unless one of these strong tags is current; with `*`, unless the entry exists.', ETAG),
  'If-Unmodified-Since': text(
    '412 if the entry changed later. On a store without timestamps, 412 for any past date if the entry exists.',
    DATE,
  ),
  'If-None-Match': text('412 if one of these tags is current; with `*`, if the entry exists.', '*'),
};

const ENTRY_PROBLEMS = {
  INVALID_REQUEST: 'key is "%zz"; allowed: percent-encoded bytes, such as %2F',
  PRECONDITION_FAILED: 'the entry is not the expected version',
  WRONG_TYPE,
};
const READ_TIMEOUT = 'no answer from the storage node within the deadline; a read changes nothing and may be repeated';
const READ_PROBLEMS = { ...ENTRY_PROBLEMS, NO_SUCH_KEY, NO_HISTORY, HISTORY_TRIMMED, READ_TIMEOUT };

describe(KeysController, ON_KEY, {
  get: {
    id: 'getEntry',
    summary: 'Read an entry',
    description: `The value's bytes; with \`Accept: application/json\` an object, for values up to ${REST_BOUNDS.maxJsonValueBytes} bytes.`,
    query: GetQuery,
    headers: READ_CONDITIONS,
    replies: {
      200: {
        description: 'The entry',
        headers: ENTRY_HEADERS,
        content: { [BYTES_TYPE]: BYTES, 'application/json': EntryReply },
      },
      304: NOT_MODIFIED,
    },
    problems: { ...READ_PROBLEMS, NOT_ACCEPTABLE: `the value is too long to be shown as JSON; ask for ${BYTES_TYPE}` },
  },
  head: {
    id: 'headEntry',
    summary: 'Read an entry’s headers',
    description: 'As GET, without the value.',
    query: GetQuery,
    headers: READ_CONDITIONS,
    replies: { 200: { description: 'The entry exists', headers: ENTRY_HEADERS }, 304: NOT_MODIFIED },
    problems: READ_PROBLEMS,
  },
  put: {
    id: 'putEntry',
    summary: 'Write an entry',
    description:
      'The body is the value: its bytes are stored as they come, whatever their content type. `Content-Range` is rejected.',
    query: PutQuery,
    headers: { [TTL_HEADER]: text('Time to live in milliseconds.', '60000'), ...WRITE_CONDITIONS },
    body: having(BYTES, { description: 'The value, up to limits.max_value_bytes' }),
    bodyType: BYTES_TYPE,
    replies: {
      201: { description: 'The entry was created', headers: VERSION },
      204: { description: 'The entry was replaced', headers: VERSION },
    },
    problems: {
      ...ENTRY_PROBLEMS,
      INVALID_REQUEST: 'ttl is "soon"; allowed: seconds, an integer from 1',
      BODY_TOO_LARGE,
      UNSUPPORTED_MEDIA_TYPE: 'Content-Encoding is not taken: it would be lost, for values are stored as sent',
      OUT_OF_MEMORY,
      ENTRY_TOO_LARGE:
        "the entry is too large for its store: 70000 bytes, and store 'web' takes up to 65536 on this node",
    },
  },
  delete: {
    id: 'deleteEntry',
    summary: 'Delete an entry',
    headers: WRITE_CONDITIONS,
    replies: { 204: 'The entry was deleted' },
    problems: { ...ENTRY_PROBLEMS, NO_SUCH_KEY },
  },
});

const DOCUMENT = unchecked({ description: 'Any JSON value.', example: { name: 'Ada', visits: 1 } });
const DOCUMENT_PROBLEMS = {
  INVALID_REQUEST: "invalid JSON path '$[' at position 3: expected an index, a quoted name, `*` or `?`",
  WRONG_TYPE,
};
const WRITE = {
  body: having(DOCUMENT, { description: 'Any JSON value, as text of up to limits.max_value_bytes' }),
  replies: { 204: 'The value was written' },
  problems: {
    ...DOCUMENT_PROBLEMS,
    NO_SUCH_KEY: 'the document has no object to which the member could be added',
    BODY_TOO_LARGE,
    UNSUPPORTED_MEDIA_TYPE,
    OUT_OF_MEMORY,
  },
};
const ON_DOCUMENT = { ...ON_KEY, query: DocumentQuery };

describe(DocumentsController, ON_DOCUMENT, {
  get: {
    id: 'getDocument',
    summary: 'Read a JSON document',
    description: 'A JSONPath returns an array of its matches, and a legacy path its first match.',
    replies: { 200: ['The document', DOCUMENT] },
    problems: { ...DOCUMENT_PROBLEMS, NO_SUCH_KEY },
  },
  put: {
    id: 'putDocument',
    summary: 'Write a JSON document, or the values at a path',
    ...WRITE,
    query: DocumentPutQuery,
    headers: {
      'If-Match': text(
        'With `*`, 412 unless the path has a match. With the ETag of a GET of the same path, 412 if its reply has changed.',
        '*',
      ),
      'If-None-Match': text('With `*`, 412 if the path has a match.', '*'),
    },
    problems: { ...WRITE.problems, PRECONDITION_FAILED: 'the condition does not hold for the value at the path' },
  },
  merge: {
    id: 'mergeDocument',
    summary: 'Apply a JSON Merge Patch (RFC 7396) to a document',
    ...WRITE,
    bodyType: 'application/merge-patch+json',
  },
  delete: {
    id: 'deleteDocument',
    summary: 'Delete a JSON document, or the values at a path',
    replies: { 204: 'The values were removed' },
    problems: { ...DOCUMENT_PROBLEMS, NO_SUCH_KEY: 'the key does not exist, or the path matches nothing' },
  },
});

describe(CollectionsController, ON_KEY, {
  read: {
    id: 'readCollection',
    summary: 'Read a page of a hash, list, set, sorted set or stream',
    description:
      'Pages are not a snapshot. Lists and sorted sets are paged by index, so a concurrent write can shift their elements.',
    query: CollectionQuery,
    replies: { 200: ['The page', CollectionPageReply] },
    problems: {
      INVALID_REQUEST: INVALID_COUNT,
      NO_SUCH_KEY,
      WRONG_TYPE: 'the key holds a string: read it from keys/{key}',
    },
  },
  edit: {
    id: 'editCollection',
    summary: 'Add, change or remove elements of a collection',
    description: 'Runs one Redis command on the key. The user needs the rights for that command.',
    query: CollectionEditQuery,
    body: like(CollectionEditBody, { command: 'HSET', arguments: ['name', 'Ada'] }),
    replies: { 200: ['The reply of the command', EditReply] },
    problems: {
      INVALID_REQUEST: 'command is "GET"; allowed: HSET, HDEL, …',
      PRECONDITION_FAILED: 'the element has another value, or is gone',
      NO_SUCH_KEY,
      WRONG_TYPE,
    },
  },
});

describe(GroupsController, ON_KEY, {
  list: {
    id: 'listGroups',
    summary: 'List the consumer groups of a stream, with their consumers',
    replies: { 200: ['The groups', GroupsReply] },
    problems: { NO_SUCH_KEY: 'no such key', WRONG_TYPE },
  },
});
