// The configuration schema. It loads and validates settings from defaults, a file, the environment and flags, applies
// run-time changes and generates the configuration reference.

import 'reflect-metadata';

export { resolveAdvertiseHost, resolveBinaryHost } from './machine/advertise-host.js';
export { ConfigError, HelpRequested } from './schema/config-error.js';
export { describeConfig } from './reference/describe-config.js';
export { DebugConfig, effectiveLogLevels } from './sections/debug-config.js';
export { readEnvironment, type Environment } from './sources/environment-source.js';
export { HyperCacheConfig, ROLES, storeDefaults, type Role } from './sections/hypercache-config.js';
export { clientOutputBytes } from './sections/limits-config.js';
export { consoleUrl } from './machine/console-url.js';
export {
  hostAndPort,
  isLoopback,
  isWildcard,
  listenAddresses,
  reachableHost,
  type ListenAddress,
} from './machine/listen-addresses.js';
export {
  checkDirectives,
  DEFAULT_CONFIG_FILE,
  loadConfig,
  loadEmbeddedConfig,
  readStandardInput,
} from './load-config.js';
export { machineMemoryBytes, nodeMemoryBytes } from './machine/machine-memory.js';
export { advisedMemoryBytes, fittingNodeLimitBytes } from './machine/memory-advice.js';
export { NatsConfig, usesTls } from './sections/nats-config.js';
export { MAX_NODE_ID_LENGTH, resolveNodeId } from './machine/node-id.js';
export { MemoryConfig } from './sections/memory-config.js';
export { PORT_SHARING_SYSTEMS, portSharingProblem } from './machine/port-sharing.js';
export { defaultStoreChanges } from './redis/default-store.js';
export { renderConfigurationReference, renderDefaultFile } from './reference/reference.js';
export { changeOf, rewriteText } from './runtime/rewrite.js';
export { SettingsFile } from './runtime/settings-file.js';
export { SettingOrder } from './runtime/setting-order.js';
export { RuntimeConfig } from './runtime/runtime-config.js';
export { configuredLogins, configuredUsers } from './sections/user-logins.js';
export { defaultStore, storeDefinition } from './sections/stores-config.js';
export { usageMessage } from './sources/usage-message.js';
export { parseRetention, RETENTION_VALUES } from './schema/values.js';
export { errorCode, reasonOf } from './sources/system-error.js';
export { clientAuthOf, TlsConfig, type TlsFilesConfig } from './sections/tls-config.js';
export { isMissingAddress, usableAddresses } from './machine/usable-addresses.js';
export { configuredRules } from './sections/user-rules.js';
export { needsTokenOrCertificate } from './sections/client-logins.js';
export { DEFAULT_REDIS_FILES, type RedisFiles } from './redis/redis-files.js';
