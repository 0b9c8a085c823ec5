/**
 * The values of Redis directives that have no effect. They are kept among the settings of the cluster table, so that
 * CONFIG GET returns at every gateway what CONFIG SET was given.
 */
import {
  CLUSTER_LIMITS,
  type ClusterTable,
  DIRECTIVE_PATH_PREFIX,
  OLD_BUSY_THRESHOLD_PATH,
} from '#libs/control/cluster';
import { RESET_SETTING, utf8Bytes } from '#libs/foundation/kernel';
import type { SettingChange } from '#libs/foundation/ports';
import { SettingRefusal } from './redis-settings.js';

/** The rest of the table's entries are left to settings that have an effect. */
const MAX_KEPT = CLUSTER_LIMITS.maxSettings / 2;
/** For these directives, `default` is a value. */
const TAKES_DEFAULT = /^shutdown-on-/;
const BUSY_THRESHOLD = 'busy-reply-threshold';

type Table = Pick<ClusterTable, 'settings'> | undefined;

/** By the directive's name. A path has no hyphens, so it has dots in their place. */
export function keptDirectives(table: Table): Map<string, string> {
  const kept = new Map<string, string>();
  for (const { path, value } of table?.settings ?? []) {
    if (path === OLD_BUSY_THRESHOLD_PATH) kept.set(BUSY_THRESHOLD, value);
    else if (path.startsWith(DIRECTIVE_PATH_PREFIX))
      kept.set(path.slice(DIRECTIVE_PATH_PREFIX.length).replaceAll('.', '-'), value);
  }
  return kept;
}

export function directiveChanges(table: Table, wanted: ReadonlyMap<string, string>): SettingChange[] | SettingRefusal {
  if (table === undefined) return [];
  const kept = new Set(keptDirectives(table).keys());
  const changes: SettingChange[] = [];
  for (const [name, value] of wanted) {
    if (utf8Bytes(value).length > CLUSTER_LIMITS.maxSettingValueBytes)
      return new SettingRefusal(`${name} has at most ${CLUSTER_LIMITS.maxSettingValueBytes} bytes`);
    const isReset = value.toLowerCase() === RESET_SETTING && !TAKES_DEFAULT.test(name);
    if (isReset) kept.delete(name);
    else if (!kept.has(name) && kept.add(name).size > MAX_KEPT)
      return new SettingRefusal(`at most ${MAX_KEPT} ignored directives are kept: set others to "${RESET_SETTING}"`);
    changes.push({ path: DIRECTIVE_PATH_PREFIX + name.replaceAll('-', '.'), value: isReset ? undefined : value });
    if (name === BUSY_THRESHOLD && table.settings.some(({ path }) => path === OLD_BUSY_THRESHOLD_PATH))
      changes.push({ path: OLD_BUSY_THRESHOLD_PATH, value: undefined });
  }
  return changes;
}
