/** Store definitions as STORE LIST reports them, and the options of STORE CREATE that reproduce them. */
import { slotPrefixesOf } from '#libs/control/cluster';
import { DEFAULT_DATABASES, MAX_DATABASES, type SlotPrefixes } from '#libs/foundation/kernel';
import { fieldsOf, listOf, textOf } from '#libs/protocol/rdb';
import type { RespValue } from '#libs/protocol/resp';
import { type Connection, type Place, ToolError } from '#libs/tools/client';

/** Backups hold these fields under the same names. */
export interface StoreFields {
  readonly [field: string]: unknown;
  readonly name: string;
  readonly replicas: number;
  readonly engine: string;
  readonly default_ttl_ms: number;
  readonly idle_ttl_ms: number;
  readonly max_ttl_ms: number;
  readonly history_ms: number;
  /** Prefixes and their TTLs, alternating. */
  readonly ttl_prefixes: readonly (string | number)[];
  readonly together: readonly string[];
  /** 1 if the slots of those prefixes depend on the store's name too. */
  readonly together_by_name?: number;
  /** How often those prefixes have changed. Omitted if they never have. */
  readonly together_changes?: number;
  /** 1 for a durable store. Backups of releases up to 0.3.0 lack the field. */
  readonly durable?: number;
  /** Each search index as the JSON of a TableIndex. Omitted if there are none. */
  readonly indexes?: readonly string[];
  /** The same in all stores. Backups from below feature level 9 lack it. Only their store `default` has several. */
  readonly databases?: number | undefined;
}

/** The options that take the value of one field. */
const PLAIN_OPTIONS = {
  TYPE: 'type',
  POLICY: 'policy',
  SCOPE: 'eviction_scope',
  MAXMEMORY: 'memory_limit_bytes',
  TTL: 'default_ttl_ms',
  IDLE: 'idle_ttl_ms',
  MAXTTL: 'max_ttl_ms',
  CHANGES: 'changes',
  MAXDISK: 'max_disk_bytes',
  MAXHISTORY: 'max_history_bytes',
  CONSISTENCY: 'consistency',
  FAILOVER: 'failover',
  CONFLICTS: 'conflicts',
  'REPLICA-STALENESS-MS': 'replica_staleness_ms',
  'NEAR-FILTER-STALENESS-MS': 'filter_near_staleness_ms',
} as const;

export async function listStores(connection: Connection): Promise<StoreFields[]> {
  return listOf(await connection.call(['STORE', 'LIST'])).map(
    (store) => Object.fromEntries([...fieldsOf(store)].map(([name, value]) => [name, plain(value)])) as StoreFields,
  );
}

/** Returns a reader of the store's numbers, summed over its nodes. A number that an older server lacks is 0. */
export async function readStatistics(connection: Connection, store: string): Promise<(name: string) => number> {
  const fields = fieldsOf(await connection.call(['HSTATS', store]));
  return (name) => Number(fields.get(name) ?? 0);
}

/** Returns the store to which the user is confined, if any. */
export async function ownStoreOf(connection: Connection): Promise<string | undefined> {
  const store = fieldsOf(await connection.call(['HELLO'])).get('store');
  return store === undefined ? undefined : textOf(store);
}

/** Throws if one of the names is not that of a store. */
export function checkStoreNames(
  names: readonly string[],
  stores: readonly Pick<StoreFields, 'name'>[],
  owner: string,
): void {
  const unknown = names.find((name) => !stores.some((store) => store.name === name));
  if (unknown !== undefined) throw new ToolError(`${owner} has no store ${unknown}`);
}

/** A text that changes whenever keys of the store move to other partitions. No change feed reports such a move. */
export function placementOf({ together, together_changes: changes }: StoreFields): string {
  return JSON.stringify(changes === undefined ? [together] : [together, changes]);
}

export function slotPrefixesIn({ name, together, together_by_name: byName }: StoreFields): SlotPrefixes | undefined {
  return slotPrefixesOf({ name, together, ...(byName === 1 && { isPlacedByName: true }) });
}

export function placesOf({ name: store, databases }: Pick<StoreFields, 'name' | 'databases'>): Place[] {
  const length = databases ?? (store === 'default' ? DEFAULT_DATABASES : 1);
  return Array.from({ length }, (_, database) => ({ store, database }));
}

/** Says why a store with these places cannot take the keys of a database. */
export function missingDatabaseText(database: number, places: readonly Place[]): string {
  const advice =
    database < MAX_DATABASES
      ? `raise the setting databases (cluster.databases) to ${database + 1}`
      : `the setting databases allows at most ${MAX_DATABASES}`;
  return `database ${database}, but the target has 0 to ${places.length - 1}; ${advice}`;
}

/** The options that STORE ALTER can change, other than the TTL prefixes. */
export function changeableOptions(store: StoreFields): string[] {
  return [
    ...Object.entries(PLAIN_OPTIONS).flatMap(([option, field]) => [option, String(store[field])]),
    // A short retention without its unit would get a warning.
    ...['HISTORY', `${store.history_ms}ms`],
    ...['TIMESTAMPS', store['timestamps'] === 1 ? 'yes' : 'no'],
    ...['FILTER', store['filter_enabled'] === 1 ? String(store['filter_false_positive_rate']) : 'OFF'],
    ...(store.durable === 1 ? ['DURABLE', 'yes'] : []),
  ];
}

/** The options that are fixed when a store is created, that cannot be lowered, or whose change moves keys. */
export function fixedOptions({ replicas, engine, together }: StoreFields): string[] {
  const prefixes = together.length === 0 ? ['NOTOGETHER'] : together.flatMap((prefix) => ['TOGETHER', prefix]);
  return ['REPLICAS', String(replicas), 'ENGINE', engine, ...prefixes];
}

/** Sets the store's TTL prefixes, or removes them. */
export function prefixOptions({ ttl_prefixes: items }: StoreFields, isRemoval = false): string[] {
  return items.flatMap((item, i) => (i % 2 === 0 ? ['TTLPREFIX', String(item)] : [isRemoval ? 'OFF' : String(item)]));
}

function plain(value: RespValue): unknown {
  if (value instanceof Uint8Array) return Buffer.from(value).toString();
  return Array.isArray(value) ? value.map(plain) : value;
}
