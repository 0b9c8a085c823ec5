import { ACL_COMMANDS } from './acl/index.js';
import { BACKUP_COMMANDS } from './backup/index.js';
import { BITMAP_COMMANDS } from './bitmap/index.js';
import { CLUSTER_COMMANDS } from './cluster/index.js';
import { CONNECTION_COMMANDS } from './connection/index.js';
import { DIAGNOSTIC_COMMANDS } from './diagnostics/index.js';
import { DUMP_COMMANDS } from './dump/index.js';
import { GENERIC_COMMANDS } from './generic/index.js';
import { HASH_COMMANDS } from './hash/index.js';
import { GEO_COMMANDS } from './geo/index.js';
import { HISTORY_COMMANDS } from './history/index.js';
import { HYPERCACHE_COMMANDS } from './hypercache/index.js';
import { HYPERLOGLOG_COMMANDS } from './hyperloglog/index.js';
import { LIST_COMMANDS } from './list/index.js';
import { MODULE_TYPES } from './module-types/registry.js';
import { PUBSUB_COMMANDS } from './pubsub/index.js';
import { SCRIPTING_COMMANDS } from './scripting/index.js';
import { SEARCH_COMMANDS } from './search/index.js';
import { SERVER_COMMANDS } from './server/index.js';
import { SET_COMMANDS } from './set/index.js';
import { SORT_COMMANDS } from './sort/index.js';
import { SORTED_SET_COMMANDS } from './sorted-set/index.js';
import { STORE_COMMANDS } from './store/index.js';
import { STREAM_COMMANDS } from './stream/index.js';
import { STRING_COMMANDS } from './string/index.js';
import type { Command } from './table/command.js';
import { TRANSACTION_COMMANDS } from './transaction/index.js';

/**
 * Every command, joined from the families' lists. The order does not matter: `CommandTable` sorts the rows by id.
 * A new command takes an unused id near those of its family.
 */
export const ALL_COMMANDS: readonly Command[] = [
  ...CONNECTION_COMMANDS,
  ...SERVER_COMMANDS,
  ...DIAGNOSTIC_COMMANDS,
  ...ACL_COMMANDS,
  ...CLUSTER_COMMANDS,
  ...STRING_COMMANDS,
  ...HASH_COMMANDS,
  ...LIST_COMMANDS,
  ...SET_COMMANDS,
  ...SORTED_SET_COMMANDS,
  ...GEO_COMMANDS,
  ...SORT_COMMANDS,
  ...GENERIC_COMMANDS,
  ...DUMP_COMMANDS,
  ...BITMAP_COMMANDS,
  ...HYPERLOGLOG_COMMANDS,
  ...PUBSUB_COMMANDS,
  ...HYPERCACHE_COMMANDS,
  ...STORE_COMMANDS,
  ...STREAM_COMMANDS,
  ...MODULE_TYPES.flatMap(({ commands }) => commands),
  ...SEARCH_COMMANDS,
  ...HISTORY_COMMANDS,
  ...BACKUP_COMMANDS,
  ...SCRIPTING_COMMANDS,
  ...TRANSACTION_COMMANDS,
];
