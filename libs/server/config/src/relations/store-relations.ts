/** Checks the relations within each store and between stores. Returns one line per error. */
import {
  CLUSTER_LIMITS,
  FEATURE_LEVEL,
  freePrefixesInAll,
  DEFAULT_STORE_NAME,
  NEW_STORE_DEFAULTS,
  policyByName,
  storeFaults,
  storeSettingName,
} from '#libs/control/cluster';
import type { HyperCacheConfig } from '../sections/hypercache-config.js';
import type { Fault, OriginOf } from '../schema/fault.js';
import { defaultStore, storeDefinition, togetherOf, type StoreConfig } from '../sections/stores-config.js';

const WITHOUT_FOLDER = 'where persistence.enabled is false: there is no data folder then';

export function storeRelations(config: HyperCacheConfig, fault: Fault, originOf: OriginOf): string[] {
  return [
    ...countFaults(config, fault),
    ...togetherCountFaults(config, fault),
    ...definitionFaults(config, fault, originOf),
    ...durableFaults(config, fault),
    ...defaultHistoryFaults(config, fault),
  ];
}

/** Returns the paths of the settings that make a store durable. */
export function durableSettings({ cluster, stores }: HyperCacheConfig): string[] {
  const ofStores = stores.flatMap(({ durable }, i) => (durable ? [`stores[${i}].durable`] : []));
  return cluster.durable ? ['cluster.durable', ...ofStores] : ofStores;
}

function durableFaults(config: HyperCacheConfig, fault: Fault): string[] {
  if (config.persistence.enabled) return [];
  return durableSettings(config).map((path) => fault(path, true, 'false where persistence.enabled is false'));
}

function defaultHistoryFaults({ cluster, persistence, stores }: HyperCacheConfig, fault: Fault): string[] {
  if (cluster.history === 0) return [];
  const refuse = (reason: string): string[] => [fault('cluster.history', cluster.history, `off ${reason}`)];
  if (!persistence.enabled) return refuse(WITHOUT_FOLDER);
  const isTiered = stores.some(({ name, engine }) => name === DEFAULT_STORE_NAME && engine === 'tiered');
  return isTiered ? refuse('where the store default is tiered: a tiered store has no history') : [];
}

/** Checks the limits of the cluster table. The default store counts even if it is not listed. */
function countFaults({ stores }: HyperCacheConfig, fault: Fault): string[] {
  const { maxStores, maxTtlPrefixesInAll } = CLUSTER_LIMITS;
  const count = stores.some(({ name }) => name === DEFAULT_STORE_NAME) ? stores.length : stores.length + 1;
  let prefixes = 0;
  const over = stores.findIndex(({ ttlPrefixes }) => (prefixes += ttlPrefixes.length) > maxTtlPrefixesInAll);
  const inAll = stores.reduce((sum, { ttlPrefixes }) => sum + ttlPrefixes.length, 0);
  return [
    ...(count > maxStores ? [fault('stores', count, `at most ${maxStores} stores, with the default store`)] : []),
    ...(over >= 0
      ? [fault(`stores[${over}].ttl_prefixes`, inAll, `at most ${maxTtlPrefixesInAll} prefixes in all stores together`)]
      : []),
  ];
}

function togetherCountFaults({ stores, cluster }: HyperCacheConfig, fault: Fault): string[] {
  const { maxTogetherPrefixesInAll: most } = CLUSTER_LIMITS;
  const all = stores.some(({ name }) => name === DEFAULT_STORE_NAME) ? stores : [defaultStore(), ...stores];
  const lists = all.map((store) => ({ together: togetherOf(store, cluster.together) }));
  const count = most - freePrefixesInAll(lists, FEATURE_LEVEL);
  return count > most ? [fault('stores', count, `at most ${most} together prefixes over all stores`)] : [];
}

/** Omits the defaults, because they are checked where they are set. */
function definitionFaults(config: HyperCacheConfig, fault: Fault, originOf: OriginOf): string[] {
  return config.stores.flatMap((store, i) => {
    const path = `stores[${i}]`;
    const ofScope = scopeFaults(path, store, fault);
    const defaults = { ...NEW_STORE_DEFAULTS, memoryLimitBytes: 0, isDefaultDurable: config.cluster.durable };
    const faults = storeFaults(storeDefinition(store, defaults)).flatMap((text) => {
      const [field] = text.split(/[ :]/, 1);
      if (field === 'evictionScope' && ofScope.length > 0) return [];
      const at = `${path}.${storeSettingName(field)}`;
      return [`${at}:${text.slice(field.length).replace(/^:/, '')} (${originOf(at) ?? 'default'})`];
    });
    return [...ofScope, ...placeFaults(path, store, config, fault), ...faults];
  });
}

/** A Redis policy name implies an eviction scope, which `eviction_scope` must not contradict. */
function scopeFaults(path: string, { policy, evictionScope }: StoreConfig, fault: Fault): string[] {
  const implied = policy === undefined ? undefined : policyByName(policy)?.evictionScope;
  if (evictionScope === undefined || implied === undefined || implied === evictionScope) return [];
  return [fault(`${path}.eviction_scope`, evictionScope, `${implied}, as the policy ${policy} says`)];
}

/** Tiered stores and history need a data folder. */
function placeFaults(path: string, store: StoreConfig, { persistence }: HyperCacheConfig, fault: Fault): string[] {
  if (persistence.enabled) return [];
  const { engine, historyMs } = store;
  return [
    ...(engine === 'tiered' ? [fault(`${path}.engine`, engine, `memory ${WITHOUT_FOLDER}`)] : []),
    ...(historyMs > 0 ? [fault(`${path}.history_ms`, historyMs, `0 ${WITHOUT_FOLDER}`)] : []),
  ];
}
