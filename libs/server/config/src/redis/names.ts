/** The directives of redis.conf, grouped by how HyperCache treats them. */
import { DATABASES_PATH } from '#libs/control/cluster';
import { MAX_DATABASES } from '#libs/foundation/kernel';
import { parseBytes } from '../schema/values.js';
import { DEFAULT_VALUES } from './default-values.js';

/** A directive that is one setting under another name. */
export interface Alias {
  readonly path: string;
  /** Converts the directive's value. A value that it does not recognize is left for the setting to reject. */
  readonly read?: (text: string) => string;
  /** Converts the setting's value; undefined if the directive cannot express it. */
  readonly write?: (text: string) => string | undefined;
}

const LOG_LEVELS: ReadonlyMap<string, string> = new Map([
  ['debug', 'DEBUG'],
  ['verbose', 'DEBUG'],
  ['notice', 'INFO'],
  ['warning', 'WARN'],
  ['nothing', 'ERROR'],
]);

function seconds(path: string): Alias {
  return {
    path,
    read: (text) => (/^\d+$/.test(text) ? String(Number(text) * 1_000) : text),
    write: (text) => (Number(text) % 1_000 === 0 ? String(Number(text) / 1_000) : undefined),
  };
}

/** A whole number that Redis also reads and writes with a unit, as in `2kb`. */
function size(path: string): Alias {
  return { path, read: (text) => String(parseBytes(text) ?? text) };
}

/** If several directives give one setting, a rewrite uses the first. */
export const ALIASES: ReadonlyMap<string, Alias> = new Map<string, Alias>([
  ['port', { path: 'network.resp_port' }],
  ['bind', { path: 'network.host' }],
  ['unixsocket', { path: 'network.unix_socket' }],
  ['unixsocketperm', { path: 'network.unix_socket_perm' }],
  ['dir', { path: 'persistence.data_dir' }],
  ['requirepass', { path: 'security.password' }],
  ['protected-mode', { path: 'security.protected_mode', write: (text) => (text === 'true' ? 'yes' : 'no') }],
  ['appendfsync', { path: 'persistence.appendfsync' }],
  [
    'databases',
    { path: DATABASES_PATH, read: (text) => (Number(text) > MAX_DATABASES ? String(MAX_DATABASES) : text) },
  ],
  ['maxclients', { path: 'limits.max_clients' }],
  ['tracking-table-max-keys', { path: 'limits.tracking_table_max_keys' }],
  ['slowlog-log-slower-than', { path: 'diagnostics.slowlog_log_slower_than' }],
  ['slowlog-max-len', { path: 'diagnostics.slowlog_max_len' }],
  ['latency-monitor-threshold', { path: 'diagnostics.latency_monitor_threshold' }],
  ['timeout', seconds('limits.client_idle_timeout_ms')],
  ['tcp-keepalive', seconds('limits.tcp_keep_alive_ms')],
  ['hash-max-listpack-entries', { path: 'encodings.hash_max_listpack_entries' }],
  ['hash-max-listpack-value', size('encodings.hash_max_listpack_value')],
  ['set-max-intset-entries', { path: 'encodings.set_max_intset_entries' }],
  ['set-max-listpack-entries', { path: 'encodings.set_max_listpack_entries' }],
  ['set-max-listpack-value', size('encodings.set_max_listpack_value')],
  ['zset-max-listpack-entries', { path: 'encodings.zset_max_listpack_entries' }],
  ['zset-max-listpack-value', size('encodings.zset_max_listpack_value')],
  ['list-max-listpack-size', { path: 'encodings.list_max_listpack_size' }],
  ['hash-max-ziplist-entries', { path: 'encodings.hash_max_listpack_entries' }],
  ['hash-max-ziplist-value', size('encodings.hash_max_listpack_value')],
  ['zset-max-ziplist-entries', { path: 'encodings.zset_max_listpack_entries' }],
  ['zset-max-ziplist-value', size('encodings.zset_max_listpack_value')],
  ['list-max-ziplist-size', { path: 'encodings.list_max_listpack_size' }],
  ['commandlog-execution-slower-than', { path: 'diagnostics.slowlog_log_slower_than' }],
  ['commandlog-slow-execution-max-len', { path: 'diagnostics.slowlog_max_len' }],
  ['availability-zone', { path: 'cluster.zone' }],
  ['proto-max-bulk-len', { path: 'limits.max_value_bytes' }],
  ['notify-keyspace-events', { path: 'changes.notify_keyspace_events' }],
  [
    'loglevel',
    {
      path: 'logging.level',
      read: (text) => LOG_LEVELS.get(text.toLowerCase()) ?? text,
      write: (text) => [...LOG_LEVELS].find(([name, level]) => level === text && name !== 'nothing')?.[0],
    },
  ],
]);

