/** The OpenAPI description of the store routes. */
import { ApiHeader, ApiQuery, ApiResponse } from '@nestjs/swagger';
import { storeFromPreset } from '#libs/control/cluster';
import { policyRows, StoreSummary } from '#libs/commands';
import { PoliciesController } from '../stores/policies-controller.js';
import { ChangesController } from '../stores/changes-controller.js';
import { REST_BOUNDS } from '../rest-options.js';
import { filterStatisticsReply, statisticsReply, storeReply } from '../stores/store-replies.js';
import { StoresController } from '../stores/stores-controller.js';
import {
  describe,
  jsonBody,
  jsonResponse,
  operation,
  type ProblemExample,
  problemResponses,
  storeParameter,
} from './describe.js';

const STORE = storeReply(
  { id: 1, ...storeFromPreset('session', { name: 'web', memoryLimitBytes: 268_435_456 }) },
  { raiseStatus: () => '', members: () => [] },
);
const { filter: FILTER } = STORE;
const STATISTICS = statisticsReply(
  { name: 'web', replicas: 1, filter: { enabled: false, falsePositiveRate: 0.01, nearStalenessMs: 0 } },
  new StoreSummary(),
);
const [POLICY] = policyRows();

const UNKNOWN = ['UNKNOWN_STORE', 'there is no store "wep"; stores: default, web'] as const;

const FEED_EXAMPLE =
  'id: 1700000000000-5\nevent: set\ndata: {"id":"1700000000000-5","store":"web","cause":"set","key":"a"}\n\n';

/** The problems that any change may return. */
const CHANGE_PROBLEMS: readonly ProblemExample[] = [
  ['INVALID_REQUEST', 'memory_limit_bytes 5: use 0 (none of its own) or 1048576 (1mb) to 1125899906842624'],
  ['MALFORMED_JSON', 'the body cannot be read as JSON: Unexpected end of JSON input'],
  ['BODY_TOO_LARGE', `the body is longer than ${REST_BOUNDS.maxStoreBodyBytes} bytes`],
  ['UNSUPPORTED_MEDIA_TYPE', 'the body must be application/json'],
  ['CLUSTER_DOWN', 'no coordinator is reachable; nothing was changed'],
  ['TIMEOUT', 'no answer from the coordinator within the deadline; the outcome is unknown'],
];

export function describeStores(): void {
  describeReading();
  describeChanging();
  describeFilter();
  describeFeed();
  describe(
    PoliciesController,
    'list',
    ...operation('stores', 'listPolicies', 'List the eviction policies'),
    jsonResponse(200, 'All policies', 'Policies', {
      policies: [{ ...policyExample(), redis_names: ['allkeys-random'], default_of: ['general'] }],
    }),
    ...problemResponses(),
  );
}

function describeFeed(): void {
  describe(
    ChangesController,
    'follow',
    ...operation(
      'stores',
      'followChanges',
      'Follow the changes of a store',
      'Server-sent events, one per change, from now on or after an id. Comments serve as keep-alives.',
    ),
    storeParameter('web'),
    ApiQuery({
      name: 'after',
      required: false,
      schema: { type: 'string', example: '1700000000000-5' },
      description: 'The id of the last change that was seen.',
    }),
    ApiHeader({
      name: 'Last-Event-ID',
      required: false,
      example: '1700000000000-5',
      description: 'The id of the last change that was seen, as browsers send it when they reconnect.',
    }),
    ApiResponse({
      status: 200,
      description: 'The changes, until the client disconnects',
      content: { 'text/event-stream': { schema: { type: 'string' }, example: FEED_EXAMPLE } },
    }),
    ...problemResponses(
      UNKNOWN,
      ['CONFLICT', 'the store has no change feed; PATCH it with "changes"'],
      ['CHANGES_TRIMMED', 'earlier changes are no longer kept; the first is behind 1700000000000-0'],
      ['INVALID_REQUEST', 'after "x": use the id of a change, such as 1700000000000-0'],
      ['CLUSTER_DOWN', 'a storage node whose changes are needed does not answer'],
    ),
  );
}

