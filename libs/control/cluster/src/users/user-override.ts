/** How a user that was changed at run time overrides its configuration, and how an operator resolves that. */
import { utf8Bytes } from '#libs/foundation/kernel';
import { CLEARING_RULES } from './user-rules.js';
import { type ClusterUser, passwordHash, storedRules } from './user.js';

/** The basis of a stored user that overrides nothing. */
export const NOT_CONFIGURED = 1;
/** The basis of a stored user whose configuration has changed. It matches no configuration, not even the earlier one. */
export const SUPERSEDED = 2;

/** Returns a 32-bit fingerprint of a configured user. */
export function basisOf(configured: ClusterUser | undefined): number {
  if (configured === undefined) return NOT_CONFIGURED;
  const text = [configured.isEnabled, configured.isOpen, hashesOf(configured), storedRules(configured)].join(' ');
  return Math.max(SUPERSEDED + 1, Number.parseInt(passwordHash(utf8Bytes(text)).slice(0, 8), 16));
}

export type OverriddenPart = 'state' | 'password' | 'rules';

const RESTORING_EDITS: Readonly<Record<OverriddenPart, string>> = {
  state: 'off',
  password: 'resetpass >PASSWORD',
  rules: `${CLEARING_RULES.join(' ')} alldbs RULES`,
};

/** Returns the configured restrictions that have no effect. A user that was turned off has none, because it admits nobody. */
export function overriddenParts(configured: ClusterUser, stored: ClusterUser): OverriddenPart[] {
  if (!stored.isEnabled) return [];
  if (!configured.isEnabled) return ['state'];
  const parts: OverriddenPart[] = [];
  if (!configured.isOpen && (stored.isOpen || hashesOf(stored) !== hashesOf(configured))) parts.push('password');
  if (configured.rules && stored.rules && storedRules(configured) !== storedRules(stored)) parts.push('rules');
  return parts;
}

/** The command has placeholders, so that it can be logged. */
export function overrideAdvice(name: string, parts: readonly OverriddenPart[]): string {
  const command = ['ACL SETUSER', name, ...parts.map((part) => RESTORING_EDITS[part])].join(' ');
  return `Run "${command}" with the configured values, or make the configuration match and restart the gateway.`;
}

function hashesOf({ passwordHashes }: ClusterUser): string {
  return [...new Set(passwordHashes)].toSorted().join();
}
