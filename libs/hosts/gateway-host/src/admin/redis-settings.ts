/**
 * The Redis parameter names that clients and tools get and set. Each row maps a name to its HyperCache equivalent and
 * converts values in both directions.
 */
import {
  DATABASES_PATH,
  DEFAULT_STORE_NAME,
  isRandom,
  policyByName,
  REDIS_POLICIES,
  redisPolicyName,
  type StoreChanges,
  type StoreDefinition,
} from '#libs/control/cluster';
import { eventClassesText, parseEventClasses } from '#libs/commands';
import { parseByteSize } from '#libs/foundation/kernel';

/** The reason why a value is refused, worded as in Redis. */
export class SettingRefusal {
  constructor(readonly reason: string) {}
}

/** A HyperCache setting under its Redis name. */
export interface AliasRow {
  readonly path: string;
  toRedis(value: string): string;
  fromRedis(value: string): string | SettingRefusal;
}

/** A property of the store `default`. */
export interface StoreRow {
  read(store: StoreDefinition): string;
  /** The error for an attempt to reset the property to `default`. A store does not remember its earlier values. */
  readonly resetRefusal: string;
  parse(value: string): StoreChanges | SettingRefusal;
}

const same = (value: string): string => value;
const whole = (value: string): string | SettingRefusal =>
  /^\d{1,15}$/.test(value) ? value : new SettingRefusal("argument couldn't be parsed into an integer");

/** A duration that Redis specifies in seconds. */
function seconds(path: string): AliasRow {
  return {
    path,
    toRedis: (value) => String(Math.ceil(Number(value) / 1_000)),
    fromRedis: (value) => {
      const text = whole(value);
      return text instanceof SettingRefusal ? text : String(Number(text) * 1_000);
    },
  };
}

/** Pairs each Redis log level with the nearest HyperCache levels. The first matching pair is used. */
const LOG_LEVELS: readonly (readonly [redis: string, ours: string])[] = [
  ['debug', 'DEBUG'],
  ['debug', 'TRACE'],
  ['verbose', 'DEBUG'],
  ['notice', 'INFO'],
  ['warning', 'WARN'],
  ['warning', 'ERROR'],
  ['nothing', 'ERROR'],
];

function oneOf(names: Iterable<string>): SettingRefusal {
  return new SettingRefusal(`argument(s) must be one of the following: ${[...new Set(names)].join(', ')}`);
}

const ENCODING_THRESHOLDS = [
  'hash-max-listpack-entries',
  'hash-max-listpack-value',
  'set-max-intset-entries',
  'set-max-listpack-entries',
  'set-max-listpack-value',
  'zset-max-listpack-entries',
  'zset-max-listpack-value',
  'list-max-listpack-size',
];

/** Before Redis 7, the thresholds of all types but sets had `ziplist` in their names. Redis still accepts those. */
function encodingAliases(name: string): (readonly [string, AliasRow])[] {
  const row: AliasRow = {
    path: `encodings.${name.replaceAll('-', '_')}`,
    toRedis: same,
    fromRedis: (value) =>
      /^-\d$/.test(value) ? value : whole(name.endsWith('-value') ? String(parseByteSize(value)) : value),
  };
  const names = name.startsWith('set-') ? [name] : [name, name.replace('listpack', 'ziplist')];
  return names.map((each) => [each, row]);
}

const SLOWLOG_THRESHOLD: AliasRow = {
  path: 'diagnostics.slowlog_log_slower_than',
  toRedis: same,
  fromRedis: (value) => (value === '-1' ? value : whole(value)),
};
const DATABASES: AliasRow = { path: DATABASES_PATH, toRedis: same, fromRedis: whole };
const SLOWLOG_LENGTH: AliasRow = { path: 'diagnostics.slowlog_max_len', toRedis: same, fromRedis: whole };

export const REDIS_ALIASES: ReadonlyMap<string, AliasRow> = new Map<string, AliasRow>([
  [
    'protected-mode',
    {
      path: 'security.protected_mode',
      toRedis: (value) => (value === 'true' ? 'yes' : 'no'),
      fromRedis: (value) =>
        /^(?:yes|no)$/i.test(value) ? value : new SettingRefusal("argument must be 'yes' or 'no'"),
    },
  ],
  ['databases', DATABASES],
  ['cluster-databases', DATABASES],
  ['maxclients', { path: 'limits.max_clients', toRedis: same, fromRedis: whole }],
  ['availability-zone', { path: 'cluster.zone', toRedis: same, fromRedis: same }],
  ['tracking-table-max-keys', { path: 'limits.tracking_table_max_keys', toRedis: same, fromRedis: whole }],
  ['request-timeout-ms', { path: 'limits.request_timeout_ms', toRedis: same, fromRedis: whole }],
  ['slowlog-log-slower-than', SLOWLOG_THRESHOLD],
  ['commandlog-execution-slower-than', SLOWLOG_THRESHOLD],
  ['slowlog-max-len', SLOWLOG_LENGTH],
  ['commandlog-slow-execution-max-len', SLOWLOG_LENGTH],
  ['latency-monitor-threshold', { path: 'diagnostics.latency_monitor_threshold', toRedis: same, fromRedis: whole }],
  ...ENCODING_THRESHOLDS.flatMap(encodingAliases),
  ['tcp-keepalive', seconds('limits.tcp_keep_alive_ms')],
  ['timeout', seconds('limits.client_idle_timeout_ms')],
  ['appendfsync', { path: 'persistence.appendfsync', toRedis: same, fromRedis: (value) => value.toLowerCase() }],
  [
    'notify-keyspace-events',
    {
      path: 'changes.notify_keyspace_events',
      toRedis: (value) => eventClassesText(parseEventClasses(value) ?? 0),
      fromRedis: (value) => {
        const classes = parseEventClasses(value);
        return classes === undefined
          ? new SettingRefusal("Invalid event class character. Use 'Ag$lshzxeKEtmdn'.")
          : eventClassesText(classes);
      },
    },
  ],
  [
    'loglevel',
    {
      path: 'logging.level',
      toRedis: (value) => LOG_LEVELS.find(([, ours]) => ours === value)?.[0] ?? 'notice',
      fromRedis: (value) =>
        LOG_LEVELS.find(([redis]) => redis === value.toLowerCase())?.[1] ?? oneOf(LOG_LEVELS.map(([redis]) => redis)),
    },
  ],
]);

const OF_STORE = `it belongs to the store "${DEFAULT_STORE_NAME}", which does not remember what it had before`;

export const DEFAULT_STORE_SETTINGS: ReadonlyMap<string, StoreRow> = new Map<string, StoreRow>([
  [
    'maxmemory',
    {
      read: ({ memoryLimitBytes }) => String(memoryLimitBytes),
      resetRefusal: `${OF_STORE}; use 0 for no limit, or a size such as 100mb`,
      parse: (value) => {
        const memoryLimitBytes = parseByteSize(value);
        return memoryLimitBytes === undefined
          ? new SettingRefusal('argument must be a memory value')
          : { memoryLimitBytes };
      },
    },
  ],
  [
    'maxmemory-policy',
    {
      read: redisPolicyName,
      resetRefusal: `${OF_STORE}; name the policy, such as allkeys-lru`,
      parse: (value) => {
        const choice = policyByName(value);
        if (choice === undefined) return oneOf(REDIS_POLICIES.keys());
        const { policy, evictionScope = 'all' } = choice;
        return { policy, evictionScope, ...(isRandom(value) ? { standsForRandom: true } : {}) };
      },
    },
  ],
]);
