/** The OpenAPI description of the route for JSON documents. */
import { ApiBody, ApiConsumes, ApiOperation, ApiResponse } from '@nestjs/swagger';
import { DocumentsController } from '../documents/documents-controller.js';
import { DATA_PROBLEMS, describe, type ProblemExample, problemResponses, query, requestHeader } from './describe.js';
import { keyInputs } from './keys-api.js';

const DOCUMENT = { description: 'Any JSON value.', example: { name: 'Ada', visits: 1 } };

function inputs(): MethodDecorator[] {
  const description = 'A JSONPath or a legacy path. The default is the whole document.';
  return [...keyInputs(), query('path', description, { type: 'string' }, '$.visits')];
}

function problems(missing: string, ...more: readonly ProblemExample[]): MethodDecorator[] {
  return problemResponses(
    ['INVALID_REQUEST', "invalid JSON path '$[' at position 3: expected an index, a quoted name, `*` or `?`"],
    ['NO_SUCH_KEY', missing],
    ['WRONG_TYPE', 'Operation against a key holding the wrong kind of value'],
    ...more,
    ...DATA_PROBLEMS,
  );
}

function writing(mediaType: string, ...more: readonly ProblemExample[]): MethodDecorator[] {
  return [
    ApiConsumes(mediaType),
    ApiBody({ description: 'JSON text, up to limits.max_value_bytes', schema: DOCUMENT, required: true }),
    ...inputs(),
    ApiResponse({ status: 204, description: 'The value was written' }),
    ...problems(
      'the document has no object to which the member could be added',
      ['BODY_TOO_LARGE', 'the body is longer than 67108864 bytes'],
      ['UNSUPPORTED_MEDIA_TYPE', 'the body must be application/json'],
      ['OUT_OF_MEMORY', "command not allowed when used memory > 'maxmemory'."],
      ...more,
    ),
  ];
}

export function describeDocuments(): void {
  describe(
    DocumentsController,
    'get',
    ApiOperation({
      operationId: 'getDocument',
      summary: 'Read a JSON document',
      description: 'A JSONPath returns an array of its matches, and a legacy path its first match.',
    }),
    ...inputs(),
    ApiResponse({
      status: 200,
      description: 'The document',
      content: { 'application/json': { schema: DOCUMENT, example: DOCUMENT.example } },
    }),
    ...problems('the store has no entry under this key'),
  );
  describe(
    DocumentsController,
    'put',
    ApiOperation({ operationId: 'putDocument', summary: 'Write a JSON document, or the values at a path' }),
    requestHeader(
      'If-Match',
      'With `*`, 412 unless the path has a match. With the ETag of a GET of the same path, 412 if its reply has changed.',
      '*',
    ),
    requestHeader('If-None-Match', 'With `*`, 412 if the path has a match.', '*'),
    query('ttl_ms', 'Also set the TTL of the key, atomically.', { type: 'integer', minimum: 1 }, 60_000),
    ...writing('application/json', ['PRECONDITION_FAILED', 'the condition does not hold for the value at the path']),
  );
  describe(
    DocumentsController,
    'merge',
    ApiOperation({ operationId: 'mergeDocument', summary: 'Apply a JSON Merge Patch (RFC 7396) to a document' }),
    ...writing('application/merge-patch+json'),
  );
  describe(
    DocumentsController,
    'delete',
    ApiOperation({ operationId: 'deleteDocument', summary: 'Delete a JSON document, or the values at a path' }),
    ...inputs(),
    ApiResponse({ status: 204, description: 'The values were removed' }),
    ...problems('the key does not exist, or the path matches nothing'),
  );
}
