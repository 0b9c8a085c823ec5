/**
 * The configuration of a running service: its startup configuration, overridden by the settings that have since been
 * changed cluster-wide. Listeners are notified of each change.
 */
import { basename, join } from 'node:path';
import {
  CLUSTER_LIMITS,
  type ClusterTable,
  CUTOVER_PATH_PREFIX,
  DIRECTIVE_PATH_PREFIX,
  GATEWAY_LOGIN_PATH,
  KEY_SCOPES_PATH_PREFIX,
  isArchivePath,
  LAST_BACKUP_PATH,
  OLD_BUSY_THRESHOLD_PATH,
  STAMP_PATH_PREFIX,
  type TableSetting,
} from '#libs/control/cluster';
import type { DirectiveVerdict, SettingChange, SettingFault, SettingView } from '#libs/foundation/ports';
import { ConfigError, notAllowed, withoutCredentials } from '../schema/config-error.js';
import type { HyperCacheConfig } from '../sections/hypercache-config.js';
import { DEFAULT_CONFIG_FILE } from '../load-config.js';
import { AclFile } from './acl-file.js';
import { overriddenConfig } from './overridden-config.js';
import { directiveValues } from '../redis/directive-values.js';
import { nearestValue } from '../redis/nearest-values.js';
import { directiveVerdict } from '../redis/run-time-directives.js';
import { SETTINGS, SETTINGS_BY_PATH, type SettingRow } from '../schema/schema.js';
import type { SettingOrder } from './setting-order.js';
import { SettingsCopy, SettingsFile } from './settings-file.js';
import { settingText } from '../schema/setting-text.js';
import { suggestionText } from '../schema/suggestion.js';
import { reasonOf } from '../sources/system-error.js';

export const CHANGED_ORIGIN = 'changed at run time';
const SECRET = '***';

export class RuntimeConfig {
  /**
   * Cluster-wide changes that this node cannot apply, one line each. They come from another release or conflict with
   * other settings.
   */
  rejected: readonly string[] = [];
  /** The settings that were changed cluster-wide, except those that this node's configuration has replaced. */
  overrides: readonly TableSetting[] = [];
  readonly aclFile: AclFile | undefined;
  private config: HyperCacheConfig;
  private readonly file: SettingsFile | SettingsCopy | undefined;
  private readonly listeners: ((config: HyperCacheConfig) => void)[] = [];

  constructor(
    private readonly base: HyperCacheConfig,
    private readonly order?: SettingOrder,
  ) {
    this.config = base;
    this.file = fileFor(base);
    this.aclFile = base.origin.aclFile && new AclFile(base.origin.aclFile);
  }

  get current(): HyperCacheConfig {
    return this.config;
  }

  /** Registers a listener that is called with the new configuration after each later change. */
  onChange(listener: (config: HyperCacheConfig) => void): void {
    this.listeners.push(listener);
  }

  views(): readonly SettingView[] {
    return SETTINGS.map((row) => viewOf(row, this.config));
  }

  directiveVerdict(name: string, value: string): DirectiveVerdict | undefined {
    return directiveVerdict(name, value);
  }

  directiveValues(changed: ReadonlyMap<string, string>): ReadonlyMap<string, string> {
    return directiveValues(this.base, changed);
  }

  nearestValue(name: string, value: string): string {
    return nearestValue(name, value);
  }

  /** Validates changes that are to be applied together. Returns an empty list if they are valid. */
  faultsOf(changes: readonly SettingChange[]): readonly SettingFault[] {
    const single = changes.flatMap((change) => faultOf(change) ?? this.faultOfReset(change) ?? []);
    if (single.length > 0) return single;
    const kept = this.overrides.filter(({ path }) => !changes.some((change) => change.path === path));
    const added = changes.flatMap(({ path, value }) => (value === undefined ? [] : [{ path, value }]));
    try {
      this.build([...kept, ...added]);
      return [];
    } catch (error) {
      if (!(error instanceof ConfigError)) throw error;
      return error.lines.map((line) => faultOfLine(line, changes));
    }
  }

  stampsOf(
    changes: readonly SettingChange[],
    table: Pick<ClusterTable, 'settings' | 'tableVersion'>,
  ): readonly SettingChange[] {
    return this.order?.stampsOf(changes, table) ?? [];
  }

  /**
   * Implements CONFIG REWRITE. Writes the overrides to the service's configuration file, or to a copy in the data
   * folder if that file ships with the release. Settings that were written earlier and have since been reset get their
   * original values back. `defaultStore` holds the current `maxmemory` and `maxmemory-policy`. Returns an error
   * message on failure.
   */
  rewrite(defaultStore?: ReadonlyMap<string, string>): string | undefined {
    if (this.file === undefined) return 'The server is running without a config file';
    try {
      this.file.rewrite(this.overrides, defaultStore);
      return undefined;
    } catch (error) {
      return `Rewriting config file: ${reasonOf(error)}`;
    }
  }

  /** Applies the changed settings from the cluster table. */
  follow(settings: readonly TableSetting[]): void {
    const changed = settings.filter(({ path }) => configuresSomething(path));
    const overrides = this.order?.inForce(changed, settings) ?? changed;
    if (sameSettings(overrides, this.overrides)) return;
    this.overrides = overrides;
    this.config = this.buildWithValidOverrides(overrides);
    for (const listener of this.listeners) listener(this.config);
  }

