/** `maxmemory` and `maxmemory-policy` configure the store `default`, as they do in CONFIG SET. */
import { DEFAULT_STORE_NAME, isRandom, STORE_LIMITS, type StoreChanges } from '#libs/control/cluster';
import { parseBytes } from '../schema/values.js';
import { storeDefaults, type HyperCacheConfig } from '../sections/hypercache-config.js';
import { storeDefinition } from '../sections/stores-config.js';
import { isTree } from '../sources/yaml-values.js';
import type { Merge } from './merge.js';

const KEYS = [
  ['maxmemory', 'memory_limit'],
  ['maxmemory-policy', 'policy'],
] as const;

/** Returns the changes that the directives make to a store `default` that already exists. */
export function defaultStoreChanges(config: HyperCacheConfig): StoreChanges | undefined {
  const { storeDirectives = [] } = config.origin;
  const store = config.stores.find(({ name }) => name === DEFAULT_STORE_NAME);
  if (store === undefined || storeDirectives.length === 0) return undefined;
  const { memoryLimitBytes, policy, evictionScope } = storeDefinition(store, storeDefaults(config));
  const eviction = { policy, evictionScope, ...(isRandom(store.policy ?? '') && { standsForRandom: true }) };
  return {
    ...(storeDirectives.includes('maxmemory') && { memoryLimitBytes }),
    ...(storeDirectives.includes('maxmemory-policy') && eviction),
  };
}

export function applyDefaultStore(merge: Merge): void {
  const given = KEYS.flatMap(([name, key]) => {
    const directive = merge.last(name);
    return directive === undefined ? [] : [{ directive, key }];
  });
  const listed = merge.layer.get('stores');
  const list: unknown = listed?.value ?? [];
  if (given.length === 0 || !Array.isArray(list)) return;
  const found = list.findIndex((item) => isTree(item) && (item['name'] ?? DEFAULT_STORE_NAME) === DEFAULT_STORE_NAME);
  const at = found < 0 ? list.length : found;
  const store: Record<string, unknown> = { ...list[at] };
  const innerOrigins = new Map(listed?.innerOrigins);
  for (const { directive, key } of given) {
    if ((store[key] ?? null) !== null && merge.yields(directive, 'stores')) continue;
    store[key] = directive.words[0];
    merge.storeDirectives.push(directive.name);
    innerOrigins.set(`stores[${at}].${key}`, directive.origin);
    const bytes = key === 'memory_limit' ? (parseBytes(directive.words[0]) ?? 0) : 0;
    if (bytes > 0 && bytes < STORE_LIMITS.minMemoryBytes)
      merge.warnings.push(`maxmemory: ${bytes} bytes hold almost nothing; is a unit missing? (${directive.origin})`);
    // A Redis policy includes its scope.
    if (key === 'policy') delete store['eviction_scope'];
  }
  const origin = listed?.origin ?? given[0].directive.origin;
  merge.layer.set('stores', { value: list.toSpliced(at, 1, store), origin, innerOrigins });
}