/** The TLS directives that name a setting of `tls.resp` and `tls.rest`. */
export const TLS_KEYS: ReadonlyMap<string, string> = new Map([
  ['tls-cert-file', 'cert_file'],
  ['tls-key-file', 'key_file'],
  ['tls-key-file-pass', 'key_passphrase'],
  ['tls-ca-cert-file', 'ca_file'],
  ['tls-auth-clients', 'client_auth'],
  ['tls-protocols', 'min_version'],
]);

/** TLS directives that HyperCache cannot follow. Any value but these restricts who may connect, or how. */
export const TLS_RESTRICTIONS: ReadonlyMap<string, string> = new Map([
  ['tls-ciphers', ''],
  ['tls-ciphersuites', ''],
  ['tls-ca-cert-dir', ''],
  ['tls-auth-clients-user', 'off'],
]);

/** They turn on TLS between Redis's servers. */
export const TLS_BETWEEN_NODES: readonly string[] = ['tls-cluster', 'tls-replication'];

/** Directives whose meaning depends on other directives or settings. */
const COMBINED: readonly string[] = [
  'appendonly',
  'save',
  'maxmemory',
  'maxmemory-policy',
  'client-output-buffer-limit',
  'user',
  'rename-command',
  'include',
  'aclfile',
  'tls-port',
  ...TLS_KEYS.keys(),
  ...TLS_RESTRICTIONS.keys(),
  ...TLS_BETWEEN_NODES,
];

/** Directives that take several words. On the command line these may also be one argument. */
export const MULTI_WORD: readonly string[] = ['bind', 'save', 'tls-protocols', 'user'];

const NO_REPLICA = 'HyperCache cannot replicate from Redis, and would accept writes instead';

/** Directives that cannot be ignored safely unless they are turned off, each with what to do instead. */
export const REFUSED: ReadonlyMap<string, string> = new Map([
  ['loadmodule', 'HyperCache has no modules'],
  ['preload-file', 'load that file with hypercache import'],
  ['replicaof', NO_REPLICA],
  ['slaveof', NO_REPLICA],
]);

/** Tuning, and features that HyperCache has in another form or not at all. */
const IGNORED_PREFIXES: readonly string[] =
  `active- aof- aof_ auto-aof- crash- hash-max- io-threads latency-tracking lazyfree- lfu-
  list- max-new- min-replicas- min-slaves- oom-score- rdb- repl- replica- set-max- shutdown-on- slave- stream-node-
  syslog- tls-session- zset-max- cluster-allow- cluster-announce- cluster-replica- cluster-slave-
  array- cluster-slot- commandlog- rdma- slowlog-entry- stream-idmp- tls-client- hash-min- hash-rdb-`.split(/\s+/);
const IGNORED: ReadonlySet<string> = new Set([
  ...DEFAULT_VALUES.keys(),
  ...`bgsave_cpulist bio_cpulist masterauth masteruser server_cpulist cluster-enabled cluster-ping-interval
  enable-debug-assert events-per-io-thread gopher-enabled key-load-delay loading-process-events-interval-bytes
  lua-replicate-commands lua-time-limit primaryauth primaryuser use-exit-on-panic watchdog-period
  backupdirname backup-sealed-ttl off-cpu-tracking`.split(/\s+/),
]);

/** They describe the process, and cannot change while it runs. */
export const OF_PROCESS: readonly string[] = ['daemonize', 'pidfile', 'logfile', 'supervised', 'unixsocketgroup'];

/** These are listed with the ignored directives, because they are no setting, but they have an effect at the start. */
export const USED_AT_START: readonly string[] = [
  ...OF_PROCESS,
  'acl-pubsub-default',
  'cluster-enabled',
  'cluster-databases',
  'cluster-announce-ip',
  'cluster-announce-port',
  'hide-user-data-from-log',
];

export const DIRECTIVE_NAMES: readonly string[] = [...ALIASES.keys(), ...COMBINED, ...REFUSED.keys(), ...IGNORED];

export function isIgnored(name: string): boolean {
  if (ALIASES.has(name)) return false;
  return IGNORED.has(name) || (/^[a-z\d_-]+$/.test(name) && IGNORED_PREFIXES.some((prefix) => name.startsWith(prefix)));
}

export function isDirective(name: string): boolean {
  return DIRECTIVE_NAMES.includes(name) || isIgnored(name);
}
