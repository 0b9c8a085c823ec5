/**
 * The users of this gateway and their permissions. A user that was changed at run time is in the cluster table and
 * overrides a configured user of the same name.
 */
import {
  type ClusterUser,
  isUnrestricted,
  NO_RIGHTS,
  type OverriddenPart,
  overriddenParts,
  passwordHash,
  type UserRules,
} from '#libs/control/cluster';
import { AclLog, type CommandDirectory, type KnownUser, Permissions } from '#libs/commands';
import { latin1Bytes, utf8Bytes } from '#libs/foundation/kernel';
import type { GatewayOptions } from '../context/options.js';

export const DEFAULT_USER = 'default';

const NO_USERS: readonly ClusterUser[] = [];

/** The credentials that a client has presented. */
export interface Login {
  readonly name: string;
  /** Empty if the client gave no password. */
  readonly hash: string;
}

export const WITHOUT_PASSWORD: Login = { name: DEFAULT_USER, hash: '' };

/** `password` is the text that the client sent, with one character per byte. */
export function loginOf(name: string, password: string): Login {
  return { name, hash: passwordHash(latin1Bytes(password)) };
}

export class UserDirectory {
  readonly log = new AclLog();
  private readonly configured: ReadonlyMap<string, ClusterUser>;
  private users: ReadonlyMap<string, ClusterUser>;
  private changed = NO_USERS;
  /** The permissions of the users that have connected since the last change, by name. */
  private readonly permissions = new Map<string, Permissions | undefined>();
  private readonly watchers = new Set<() => void>();

  /** Without configured users, every client is `default`. */
  constructor(
    { users: passwords, userLogins, userRules }: Pick<GatewayOptions, 'users' | 'userLogins' | 'userRules'>,
    private readonly commands: CommandDirectory,
  ) {
    const withPasswords = Array.from(passwords, ([name, password]) => {
      return { name, isEnabled: true, isOpen: false, passwordHashes: [passwordHash(utf8Bytes(password))] };
    });
    const named = [...withPasswords, ...(userLogins?.values() ?? [])].map((user) =>
      withRestrictions(user, userRules?.get(user.name)),
    );
    const isOpen = named.length === 0;
    const everybody = { name: DEFAULT_USER, isEnabled: isOpen, isOpen, passwordHashes: [] };
    this.configured = new Map([everybody, ...named].map((user) => [user.name, user]));
    this.users = this.configured;
  }

  /** Whether a new connection is the user `default` without a password. */
  get isOpen(): boolean {
    const user = this.users.get(DEFAULT_USER);
    return user?.isEnabled === true && user.isOpen;
  }

  /** Whether a client must log in to get all rights. */
  get needsLogin(): boolean {
    return !this.isOpen || !isUnrestricted(this.users.get(DEFAULT_USER)?.rules);
  }

  /** Ordered by name. */
  all(): readonly KnownUser[] {
    return Array.from(this.users.values(), (user) => ({
      ...user,
      isConfigured: this.configured.has(user.name),
      isConfiguredOpen: this.configured.get(user.name)?.isOpen === true,
      hasConfiguredRules: user.rules !== undefined && user.rules === this.configured.get(user.name)?.rules,
    })).toSorted((a, b) => (a.name < b.name ? -1 : 1));
  }

  /** Whether an enabled user has limited rights, while a client without a login has all. */
  get areRulesBypassed(): boolean {
    if (!this.isOpen || this.permissionsOf(DEFAULT_USER) !== undefined) return false;
    return [...this.users.values()].some(({ name, isEnabled }) => isEnabled && this.permissionsOf(name) !== undefined);
  }

  has(name: string): boolean {
    return this.users.has(name);
  }

  /** Whether the user accepts any password. */
  needsNoPassword(name: string): boolean {
    return this.users.get(name)?.isOpen === true;
  }

  /** Returns undefined for a user that may do everything. An unknown user may do nothing. */
  permissionsOf(name: string): Permissions | undefined {
    const user = this.users.get(name);
    if (user === undefined) return Permissions.of(NO_RIGHTS, this.commands);
    if (!this.permissions.has(name)) this.permissions.set(name, Permissions.of(user.rules, this.commands));
    return this.permissions.get(name);
  }

  /** Applies the users of a cluster table. Returns false if they are the same as in the previous table. */
  follow(changed = NO_USERS): boolean {
    if (changed === this.changed) return false;
    this.changed = changed;
    // A user that was stored before rules existed must not lift the rules in the configuration.
    const stored = changed.map((user) =>
      user.rules ? user : withRestrictions(user, this.configured.get(user.name)?.rules),
    );
    this.users = new Map([...this.configured, ...stored.map((user) => [user.name, user] as const)]);
    this.permissions.clear();
    for (const watcher of this.watchers) watcher();
    return true;
  }

  /** Calls `onChange` whenever users may have changed, until the returned function is called. */
  watch(onChange: () => void): () => void {
    this.watchers.add(onChange);
    return () => void this.watchers.delete(onChange);
  }

  /** The configured users whose restrictions a change at run time has replaced. */
  overridden(): readonly { readonly name: string; readonly parts: readonly OverriddenPart[] }[] {
    return this.changed.flatMap((stored) => {
      const configured = this.configured.get(stored.name);
      const parts = configured === undefined ? [] : overriddenParts(configured, stored);
      return parts.length === 0 ? [] : [{ name: stored.name, parts }];
    });
  }

  admits({ name, hash: given }: Login): boolean {
    const user = this.users.get(name);
    if (user === undefined || !user.isEnabled) return false;
    return user.isOpen || user.passwordHashes.some((hash) => equalInConstantTime(hash, given));
  }
}

function withRestrictions(user: ClusterUser, rules: UserRules | undefined): ClusterUser {
  return rules === undefined || isUnrestricted(rules) ? user : { ...user, rules };
}

/** Takes as long for a text that differs at its start as for one that differs at its end. */
export function equalInConstantTime(expected: string, given: string): boolean {
  let difference = expected.length ^ given.length;
  for (let i = 0; i < given.length; i++) difference |= given.charCodeAt(i) ^ expected.charCodeAt(i);
  return difference === 0;
}
