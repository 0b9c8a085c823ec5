/** The COMMAND DOCS descriptions of the options of STORE CREATE and STORE ALTER. */
import {
  CHANGE_LEVELS,
  CONFLICT_POLICIES,
  CONSISTENCY_LEVELS,
  EVICTION_SCOPES,
  FAILOVER_MODES,
  STORE_ENGINES,
  STORE_TYPES,
} from '#libs/control/cluster';
import { oneOf, word } from '../table/argument-docs.js';
import type { ArgumentDoc } from '../table/command-row.js';

export const STORE_OPTION_DOCS: readonly ArgumentDoc[] = [
  oneOf(
    'type',
    STORE_TYPES.map((type) => word(type)),
    { token: 'TYPE', optional: true },
  ),
  { name: 'bytes', type: 'string', token: 'MAXMEMORY', optional: true },
  { name: 'policy', type: 'string', token: 'POLICY', optional: true },
  oneOf(
    'scope',
    EVICTION_SCOPES.map((scope) => word(scope)),
    { token: 'SCOPE', optional: true },
  ),
  { name: 'milliseconds', type: 'integer', token: 'TTL', optional: true },
  {
    name: 'prefix',
    type: 'block',
    token: 'TTLPREFIX',
    optional: true,
    multiple: true,
    arguments: [
      { name: 'prefix', type: 'string' },
      { name: 'milliseconds', type: 'integer' },
    ],
  },
  { name: 'milliseconds', type: 'integer', token: 'IDLE', optional: true },
  { name: 'milliseconds', type: 'integer', token: 'MAXTTL', optional: true },
  oneOf('timestamps', [word('yes'), word('no')], { token: 'TIMESTAMPS', optional: true }),
  { name: 'copies', type: 'integer', token: 'REPLICAS', optional: true },
  oneOf(
    'changes',
    CHANGE_LEVELS.map((level) => word(level)),
    { token: 'CHANGES', optional: true },
  ),
  oneOf(
    'engine',
    STORE_ENGINES.map((engine) => word(engine)),
    { token: 'ENGINE', optional: true },
  ),
  { name: 'bytes', type: 'string', token: 'MAXDISK', optional: true },
  { name: 'age', type: 'string', token: 'HISTORY', optional: true },
  { name: 'bytes', type: 'string', token: 'MAXHISTORY', optional: true },
  oneOf(
    'consistency',
    CONSISTENCY_LEVELS.map((level) => word(level)),
    { token: 'CONSISTENCY', optional: true },
  ),
  oneOf(
    'failover',
    FAILOVER_MODES.map((mode) => word(mode)),
    { token: 'FAILOVER', optional: true },
  ),
  oneOf(
    'conflicts',
    CONFLICT_POLICIES.map((policy) => word(policy)),
    { token: 'CONFLICTS', optional: true },
  ),
  { name: 'milliseconds', type: 'integer', token: 'REPLICA-STALENESS-MS', optional: true },
  { name: 'rate', type: 'string', token: 'FILTER', optional: true },
  { name: 'milliseconds', type: 'integer', token: 'NEAR-FILTER-STALENESS-MS', optional: true },
  oneOf('durable', [word('yes'), word('no')], { token: 'DURABLE', optional: true }),
  { name: 'prefix', type: 'string', token: 'TOGETHER', optional: true, multiple: true },
];
