/** How the configured users log in. */
import type { ClusterUser, UserRules } from '#libs/control/cluster';
import type { SecurityConfig, UserConfig } from './security-config.js';
import { configuredRules } from './user-rules.js';

export interface ConfiguredLogins {
  /** The users with one password, by name. */
  readonly users: ReadonlyMap<string, string>;
  /** The other users, by name. */
  readonly userLogins: ReadonlyMap<string, ClusterUser>;
}

export interface ConfiguredUsers extends ConfiguredLogins {
  readonly userRules: ReadonlyMap<string, UserRules>;
}

export function configuredUsers(security: SecurityConfig): ConfiguredUsers {
  return { ...configuredLogins(security), userRules: configuredRules(security.users).rules };
}

/** `security.password` replaces the login of `default`, which is the user of plain AUTH. */
export function configuredLogins({ password, users }: SecurityConfig): ConfiguredLogins {
  const passwords = new Map(users.filter(({ login }) => login === '').map((user) => [user.name, user.password]));
  if (password !== '') passwords.set('default', password);
  const others = users.filter(({ name }) => !passwords.has(name));
  return { users: passwords, userLogins: new Map(others.map((user) => [user.name, userOf(user)])) };
}

export function loginErrors(users: readonly UserConfig[]): string[] {
  return users.flatMap(({ password, login }, index) => {
    if ((password === '') !== (login === '')) return [];
    const advice = login === '' ? 'is missing; use 1 to 512 characters' : 'cannot be combined with login';
    return [`security.users[${index}].password: ${advice}`];
  });
}

function userOf({ name, login }: UserConfig): ClusterUser {
  const [state, ...words] = login.split(' ');
  const isOpen = words[0] === 'nopass';
  return { name, isEnabled: state === 'on', isOpen, passwordHashes: isOpen ? [] : words.map((word) => word.slice(1)) };
}
