/**
 * The bodies that define and change stores. Only their types are checked here. The cluster validates the values, in the
 * same way for every interface.
 */
import {
  CHANGE_LEVELS,
  CLUSTER_LIMITS,
  CONFLICT_POLICIES,
  CONSISTENCY_LEVELS,
  EVICTION_SCOPES,
  FAILOVER_MODES,
  POLICY_CHOICES,
  policyByName,
  STORE_ENGINES,
  STORE_LIMITS,
  STORE_TYPES,
  type EvictionScope,
  type StoreChanges,
  type StoreFilter,
  type TtlPrefix,
} from '#libs/control/cluster';
import { invalidField } from '../problems/problem.js';
import { allowing, ANY_LIST, ANY_OBJECT, checkedAs, validated } from '../http/validation.js';
import {
  allOptional,
  between,
  choice,
  count,
  decimal,
  flag,
  integer,
  list,
  nullable,
  optional,
  requestModel,
  type Schema,
  type Static,
  text,
} from '../http/schema.js';

const BYTES = 'an integer, 0 for no limit of its own';
const MS = 'an integer of milliseconds';

const word = (words: readonly string[], description: string) => checkedAs(text(), 'a text', choice(words, description));
const whole = (allowed: string, field: Schema<number>) => checkedAs(integer(), allowed, field);
const ttl = (description: string) => allowing(`${MS}, or null for none`, nullable(integer(description)));

const TtlPrefixBody = requestModel('TtlPrefix', 'A time to live for keys with a prefix.', {
  prefix: text('The key prefix.'),
  ttl_ms: whole(`${MS}, 0 for no expiry`, count('Milliseconds; 0 for no expiry.')),
});

const { minFalsePositiveRate, maxFalsePositiveRate, maxNearStalenessMs, maxReplicaStalenessMs } = STORE_LIMITS;
const RATE = between(minFalsePositiveRate, maxFalsePositiveRate, decimal('The target false positive rate.'));
const NEAR_STALENESS = integer(
  'How long a gateway’s copy of the filter may miss keys written through other gateways; 0 for no copies.',
);
export const FILTER_FIELDS = {
  enabled: flag('Whether the filter is enabled.'),
  false_positive_rate: checkedAs(decimal(), 'a number such as 0.01', RATE),
  near_staleness_ms: whole(`${MS}, 0 for no copies at gateways`, between(0, maxNearStalenessMs, NEAR_STALENESS)),
};

/** `filter`, and the body of PUT …/filter. */
export const FilterBody = requestModel(
  'StoreFilterChanges',
  'Omitted fields keep their values.',
  allOptional({ ...FILTER_FIELDS, enabled: flag('Enables or disables the filter.') }),
);

const REPLICAS = integer('Replicas of each entry, including the primary. It can be raised later, but not lowered.');
const STALENESS = integer('The maximum lag of a replica that serves reads at ONE; 0 to read only from the primary.');
const TOGETHER =
  'Key prefixes whose keys share a partition, unless they have a hash tag. A change moves keys, and allows no other setting. ' +
  'A partition holds at most about 8 GiB of entries of up to 1 KiB.';

export const STORE_NAME = text('Its name.');
/** The settings of a store, in requests and in replies. */
export const STORE_FIELDS = {
  type: text('The store type: `general`, `session` or `ttl-only`.'),
  policy: text('The eviction policy. `GET /policies` lists the policies.'),
  eviction_scope: word(EVICTION_SCOPES, 'volatile: only entries with an expiry are evicted.'),
  memory_limit_bytes: whole(BYTES, count('Memory on each storage node; 0 for no limit of its own.')),
  default_ttl_ms: ttl('Time to live of entries written without one; null for none.'),
  ttl_prefixes: list(
    TtlPrefixBody,
    'Times to live by key prefix, which override the default. The longest prefix wins.',
  ),
  idle_ttl_ms: ttl('For session stores, the idle time after which an entry expires; null for none.'),
  max_ttl_ms: ttl('The maximum lifetime of an entry from its creation; null for none.'),
  timestamps: flag('Whether entries record the times of their creation and last change.'),
  durable: flag(
    'For data that must survive: sets 3 replicas, quorum, safe and noeviction, and refuses anything weaker.',
  ),
  replicas: whole(
    'an integer, how many copies of each entry there are',
    between(1, CLUSTER_LIMITS.maxOwners, REPLICAS),
  ),
  changes: word(CHANGE_LEVELS, 'The content of the change feed: nothing, keys and causes, or values as well.'),
  engine: word(
    STORE_ENGINES,
    'tiered: values that do not fit in memory are stored on disk. Fixed when the store is created.',
  ),
  max_disk_bytes: whole(
    BYTES,
    count('For tiered stores, the disk limit for values on each storage node; 0 for no limit.'),
  ),
  history_ms: whole(
    `${MS}, 0 for no history`,
    count('How far back the history of entries reaches, in milliseconds; 0 for none.'),
  ),
  max_history_bytes: whole(
    'an integer of bytes',
    count('The size limit of the history on each storage node, including the current values.'),
  ),
  consistency: word(
    CONSISTENCY_LEVELS,
    'How many replicas must have a change before it is acknowledged, unless the request sets a level.',
  ),
  failover: word(
    FAILOVER_MODES,
    'safe: no acknowledged write is lost. available: the remaining replicas keep serving. The default is safe with quorum and all.',
  ),
  conflicts: word(CONFLICT_POLICIES, 'Which change wins if two nodes changed a key independently.'),
  replica_staleness_ms: whole(
    `${MS}, 0 for reads from the primary alone`,
    between(0, maxReplicaStalenessMs, STALENESS),
  ),
  together: allowing('a list of texts', list(text(), TOGETHER)),
};