  /** Tries all changes together, because some are valid only in combination. If that fails, applies them one by one. */
  private buildWithValidOverrides(overrides: readonly TableSetting[]): HyperCacheConfig {
    const rejected: string[] = [];
    const known = overrides.filter((override) => {
      const fault = faultOf(override);
      if (fault !== undefined) rejected.push(`${fault.path}: ${fault.reason}`);
      return fault === undefined;
    });
    this.rejected = rejected;
    const together = this.buildOr(known, undefined);
    if (together !== undefined) return together;
    let config = this.base;
    const fitting: TableSetting[] = [];
    for (const override of known) {
      const next = this.buildOr([...fitting, override], rejected);
      if (next === undefined) continue;
      config = next;
      fitting.push(override);
    }
    return config;
  }

  private buildOr(overrides: readonly TableSetting[], faults: string[] | undefined): HyperCacheConfig | undefined {
    try {
      return this.build(overrides);
    } catch (error) {
      if (!(error instanceof ConfigError)) throw error;
      faults?.push(...error.lines);
      return undefined;
    }
  }

  private build(overrides: readonly TableSetting[]): HyperCacheConfig {
    return overriddenConfig(this.base, overrides, CHANGED_ORIGIN);
  }

  /**
   * Refuses to reset a change that this service was also started with, as after CONFIG REWRITE, because that would
   * silently do nothing.
   */
  private faultOfReset({ path, value }: SettingChange): SettingFault | undefined {
    if (value !== undefined || !this.overrides.some((override) => override.path === path)) return undefined;
    const row = SETTINGS_BY_PATH.get(path) as SettingRow;
    const [before, now] = [viewOf(row, this.base), viewOf(row, this.config)];
    if (before.value !== now.value || before.value === before.defaultValue) return undefined;
    const advice = `for the default of the release, set ${path} to ${before.defaultValue || '""'}`;
    return { path, reason: `is ${before.value} without the change too (${before.origin}): ${advice}` };
  }
}

function configuresSomething(path: string): boolean {
  if ([LAST_BACKUP_PATH, OLD_BUSY_THRESHOLD_PATH, GATEWAY_LOGIN_PATH].includes(path) || isArchivePath(path))
    return false;
  return ![CUTOVER_PATH_PREFIX, DIRECTIVE_PATH_PREFIX, KEY_SCOPES_PATH_PREFIX, STAMP_PATH_PREFIX].some((prefix) =>
    path.startsWith(prefix),
  );
}

function viewOf({ path, properties, setting, defaultValue }: SettingRow, config: HyperCacheConfig): SettingView {
  const shown = (value: unknown): string => {
    const text = withoutCredentials(settingText(setting, value));
    return setting.notes.secret === true && text !== '' ? SECRET : text;
  };
  return {
    path,
    value: shown(properties.reduce<unknown>((at, property) => Reflect.get(at as object, property), config)),
    defaultValue: shown(defaultValue),
    runtime: setting.notes.runtime === true,
    origin: config.origin.values.get(path)?.origin ?? 'default',
  };
}

function fileFor({ origin: { file }, persistence }: HyperCacheConfig): SettingsFile | SettingsCopy | undefined {
  if (file === undefined) return undefined;
  return file === DEFAULT_CONFIG_FILE
    ? new SettingsCopy(file, join(persistence.dataDir, basename(file)))
    : new SettingsFile(file);
}

/**
 * Attributes an error between settings to the change that it is about, else to one that it mentions, else to the first.
 */
function faultOfLine(line: string, changes: readonly SettingChange[]): SettingFault {
  const text = line.replace(` (${CHANGED_ORIGIN})`, '');
  const named = changes.find(({ path }) => text.startsWith(`${path}: `));
  if (named !== undefined) return { path: named.path, reason: text.slice(named.path.length + 2) };
  const mentioned = changes.find(({ path }) => text.includes(` ${path}, `)) ?? changes[0];
  return { path: mentioned.path, reason: text };
}

/** Validates one change by itself. */
function faultOf({ path, value }: SettingChange): SettingFault | undefined {
  const row = SETTINGS_BY_PATH.get(path);
  if (row === undefined)
    return { path, reason: `no such setting${suggestionText(path, [...SETTINGS_BY_PATH.keys()])}` };
  const { notes, parse, allowed } = row.setting;
  if (notes.runtime !== true || parse === undefined) {
    return { path, reason: 'can be set at start only: in the file, by a variable or a flag, then restart the node' };
  }
  if (value === undefined) return undefined;
  const isShort = Buffer.byteLength(value) <= CLUSTER_LIMITS.maxSettingValueBytes;
  if (isShort && parse(value) !== undefined) return undefined;
  const rule = isShort ? allowed : `at most ${CLUSTER_LIMITS.maxSettingValueBytes} bytes`;
  return { path, reason: notAllowed(path, value, rule).slice(path.length + 2) };
}

function sameSettings(a: readonly TableSetting[], b: readonly TableSetting[]): boolean {
  return a.length === b.length && a.every(({ path, value }, i) => path === b[i].path && value === b[i].value);
}
