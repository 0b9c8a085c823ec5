/** How a store behaves, apart from its id: the presets of its type, and what changes at run time. */
import { failoverFor, type ConflictPolicy, type ConsistencyLevel, type FailoverMode } from './store-consistency.js';
import { scopeFor, type EvictionScope, type PolicyName } from './store-policies.js';

export const STORE_TYPES = ['general', 'session', 'ttl-only'] as const;
export type StoreType = (typeof STORE_TYPES)[number];

/** Where entries lie: in memory alone, or, once that is full, the others on disk. */
export const STORE_ENGINES = ['memory', 'tiered'] as const;
export type StoreEngineName = (typeof STORE_ENGINES)[number];

/** The store of `SELECT 0` to `SELECT 15`, whose id is 0: it is always there. */
export const DEFAULT_STORE_NAME = 'default';
export const DEFAULT_STORE_ID = 0;

/** A time to live of its own for keys that begin with `prefix` (UTF-8); 0 for none. */
export interface TtlPrefix {
  readonly prefix: string;
  readonly ttlMs: number;
}

/** Whether look-ups of absent keys are answered by a filter, and how often it may be wrong. */
export interface StoreFilter {
  readonly enabled: boolean;
  readonly falsePositiveRate: number;
  /**
   * How late gateways may learn of a key that another gateway wrote, in milliseconds: they keep copies of the filter and
   * answer reads of keys that these do not have. 0: no copies.
   */
  readonly nearStalenessMs: number;
}

/** What a store's change feed says: nothing, keys and causes, or values as well. */
export const CHANGE_LEVELS = ['off', 'keys', 'values'] as const;
export type ChangeLevel = (typeof CHANGE_LEVELS)[number];

export interface StoreDefinition {
  readonly name: string;
  readonly type: StoreType;
  /** Per storage node; 0: no limit of its own, it shares the node's memory with the other stores. */
  readonly memoryLimitBytes: number;
  /** Of entries that are written without one; 0 for none. */
  readonly defaultTtlMs: number;
  /** The longest prefix that matches counts, and goes before the default. */
  readonly ttlPrefixes: readonly TtlPrefix[];
  readonly policy: PolicyName;
  readonly evictionScope: EvictionScope;
  /** Whether the policy was asked for as Redis's random eviction, which there is not here: `CONFIG GET` answers what was set. */
  readonly standsForRandom: boolean;
  /** Of session stores: an entry goes when it has not been used for so long; 0 for never. */
  readonly idleTtlMs: number;
  /** An entry goes so long after it was created, used and overwritten or not; 0 for never. */
  readonly maxTtlMs: number;
  /** Whether entries keep when they were created and changed last. */
  readonly timestamps: boolean;
  /** Copies of each entry: the first so many owners of its partition have one. */
  readonly replicas: number;
  /** Where neither connection nor command says it. */
  readonly consistency: ConsistencyLevel;
  readonly failover: FailoverMode;
  readonly conflicts: ConflictPolicy;
  /**
   * At ONE, reads of single keys may be answered by replicas that are no further behind than so many milliseconds. 0: by the
   * primary alone.
   */
  readonly replicaStalenessMs: number;
  readonly filter: StoreFilter;
  readonly changes: ChangeLevel;
  /** Fixed when the store is created. */
  readonly engine: StoreEngineName;
  /** Of tiered stores: values on the disk of each storage node; 0 for no limit. */
  readonly maxDiskBytes: number;
  /** How far back the history of entries reaches; 0 for none. */
  readonly historyMs: number;
  /** What that may take on the disk of each storage node, the present values included. */
  readonly maxHistoryBytes: number;
}

/** Copies of each entry where nothing is said, as a single node can keep them. */
export const DEFAULT_REPLICATION_FACTOR = 1;

/** What a history may take on each storage node where nothing is said. */
export const DEFAULT_HISTORY_BYTES = 1024 * 1024 * 1024;

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;

const COMMON = {
  memoryLimitBytes: 0,
  defaultTtlMs: 0,
  ttlPrefixes: [],
  policy: 'sieve',
  evictionScope: 'all',
  standsForRandom: false,
  idleTtlMs: 0,
  maxTtlMs: 0,
  timestamps: false,
  replicas: DEFAULT_REPLICATION_FACTOR,
  consistency: 'one',
  failover: 'available',
  conflicts: 'last-writer-wins',
  replicaStalenessMs: 0,
  filter: { enabled: false, falsePositiveRate: 0.01, nearStalenessMs: 0 },
  changes: 'off',
  engine: 'memory',
  maxDiskBytes: 0,
  historyMs: 0,
  maxHistoryBytes: DEFAULT_HISTORY_BYTES,
} as const satisfies Omit<StoreDefinition, 'name' | 'type'>;

/** What a store of each type is where nothing else is said. */
export const STORE_PRESETS: Readonly<Record<StoreType, Omit<StoreDefinition, 'name'>>> = {
  general: { ...COMMON, type: 'general' },
  session: { ...COMMON, type: 'session', policy: 'session', idleTtlMs: 30 * MINUTE_MS, maxTtlMs: 24 * HOUR_MS },
  'ttl-only': { ...COMMON, type: 'ttl-only', policy: 'ttl-only', evictionScope: 'volatile', defaultTtlMs: HOUR_MS },
};

export type StoreOverrides = { readonly name: string } & {
  readonly [Field in Exclude<keyof StoreDefinition, 'name' | 'type'>]?: StoreDefinition[Field] | undefined;
};

