/** Describes the operations on stores and settings, and those of the command line. */
import { StoreSummary } from '#libs/commands';
import { CLUSTER_LIMITS, storeFromPreset } from '#libs/control/cluster';
import { SessionController, SessionReply } from '../access/session-controller.js';
import { SettingsReply } from '../cluster/cluster-schemas.js';
import { ConfigController } from '../cluster/config-controller.js';
import {
  CommandBody,
  CommandLineController,
  CommandReply,
  CommandsReply,
} from '../command-line/command-line-controller.js';
import { DatabaseQuery, query } from '../http/query-fields.js';
import { dictionary, having, text, unchecked } from '../http/schema.js';
import { REST_BOUNDS } from '../rest-options.js';
import { ChangesController } from '../stores/changes-controller.js';
import { PoliciesController } from '../stores/policies-controller.js';
import { FilterBody, StoreBody, StoreUpdateBody } from '../stores/store-body.js';
import { storeReply } from '../stores/store-replies.js';
import {
  DroppedStoreReply,
  FilterDetailReply,
  FilterReply,
  PoliciesReply,
  StatisticsReply,
  StoreDetailReply,
  StoreReply,
  StoresReply,
} from '../stores/store-schemas.js';
import { filterStatisticsReply, statisticsReply } from '../stores/store-statistics.js';
import { StoresController } from '../stores/stores-controller.js';
import { describe, like } from './describe.js';
import { CLUSTER_DOWN, CONSISTENCY, jsonProblems, UNKNOWN_STORE, UNREACHED } from './shared-inputs.js';

const WEB = { id: 1, ...storeFromPreset('session', { name: 'web', memoryLimitBytes: 268_435_456 }) };
const STORE = storeReply(WEB, { raiseStatus: () => '', members: () => [] });
export const STATISTICS = statisticsReply(WEB, new StoreSummary());
const FILTER_DETAIL = { ...STORE.filter, statistics: filterStatisticsReply(new StoreSummary()) };

const ON_STORES = { tag: 'stores', path: { store: text('Name of a store.', 'web') } };
const CHANGE_PROBLEMS = {
  INVALID_REQUEST: 'memory_limit_bytes 5: use 0 (none of its own) or 1048576 (1mb) to 1125899906842624',
  ...jsonProblems(REST_BOUNDS.maxStoreBodyBytes),
  ...UNREACHED,
};

describe(StoresController, ON_STORES, {
  list: {
    id: 'listStores',
    summary: 'List the stores',
    replies: { 200: ['All stores', like(StoresReply, { stores: [STORE] })] },
  },
  create: {
    id: 'createStore',
    summary: 'Create a store',
    description: 'Creates the store on every node. Replies once this gateway knows the store.',
    body: like(StoreBody, { name: 'web', type: 'session', memory_limit_bytes: 268_435_456 }),
    replies: { 201: ['The store', like(StoreReply, STORE)] },
    problems: {
      STORE_EXISTS: 'there is a store "web" already',
      LIMIT_REACHED: 'there are 256 stores already, and no more are allowed',
      ...CHANGE_PROBLEMS,
    },
  },
  detail: {
    id: 'getStore',
    summary: 'Describe a store',
    description: 'Its definition, and its number of keys.',
    replies: { 200: ['The store', like(StoreDetailReply, { ...STORE, statistics: { keys: 3, databases: { 0: 3 } } })] },
    problems: { UNKNOWN_STORE },
  },
  alter: {
    id: 'alterStore',
    summary: 'Change a store',
    description: 'The store stays in use. Omitted fields keep their values.',
    body: like(StoreUpdateBody, {
      memory_limit_bytes: 536_870_912,
      ttl_prefixes: [{ prefix: 'cart:', ttl_ms: 60_000 }],
    }),
    replies: { 200: ['The store as it is now', like(StoreReply, STORE)] },
    problems: {
      UNKNOWN_STORE,
      CONFLICT: 'the prefixes were not changed: the storage node s1 is down',
      ...CHANGE_PROBLEMS,
    },
  },
  drop: {
    id: 'dropStore',
    summary: 'Drop a store with all its entries',
    description: 'The store `default` cannot be dropped.',
    replies: {
      200: ['The store was dropped, and its users were turned off', DroppedStoreReply],
      204: 'The store was dropped',
    },
    problems: { UNKNOWN_STORE, INVALID_REQUEST: 'the store "default" cannot be dropped', ...UNREACHED },
  },
  stats: {
    id: 'getStoreStatistics',
    summary: 'Statistics of a store',
    description: 'Added up over all storage nodes.',
    replies: { 200: ['The statistics', like<object>(StatisticsReply, STATISTICS)] },
    problems: { UNKNOWN_STORE, CLUSTER_DOWN },
  },
  filter: {
    id: 'getStoreFilter',
    summary: 'Show the settings and statistics of a store’s filter',
    replies: { 200: ['The filter', like(FilterDetailReply, FILTER_DETAIL)] },
    problems: { UNKNOWN_STORE },
  },
  setFilter: {
    id: 'setStoreFilter',
    summary: 'Set the filter of a store',
    description: 'Omitted fields keep their values.',
    body: like(FilterBody, { enabled: true }),
    replies: { 200: ['The filter as it is now', like(FilterReply, STORE.filter)] },
    problems: { UNKNOWN_STORE, ...CHANGE_PROBLEMS },
  },
});

