/** A store's definition as reply fields. STORE LIST, STORE INFO and the filter commands use the same names. */
import { redisPolicyName, requestedFactor, type StoreDefinition, type TableStore } from '#libs/control/cluster';
import { utf8Bytes } from '#libs/foundation/kernel';
import type { ReplyWriter } from '#libs/protocol/resp';
import type { ClusterView } from '../context/cluster-view.js';

export type FieldValue = string | number | readonly (readonly [string, number])[] | ReadonlySet<string>;
export type Field = readonly [name: string, value: FieldValue];

export function definitionFields(store: TableStore): readonly Field[] {
  const { policy, evictionScope } = store;
  return [
    ['name', store.name],
    ['type', store.type],
    ['policy', policy],
    ['eviction_scope', evictionScope],
    ['maxmemory_policy', redisPolicyName(store)],
    ['memory_limit_bytes', store.memoryLimitBytes],
    ['default_ttl_ms', store.defaultTtlMs],
    ['ttl_prefixes', store.ttlPrefixes.map(({ prefix, ttlMs }) => [prefix, ttlMs] as const)],
    ['idle_ttl_ms', store.idleTtlMs],
    ['max_ttl_ms', store.maxTtlMs],
    ['timestamps', store.timestamps ? 1 : 0],
    ['replicas', requestedFactor(store)],
    ['changes', store.changes],
    ['engine', store.engine],
    ['max_disk_bytes', store.maxDiskBytes],
    ['history_ms', store.historyMs],
    ['max_history_bytes', store.maxHistoryBytes],
    ['consistency', store.consistency],
    ['failover', store.failover],
    ['conflicts', store.conflicts],
    ['replica_staleness_ms', store.replicaStalenessMs],
    ...filterFields(store),
    ['together', new Set(store.together)],
    ['durable', store.durable ? 1 : 0],
  ];
}

/** Returns no fields unless the store waits for a higher replication factor. */
export function raiseFields(
  { replicas, raisingTo }: TableStore,
  cluster: Pick<ClusterView, 'raiseStatus'>,
): readonly Field[] {
  if (raisingTo === undefined) return [];
  return [
    ['replicas_in_effect', replicas],
    ['raise_status', cluster.raiseStatus()],
  ];
}

export function filterFields({ filter }: StoreDefinition): readonly Field[] {
  return [
    ['filter_enabled', filter.enabled ? 1 : 0],
    ['filter_false_positive_rate', String(filter.falsePositiveRate)],
    ['filter_near_staleness_ms', filter.nearStalenessMs],
  ];
}

/** Writes the fields as a map in RESP3, and as alternating names and values in RESP2. The caller writes `moreFields` further ones. */
export function replyFields(reply: ReplyWriter, fields: readonly Field[], moreFields = 0): void {
  reply.mapHeader(fields.length + moreFields);
  for (const [name, value] of fields) {
    reply.bulkText(name);
    replyValue(reply, value);
  }
}

function replyValue(reply: ReplyWriter, value: FieldValue): void {
  if (typeof value === 'number') return reply.integer(value);
  if (typeof value === 'string') return reply.bulk(utf8Bytes(value));
  if ('size' in value) {
    reply.arrayHeader(value.size);
    for (const text of value) reply.bulk(utf8Bytes(text));
    return;
  }
  reply.mapHeader(value.length);
  for (const [name, number] of value) {
    reply.bulk(utf8Bytes(name));
    reply.integer(number);
  }
}

/** Omitted until the store's TOGETHER prefixes have changed. */
export function placementFields({ placement, isPlacedByName }: TableStore): readonly Field[] {
  const rule: readonly Field[] = isPlacedByName ? [['together_by_name', 1]] : [];
  return placement?.switches ? [...rule, ['together_changes', placement.switches]] : rule;
}
