/** Validates the arguments of `createCache` and reads URLs. */
import type { InMilliseconds } from './duration.js';
import { ConfigError } from './errors.js';
import type { HyperCacheConfig, MemoryConfig, RedisConfig } from './options.js';
import {
  checkOptions,
  CONSISTENCY,
  DELAY,
  DURATION,
  FUNCTION,
  inMilliseconds,
  integer,
  isObject,
  LIFETIME_RULES,
  LIMIT,
  LIMIT_RULES,
  LOAD_RULES,
  NAME,
  oneOf,
  rule,
  type Rule,
  type Rules,
} from './rules.js';

export type BackendType = 'memory' | 'redis' | 'memcached' | 'hypercache';
type Options = MemoryConfig & RedisConfig & HyperCacheConfig;
export type Config = InMilliseconds<Options>;

export interface Address {
  readonly host: string;
  readonly port: number;
}

const ADDRESS = /^(?:\[([\da-f:.]+)\]|([\w.-]+))(?::(\d{1,5}))?$/i;
/** `URL` cannot parse several hosts. */
const URL_PARTS = /^([a-z]+):\/\/(?:([^:/?#]*)(?::([^/?#]*))?@)?([^/?#@]*)(?:\/([^?#@]*))?(?:\?([^#@]*))?$/i;
const SCHEMES = new Map<string, BackendType>([
  ['memory', 'memory'],
  ['redis', 'redis'],
  ['rediss', 'redis'],
  ['memcached', 'memcached'],
  ['memcacheds', 'memcached'],
  ['hypercache', 'hypercache'],
  ['hypercaches', 'hypercache'],
]);

const STRING = rule('a string', (value) => typeof value === 'string');
const BOOLEAN = rule('a boolean', (value) => typeof value === 'boolean');
const SWITCH = rule('a boolean or an object', (value) => typeof value === 'boolean' || isObject(value));
const switchWith = (fields: Rules): Rule => ({ ...SWITCH, fields });

const COMMON: Rules = {
  ...LIFETIME_RULES,
  ...LOAD_RULES,
  namespace: NAME,
  codec: rule(
    '"json", "lossless", "bytes", or an object with encode and decode',
    (value) => value === 'json' || value === 'lossless' || value === 'bytes' || hasMethods(value, 'encode', 'decode'),
  ),
  maxValueBytes: LIMIT,
  onError: FUNCTION,
};
const MEMORY: Rules = { ...LIMIT_RULES, values: oneOf('copy', 'reference'), cleanupInterval: DELAY };
const REMOTE: Rules = {
  ...COMMON,
  l1: switchWith({ ...MEMORY, ttl: DURATION, unsyncedTtl: DURATION }),
  timeout: DELAY,
  circuitBreaker: switchWith({ failures: LIMIT, resetAfter: DELAY }),
  readErrors: oneOf('miss', 'throw'),
  publish: BOOLEAN,
};
const SERVERS: Rules = {
  ...REMOTE,
  servers: rule(
    'a non-empty array of addresses such as "host:port"',
    (value) => Array.isArray(value) && value.length > 0 && [...value].every((text) => addressOf(text, 1) !== undefined),
  ),
  username: STRING,
  password: STRING,
  tls: SWITCH,
};
const RESP: Rules = { ...SERVERS, poolSize: integer(1, 64) };
const RULES: Record<BackendType | 'custom', Rules> = {
  memory: { ...COMMON, ...MEMORY },
  redis: { ...RESP, db: integer(0, 2 ** 31 - 1), cluster: BOOLEAN },
  memcached: SERVERS,
  hypercache: {
    ...RESP,
    store: rule(
      'a store name of 1 to 64 letters, digits, "_", "." and "-"',
      (value) => typeof value === 'string' && /^[\w.-]{1,64}$/.test(value),
    ),
    consistency: CONSISTENCY,
    changeFeed: BOOLEAN,
  },
  custom: REMOTE,
};

const TUNING: Rules = { ...MEMORY, poolSize: RESP.poolSize, consistency: CONSISTENCY, changeFeed: BOOLEAN };

/**
 * A backend also accepts the options of other backends, so that a program can switch by URL alone. Only memory accepts those
 * that say where the data is: a server that ignored `db` or `store` would mix entries that were meant to be apart.
 */
function acceptedBy(type: BackendType | 'custom'): Rules {
  return { ...RULES[type], ...(type === 'memory' ? { ...RULES.redis, ...RULES.hypercache } : TUNING) };
}

/** Returns the backend type and the validated options. Explicit options override those of the URL. */
export function readConfig(target: unknown, options: unknown = {}): { type: BackendType | 'custom'; config: Config } {
  if (!isObject(options)) throw new ConfigError('The options must be an object');
  if (hasMethods(target, 'get', 'set', 'delete')) return validated('custom', options);
  if (typeof target !== 'string') {
    throw new ConfigError('createCache needs a backend type, a URL, or a backend with get, set and delete');
  }
  const isType = SCHEMES.get(target) === target;
  const { url, ...rest } = options;
  if (isType && url === undefined) return validated(target as BackendType, rest);
  const { type, fields } = parseUrl(isType ? url : target);
  if (isType && type !== target) throw new ConfigError(`The URL is for the ${type} backend, not for ${target}`);
  const explicit = Object.entries(isType ? rest : options).filter(([, value]) => value !== undefined);
  return validated(type, { ...fields, ...Object.fromEntries(explicit) });
}

export function addressesOf({ servers = ['127.0.0.1'] }: Config, defaultPort: number): Address[] {
  return servers.map((text) => addressOf(text, defaultPort)!);
}

export function hasMethods(value: unknown, ...names: string[]): boolean {
  return isObject(value) && names.every((name) => typeof value[name] === 'function');
}

function validated(type: BackendType | 'custom', options: Options): { type: BackendType | 'custom'; config: Config } {
  checkOptions(options, acceptedBy(type), ConfigError);
  const config: Config = Object.fromEntries(
    Object.entries(inMilliseconds(options, RULES[type])).filter(([name]) => Object.hasOwn(RULES[type], name)),
  );
  if (config.cluster && config.db) throw new ConfigError('A Redis Cluster has only database 0');
  if (type === 'redis' && !config.cluster && (config.servers?.length ?? 1) > 1) {
    throw new ConfigError('Several Redis servers need the option "cluster"');
  }
  if (type === 'memcached' && !config.username !== !config.password) {
    throw new ConfigError('Memcached needs both "username" and "password", or neither');
  }
  return { type, config };
}

function addressOf(text: unknown, defaultPort: number): Address | undefined {
  const match = typeof text === 'string' ? ADDRESS.exec(text) : null;
  const port = Number(match?.[3] ?? defaultPort);
  return match === null || port < 1 || port > 65_535 ? undefined : { host: match[1] ?? match[2], port };
}

function parseUrl(url: unknown): { type: BackendType; fields: Record<string, unknown> } {
  const [, name = '', username, password, hosts, path, query] = (typeof url === 'string' && URL_PARTS.exec(url)) || [];
  const scheme = name.toLowerCase();
  const type = SCHEMES.get(scheme);
  if (type === undefined) {
    const schemes = [...SCHEMES.keys()].map((known) => `${known}://`).join(', ');
    throw new ConfigError(`Expected memory, redis, memcached, hypercache, or a valid URL that starts with ${schemes}`);
  }
  if (type === 'memory' && (hosts || username || password)) throw new ConfigError('A memory URL has no host or login');
  const fields: Record<string, unknown> = {};
  for (const [option, text] of new URLSearchParams(query)) fields[option] = valueOf(text, acceptedBy(type)[option]);
  if (scheme !== type) fields.tls = true;
  if (username) fields.username = unescape(username);
  if (password) fields.password = unescape(password);
  if (hosts) fields.servers = hosts.split(',');
  if (path && type === 'redis') fields.db = Number(path);
  else if (path && type === 'hypercache') fields.store = path;
  else if (path) throw new ConfigError(`A ${type} URL has no path`);
  return { type, fields };
}

/** Query parameters are text, unless the option needs a boolean or a number. */
function valueOf(text: string, expected: Rule | undefined): unknown {
  if (text === '' || expected?.accepts?.(text)) return text;
  return text === 'true' || text === 'false' ? text === 'true' : Number(text);
}

function unescape(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    throw new ConfigError('The user name or password in the URL has an invalid percent escape');
  }
}