const CHANGES = allOptional({
  ...STORE_FIELDS,
  ttl_prefixes: checkedAs(ANY_LIST, 'a list of prefixes', STORE_FIELDS.ttl_prefixes),
  filter: checkedAs(ANY_OBJECT, 'an object with enabled, false_positive_rate and near_staleness_ms', FilterBody),
});

export const StoreBody = requestModel(
  'NewStore',
  'A store to create. Its type supplies the defaults of omitted fields.',
  { name: STORE_NAME, ...CHANGES },
);
export type StoreChangesBody = Omit<Static<typeof StoreBody>, 'name'>;

export const StoreUpdateBody = requestModel('StoreChanges', 'Omitted fields keep their values.', {
  dry_run: optional(flag('With `together`: changes nothing, and returns `plan`.')),
  force: optional(
    flag(
      'Lets a store with a job queue evict. With `together`, accepts a long pause and the end of the history of moved keys.',
    ),
  ),
  ...CHANGES,
});
export type StoreUpdateBody = Static<typeof StoreUpdateBody>;

/** Throws a 400 that names the field. */
export function changesOf(body: StoreChangesBody): StoreChanges {
  const changes: { -readonly [Field in keyof StoreChanges]: StoreChanges[Field] } = {};
  if (given(body.type)) changes.type = wordOf('type', body.type, STORE_TYPES);
  if (given(body.policy)) {
    const found = policyByName(body.policy);
    if (found === undefined) throw invalidField('policy', body.policy, POLICY_CHOICES.join(', '));
    changes.policy = found.policy;
    if (found.evictionScope !== undefined) changes.evictionScope = found.evictionScope;
  }
  if (given(body.eviction_scope)) {
    const implied = changes.evictionScope;
    changes.evictionScope = wordOf<EvictionScope>('eviction_scope', body.eviction_scope, ['all', 'volatile']);
    if (implied !== undefined && implied !== changes.evictionScope) {
      throw invalidField('eviction_scope', body.eviction_scope, `${implied}, as the policy ${body.policy} says`);
    }
  }
  if (body.memory_limit_bytes !== undefined) changes.memoryLimitBytes = body.memory_limit_bytes ?? 0;
  if (body.default_ttl_ms !== undefined) changes.defaultTtlMs = body.default_ttl_ms ?? 0;
  if (body.idle_ttl_ms !== undefined) changes.idleTtlMs = body.idle_ttl_ms ?? 0;
  if (body.max_ttl_ms !== undefined) changes.maxTtlMs = body.max_ttl_ms ?? 0;
  if (given(body.timestamps)) changes.timestamps = body.timestamps;
  if (given(body.durable)) changes.durable = body.durable;
  if (given(body.replicas)) changes.replicas = body.replicas;
  if (given(body.changes)) changes.changes = wordOf('changes', body.changes, CHANGE_LEVELS);
  if (given(body.engine)) changes.engine = wordOf('engine', body.engine, STORE_ENGINES);
  if (body.max_disk_bytes !== undefined) changes.maxDiskBytes = body.max_disk_bytes ?? 0;
  if (body.history_ms !== undefined) changes.historyMs = body.history_ms ?? 0;
  if (given(body.max_history_bytes)) changes.maxHistoryBytes = body.max_history_bytes;
  if (given(body.consistency)) changes.consistency = wordOf('consistency', body.consistency, CONSISTENCY_LEVELS);
  if (given(body.failover)) changes.failover = wordOf('failover', body.failover, FAILOVER_MODES);
  if (given(body.conflicts)) changes.conflicts = wordOf('conflicts', body.conflicts, CONFLICT_POLICIES);
  if (body.replica_staleness_ms !== undefined) changes.replicaStalenessMs = body.replica_staleness_ms ?? 0;
  if (body.ttl_prefixes !== undefined) changes.ttlPrefixes = (body.ttl_prefixes ?? []).map(prefixOf);
  if (given(body.together)) changes.together = body.together;
  if (given(body.filter)) changes.filter = filterOf(validated(FilterBody, body.filter, 'filter'));
  return changes;
}

export function filterOf(body: Static<typeof FilterBody>): Partial<StoreFilter> {
  const { enabled, false_positive_rate: falsePositiveRate, near_staleness_ms: nearStalenessMs } = body;
  return {
    ...(given(enabled) ? { enabled } : {}),
    ...(given(falsePositiveRate) ? { falsePositiveRate } : {}),
    ...(given(nearStalenessMs) ? { nearStalenessMs } : {}),
  };
}

function prefixOf(element: unknown, index: number): TtlPrefix {
  const { prefix, ttl_ms: ttlMs } = validated(TtlPrefixBody, element, `ttl_prefixes[${index}]`);
  return { prefix, ttlMs };
}

function wordOf<Name extends string>(field: string, text: string, names: readonly Name[]): Name {
  const name = names.find((each) => each === text);
  if (name === undefined) throw invalidField(field, text, names.join(', '));
  return name;
}

/** Treats null as absent. */
function given<T>(value: T | null | undefined): value is T {
  return value !== undefined && value !== null;
}
