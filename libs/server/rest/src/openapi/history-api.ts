/** The OpenAPI description of the history routes. */
import { ApiOperation, ApiTags } from '@nestjs/swagger';
import { HistoryController } from '../stores/history-controller.js';
import {
  commonHeaders,
  countQuery,
  DATA_PROBLEMS,
  databaseQuery,
  describe,
  jsonBody,
  jsonResponse,
  problemResponses,
  query,
  storeParameter,
} from './describe.js';
import { AUTHOR_FILTERS, TIME_FORMS } from './history-schemas.js';
import { HISTORY_PROBLEMS, keyInputs } from './keys-api.js';

const DELETION = {
  ...{ at_ms: 1_767_322_807_000, cause: 'deleted', version: '3-1207', expires_at_ms: null },
  ...{ author: 'client', user: 'deploy', addr: '10.0.0.7:51234', name: 'cleanup', command: 'del' },
};

const VERSIONS = [
  DELETION,
  {
    ...{ at_ms: 1_767_322_800_123, cause: 'set', version: '3-1180', expires_at_ms: null },
    ...{ type: 'string', value_bytes: 5, value: 'aGVsbG8=' },
  },
];

export function describeHistory(): void {
  describeVersions();
  describeChanges();
  describeRestore();
  describeUndo();
  describeForget();
}

function databaseInputs(): MethodDecorator[] {
  return [storeParameter(), databaseQuery(), ...commonHeaders()];
}

function describeVersions(): void {
  describe(
    HistoryController,
    'versions',
    ApiOperation({
      operationId: 'listVersions',
      summary: 'List the versions of an entry',
      description: 'Newest first. Values up to 1024 bytes are shown; `GET …/keys/{key}?at=` reads any.',
    }),
    ...keyInputs(),
    countQuery('count', 'The maximum number of results.', 1_000, 10),
    jsonResponse(200, 'The versions', 'Versions', { versions: VERSIONS }),
    ...problemResponses(
      ['INVALID_REQUEST', 'count is "0"; allowed: an integer from 1 to 1000'],
      ...HISTORY_PROBLEMS.slice(0, 1),
      ...DATA_PROBLEMS,
    ),
  );
}

function describeChanges(): void {
  describe(
    HistoryController,
    'changes',
    ApiTags('keys'),
    ApiOperation({
      operationId: 'scanHistory',
      summary: 'List the changes in the history, with their authors',
      description:
        'Lists only keys that the caller may read. A page can be short or empty although more follow. ' +
        'Repeat the filters with each cursor.',
    }),
    ...databaseInputs(),
    query('cursor', 'The `cursor` of the previous page.', { type: 'string', default: '0' }, '0'),
    query('match', 'A pattern that selects the keys.', { type: 'string' }, 'user:*'),
    query('from', `The time of the earliest change: ${TIME_FORMS}`, { type: 'string' }, '-1h'),
    query('until', 'The time of the latest change.', { type: 'string' }, '-10m'),
    query('user', AUTHOR_FILTERS.user, { type: 'string' }, 'deploy'),
    query('addr', AUTHOR_FILTERS.addr, { type: 'string' }, '10.0.0.7'),
    query('name', AUTHOR_FILTERS.name, { type: 'string' }, 'cleanup'),
    countQuery('count', 'The size of a page.', 1_000, 100),
    jsonResponse(200, 'A page of changes', 'HistoryPage', {
      cursor: null,
      changes: [{ key: 'user:42', key_encoding: 'utf8', ...DELETION }],
    }),
    ...problemResponses(
      ['INVALID_REQUEST', 'count is "0"; allowed: an integer from 1 to 1000'],
      ...HISTORY_PROBLEMS.slice(0, 1),
      ...DATA_PROBLEMS,
    ),
  );
}

function describeRestore(): void {
  describe(
    HistoryController,
    'restore',
    ApiTags('keys'),
    ApiOperation({
      operationId: 'restoreEntries',
      summary: 'Restore entries to an earlier time',
      description: 'Replies when the restore is complete, however long that takes. Another restore can undo it.',
    }),
    ...databaseInputs(),
    ...jsonBody('Restore', { to: '-10m', match: 'user:*', dry_run: true }),
    jsonResponse(200, 'The restore is complete', 'Restored', {
      set: 1200,
      deleted: 3,
      left: 40,
      skipped: 0,
      took_ms: 85,
    }),
    ...writeProblems(),
  );
}

function describeUndo(): void {
  const request = { from: '-1h', user: 'deploy', match: 'user:*', dry_run: true };
  describe(
    HistoryController,
    'undo',
    ApiTags('keys'),
    ApiOperation({
      operationId: 'undoChanges',
      summary: 'Undo the changes of a user, a client or a period',
      description:
        'Each key gets its state before the first selected change. A key with a later change that is not selected is ' +
        'left alone. To apply a dry run, repeat it with its `from_ms` and `until_ms`.',
    }),
    ...databaseInputs(),
    ...jsonBody('Undo', request),
    jsonResponse(200, 'The undo is complete', 'Undone', {
      ...{ set: 2, deleted: 0, left: 0, skipped: 0, conflicts: 1 },
      ...{ from_ms: 1_767_319_500_000, until_ms: 1_767_323_100_000, took_ms: 12 },
      ...{ set_keys: ['user:41', 'user:42'], deleted_keys: [], conflict_keys: ['user:43'] },
    }),
    ...writeProblems(),
  );
}

function describeForget(): void {
  const request = { match: 'user:42:*', dry_run: true };
  describe(
    HistoryController,
    'forget',
    ApiTags('keys'),
    ApiOperation({
      operationId: 'forgetVersions',
      summary: 'Erase the earlier versions of entries',
      description: 'Current values stay. This cannot be undone.',
    }),
    ...databaseInputs(),
    ...jsonBody('Forget', request),
    jsonResponse(200, 'The versions are erased', 'Forgotten', {
      forgotten: 1,
      took_ms: 12,
      forgotten_keys: ['user:42:token'],
    }),
    ...writeProblems(),
  );
}

function writeProblems(): MethodDecorator[] {
  return problemResponses(
    ['INVALID_REQUEST', 'match is missing; allowed: a pattern such as user:*, or * for all keys'],
    ['MALFORMED_JSON', 'the body cannot be read as JSON: Unexpected end of JSON input'],
    ...HISTORY_PROBLEMS,
    ...DATA_PROBLEMS,
  );
}
