/**
 * Loads the configuration from defaults, file, environment and flags. Later layers override earlier ones per setting.
 * All errors are collected and reported together.
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { DURABLE_NEEDS_CLUSTER } from '#libs/control/cluster';
import { buildConfig } from './build-config.js';
import { readCommandLine } from './sources/command-line-source.js';
import { ConfigError } from './schema/config-error.js';
import { readEnvironment, type Environment } from './sources/environment-source.js';
import { formatOf } from './sources/file-format.js';
import { readFileText } from './sources/file-text.js';
import type { ConfigOrigin, HyperCacheConfig, Role } from './sections/hypercache-config.js';
import type { SecurityConfig } from './sections/security-config.js';
import { SourceBuilder, type Layer, type LayerValue, type Source } from './sources/layer.js';
import { usesTls } from './sections/nats-config.js';
import { memoryWarnings, processMemoryWarnings } from './machine/machine-memory.js';
import { applyImageDefault, checkPublishedPorts, protectedModeWarnings } from './machine/protected-mode.js';
import { withAclText } from './redis/acl-text.js';
import { combineSources } from './redis/combine.js';
import { readDirectives, type RedisSource, settingOf } from './redis/directives.js';
import { isDirective } from './redis/names.js';
import { processDirectivesOf } from './redis/process-directives.js';
import { redisFilesOf } from './redis/redis-files.js';
import { turnedOffCommands } from './redis/rename-command.js';
import { reasonOf } from './sources/system-error.js';
import { readTreeSource } from './sources/yaml-source.js';
import { durableSettings } from './relations/store-relations.js';
import { tracingDefaults } from './sections/tracing-config.js';

export interface ConfigSources {
  /** Arguments after the script's name. */
  readonly argv: readonly string[];
  readonly env: Environment;
  readonly role: Role;
  /** The name of the program in the `--help` text. */
  readonly commandName?: string | undefined;
  /** Returns the text of the standard input. It is called only for the argument `-`. */
  readonly readInput?: () => string;
}

export const DEFAULT_CONFIG_FILE = 'configs/hypercache.yaml';
const DATA_DIR = 'persistence.data_dir';

/** Throws ConfigError with all errors, or HelpRequested for `--help` and `--help-all`. */
export function loadConfig({ argv, env, role, commandName, readInput }: ConfigSources): HyperCacheConfig {
  const commandLine = readCommandLine(argv, role, commandName);
  const { configFile, readsInput } = commandLine;
  const file = configFile ?? (env['HC_CONFIG'] || undefined) ?? (readsInput ? undefined : defaultFile());
  const sources = combineSources({
    file: concatenate([
      ...(file === undefined ? [] : [readFile(file, () => readFileText(file).text)]),
      ...(readsInput ? [readFile('standard input', readInput ?? readStandardInput)] : []),
    ]),
    environment: readEnvironment(env),
    flags: commandLine,
  });
  applyImageDefault(sources.layer, env);
  const config = configOf(sources, role, file);
  checkPublishedPorts(config, env);
  const { enabled, dataDir } = config.persistence;
  // A folder from an earlier run may hold users and passwords, which must stay in force.
  const hasFolder = sources.layer.has(DATA_DIR) || existsSync(dataDir);
  config.origin = {
    ...config.origin,
    isDiskless: role === 'standalone' && !enabled && !hasFolder,
    redisFiles: redisFilesOf(sources),
    turnedOffCommands: turnedOffCommands(sources.directives),
    process: processDirectivesOf(sources),
  };
  const path = sources.last('aclfile')?.aclFile;
  if (path === undefined) return config;
  const securityWith = (text: string): SecurityConfig =>
    configOf(combineSources(withAclText(sources.sources, path, text)), role, file).security;
  config.origin = { ...config.origin, aclFile: { path, securityWith } };
  return config;
}

/** The configuration of an embedded server, which reads no file, variable or flag. Throws ConfigError. */
export function loadEmbeddedConfig(settings: Readonly<Record<string, unknown>>): HyperCacheConfig {
  const source = readTreeSource(settings, 'startServer');
  const hasFolder = source.layer.has(DATA_DIR);
  const defaults = readTreeSource(
    { network: { resp_port: 0, http_port: 0, admin_port: 0 }, persistence: { enabled: hasFolder } },
    'default of startServer',
  );
  const config = configOf({ ...source, layer: new Map([...defaults.layer, ...source.layer]) }, 'standalone');
  if (config.persistence.enabled && !hasFolder)
    throw new ConfigError(['persistence.enabled: needs the option dataDir']);
  config.origin = { ...config.origin, isDiskless: !hasFolder };
  return config;
}

