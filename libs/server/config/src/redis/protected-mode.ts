import { isLoopback, listenAddresses, parseHostList } from '../machine/listen-addresses.js';
import { SETTINGS_BY_PATH } from '../schema/schema.js';
import { isTree } from '../sources/yaml-values.js';
import type { Merge } from './merge.js';

const PATH = 'security.protected_mode';

/**
 * As in Redis, protected mode is on by default, so `bind` alone opens a server to nobody. Redis's images turn that default
 * off, because a container's clients all have other addresses. HyperCache's images are recognized by their `HC_HOST`.
 */
export function applyProtectedMode(merge: Merge): void {
  const bind = merge.last('bind');
  if (bind !== undefined && !merge.layer.has(PATH) && !merge.sources.environment.layer.has('network.host'))
    merge.layer.set(PATH, { value: true, origin: bind.origin });
  const mode = merge.layer.get(PATH);
  if (mode === undefined || SETTINGS_BY_PATH.get(PATH)?.setting.parse?.(mode.value) !== true) return;
  const hosts = parseHostList(merge.layer.get('network.host')?.value);
  if (hosts === undefined || listenAddresses(hosts).every(({ host }) => isLoopback(host))) return;
  if (hasDefaultPassword(merge)) return;
  merge.warnings.push(
    `protected-mode: other machines are refused while the user default has no password; set requirepass, or protected-mode no (${mode.origin})`,
  );
}

function hasDefaultPassword({ layer }: Merge): boolean {
  const users = layer.get('security.users')?.value;
  const isListed =
    Array.isArray(users) &&
    users.some((user) => isTree(user) && user['name'] === 'default' && user['login'] !== 'on nopass');
  return isListed || (layer.get('security.password')?.value ?? '') !== '';
}
