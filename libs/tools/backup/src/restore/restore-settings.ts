/** Decides which settings a restored store gets, and describes them. */
import { CONSISTENCY_LEVELS, DURABLE_REPLICAS } from '#libs/control/cluster';
import { changeableOptions, type StoreFields } from '#libs/tools/keys';

export interface ClusterDefaults {
  readonly replicas: number;
  readonly consistency: string;
}

export interface SettingsChoice {
  /** The target's store of the same name. */
  readonly existing: StoreFields | undefined;
  /** Set if the backup is of a standalone server, and the target is a cluster. */
  readonly cluster: ClusterDefaults | undefined;
  /** The store's factor in `--replicas`. */
  readonly replicas: number | undefined;
  readonly keepSettings: boolean;
  readonly allowWeaker: boolean;
}

export function restoredSettings(backedUp: StoreFields, choice: SettingsChoice): StoreFields {
  const { existing, cluster, replicas } = choice;
  let store = cluster === undefined ? backedUp : inCluster(backedUp, cluster);
  if (existing !== undefined) {
    const { indexes: _, ...settings } = existing;
    if (choice.keepSettings) store = { ...settings, ...(store.indexes && { indexes: store.indexes }) } as StoreFields;
    else if (!choice.allowWeaker) store = noWeakerThan(existing, store);
    if (store.name === 'default') store = withFixedSettings(existing, store, choice.keepSettings ? undefined : cluster);
  }
  if (replicas === undefined) return store;
  return { ...store, replicas, ...(replicas < DURABLE_REPLICAS && { durable: 0 }) };
}

/** The level and the failover mode have no effect on a standalone server, so nobody has chosen them for a cluster. */
function inCluster(store: StoreFields, { replicas, consistency }: ClusterDefaults): StoreFields {
  const failover = consistency === 'one' ? 'available' : 'safe';
  return { ...store, replicas: Math.max(store.replicas, replicas), consistency, failover };
}

function noWeakerThan(existing: StoreFields, store: StoreFields): StoreFields {
  const rank = ({ consistency }: StoreFields): number => CONSISTENCY_LEVELS.findIndex((each) => each === consistency);
  const kept = (isKept: boolean, ...fields: string[]): object =>
    isKept ? Object.fromEntries(fields.map((field) => [field, existing[field]])) : {};
  const hasHistory = existing.history_ms > 0;
  return {
    ...store,
    ...kept(existing.replicas > store.replicas, 'replicas'),
    ...kept(rank(existing) > rank(store), 'consistency'),
    ...kept(existing['failover'] === 'safe', 'failover'),
    ...kept(existing.durable === 1, 'durable', 'replica_staleness_ms', 'filter_near_staleness_ms'),
    // An idle timeout needs an eviction policy, and a history needs the engine `memory`.
    ...kept(existing['policy'] === 'noeviction', 'policy', 'eviction_scope', 'idle_ttl_ms'),
    ...kept(hasHistory, 'engine', 'max_disk_bytes'),
    ...kept(existing.history_ms > store.history_ms, 'history_ms'),
    ...kept(
      hasHistory && Number(existing['max_history_bytes']) > Number(store['max_history_bytes']),
      'max_history_bytes',
    ),
  };
}

/** The store `default` cannot be created anew. The backup's factor does not raise its own, which could not be lowered again. */
function withFixedSettings(
  existing: StoreFields,
  store: StoreFields,
  cluster: ClusterDefaults | undefined,
): StoreFields {
  const { engine, max_disk_bytes: maxDiskBytes } = existing;
  const replicas = Math.max(existing.replicas, cluster?.replicas ?? 1, store.durable === 1 ? DURABLE_REPLICAS : 1);
  return { ...store, replicas, ...(engine !== store.engine && { engine, max_disk_bytes: maxDiskBytes }) };
}

/** Whether the store is altered and flushed, which keeps its history. Otherwise it is dropped and created anew. */
export function isRestoredInPlace(existing: StoreFields, wanted: StoreFields): boolean {
  const keepsHistory = existing.history_ms > 0 && wanted.history_ms > 0 && wanted.replicas >= existing.replicas;
  return existing.name === 'default' || keepsHistory;
}

/** Returns a sentence about the settings that change in the target, and one about those that differ from the backup. */
export function settingsWarnings(backedUp: StoreFields, wanted: StoreFields, choice: SettingsChoice): string[] {
  const { existing } = choice;
  // A store that stays can refuse other prefixes, so their change has its own warnings.
  const stays = existing !== undefined && isRestoredInPlace(existing, wanted);
  const before = stays ? { ...existing, together: wanted.together } : (existing ?? wanted);
  const changed = differences(before, wanted, (was, now) => `from ${was} to ${now}`);
  const departed = differences(backedUp, wanted, (was, now) => `${now} instead of ${was}`);
  const weaker = restoredSettings(backedUp, { ...choice, allowWeaker: true });
  const hint = differences(weaker, wanted, String) === '' ? '' : ' A restore weakens a store only with --allow-weaker.';
  const source = choice.cluster === undefined ? 'the backup' : 'the backup of a standalone server';
  return [
    changed &&
      `The store ${wanted.name} changes ${changed}.${choice.keepSettings ? '' : ' --keep-settings prevents that.'}`,
    departed && `The store ${wanted.name} differs from ${source}: it has ${departed}.${hint}`,
  ].filter((text) => text !== '');
}

function differences(from: StoreFields, to: StoreFields, describe: (was: string, now: string) => string): string {
  const [before, after] = [from, to].map(settingsOf);
  return [...after]
    .filter(([option, value]) => before.get(option) !== value)
    .map(([option, value]) => `${option} ${describe(before.get(option) as string, value)}`)
    .join(', ');
}

function settingsOf(store: StoreFields): Map<string, string> {
  const { replicas, engine, together, ttl_prefixes: ttlPrefixes } = store;
  const words = ['REPLICAS', String(replicas), 'DURABLE', 'no', ...changeableOptions(store), 'ENGINE', engine];
  words.push('TTLPREFIX', JSON.stringify(ttlPrefixes), 'TOGETHER', JSON.stringify(together));
  return new Map(words.flatMap((word, i) => (i % 2 === 0 ? [[word, words[i + 1]]] : [])));
}