/**
 * Returns the errors that the start of a server would report for these directives, each a name and its words. A running Redis
 * also lists the directives that its file lacks, so unknown names are set apart.
 */
export function checkDirectives(lines: readonly (readonly string[])[]): {
  errors: readonly string[];
  unknown: string[];
} {
  const given = lines.map(([name, ...words]) => ({ name, words, origin: name === 'user' ? `user ${words[0]}` : name }));
  const file = readDirectives(given.filter(({ name }) => isDirective(name)));
  const unknown = given.map(({ name }) => name).filter((name) => !isDirective(name) && settingOf(name) === undefined);
  try {
    configOf(combineSources({ file, environment: new SourceBuilder(), flags: readDirectives([]) }), 'gateway');
    return { errors: [], unknown };
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    return { errors: error.lines, unknown };
  }
}

function configOf(
  source: Source & Pick<ConfigOrigin, 'storeDirectives' | 'promisedDatabases' | 'givenDirectives'>,
  role: Role,
  file?: string,
): HyperCacheConfig {
  const { layer, errors, warnings, storeDirectives = [] } = source;
  const config = buildConfig([roleDefaults(role), tracingDefaults(layer), layer], { file, warnings: [] }, errors);
  const refused = role === 'standalone' ? durableSettings(config) : [];
  if (refused.length > 0) throw new ConfigError(refused.map((path) => `${path}: ${DURABLE_NEEDS_CLUSTER}`));
  const holdsStores = role === 'storage-node' || role === 'standalone';
  config.origin = {
    ...config.origin,
    storeDirectives,
    givenDirectives: source.givenDirectives,
    promisedDatabases: source.promisedDatabases,
    warnings: [
      ...warnings,
      ...protectedModeWarnings(config, role),
      ...memoryWarnings(config),
      ...(holdsStores ? processMemoryWarnings(config) : []),
      ...carrierWarnings(config, role),
      ...sentinelWarnings(config),
    ],
  };
  return config;
}

function carrierWarnings({ protocols, nats, tls }: HyperCacheConfig, role: Role): string[] {
  if (!protocols.binaryEnabled || role === 'coordinator') return [];
  if (role === 'standalone')
    return ['protocols.binary_enabled has no effect in standalone mode, which has no other nodes'];
  if (!usesTls(nats) || tls.binary.certFile !== '') return [];
  return ['protocols.binary_enabled: NATS uses TLS, but direct connections are unencrypted until tls.binary is set'];
}

function sentinelWarnings({ sentinel }: HyperCacheConfig): string[] {
  if (!sentinel.emulateReplication || sentinel.masterNames.length > 0) return [];
  return [
    'sentinel.emulate_replication has no effect without sentinel.master_names; to look like a plain Redis, set protocols.redis_mode to standalone',
  ];
}

function roleDefaults(role: Role): Layer {
  const origin = `default of ${role}`;
  const layer = new Map<string, LayerValue>([[DATA_DIR, { value: join('data', role), origin }]]);
  if (role === 'standalone') {
    layer.set('logging.level', { value: 'WARN', origin });
    layer.set('cluster.expected_storage_nodes', { value: 1, origin });
  }
  return layer;
}

function defaultFile(): string | undefined {
  return existsSync(DEFAULT_CONFIG_FILE) ? DEFAULT_CONFIG_FILE : undefined;
}

export function readStandardInput(): string {
  return readFileText(0).text;
}

/** Later sources override earlier ones. */
function concatenate(sources: readonly RedisSource[]): RedisSource {
  return {
    layer: new Map(sources.flatMap(({ layer }) => [...layer])),
    errors: sources.flatMap(({ errors }) => errors),
    warnings: sources.flatMap(({ warnings }) => warnings),
    directives: sources.flatMap(({ directives }) => directives),
  };
}

function readFile(file: string, readText: () => string): RedisSource {
  let text: string;
  try {
    text = readText();
  } catch (error) {
    throw new ConfigError([`${file}: the file cannot be read: ${reasonOf(error)}`]);
  }
  return formatOf(text, file).read(text, file);
}
