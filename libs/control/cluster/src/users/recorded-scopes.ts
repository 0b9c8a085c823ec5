/**
 * The key scopes of the users in the gateways' configurations, which storage nodes would not know otherwise. They are lines
 * of one text, in numbered pieces among the table's settings.
 */
import { utf8Bytes } from '#libs/foundation/kernel';
import { CLUSTER_LIMITS } from '../limits.js';
import type { ClusterTable } from '../table/cluster-table.js';

export const KEY_SCOPES_PATH_PREFIX = 'security.key_scopes.';
const MAX_PIECES = 48;
export const KEY_SCOPES_PATHS = Array.from({ length: MAX_PIECES }, (_, index) => KEY_SCOPES_PATH_PREFIX + index);

export function recordedScopes({ settings }: Pick<ClusterTable, 'settings'>): readonly string[] {
  const text = KEY_SCOPES_PATHS.map((wanted) => settings.find(({ path }) => path === wanted)?.value ?? '').join('');
  return text === '' ? [] : text.split('\n');
}

/** Returns the values for the first of {@link KEY_SCOPES_PATHS}, or undefined if the scopes do not fit. */
export function piecesOfScopes(scopes: readonly string[]): readonly string[] | undefined {
  const text = scopes.join('\n');
  // A character of Latin-1 takes up to two bytes.
  const chars = CLUSTER_LIMITS.maxSettingValueBytes / (utf8Bytes(text).length === text.length ? 1 : 2);
  const count = Math.ceil(text.length / chars);
  if (count > MAX_PIECES) return undefined;
  return Array.from({ length: count }, (_, index) => text.slice(index * chars, (index + 1) * chars));
}