function policyExample(): { name: string; doc: string; bytes_per_entry: number } {
  return { name: POLICY.name, doc: POLICY.doc, bytes_per_entry: POLICY.bytesPerEntry };
}

function describeReading(): void {
  describe(
    StoresController,
    'list',
    ...operation('stores', 'listStores', 'List the stores'),
    jsonResponse(200, 'All stores', 'Stores', { stores: [STORE] }),
    ...problemResponses(),
  );
  describe(
    StoresController,
    'detail',
    ...operation('stores', 'getStore', 'Describe a store', 'Its definition, and its number of keys.'),
    storeParameter('web'),
    jsonResponse(200, 'The store', 'StoreDetail', { ...STORE, statistics: { keys: 3, databases: { 0: 3 } } }),
    ...problemResponses(UNKNOWN),
  );
  describe(
    StoresController,
    'stats',
    ...operation('stores', 'getStoreStatistics', 'Statistics of a store', 'Added up over all storage nodes.'),
    storeParameter('web'),
    jsonResponse(200, 'The statistics', 'StoreStatistics', STATISTICS),
    ...problemResponses(UNKNOWN, ['CLUSTER_DOWN', 'The cluster is down']),
  );
}

function describeChanging(): void {
  describe(
    StoresController,
    'create',
    ...operation(
      'stores',
      'createStore',
      'Create a store',
      'Creates the store on every node. Replies once this gateway knows the store.',
    ),
    ...jsonBody('NewStore', { name: 'web', type: 'session', memory_limit_bytes: 268_435_456 }),
    jsonResponse(201, 'The store', 'Store', STORE),
    ...problemResponses(
      ['STORE_EXISTS', 'there is a store "web" already'],
      ['LIMIT_REACHED', 'there are 256 stores already, and no more are allowed'],
      ...CHANGE_PROBLEMS,
    ),
  );
  describe(
    StoresController,
    'alter',
    ...operation('stores', 'alterStore', 'Change a store', 'The store stays in use. Omitted fields keep their values.'),
    storeParameter('web'),
    ...jsonBody('StoreChanges', {
      memory_limit_bytes: 536_870_912,
      ttl_prefixes: [{ prefix: 'cart:', ttl_ms: 60_000 }],
    }),
    jsonResponse(200, 'The store as it is now', 'Store', STORE),
    ...problemResponses(
      UNKNOWN,
      ['CONFLICT', 'the prefixes were not changed: the storage node s1 is down'],
      ...CHANGE_PROBLEMS,
    ),
  );
  describe(
    StoresController,
    'drop',
    ...operation('stores', 'dropStore', 'Drop a store with all its entries', 'The store `default` cannot be dropped.'),
    storeParameter('web'),
    jsonResponse(200, 'The store was dropped, and its users were turned off', 'DroppedStore', {
      disabled_users: ['web'],
    }),
    ApiResponse({ status: 204, description: 'The store was dropped' }),
    ...problemResponses(
      UNKNOWN,
      ['INVALID_REQUEST', 'the store "default" cannot be dropped'],
      ['CLUSTER_DOWN', 'no coordinator is reachable; nothing was changed'],
      ['TIMEOUT', 'no answer from the coordinator within the deadline; the outcome is unknown'],
    ),
  );
}

function describeFilter(): void {
  describe(
    StoresController,
    'filter',
    ...operation('stores', 'getStoreFilter', 'Show the settings and statistics of a store’s filter'),
    storeParameter('web'),
    jsonResponse(200, 'The filter', 'StoreFilterDetail', {
      ...FILTER,
      statistics: filterStatisticsReply(new StoreSummary()),
    }),
    ...problemResponses(UNKNOWN),
  );
  describe(
    StoresController,
    'setFilter',
    ...operation('stores', 'setStoreFilter', 'Set the filter of a store', 'Omitted fields keep their values.'),
    storeParameter('web'),
    ...jsonBody('StoreFilterChanges', { enabled: true }),
    jsonResponse(200, 'The filter as it is now', 'StoreFilter', FILTER),
    ...problemResponses(UNKNOWN, ...CHANGE_PROBLEMS),
  );
}