const ID = '1700000000000-5';
const EVENT = text(undefined, `id: ${ID}\nevent: set\ndata: {"id":"${ID}","store":"web","cause":"set","key":"a"}\n\n`);

describe(ChangesController, ON_STORES, {
  follow: {
    id: 'followChanges',
    summary: 'Follow the changes of a store',
    description: 'Server-sent events, one per change, from now on or after an id. Comments serve as keep-alives.',
    query: query({ after: text('The id of the last change that was seen.', ID) }),
    headers: {
      'Last-Event-ID': text('The id of the last change that was seen, as browsers send it when they reconnect.', ID),
    },
    replies: {
      200: { description: 'The changes, until the client disconnects', content: { 'text/event-stream': EVENT } },
    },
    problems: {
      UNKNOWN_STORE,
      CONFLICT: 'the store has no change feed; PATCH it with "changes"',
      CHANGES_TRIMMED: 'earlier changes are no longer kept; the first is behind 1700000000000-0',
      INVALID_REQUEST: 'after "x": use the id of a change, such as 1700000000000-0',
      CLUSTER_DOWN: 'a storage node whose changes are needed does not answer',
    },
  },
});

describe(PoliciesController, ON_STORES, {
  list: {
    id: 'listPolicies',
    summary: 'List the eviction policies',
    replies: { 200: ['All policies', like(PoliciesReply, new PoliciesController().list())] },
  },
});

const SETTING_CHANGES = having(
  dictionary(
    unchecked({ type: ['string', 'number', 'boolean', 'array', 'object', 'null'] }),
    `New values by path, up to ${CLUSTER_LIMITS.maxChangesAtOnce}; null restores the value that the nodes started with.`,
    { 'logging.level': 'DEBUG', 'limits.max_clients': null },
  ),
  { $id: 'SettingChanges' },
);
const ON_CONFIG = { tag: 'config' };

describe(ConfigController, ON_CONFIG, {
  read: {
    id: 'getConfig',
    summary: 'List the settings',
    description: 'Every setting of this gateway, with where its value was set. Secrets are masked.',
    replies: { 200: ['All settings', SettingsReply] },
  },
  change: {
    id: 'changeConfig',
    summary: 'Change settings of every node',
    description:
      'Changes all given settings or none. Only settings with `runtime` can change; null restores the value that the nodes ' +
      'started with. Replies once this gateway has applied the change.',
    body: SETTING_CHANGES,
    replies: { 200: ['The settings that were given, as they are now', SettingsReply] },
    problems: {
      INVALID_REQUEST: 'logging.level is "LOUD"; allowed: one of ERROR, WARN, INFO, DEBUG, TRACE',
      ...jsonProblems(REST_BOUNDS.maxConfigBodyBytes),
      ...UNREACHED,
    },
  },
});

const ON_COMMANDS = { tag: 'commands' };

describe(SessionController, ON_COMMANDS, {
  read: {
    id: 'readSession',
    summary: 'Show the caller and the routes that it may use',
    replies: { 200: ['The caller', SessionReply] },
  },
});

describe(CommandLineController, ON_COMMANDS, {
  list: {
    id: 'listCommands',
    summary: 'List the commands with their syntax',
    replies: { 200: ['The commands', CommandsReply] },
  },
  run: {
    id: 'runCommand',
    summary: 'Run one Redis command',
    description: 'The command runs as on a new connection of the same user, after a SELECT of the store and database.',
    query: DatabaseQuery,
    headers: CONSISTENCY,
    body: like(CommandBody, { arguments: ['GET', 'user:1'] }),
    replies: { 200: ['The reply', CommandReply] },
    problems: {
      INVALID_REQUEST: 'arguments is missing; allowed: a list of texts',
      NEEDS_CONNECTION: 'BLPOP blocks until another client or node acts. Nothing was run.',
      NOT_CONFIRMED: 'FLUSHALL: Removes all keys from all databases.',
      UNKNOWN_STORE,
    },
  },
});
