/**
 * The bodies that define and change stores. Only their types are checked here. The cluster validates the values, in the
 * same way for every interface.
 */
import { IsArray, IsInt, IsNumber, IsObject, IsOptional, IsString } from '#libs/server/validation';
import {
  CHANGE_LEVELS,
  CONFLICT_POLICIES,
  CONSISTENCY_LEVELS,
  FAILOVER_MODES,
  POLICY_CHOICES,
  policyByName,
  STORE_ENGINES,
  STORE_TYPES,
  type EvictionScope,
  type StoreChanges,
  type StoreFilter,
  type TtlPrefix,
} from '#libs/control/cluster';
import { invalidField } from '../problems/problem.js';
import { validated } from '../http/validation.js';
import { OptionalBoolean, OptionalInteger, OptionalText } from '../http/optional-fields.js';

const BYTES = { message: 'an integer, 0 for no limit of its own' };
const TTL = { message: 'an integer of milliseconds, or null for none' };
const TEXT = { message: 'a text' };
const PREFIXES = { message: 'a list of texts' };

/** Body of PATCH. Omitted fields keep their values. */
export class StoreChangesBody {
  @OptionalText(TEXT)
  type?: string | null;

  @OptionalText(TEXT)
  policy?: string | null;

  @OptionalText(TEXT)
  eviction_scope?: string | null;

  @OptionalInteger(BYTES)
  memory_limit_bytes?: number | null;

  @OptionalInteger(TTL)
  default_ttl_ms?: number | null;

  @IsOptional()
  @IsArray({ message: 'a list of prefixes' })
  ttl_prefixes?: unknown[] | null;

  @OptionalInteger(TTL)
  idle_ttl_ms?: number | null;

  @OptionalInteger(TTL)
  max_ttl_ms?: number | null;

  @OptionalBoolean()
  timestamps?: boolean | null;

  @OptionalBoolean()
  durable?: boolean | null;

  @OptionalInteger({ message: 'an integer, how many copies of each entry there are' })
  replicas?: number | null;

  @OptionalText(TEXT)
  changes?: string | null;

  @OptionalText(TEXT)
  engine?: string | null;

  @OptionalInteger(BYTES)
  max_disk_bytes?: number | null;

  @OptionalInteger({ message: 'an integer of milliseconds, 0 for no history' })
  history_ms?: number | null;

  @OptionalInteger({ message: 'an integer of bytes' })
  max_history_bytes?: number | null;

  @OptionalText(TEXT)
  consistency?: string | null;

  @OptionalText(TEXT)
  failover?: string | null;

  @OptionalText(TEXT)
  conflicts?: string | null;

  @OptionalInteger({ message: 'an integer of milliseconds, 0 for reads from the primary alone' })
  replica_staleness_ms?: number | null;

  @IsOptional()
  @IsArray(PREFIXES)
  @IsString({ ...PREFIXES, each: true })
  together?: string[] | null;

  @IsOptional()
  @IsObject({ message: 'an object with enabled, false_positive_rate and near_staleness_ms' })
  filter?: object | null;
}

/** Body of PATCH. */
export class StoreUpdateBody extends StoreChangesBody {
  @OptionalBoolean()
  dry_run?: boolean | null;

  @OptionalBoolean()
  force?: boolean | null;
}

/** Body of POST. */
export class StoreBody extends StoreChangesBody {
  @IsString(TEXT)
  name!: string;
}

/** An element of `ttl_prefixes`. */
export class TtlPrefixBody {
  @IsString(TEXT)
  prefix!: string;

  @IsInt({ message: 'an integer of milliseconds, 0 for no expiry' })
  ttl_ms!: number;
}

/** `filter`, and the body of PUT …/filter. */
export class FilterBody {
  @OptionalBoolean()
  enabled?: boolean | null;

  @IsOptional()
  @IsNumber({}, { message: 'a number such as 0.01' })
  false_positive_rate?: number | null;

  @OptionalInteger({ message: 'an integer of milliseconds, 0 for no copies at gateways' })
  near_staleness_ms?: number | null;
}

/** Throws a 400 that names the field. */
export function changesOf(body: StoreChangesBody): StoreChanges {
  const changes: { -readonly [Field in keyof StoreChanges]: StoreChanges[Field] } = {};
  if (given(body.type)) changes.type = choice('type', body.type, STORE_TYPES);
  if (given(body.policy)) {
    const found = policyByName(body.policy);
    if (found === undefined) throw invalidField('policy', body.policy, POLICY_CHOICES.join(', '));
    changes.policy = found.policy;
    if (found.evictionScope !== undefined) changes.evictionScope = found.evictionScope;
  }
  if (given(body.eviction_scope)) {
    const implied = changes.evictionScope;
    changes.evictionScope = choice<EvictionScope>('eviction_scope', body.eviction_scope, ['all', 'volatile']);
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
  if (given(body.changes)) changes.changes = choice('changes', body.changes, CHANGE_LEVELS);
  if (given(body.engine)) changes.engine = choice('engine', body.engine, STORE_ENGINES);
  if (body.max_disk_bytes !== undefined) changes.maxDiskBytes = body.max_disk_bytes ?? 0;
  if (body.history_ms !== undefined) changes.historyMs = body.history_ms ?? 0;
  if (given(body.max_history_bytes)) changes.maxHistoryBytes = body.max_history_bytes;
  if (given(body.consistency)) changes.consistency = choice('consistency', body.consistency, CONSISTENCY_LEVELS);
  if (given(body.failover)) changes.failover = choice('failover', body.failover, FAILOVER_MODES);
  if (given(body.conflicts)) changes.conflicts = choice('conflicts', body.conflicts, CONFLICT_POLICIES);
  if (body.replica_staleness_ms !== undefined) changes.replicaStalenessMs = body.replica_staleness_ms ?? 0;
  if (body.ttl_prefixes !== undefined) changes.ttlPrefixes = (body.ttl_prefixes ?? []).map(prefixOf);
  if (given(body.together)) changes.together = body.together;
  if (given(body.filter)) changes.filter = filterOf(validated(FilterBody, body.filter, 'filter'));
  return changes;
}

export function filterOf(body: FilterBody): Partial<StoreFilter> {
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

function choice<Name extends string>(field: string, text: string, names: readonly Name[]): Name {
  const name = names.find((each) => each === text);
  if (name === undefined) throw invalidField(field, text, names.join(', '));
  return name;
}

/** Treats null as absent, like class-validator's IsOptional. */
function given<T>(value: T | null | undefined): value is T {
  return value !== undefined && value !== null;
}
