/** Describes the operations that browse a database, use its history, or act on many keys. */
import { BatchController } from '../batch/batch-controller.js';
import {
  type Batch,
  BATCH_DELETE,
  BATCH_DESCRIBE,
  BATCH_GET,
  BATCH_SET,
  BatchReply,
  type BatchResult,
} from '../batch/batch-entries.js';
import { DatabaseQuery } from '../http/query-fields.js';
import { KeyBrowsingController, TtlBody } from '../keys/key-browsing-controller.js';
import { MemoryQuery, MetadataQuery, ScanQuery } from '../keys/key-queries.js';
import { KeyPageReply, MemoryReply, MetadataReply, UnlinkedReply } from '../keys/key-schemas.js';
import { PrefixesController, UnlinkBody } from '../keys/prefixes-controller.js';
import { problem } from '../problems/problem.js';
import { REST_BOUNDS } from '../rest-options.js';
import { IndexesReply, SearchBody, SearchController, SearchReply } from '../search/search-controller.js';
import { HistoryController } from '../stores/history-controller.js';
import { ForgetBody, HistoryQuery, HistoryScanQuery, RestoreBody, UndoBody } from '../stores/history-requests.js';
import {
  ForgottenReply,
  HistoryPageReply,
  RestoredReply,
  UndoneReply,
  VersionsReply,
} from '../stores/history-schemas.js';
import { describe, like } from './describe.js';
import {
  CLUSTER_DOWN,
  CONSISTENCY,
  HISTORY_TRIMMED,
  INVALID_COUNT,
  jsonProblems,
  KEY_INPUTS,
  MALFORMED_JSON,
  NO_HISTORY,
  NO_MATCH,
  NO_SUCH_KEY,
  ON_ENTRIES,
} from './shared-inputs.js';

const ON_DATABASE = { ...ON_ENTRIES, query: DatabaseQuery };

describe(KeyBrowsingController, ON_ENTRIES, {
  scan: {
    id: 'scanKeys',
    summary: 'List keys, one page at a time',
    description:
      'As with SCAN, a page can be empty before the last one, and a key can appear twice. Lists only the keys that the user may read.',
    query: ScanQuery,
    replies: { 200: ['The page', KeyPageReply] },
    problems: { INVALID_REQUEST: INVALID_COUNT },
  },
  metadata: {
    id: 'readMetadata',
    summary: 'Read the type, TTL and length of a key',
    description: 'The fields are read one after another, so a concurrent write can fall between them.',
    ...KEY_INPUTS,
    query: MetadataQuery,
    replies: { 200: ['The metadata', MetadataReply] },
    problems: { NO_SUCH_KEY },
  },
  expire: {
    id: 'setTtl',
    summary: 'Set the TTL of a key of any type',
    ...KEY_INPUTS,
    body: like(TtlBody, { ttl_ms: 60_000 }),
    replies: { 204: 'The TTL is set' },
    problems: { INVALID_REQUEST: 'ttl_ms is 0; allowed: milliseconds', NO_SUCH_KEY },
  },
  persist: {
    id: 'removeTtl',
    summary: 'Remove the TTL of a key',
    ...KEY_INPUTS,
    replies: { 204: 'The TTL is removed, the key had none, or the key does not exist' },
  },
});

describe(PrefixesController, ON_DATABASE, {
  memory: {
    id: 'readMemoryByPrefix',
    summary: 'Estimate the memory of each key prefix',
    description: 'As MEMORY PREFIXES. Counts only the keys that the user may read.',
    query: MemoryQuery,
    replies: { 200: ['The report', MemoryReply] },
    problems: { INVALID_REQUEST: INVALID_COUNT },
  },
  unlink: {
    id: 'unlinkKeys',
    summary: 'Delete the keys that match a pattern',
    description: 'As UNLINK-MATCH. Deletes only the keys that the user may write, and replies when it has finished.',
    body: like(UnlinkBody, { match: 'session:*', dry_run: true }),
    replies: { 200: ['The number of keys', UnlinkedReply] },
    problems: { INVALID_REQUEST: NO_MATCH },
  },
});

const CHANGE_PROBLEMS = { INVALID_REQUEST: NO_MATCH, MALFORMED_JSON, NO_HISTORY, HISTORY_TRIMMED };

