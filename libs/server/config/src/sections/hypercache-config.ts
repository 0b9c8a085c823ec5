import { ChangesConfig } from './changes-config.js';
import { ClusterConfig } from './cluster-config.js';
import { DebugConfig } from './debug-config.js';
import { DiagnosticsConfig } from './diagnostics-config.js';
import { EncodingsConfig } from './encodings-config.js';
import { HttpConfig } from './http-config.js';
import { LimitsConfig } from './limits-config.js';
import { NatsConfig } from './nats-config.js';
import { NetworkConfig, ProtocolsConfig } from './network-config.js';
import { MemoryConfig } from './memory-config.js';
import { LoggingConfig, PersistenceConfig } from './operations-config.js';
import { RebalanceConfig } from './rebalance-config.js';
import { RaftConfig } from './raft-config.js';
import type { ProcessDirectives } from '../redis/process-directives.js';
import type { RedisFiles } from '../redis/redis-files.js';
import { RepairConfig } from './repair-config.js';
import { TransactionsConfig } from './transactions-config.js';
import { ScriptsConfig } from './scripts-config.js';
import { SecurityConfig } from './security-config.js';
import { SentinelConfig } from './sentinel-config.js';
import { ListSetting, SectionOf } from '../schema/setting-types.js';
import { defaultStore, StoreConfig, type StoreDefaults } from './stores-config.js';
import { TlsConfig } from './tls-config.js';
import type { Layer } from '../sources/layer.js';
import { TracingConfig } from './tracing-config.js';

export const ROLES = ['gateway', 'storage-node', 'coordinator', 'standalone'] as const;
export type Role = (typeof ROLES)[number];

/** All settings of all services. Sections that a role does not use are still validated. */
export class HyperCacheConfig {
  @SectionOf(ClusterConfig, 'Node identity, cluster formation and membership')
  cluster = new ClusterConfig();

  @SectionOf(RebalanceConfig, 'Partition moves when storage nodes join, leave or change weight')
  rebalance = new RebalanceConfig();
  @SectionOf(RepairConfig, 'Anti-entropy repair between replicas')
  repair = new RepairConfig();

  @SectionOf(TransactionsConfig, 'Transactions')
  transactions = new TransactionsConfig();

  @SectionOf(RaftConfig, 'Consensus among coordinators; use the same values on all of them')
  raft = new RaftConfig();

  @SectionOf(NetworkConfig, 'Listening addresses; port 0 picks a free port')
  network = new NetworkConfig();

  @SectionOf(ProtocolsConfig, 'Gateway protocols and compression between nodes')
  protocols = new ProtocolsConfig();

  @SectionOf(NatsConfig, 'The bus between the services; unused in standalone mode')
  nats = new NatsConfig();

  @SectionOf(LimitsConfig, 'Limits on clients, requests and buffers')
  limits = new LimitsConfig();

  @SectionOf(SecurityConfig, 'Authentication at the gateway')
  security = new SecurityConfig();

  @SectionOf(SentinelConfig, 'Discovery for clients that are configured for Redis Sentinel')
  sentinel = new SentinelConfig();

  @SectionOf(HttpConfig, 'Browser access to the HTTP ports')
  http = new HttpConfig();

  @SectionOf(TlsConfig, 'TLS for clients of the gateway')
  tls = new TlsConfig();

  @ListSetting(StoreConfig, {
    doc: 'The stores. A store named `default` is added if it is not listed.',
    defaultText: 'one store, `default`',
  })
  stores: readonly StoreConfig[] = [defaultStore()];

  @SectionOf(MemoryConfig, 'Memory limits')
  memory = new MemoryConfig();

  @SectionOf(TracingConfig, 'OpenTelemetry tracing')
  tracing = new TracingConfig();

  @SectionOf(LoggingConfig, 'Log levels')
  logging = new LoggingConfig();

  @SectionOf(DebugConfig, 'Extra logging for troubleshooting')
  debug = new DebugConfig();

  @SectionOf(DiagnosticsConfig, 'The slow log and latency events')
  diagnostics = new DiagnosticsConfig();

  @SectionOf(PersistenceConfig, 'The write-ahead log and checkpoints')
  persistence = new PersistenceConfig();

  @SectionOf(ChangesConfig, 'Change feeds and keyspace notifications')
  changes = new ChangesConfig();

  @SectionOf(ScriptsConfig, 'Limits on Lua scripts and functions')
  scripts = new ScriptsConfig();

  @SectionOf(EncodingsConfig, 'What OBJECT ENCODING reports; storage does not depend on it')
  encodings = new EncodingsConfig();

  /** Where the settings came from. Not a setting. */
  origin: ConfigOrigin = { file: undefined, warnings: [], values: new Map() };
}

export function storeDefaults({ memory, cluster }: HyperCacheConfig): StoreDefaults {
  return {
    memoryLimitBytes: memory.defaultLimit,
    replicas: cluster.replicationFactor,
    consistency: cluster.consistency,
    policy: memory.defaultPolicy,
    isDefaultDurable: cluster.durable,
    defaultTogether: cluster.together,
    defaultHistoryMs: cluster.history,
    defaultMaxHistoryBytes: cluster.maxHistory,
  };
}

export interface ConfigOrigin {
  readonly file: string | undefined;
  /** The explicitly set values by path, each with its source. */
  readonly values: Layer;
  /** The Redis directives that set the limit or the policy of the store `default`. */
  readonly storeDirectives?: readonly string[];
  /** The values of the Redis directives that are no setting, for CONFIG GET. None is a secret or a promise that is not kept. */
  readonly givenDirectives?: ReadonlyMap<string, string> | undefined;
  /** The `aclfile`. `securityWith` returns the settings as they are if the file has another text, or throws ConfigError. */
  readonly aclFile?: { readonly path: string; securityWith(text: string): SecurityConfig };
  /** The number of databases that a Redis directive asks for, if it is more than there can be. */
  readonly promisedDatabases?: number | undefined;
  /** Where Redis would keep its data. Undefined for an embedded server, which has no directives. */
  readonly redisFiles?: RedisFiles;
  /** Undefined for an embedded server too. */
  readonly process?: ProcessDirectives;
  /** The commands that `rename-command` turns off, in lower case. */
  readonly turnedOffCommands?: readonly string[];
  /** Whether the server uses no data folder, and keeps even its stores' definitions, users and settings only in memory. */
  readonly isDiskless?: boolean;
  /** Warnings to log, such as an environment variable that looks like a setting but is not one. */
  readonly warnings: readonly string[];
}
