/** The definition of a new store, however it is created. It keeps every acknowledged write unless an option says otherwise. */
import type { ConsistencyLevel } from './store-consistency.js';
import {
  DEFAULT_REPLICATION_FACTOR,
  DURABLE_REPLICAS,
  STORE_PRESETS,
  type StoreDefinition,
  type StoreFilter,
  storeFromPreset,
  type StoreOverrides,
  type StoreType,
} from './store-definition.js';
import { DEFAULT_PREFIX } from './store-placement.js';
import { policyByName } from './store-policies.js';

/** What a new store gets if its options name nothing else. */
export interface NewStoreDefaults {
  readonly replicas: number;
  readonly consistency: ConsistencyLevel;
  /** A native or Redis name. */
  readonly policy: string;
}

export const NEW_STORE_DEFAULTS: NewStoreDefaults = {
  replicas: DEFAULT_REPLICATION_FACTOR,
  consistency: 'quorum',
  policy: 'noeviction',
};

export type NewStoreOptions = Omit<StoreOverrides, 'filter'> & {
  readonly type?: StoreType | undefined;
  readonly filter?: Partial<StoreFilter> | undefined;
};

export function newStore(options: NewStoreOptions, defaults = NEW_STORE_DEFAULTS): StoreDefinition {
  const { type = 'general', filter, ...given } = options;
  return storeFromPreset(type, {
    ...given,
    ...evictionOf(options, defaults),
    replicas: given.replicas ?? replicasOf(options, defaults),
    consistency: given.consistency ?? levelOf(options, defaults),
    together: given.together ?? [DEFAULT_PREFIX],
    filter: { ...STORE_PRESETS[type].filter, ...filter },
  });
}

/** A named type brings its own policy, and so does DURABLE. */
function evictionOf(options: NewStoreOptions, defaults: NewStoreDefaults): Omit<StoreOverrides, 'name'> {
  const { type, policy, durable, evictionScope } = options;
  const choice = policyByName(defaults.policy);
  if (type !== undefined || policy !== undefined || durable === true || choice === undefined) return {};
  return { policy: choice.policy, evictionScope: evictionScope ?? choice.evictionScope };
}

function replicasOf({ durable, engine }: NewStoreOptions, { replicas }: NewStoreDefaults): number {
  if (durable === true) return Math.max(replicas, DURABLE_REPLICAS);
  return engine === 'tiered' ? 1 : replicas;
}

/** An option that works only at ONE implies that level. */
function levelOf(options: NewStoreOptions, { consistency }: NewStoreDefaults): ConsistencyLevel {
  const { durable, failover, replicaStalenessMs = 0, filter } = options;
  if (durable === true) return consistency === 'one' ? 'quorum' : consistency;
  const needsOne = failover === 'available' || replicaStalenessMs > 0 || (filter?.nearStalenessMs ?? 0) > 0;
  return needsOne ? 'one' : consistency;
}
