import {
  alteredStore,
  CLUSTER_LIMITS,
  DATABASES_PATH,
  databasesOf,
  DEFAULT_STORE_ID,
  DEFAULT_STORE_NAME,
  type ClusterChange,
  type ClusterTable,
  type StoreChanges,
  type StoreDefinition,
  inWordsOf,
  isUsed,
  requestedFactor,
  storeFaults,
  storeFromPreset,
} from '#libs/control/cluster';
import { inOptionWords, type RuntimeSettings, type SettingsPlan } from '#libs/commands';
import { MAX_DATABASES, parseByteSize, RESET_SETTING } from '#libs/foundation/kernel';
import type { SettingChange } from '#libs/foundation/ports';
import { type GatewayOptions, shownMode } from '../context/options.js';
import { directiveChanges, keptDirectives } from './ignored-directives.js';
import { OUTPUT_LIMIT, outputLimitParts, outputLimitValue } from './output-limit-setting.js';
import { PERSISTENCE_SETTINGS } from './persistence-settings.js';
import type { LoggingNodes } from './storage-reports.js';
import { DEFAULT_STORE_SETTINGS, REDIS_ALIASES, SettingRefusal, type StoreRow } from './redis-settings.js';
import type { SettingsSource } from '../context/settings-source.js';

const PUBSUB_DEFAULT = 'acl-pubsub-default';

/** The default store that is reported until the first cluster table arrives. */
const UNKNOWN_STORE = storeFromPreset('general', { name: DEFAULT_STORE_NAME });
const IMMUTABLE = "can't set immutable config";