describe(HistoryController, ON_DATABASE, {
  versions: {
    id: 'listVersions',
    summary: 'List the versions of an entry',
    description: 'Newest first. Values up to 1024 bytes are shown; `GET …/keys/{key}?at=` reads any.',
    ...KEY_INPUTS,
    query: HistoryQuery,
    replies: { 200: ['The versions', VersionsReply] },
    problems: { INVALID_REQUEST: INVALID_COUNT, NO_HISTORY },
  },
  changes: {
    id: 'scanHistory',
    summary: 'List the changes in the history, with their authors',
    description:
      'Lists only keys that the caller may read. A page can be short or empty although more follow. Repeat the filters with each cursor.',
    query: HistoryScanQuery,
    replies: { 200: ['A page of changes', HistoryPageReply] },
    problems: { INVALID_REQUEST: INVALID_COUNT, NO_HISTORY },
  },
  restore: {
    id: 'restoreEntries',
    summary: 'Restore entries to an earlier time',
    description: 'Replies when the restore is complete, however long that takes. Another restore can undo it.',
    body: like(RestoreBody, { to: '-10m', match: 'user:*', dry_run: true }),
    replies: { 200: ['The restore is complete', RestoredReply] },
    problems: CHANGE_PROBLEMS,
  },
  undo: {
    id: 'undoChanges',
    summary: 'Undo the changes of a user, a client or a period',
    description:
      'Each key gets its state before the first selected change. A key with a later change that is not selected is ' +
      'left alone. To apply a dry run, repeat it with its `from_ms` and `until_ms`.',
    body: like(UndoBody, { from: '-1h', user: 'deploy', match: 'user:*', dry_run: true }),
    replies: { 200: ['The undo is complete', UndoneReply] },
    problems: CHANGE_PROBLEMS,
  },
  forget: {
    id: 'forgetVersions',
    summary: 'Erase the earlier versions of entries',
    description: 'Current values stay. This cannot be undone.',
    body: like(ForgetBody, { match: 'user:42:*', dry_run: true }),
    replies: { 200: ['The versions are erased', ForgottenReply] },
    problems: CHANGE_PROBLEMS,
  },
});

const ON_INDEXES = { ...ON_ENTRIES, tag: 'search', headers: CONSISTENCY };

describe(SearchController, ON_INDEXES, {
  list: { id: 'listIndexes', summary: 'List the search indexes', replies: { 200: ['The indexes', IndexesReply] } },
  search: {
    id: 'search',
    summary: 'Query a search index',
    body: like(SearchBody, { index: 'items', query: 'tea @price:[0 5]' }),
    replies: { 200: ['The matches', SearchReply] },
    problems: { INVALID_REQUEST: 'itms: no such index' },
  },
});

const ON_BATCH = { ...ON_DATABASE, tag: 'batches', headers: CONSISTENCY };
const LIMITS =
  `Up to ${REST_BOUNDS.maxBatchEntries} entries and ${REST_BOUNDS.maxBatchBodyBytes} bytes of body. ` +
  'Entries are executed one by one: a batch is not atomic, and one failure does not affect the other entries.';
const etag = '0001-9f86d081884c7d65';

/** Each example is an entry with its outcome. */
function batch<E extends { key: string }>(
  { body }: Batch<E>,
  ...examples: [E, Omit<BatchResult, 'key' | 'key_encoding'> & Partial<BatchResult>][]
) {
  const results = examples.map(([{ key }, outcome]): BatchResult => ({ key, key_encoding: 'utf8', ...outcome }));
  const reply = like(BatchReply, { results, failed: results.filter(({ error }) => error).length });
  return {
    body: like(body, { entries: examples.map(([entry]) => entry) }),
    replies: { 200: ['The batch was executed; each result has its own status', reply] as const },
    problems: {
      INVALID_REQUEST: 'entries[3].key is missing; allowed: a text',
      ...jsonProblems(REST_BOUNDS.maxBatchBodyBytes),
    },
  };
}

describe(BatchController, ON_BATCH, {
  get: {
    id: 'batchGet',
    summary: 'Read many entries',
    description: `${LIMITS} Values beyond ${REST_BOUNDS.maxBatchReplyBytes} bytes in total have the status 413.`,
    ...batch(
      BATCH_GET,
      [{ key: 'user:1' }, { status: 200, value: 'Ada', encoding: 'utf8', etag, ttl_ms: null }],
      [
        { key: '/wA=', key_encoding: 'base64', encoding: 'base64' },
        { key_encoding: 'base64', status: 404 },
      ],
    ),
  },
  set: {
    id: 'batchSet',
    summary: 'Write many entries',
    description: LIMITS,
    ...batch(
      BATCH_SET,
      [
        { key: 'user:1', value: 'Ada', ttl_ms: 60_000 },
        { status: 201, etag },
      ],
      [
        { key: 'photo:1', value: '/9j/4A==', encoding: 'base64' },
        { status: 503, error: problem('CLUSTER_DOWN', CLUSTER_DOWN) },
      ],
    ),
  },
  describe: {
    id: 'batchDescribe',
    summary: 'Read the type, TTL and memory of many keys',
    description: `${LIMITS} The TTL is left out without the right to PTTL, and the memory without that to MEMORY USAGE.`,
    ...batch(BATCH_DESCRIBE, [{ key: 'user:1' }, { status: 200, type: 'hash', ttl_ms: null, memory_bytes: 96 }]),
  },
  delete: {
    id: 'batchDelete',
    summary: 'Delete many entries',
    description: LIMITS,
    ...batch(BATCH_DELETE, [{ key: 'user:1' }, { status: 204 }], [{ key: 'user:2' }, { status: 404 }]),
  },
});
