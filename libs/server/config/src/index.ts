// The configuration schema. It loads and validates settings from defaults, a file, the environment and flags, applies
// run-time changes and generates the configuration reference.

import 'reflect-metadata';

export { resolveAdvertiseHost, resolveBinaryHost } from './machine/advertise-host.js';
export { ClusterConfig } from './sections/cluster-config.js';
export { RebalanceConfig } from './sections/rebalance-config.js';
export { ConfigError, HelpRequested } from './schema/config-error.js';
export { describeConfig } from './reference/describe-config.js';
export { DebugConfig, effectiveLogLevels, type LogLevels } from './sections/debug-config.js';
export { readEnvironment, type Environment } from './sources/environment-source.js';
export { HyperCacheConfig, ROLES, storeDefaults, type ConfigOrigin, type Role } from './sections/hypercache-config.js';
export { clientOutputBytes, LimitsConfig } from './sections/limits-config.js';
export { consoleUrl } from './machine/console-url.js';
export {
  hostAndPort,
  isLoopback,
  isWildcard,
  listenAddresses,
  reachableHost,
  type ListenAddress,
} from './machine/listen-addresses.js';
export { DEFAULT_CONFIG_FILE, loadConfig, loadEmbeddedConfig, type ConfigSources } from './load-config.js';
export { machineMemoryBytes, nodeMemoryBytes } from './machine/machine-memory.js';
export { advisedMemoryBytes, fittingNodeLimitBytes } from './machine/memory-advice.js';
export { NatsConfig, NatsTlsConfig, usesTls } from './sections/nats-config.js';
export { NetworkConfig, ProtocolsConfig } from './sections/network-config.js';
export { MAX_NODE_ID_LENGTH, resolveNodeId } from './machine/node-id.js';
export { MemoryConfig, PressureConfig } from './sections/memory-config.js';
export { FSYNC_POLICIES, LoggingConfig, PersistenceConfig, type FsyncPolicy } from './sections/operations-config.js';
export { PORT_SHARING_SYSTEMS, portSharingProblem } from './machine/port-sharing.js';
export { defaultStoreChanges } from './redis/default-store.js';
export { renderConfigurationReference, renderDefaultFile } from './reference/reference.js';
export { changeOf, rewriteText } from './runtime/rewrite.js';
export { SettingsFile } from './runtime/settings-file.js';
export { CHANGED_ORIGIN, RuntimeConfig } from './runtime/runtime-config.js';
export { SecurityConfig, UserConfig } from './sections/security-config.js';
export { configuredLogins } from './sections/user-logins.js';
export { defaultStore, StoreConfig, storeDefinition, type StoreDefaults } from './sections/stores-config.js';
export { usageMessage } from './sources/usage-message.js';
export { parseRetention, RETENTION_VALUES } from './schema/values.js';
export { errorCode, reasonOf } from './sources/system-error.js';
export { clientAuthOf, ListenerTlsConfig, TlsConfig, type TlsFilesConfig } from './sections/tls-config.js';
export { isMissingAddress, usableAddresses } from './machine/usable-addresses.js';
export { configuredRules } from './sections/user-rules.js';
export { TracingConfig } from './sections/tracing-config.js';
export { clientsNeedLogin, needsTokenOrCertificate } from './sections/client-logins.js';
