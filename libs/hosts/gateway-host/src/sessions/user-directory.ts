/**
 * Who may use this gateway: the users of its configuration, and those that were changed at run time, which the cluster's table has and which
 * count in their place.
 */
import { type ClusterUser, passwordHash } from '#libs/control/cluster';
import type { KnownUser } from '#libs/commands';
import { latin1Bytes, utf8Bytes } from '#libs/foundation/kernel';

export const DEFAULT_USER = 'default';

const NOBODY: readonly ClusterUser[] = [];

/** What a client has shown to be let in. */
export interface Login {
  readonly name: string;
  /** Empty where it gave no password. */
  readonly hash: string;
}

export const WITHOUT_PASSWORD: Login = { name: DEFAULT_USER, hash: '' };

/** `password` as it was sent, one char per byte. */
export function loginOf(name: string, password: string): Login {
  return { name, hash: passwordHash(latin1Bytes(password)) };
}

export class UserDirectory {
  private readonly configured: ReadonlyMap<string, ClusterUser>;
  private users: ReadonlyMap<string, ClusterUser>;
  private changed = NOBODY;

  /** `passwords` of the configured users, by name. Without any, everybody is `default`. */
  constructor(passwords: ReadonlyMap<string, string>) {
    const isOpen = passwords.size === 0;
    const everybody = { name: DEFAULT_USER, isEnabled: isOpen, isOpen, passwordHashes: [] };
    const named = Array.from(passwords, ([name, password]) => {
      return { name, isEnabled: true, isOpen: false, passwordHashes: [passwordHash(utf8Bytes(password))] };
    });
    this.configured = new Map([everybody, ...named].map((user) => [user.name, user]));
    this.users = this.configured;
  }

  /** Whether whoever connects is the user `default` without a password. */
  get isOpen(): boolean {
    const user = this.users.get(DEFAULT_USER);
    return user?.isEnabled === true && user.isOpen;
  }

  /** Ordered by name. */
  all(): readonly KnownUser[] {
    return Array.from(this.users.values(), (user) => ({
      ...user,
      isConfigured: this.configured.has(user.name),
    })).toSorted((a, b) => (a.name < b.name ? -1 : 1));
  }

  has(name: string): boolean {
    return this.users.has(name);
  }

  /** Takes over the users of a table; false where they are those of the last one. */
  follow(changed = NOBODY): boolean {
    if (changed === this.changed) return false;
    this.changed = changed;
    this.users = new Map([...this.configured, ...changed.map((user) => [user.name, user] as const)]);
    return true;
  }

  admits({ name, hash: given }: Login): boolean {
    const user = this.users.get(name);
    if (user === undefined || !user.isEnabled) return false;
    return user.isOpen || user.passwordHashes.some((hash) => equalInConstantTime(hash, given));
  }
}

/** Takes as long for a text that differs at its start as for one that differs at its end. */
function equalInConstantTime(expected: string, given: string): boolean {
  let difference = expected.length ^ given.length;
  for (let i = 0; i < given.length; i++) difference |= given.charCodeAt(i) ^ expected.charCodeAt(i);
  return difference === 0;
}