/** The preset of a type with what is given in place of its own; fields given as undefined count as not given. */
export function storeFromPreset(type: StoreType, overrides: StoreOverrides): StoreDefinition {
  const given = definedOf(overrides) as Omit<StoreDefinition, 'type'>;
  const implied = { ...scopeFor(overrides), ...idleFor(type, overrides), ...failoverFor(overrides) };
  return { ...STORE_PRESETS[type], ...implied, ...given };
}

/** Copies of a new store that may not say how many: `byDefault`, but a tiered one has one. */
export function replicasOfNew(
  { replicas, engine }: Pick<StoreOverrides, 'replicas' | 'engine'>,
  byDefault: number,
): number {
  return replicas ?? (engine === 'tiered' ? 1 : byDefault);
}

type LifetimeChoice = Pick<StoreOverrides, 'policy' | 'maxTtlMs'>;

/**
 * Only the policy session knows when an entry was used last: another one comes without the preset's idle time, and so does a
 * lifetime that is over before.
 */
function idleFor(type: StoreType, { policy = 'session', maxTtlMs = 0 }: LifetimeChoice): Partial<StoreDefinition> {
  const isOver = maxTtlMs > 0 && maxTtlMs < STORE_PRESETS[type].idleTtlMs;
  return policy === 'session' && !isOver ? {} : { idleTtlMs: 0 };
}

/** A prefix's new time to live; undefined takes the prefix away. */
export interface TtlPrefixChange {
  readonly prefix: string;
  readonly ttlMs: number | undefined;
}

/** What ALTER changes; what is left out stays. A new type brings its preset for policy and lifetimes alone. */
export interface StoreChanges {
  readonly type?: StoreType;
  readonly memoryLimitBytes?: number;
  readonly defaultTtlMs?: number;
  /** In place of all that there are. */
  readonly ttlPrefixes?: readonly TtlPrefix[];
  /** Applied to those that there are, after `ttlPrefixes`. */
  readonly ttlPrefixChanges?: readonly TtlPrefixChange[];
  readonly policy?: PolicyName;
  readonly evictionScope?: EvictionScope;
  readonly standsForRandom?: boolean;
  readonly idleTtlMs?: number;
  readonly maxTtlMs?: number;
  readonly timestamps?: boolean;
  readonly replicas?: number;
  readonly consistency?: ConsistencyLevel;
  readonly failover?: FailoverMode;
  readonly conflicts?: ConflictPolicy;
  readonly replicaStalenessMs?: number;
  readonly filter?: Partial<StoreFilter>;
  readonly changes?: ChangeLevel;
  readonly engine?: StoreEngineName;
  readonly maxDiskBytes?: number;
  readonly historyMs?: number;
  readonly maxHistoryBytes?: number;
}

export function alteredStore<Store extends StoreDefinition>(store: Store, changes: StoreChanges): Store {
  const { type, ttlPrefixes, ttlPrefixChanges, filter, ...rest } = definedOf(changes);
  return {
    ...store,
    ...(type === undefined || type === store.type ? {} : behaviourOf(type, rest)),
    ...scopeFor(changes),
    ...failoverFor(changes),
    ...(rest.policy === undefined ? {} : { standsForRandom: false }),
    ...rest,
    ttlPrefixes: (ttlPrefixChanges ?? []).reduce(withPrefix, ttlPrefixes ?? store.ttlPrefixes),
    filter: { ...store.filter, ...(filter === undefined ? {} : definedOf(filter)) },
  };
}

function behaviourOf(type: StoreType, given: LifetimeChoice): Partial<StoreDefinition> {
  const { policy, evictionScope, defaultTtlMs, idleTtlMs, maxTtlMs } = STORE_PRESETS[type];
  const lifetimes = { defaultTtlMs, idleTtlMs, maxTtlMs, ...idleFor(type, given) };
  return { type, policy, evictionScope, standsForRandom: false, ...lifetimes };
}

function withPrefix(prefixes: readonly TtlPrefix[], { prefix, ttlMs }: TtlPrefixChange): readonly TtlPrefix[] {
  const others = prefixes.filter((each) => each.prefix !== prefix);
  return ttlMs === undefined ? others : [...others, { prefix, ttlMs }];
}

function definedOf<T extends object>(fields: T): T {
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined)) as T;
}

/** Equal in everything that the definition says. */
export function isSameDefinition(a: StoreDefinition, b: StoreDefinition): boolean {
  return differingFields(a, b).length === 0;
}

/** The fields in which two definitions differ, for people. */
export function differingFields(a: StoreDefinition, b: StoreDefinition): readonly string[] {
  const fields = Object.keys(COMMON) as (keyof typeof COMMON)[];
  return [...(['name', 'type'] as const), ...fields].filter((field) => comparable(a, field) !== comparable(b, field));
}

function comparable(definition: StoreDefinition, field: keyof StoreDefinition): string {
  if (field !== 'ttlPrefixes') return JSON.stringify(definition[field]);
  const { ttlPrefixes } = definition;
  return JSON.stringify(ttlPrefixes.map(({ prefix, ttlMs }) => [prefix, ttlMs]).toSorted(byPrefix));
}

function byPrefix([a]: (string | number)[], [b]: (string | number)[]): number {
  if (a === b) return 0;
  return a < b ? -1 : 1;
}
