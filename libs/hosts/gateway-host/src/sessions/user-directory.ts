/**
 * The users of this gateway and their permissions. A user that was changed at run time is in the cluster table and
 * overrides a configured user of the same name, unless the gateway starts with another configuration of that user.
 */
import {
  basisOf,
  type ClusterUser,
  isSameUser,
  isUnrestricted,
  NO_RIGHTS,
  NOT_CONFIGURED,
  type OverriddenPart,
  overriddenParts,
  passwordHash,
  SUPERSEDED,
  type UserRules,
} from '#libs/control/cluster';
import { AclLog, type CommandDirectory, type KnownUser, Permissions } from '#libs/commands';
import { latin1Bytes, utf8Bytes } from '#libs/foundation/kernel';
import type { ConfiguredUsers, GatewayOptions } from '../context/options.js';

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

/** The configured users. Without any, every client is `default`. */
export class UserConfiguration {
  readonly users: ReadonlyMap<string, ClusterUser>;
  private readonly named: ReadonlyMap<string, ClusterUser>;

  constructor({ users: passwords, userLogins, userRules }: ConfiguredUsers) {
    const withPasswords = Array.from(passwords, ([name, password]) => {
      return { name, isEnabled: true, isOpen: false, passwordHashes: [passwordHash(utf8Bytes(password))] };
    });
    const named = [...withPasswords, ...(userLogins?.values() ?? [])];
    this.named = new Map(named.map((user) => [user.name, withRestrictions(user, userRules?.get(user.name))]));
    const everybody = { name: DEFAULT_USER, isEnabled: this.isEmpty, isOpen: this.isEmpty, passwordHashes: [] };
    this.users = new Map([[DEFAULT_USER, everybody], ...this.named]);
  }

  get isEmpty(): boolean {
    return this.named.size === 0;
  }

  /** Whether `default` has all rights without a password, as if nothing were configured. */
  get isOpen(): boolean {
    const user = this.users.get(DEFAULT_USER);
    return user?.isEnabled === true && user.isOpen && user.rules === undefined;
  }

  /** An open `default` counts as not configured, because ACL SAVE may add its line without changing it. */
  basisOf(name: string): number {
    return name === DEFAULT_USER && this.isOpen ? NOT_CONFIGURED : basisOf(this.named.get(name));
  }
}

export class UserDirectory {
  readonly log = new AclLog();
  configuration: UserConfiguration;
  /** The users in the cluster table. */
  stored = NO_USERS;
  /** Whether `default` is off, because it would have all rights without a login here, but not at the gateways. */
  isLocked = false;
  /** Set only at a cluster port. */
  private hasGatewayLogin = false;
  private users: ReadonlyMap<string, ClusterUser>;
  /** The stored users of the first table that were made for another configuration. Undefined until that table arrives. */
  private outdated: ReadonlyMap<string, ClusterUser> | undefined;
  /** The permissions of the users that have connected since their last change, by name. */
  private readonly permissions = new Map<string, Permissions | undefined>();
  private readonly watchers = new Set<() => void>();

  constructor(
    private readonly options: ConfiguredUsers & Pick<GatewayOptions, 'storageNodeId'>,
    private readonly commands: CommandDirectory,
  ) {
    this.configuration = new UserConfiguration(options);
    this.users = this.configured;
  }

  private get configured(): ReadonlyMap<string, ClusterUser> {
    return this.configuration.users;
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

  /** Whether any user besides `default`, which cannot be removed, exists. */
  get hasOtherUsers(): boolean {
    return this.users.size > 1;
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

  get(name: string): ClusterUser | undefined {
    return this.users.get(name);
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
  follow(changed = NO_USERS, hasGatewayLogin = false): boolean {
    this.outdated ??= this.outdatedAmong(changed);
    if (changed === this.stored && hasGatewayLogin === this.hasGatewayLogin) return false;
    this.stored = changed;
    this.hasGatewayLogin = hasGatewayLogin;
    this.configure(this.configuration);
    return true;
  }

  /** Replaces the configured users. The stored ones still apply. */
  configure(configuration: UserConfiguration): void {
    this.configuration = configuration;
    const users = new Map(this.configured);
    for (const stored of this.stored) {
      const user = this.inEffect(stored, this.configured.get(stored.name));
      if (user === undefined) users.delete(stored.name);
      else users.set(stored.name, user);
    }
    const everybody = users.get(DEFAULT_USER);
    this.isLocked =
      this.hasGatewayLogin && everybody?.isEnabled === true && everybody.isOpen && isUnrestricted(everybody.rules);
    if (this.isLocked)
      users.set(DEFAULT_USER, { name: DEFAULT_USER, isEnabled: false, isOpen: false, passwordHashes: [] });
    // New permissions drop the caches of a user's BCAST clients, so an unchanged user keeps its own.
    for (const [name, before] of this.users) {
      const user = users.get(name);
      if (user === undefined || !isSameUser(user, before)) this.permissions.delete(name);
    }
    this.users = users;
    for (const watcher of this.watchers) watcher();
  }

  /** Whether the configuration wins over a stored user. A change that arrives while the gateway runs is newer than that. */
  isOutdated(stored: ClusterUser): boolean {
    const atStart = this.outdated?.get(stored.name);
    return (
      atStart !== undefined && isSameUser(atStart, stored) && stored.basis !== this.configuration.basisOf(stored.name)
    );
  }

  wasOutdatedAtStart(name: string): boolean {
    return this.outdated?.has(name) === true;
  }

  private outdatedAmong(stored: readonly ClusterUser[]): ReadonlyMap<string, ClusterUser> {
    // A cluster port that was given no users must not drop the passwords that the gateways have stored.
    if (this.options.storageNodeId !== undefined && this.configuration.isEmpty) return new Map();
    const others = stored.filter(
      ({ name, basis }) => basis !== undefined && basis !== this.configuration.basisOf(name),
    );
    return new Map(others.filter((user) => !this.keepsPassword(user)).map((user) => [user.name, user]));
  }

  /** A start without any password must not open a server whose password was changed at run time. ACL SAVE ends such a change. */
  private keepsPassword(stored: ClusterUser): boolean {
    const { name, isOpen, isEnabled, passwordHashes, basis, rules } = stored;
    if (name !== DEFAULT_USER || isOpen || basis === SUPERSEDED || !this.configuration.isOpen) return false;
    return basis !== basisOf(withRestrictions({ name, isEnabled, isOpen, passwordHashes }, rules));
  }

  private inEffect(stored: ClusterUser, configured: ClusterUser | undefined): ClusterUser | undefined {
    if (this.isOutdated(stored)) {
      const staysOff = !stored.isEnabled && stored.isRemoved !== true;
      return configured !== undefined && staysOff ? { ...configured, isEnabled: false } : configured;
    }
    if (stored.isRemoved === true) return undefined;
    // A user that was stored before rules existed must not lift the rules in the configuration.
    return stored.rules ? stored : withRestrictions(stored, configured?.rules);
  }

  /** Calls `onChange` whenever users may have changed, until the returned function is called. */
  watch(onChange: () => void): () => void {
    this.watchers.add(onChange);
    return () => void this.watchers.delete(onChange);
  }

  /** The configured users whose restrictions a change at run time has replaced. */
  overridden(): readonly { readonly name: string; readonly parts: readonly OverriddenPart[] }[] {
    return this.stored.flatMap((stored) => {
      const configured = this.configured.get(stored.name);
      const parts = configured === undefined || this.isOutdated(stored) ? [] : overriddenParts(configured, stored);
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
