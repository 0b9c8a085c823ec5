/**
 * Decides for one process whether a change at run time or its own configuration is later. The *basis* of a change is the
 * configured value with which the process first followed it. A start with another value is later than the change.
 *
 * Nodes may be configured differently, so each keeps its bases in its data folder. A gateway may have no lasting folder. It
 * takes the basis from the change's stamp, an entry of the table with its version and the basis of the gateway that made it.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type ClusterTable, DATABASES_PATH, STAMP_PATH_PREFIX, type TableSetting } from '#libs/control/cluster';
import { crc32, utf8Bytes } from '#libs/foundation/kernel';
import type { SettingChange } from '#libs/foundation/ports';
import { DEFAULT_CONFIG_FILE } from '../load-config.js';
import { SETTINGS_BY_PATH } from '../schema/schema.js';
import { settingText } from '../schema/setting-text.js';
import type { HyperCacheConfig, Role } from '../sections/hypercache-config.js';
import { reasonOf } from '../sources/system-error.js';
import { replaceFile } from './settings-file.js';

const BASES_FILE = 'setting-bases.json';
const NOT_CONFIGURED = 'none';
/** The basis of a change that a configuration has replaced. It equals no other. */
const SUPERSEDED = 'superseded';

interface KnownChange extends TableSetting {
  /** The table version in its stamp, or 0 without a stamp. */
  readonly version: number;
  basis: string;
}

export class SettingOrder {
  private known: KnownChange[];
  private readonly file: string | undefined;
  private readonly reported = new WeakSet<KnownChange>();
  private hasTable = false;

  constructor(
    private readonly config: HyperCacheConfig,
    private readonly role: Role,
    private readonly warn: (message: string) => void,
  ) {
    const hasFolder = role !== 'gateway' && config.origin.isDiskless !== true;
    this.file = hasFolder ? join(config.persistence.dataDir, BASES_FILE) : undefined;
    this.known = this.file === undefined ? [] : this.read(this.file);
  }

  /** Returns the overrides that are later than the configuration. `settings` are all entries of their table. */
  inForce(overrides: readonly TableSetting[], settings: readonly TableSetting[]): TableSetting[] {
    const before = JSON.stringify(this.known);
    const later = overrides.filter(
      (override) => override.path === DATABASES_PATH || this.isLater(this.changeOf(override, settings)),
    );
    this.hasTable = true;
    if (this.file !== undefined && JSON.stringify(this.known) !== before) this.save(this.file);
    return later;
  }

  /** Returns the changes of the stamps that accompany these changes. */
  stampsOf(changes: readonly SettingChange[], table: Pick<ClusterTable, 'settings' | 'tableVersion'>): SettingChange[] {
    return changes.flatMap(({ path, value }) => {
      const stored = table.settings.find((each) => each.path === path && each.value === value);
      // In a cluster, a repeated change is new to a node whose configuration has replaced it.
      const isNeedless = stored && this.role === 'standalone' && this.isLater(this.changeOf(stored, table.settings));
      if (isNeedless || path === DATABASES_PATH) return [];
      const stamp = `${table.tableVersion} ${this.basisOf(path)}`;
      return { path: STAMP_PATH_PREFIX + path, value: value === undefined ? undefined : stamp };
    });
  }

  private changeOf({ path, value }: TableSetting, settings: readonly TableSetting[]): KnownChange {
    const stamp = settings.find((each) => each.path === STAMP_PATH_PREFIX + path)?.value.split(' ');
    const version = Number(stamp?.[0] ?? 0);
    const found = this.known.find((each) => each.path === path && each.value === value && each.version === version);
    if (found !== undefined) return found;
    const isStartingGateway = this.role === 'gateway' && !this.hasTable;
    const change = { path, value, version, basis: (isStartingGateway ? stamp?.[1] : undefined) ?? this.basisOf(path) };
    // A starting coordinator passes through older tables, so the later changes of the setting must stay.
    this.known = [...this.known.filter((each) => each.path !== path || each.version >= version), change];
    if (!this.hasTable && stamp === undefined && this.contradicts(change))
      this.warn(`${path} is ${value}, as set at run time; CONFIG SET ${path} default applies the configured value`);
    return change;
  }

  /** A start without a value keeps the change. */
  private isLater(change: KnownChange): boolean {
    const basis = this.basisOf(change.path);
    if (basis !== NOT_CONFIGURED && basis !== change.basis) change.basis = SUPERSEDED;
    if (change.basis !== SUPERSEDED) return true;
    if (!this.reported.has(change) && this.contradicts(change))
      this.warn(`the configured value of ${change.path} replaces its earlier change at run time`);
    this.reported.add(change);
    return false;
  }

  private contradicts({ path, value }: TableSetting): boolean {
    const basis = this.basisOf(path);
    return basis !== NOT_CONFIGURED && basis !== fingerprintOf(path, value);
  }

  /** Defaults do not count, so that a release which changes one replaces nothing. The bundled file lists them all. */
  private basisOf(path: string): string {
    const given = this.config.origin.values.get(path);
    const row = SETTINGS_BY_PATH.get(path);
    if (given === undefined || row === undefined || given.origin.startsWith('default of')) return NOT_CONFIGURED;
    const basis = fingerprintOf(path, given.value);
    const isBundled = given.origin.startsWith(DEFAULT_CONFIG_FILE) && basis === fingerprintOf(path, row.defaultValue);
    return isBundled ? NOT_CONFIGURED : basis;
  }

  private read(file: string): KnownChange[] {
    try {
      const changes = JSON.parse(readFileSync(file, 'utf8')) as KnownChange[];
      return changes.map(({ path, value, version, basis }) => ({ path, value, version, basis }));
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT')
        this.warn(`cannot read ${file}, so all changes at run time override the configuration: ${reasonOf(error)}`);
      return [];
    }
  }

  private save(file: string): void {
    try {
      replaceFile(file, Buffer.from(JSON.stringify(this.known)), 0o600);
    } catch (error) {
      this.warn(`cannot write ${file}, so a change at run time may override a later configuration: ${reasonOf(error)}`);
    }
  }
}

/** Equal for all spellings of a value. */
function fingerprintOf(path: string, value: unknown): string {
  const setting = SETTINGS_BY_PATH.get(path)?.setting;
  const parsed = setting?.parse?.(value);
  const text = setting === undefined || parsed === undefined ? String(value) : settingText(setting, parsed);
  return crc32(utf8Bytes(text)).toString(16);
}
