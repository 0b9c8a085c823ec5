// The configuration schema. It loads and validates settings from defaults, a file, the environment and flags, applies
// run-time changes and generates the configuration reference.

import 'reflect-metadata';

export { resolveAdvertiseHost, resolveBinaryHost } from './advertise-host.js';
export { ClusterConfig } from './cluster-config.js';
export { RebalanceConfig } from './rebalance-config.js';
export { ConfigError, HelpRequested } from './config-error.js';
export { describeConfig } from './describe-config.js';
export { DebugConfig, effectiveLogLevels, type LogLevels } from './debug-config.js';
export { readEnvironment, type Environment } from './environment-source.js';
export { HyperCacheConfig, ROLES, storeDefaults, type ConfigOrigin, type Role } from './hypercache-config.js';
export { clientOutputBytes, LimitsConfig } from './limits-config.js';
export { hostAndPort, isLoopback, isWildcard, listenAddresses, type ListenAddress } from './listen-addresses.js';
export { DEFAULT_CONFIG_FILE, loadConfig, type ConfigSources } from './load-config.js';
export { machineMemoryBytes, nodeMemoryBytes } from './machine-memory.js';
export { NatsConfig, NatsTlsConfig, usesTls } from './nats-config.js';
export { NetworkConfig, ProtocolsConfig } from './network-config.js';
export { MAX_NODE_ID_LENGTH, resolveNodeId } from './node-id.js';
export { MemoryConfig, PressureConfig } from './memory-config.js';
export { FSYNC_POLICIES, LoggingConfig, PersistenceConfig, type FsyncPolicy } from './operations-config.js';
export { PORT_SHARING_SYSTEMS, portSharingProblem } from './port-sharing.js';
export { defaultStoreChanges } from './redis/default-store.js';
export { renderConfigurationReference, renderDefaultFile } from './reference.js';
export { changeOf, rewriteText } from './rewrite.js';
export { SettingsFile } from './settings-file.js';
export { CHANGED_ORIGIN, RuntimeConfig } from './runtime-config.js';
export { SecurityConfig, UserConfig } from './security-config.js';
export { defaultStore, StoreConfig, storeDefinition, type StoreDefaults } from './stores-config.js';
export { usageMessage } from './usage-message.js';
export { errorCode, reasonOf } from './system-error.js';
export { clientAuthOf, ListenerTlsConfig, TlsConfig, type TlsFilesConfig } from './tls-config.js';
export { isMissingAddress, usableAddresses } from './usable-addresses.js';
export { configuredRules } from './user-rules.js';
export { TracingConfig } from './tracing-config.js';
