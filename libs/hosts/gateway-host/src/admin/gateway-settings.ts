import {
  alteredStore,
  DEFAULT_STORE_NAME,
  type ClusterChange,
  type StoreChanges,
  type StoreDefinition,
  inWordsOf,
  requestedFactor,
  storeFaults,
  storeFromPreset,
} from '#libs/control/cluster';
import { inOptionWords, type RuntimeSettings, type SettingsPlan } from '#libs/commands';
import { DATABASE_COUNT, RESET_SETTING } from '#libs/foundation/kernel';
import type { SettingChange } from '#libs/foundation/ports';
import { type GatewayOptions, shownMode } from '../context/options.js';
import { PERSISTENCE_SETTINGS } from './persistence-settings.js';
import type { LoggingNodes } from './storage-reports.js';
import { DEFAULT_STORE_SETTINGS, REDIS_ALIASES, SettingRefusal } from './redis-settings.js';
import type { SettingsSource } from '../context/settings-source.js';

/** The default store that is reported until the first cluster table arrives. */
const UNKNOWN_STORE = storeFromPreset('general', { name: DEFAULT_STORE_NAME });
const IMMUTABLE = "can't set immutable config";

/**
 * The settings for CONFIG GET and CONFIG SET. Every setting is available by its path. Redis parameter names map to
 * their equivalents, so that Redis clients and tools get meaningful values.
 */
export class GatewaySettings implements RuntimeSettings {
  private readonly fixed: ReadonlyMap<string, string>;

  constructor(
    private readonly options: GatewayOptions,
    private readonly source: SettingsSource,
    private readonly onReset: () => void,
    /** Returns undefined until the first cluster table arrives. */
    private readonly defaultStore: () => StoreDefinition | undefined,
    private readonly reportedLogging: () => LoggingNodes = () => 'unknown',
  ) {
    this.fixed = new Map([
      ['bind', options.advertise.host],
      ['cluster-enabled', shownMode(options) === 'cluster' ? 'yes' : 'no'],
      ['databases', String(DATABASE_COUNT)],
      ['port', String(options.listenPort ?? options.advertise.respPort)],
      ['proto-max-bulk-len', String(options.maxValueBytes)],
      // A gateway that is announced as a replica accepts writes. Some clients check this before they send one.
      ['replica-read-only', 'no'],
      ['slave-read-only', 'no'],
      ['save', ''],
    ]);
  }

  get promisedDatabases(): number | undefined {
    return this.options.promisedDatabases;
  }

  all(): ReadonlyMap<string, string> {
    const views = new Map(this.source.views().map(({ path, value }) => [path, value]));
    const store = this.defaultStore() ?? UNKNOWN_STORE;
    const rows: (readonly [string, string])[] = [...this.fixed, ...views];
    for (const [name, { path, toRedis }] of REDIS_ALIASES) {
      const value = views.get(path);
      if (value !== undefined) rows.push([name, toRedis(value)]);
    }
    const reported = this.reportedLogging();
    const logging = reported === 'unknown' ? this.configuredLogging() : reported;
    if (logging !== 'unknown') rows.push(['appendonly', logging === 'all' ? 'yes' : 'no']);
    for (const [name, row] of DEFAULT_STORE_SETTINGS) rows.push([name, row.read(store)]);
    return new Map(rows.toSorted(([a], [b]) => (a < b ? -1 : 1)));
  }

  plan(wanted: ReadonlyMap<string, string>): SettingsPlan {
    const settings = new Map<string, SettingChange & { readonly name: string }>();
    const stores: StoreChanges[] = [];
    for (const [name, value] of wanted) {
      const refusal = PERSISTENCE_SETTINGS.get(name)?.(value, this.confirmedLogging());
      if (refusal !== undefined) return { ok: false, name, reason: refusal.reason };
      if (PERSISTENCE_SETTINGS.has(name)) continue;
      const row = DEFAULT_STORE_SETTINGS.get(name);
      if (row !== undefined && isReset(value)) return { ok: false, name, reason: row.resetRefusal };
      const ofStore = row?.parse(value);
      if (ofStore instanceof SettingRefusal) return { ok: false, name, reason: ofStore.reason };
      if (ofStore !== undefined) {
        stores.push(ofStore);
        continue;
      }
      if (this.fixed.has(name)) return { ok: false, name, reason: IMMUTABLE };
      const change = changeOf(name, value);
      if (change instanceof SettingRefusal) return { ok: false, name, reason: change.reason };
      if (settings.has(change.path)) return { ok: false, name, reason: 'duplicate parameter' };
      settings.set(change.path, { ...change, name });
    }
    const [fault] = this.source.faultsOf([...settings.values()]);
    if (fault !== undefined) {
      return { ok: false, name: settings.get(fault.path)?.name ?? fault.path, reason: fault.reason };
    }
    const storeChanges: StoreChanges = Object.assign({}, ...stores);
    const storeFault = this.faultOfStore(storeChanges);
    if (storeFault !== undefined) return { ok: false, name: undefined, reason: storeFault };
    return { ok: true, changes: [...[...settings.values()].map(clusterChange), ...storeChange(storeChanges)] };
  }

  rewrite(): string | undefined {
    const store = this.defaultStore();
    return this.source.rewrite(
      store && new Map([...DEFAULT_STORE_SETTINGS].map(([name, row]) => [name, row.read(store)])),
    );
  }

  resetStatistics(): void {
    this.onReset();
  }

  /** In a cluster, this process's configuration need not be that of the storage nodes, so only their reports count. */
  private confirmedLogging(): LoggingNodes {
    const reported = this.reportedLogging();
    return reported === 'unknown' && this.options.mode === 'standalone' ? this.configuredLogging() : reported;
  }

  private configuredLogging(): LoggingNodes {
    const view = this.source.views().find(({ path }) => path === 'persistence.enabled');
    if (view === undefined) return 'unknown';
    return view.value === 'true' ? 'all' : 'none';
  }

  private faultOfStore(changes: StoreChanges): string | undefined {
    const store = this.defaultStore();
    return (
      store && storeFaults(alteredStore({ ...store, replicas: requestedFactor(store) }, changes)).map(inRedisWords)[0]
    );
  }
}

/** The store fields that have a Redis parameter name. The other fields are options of STORE ALTER. */
const REDIS_WORDS = {
  memoryLimitBytes: 'maxmemory',
  policy: 'maxmemory-policy',
  evictionScope: 'maxmemory-policy',
};

function inRedisWords(fault: string): string {
  const reported = inWordsOf(REDIS_WORDS, fault);
  return reported === fault ? `${inOptionWords(fault)} (STORE ALTER ${DEFAULT_STORE_NAME})` : reported;
}

function isReset(value: string): boolean {
  return value.toLowerCase() === RESET_SETTING;
}

function changeOf(name: string, value: string): SettingChange | SettingRefusal {
  const alias = REDIS_ALIASES.get(name);
  if (isReset(value)) return { path: alias?.path ?? name, value: undefined };
  if (alias === undefined) return { path: name, value };
  const text = alias.fromRedis(value);
  return text instanceof SettingRefusal ? text : { path: alias.path, value: text };
}

function clusterChange({ path, value }: SettingChange): ClusterChange {
  return value === undefined ? { type: 'ResetSetting', path } : { type: 'ChangeSetting', path, value };
}

function storeChange(changes: StoreChanges): readonly ClusterChange[] {
  if (Object.keys(changes).length === 0) return [];
  return [{ type: 'AlterStore', name: DEFAULT_STORE_NAME, changes }];
}