/** The changes of one CONFIG SET. */
interface Draft {
  /** By path, each with the name that the client used. */
  readonly settings: Map<string, SettingChange & { readonly name: string }>;
  store: StoreChanges;
  /** The directives that have no effect. */
  readonly ignored: Map<string, string>;
}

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
    private readonly table: () =>
      | Pick<ClusterTable, 'stores' | 'settings' | 'tableVersion' | 'featureLevel'>
      | undefined,
    private readonly reportedLogging: () => LoggingNodes = () => 'unknown',
  ) {
    this.fixed = new Map([
      // The users of the configuration were read with this value.
      [PUBSUB_DEFAULT, source.directiveValues(new Map()).get(PUBSUB_DEFAULT)?.toLowerCase() ?? 'resetchannels'],
      ['bind', options.advertise.host],
      ['cluster-enabled', shownMode(options) === 'cluster' ? 'yes' : 'no'],
      ['port', String(options.listenPort ?? options.advertise.respPort)],
      ['proto-max-bulk-len', String(options.maxValueBytes)],
      // A gateway that is announced as a replica accepts writes. Some clients check this before they send one.
      ['replica-read-only', 'no'],
      ['slave-read-only', 'no'],
    ]);
  }

  /** Clients send SELECT as they connect, so any database may be selected until the first table arrives. */
  databases(): number {
    const table = this.table();
    return table === undefined ? MAX_DATABASES : databasesOf(table);
  }

  get promisedDatabases(): number | undefined {
    return this.options.promisedDatabases;
  }

  get opensChannels(): boolean {
    return this.fixed.get(PUBSUB_DEFAULT) === 'allchannels';
  }

  all(ownStore?: string): ReadonlyMap<string, string> {
    const views = new Map(this.source.views().map(({ path, value }) => [path, value]));
    views.set(DATABASES_PATH, String(databasesOf(this.table())));
    const store = this.table()?.stores.find(({ name }) => name === (ownStore ?? DEFAULT_STORE_NAME)) ?? UNKNOWN_STORE;
    const directives = this.source.directiveValues(keptDirectives(this.table()));
    const rows: (readonly [string, string])[] = [['save', ''], ...directives, ...this.fixed, ...views];
    rows.push([OUTPUT_LIMIT, outputLimitValue(new Map(rows))]);
    for (const [name, { path, toRedis }] of REDIS_ALIASES) {
      const value = views.get(path);
      if (value !== undefined) rows.push([name, toRedis(value)]);
    }
    const reported = this.reportedLogging();
    const logging = reported === 'unknown' ? this.configuredLogging() : reported;
    if (logging !== 'unknown') rows.push(['appendonly', logging === 'all' ? 'yes' : 'no']);
    for (const [name, row] of DEFAULT_STORE_SETTINGS) rows.push([name, row.read(store)]);
    const shown = ownStore === undefined ? rows : rows.filter(([name]) => !views.has(name));
    return new Map([...new Map(shown)].toSorted(([a], [b]) => (a < b ? -1 : 1)));
  }

  has(name: string): boolean {
    return this.all().has(name) || this.source.directiveVerdict(name, '') !== undefined;
  }

  plan(wanted: ReadonlyMap<string, string>): SettingsPlan {
    const draft: Draft = { settings: new Map(), store: {}, ignored: new Map() };
    for (const [name, value] of wanted) {
      const refusal = this.add(draft, name, this.source.nearestValue(name, value));
      if (refusal !== undefined) return { ok: false, name, reason: refusal.reason };
    }
    const databases = draft.settings.get(DATABASES_PATH);
    if (Number(databases?.value) === databasesOf(this.table())) draft.settings.delete(DATABASES_PATH);
    else if (databases !== undefined && databases.value === undefined) {
      const reason = 'the cluster does not remember the number that it had before: give a number';
      return { ok: false, name: databases.name, reason };
    }
    const settings = [...draft.settings.values()];
    const [fault] = this.source.faultsOf(settings);
    if (fault !== undefined) {
      return { ok: false, name: draft.settings.get(fault.path)?.name ?? fault.path, reason: fault.reason };
    }
    const storeFault = this.faultOfStore(draft.store);
    if (storeFault !== undefined) return { ok: false, name: undefined, reason: storeFault };
    // A tool may set every value that it has read. Those that do not change need no entry in the table.
    const shown = this.source.directiveValues(keptDirectives(this.table()));
    const changed = new Map([...draft.ignored].filter(([name, value]) => shown.get(name) !== value));
    const ignored = directiveChanges(this.table(), changed);
    if (ignored instanceof SettingRefusal) return { ok: false, name: undefined, reason: ignored.reason };
    const changes = [...[...settings, ...ignored].map(clusterChange), ...storeChange(draft.store)];
    // One place is left for `requirepass`. A change without a stamp still applies.
    const stamps = this.stampsOf(settings).slice(0, Math.max(0, CLUSTER_LIMITS.maxChangesAtOnce - changes.length - 1));
    return { ok: true, changes: [...changes, ...stamps.map(clusterChange)] };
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

  private stampsOf(settings: readonly SettingChange[]): readonly SettingChange[] {
    const table = this.table();
    if (table === undefined || !isUsed('settingStamps', table.featureLevel)) return [];
    return this.source.stampsOf?.(settings, table) ?? [];
  }

  private add(draft: Draft, name: string, value: string): SettingRefusal | undefined {
    const checkPersistence = PERSISTENCE_SETTINGS.get(name);
    if (checkPersistence !== undefined) {
      if (name === 'save') draft.ignored.set(name, value);
      return checkPersistence(value, this.confirmedLogging());
    }
    const row = DEFAULT_STORE_SETTINGS.get(name);
    if (row !== undefined) return addToStore(draft, row, value);
    if (name === OUTPUT_LIMIT) return addOutputLimits(draft, value);
    if (this.fixed.has(name)) return this.checkFixed(name, value);
    if (this.isSetting(name)) return addSetting(draft, name, changeOf(name, value));
    const verdict = this.source.directiveVerdict(name, value);
    if (verdict?.kind === 'refused' && !isReset(value)) return new SettingRefusal(verdict.reason);
    if (verdict?.kind !== 'secret') draft.ignored.set(name, value);
    return undefined;
  }

  /** Accepts only the value that is in effect. */
  private checkFixed(name: string, value: string): SettingRefusal | undefined {
    const isSize = name === 'proto-max-bulk-len';
    if ((isSize ? String(parseByteSize(value)) : value.toLowerCase()) === this.fixed.get(name)) return undefined;
    if (isSize) return new SettingRefusal(`${IMMUTABLE}: set limits.max_value_bytes on all nodes and restart them`);
    const verdict = name.endsWith('-read-only') ? this.source.directiveVerdict(name, value) : undefined;
    return new SettingRefusal(verdict?.kind === 'refused' ? verdict.reason : IMMUTABLE);
  }

  private isSetting(name: string): boolean {
    return REDIS_ALIASES.has(name) || this.source.views().some(({ path }) => path === name);
  }

  private defaultStore(): StoreDefinition | undefined {
    return this.table()?.stores.find(({ id }) => id === DEFAULT_STORE_ID);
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

function addSetting(
  { settings }: Draft,
  name: string,
  change: SettingChange | SettingRefusal,
): SettingRefusal | undefined {
  if (change instanceof SettingRefusal) return change;
  if (settings.has(change.path)) return new SettingRefusal('duplicate parameter');
  settings.set(change.path, { ...change, name });
  return undefined;
}

function addToStore(draft: Draft, row: StoreRow, value: string): SettingRefusal | undefined {
  const changes = isReset(value) ? new SettingRefusal(row.resetRefusal) : row.parse(value);
  if (changes instanceof SettingRefusal) return changes;
  draft.store = { ...draft.store, ...changes };
  return undefined;
}

function addOutputLimits(draft: Draft, value: string): SettingRefusal | undefined {
  const parts = outputLimitParts(value, isReset(value));
  if (parts instanceof SettingRefusal) return parts;
  for (const [name, limit] of parts) {
    if (name === OUTPUT_LIMIT) draft.ignored.set(name, limit);
    const refusal = name === OUTPUT_LIMIT ? undefined : addSetting(draft, OUTPUT_LIMIT, changeOf(name, limit));
    if (refusal !== undefined) return refusal;
  }
  return undefined;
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
