/**
 * Gateway users as stored in the cluster table. A user in a gateway's configuration applies if the cluster has no
 * user with that name, or if it has changed since that user was stored.
 */
import { sha256 } from '@noble/hashes/sha2.js';
import { hexText } from '#libs/foundation/kernel';
import { CLUSTER_LIMITS } from '../limits.js';
import { confiningStore, rulesText, type UserRules } from './user-rules.js';

export interface ClusterUser {
  readonly name: string;
  /** A disabled user cannot authenticate. Connections that are already authenticated stay so. */
  readonly isEnabled: boolean;
  /** Whether any password is accepted. If set for `default`, clients need not authenticate at all. */
  readonly isOpen: boolean;
  /** The SHA-256 of each password in lower-case hexadecimal, as in Redis. */
  readonly passwordHashes: readonly string[];
  /** Omitted for a user that has never been given rules. Such a user has all rights. */
  readonly rules?: UserRules;
  /** Identifies the configured user that a stored one overrides. Releases up to 0.7.0 stored none. */
  readonly basis?: number;
  /** Marks a stored user that only hides a deleted, configured one. */
  readonly isRemoved?: boolean;
}

const HASH = /^[0-9a-f]{64}$/;
const NAME = /^[\x21-\x7e]+$/;

export function passwordHash(password: Uint8Array): string {
  return hexText(sha256(password));
}

export function isPasswordHash(text: string): boolean {
  return HASH.test(text);
}

/** Returns the user's rules in their stored form, with one character per byte. Empty for a user without rules. */
export function storedRules({ rules }: ClusterUser): string {
  return rules === undefined ? '' : rulesText(rules);
}

/** The size of a user in the cluster table, with its tags, lengths and numbers at their longest. */
export function userBytes(user: ClusterUser): number {
  return user.name.length + 34 * user.passwordHashes.length + storedRules(user).length + 21;
}

/** Compares everything but the basis. */
export function isSameUser(a: ClusterUser, b: ClusterUser): boolean {
  const isAlike = a.isEnabled === b.isEnabled && a.isOpen === b.isOpen && a.isRemoved === b.isRemoved;
  return isAlike && storedRules(a) === storedRules(b) && a.passwordHashes.join() === b.passwordHashes.join();
}

/** Returns a human-readable reason why a user is invalid, or undefined if it is valid. */
export function userFault(user: ClusterUser): string | undefined {
  const { name, passwordHashes } = user;
  const { maxUserNameLength, maxPasswords, maxUserRulesBytes } = CLUSTER_LIMITS;
  if (name.length > maxUserNameLength || !NAME.test(name)) {
    return `the name of a user has 1 to ${maxUserNameLength} visible characters of ASCII`;
  }
  if (passwordHashes.length > maxPasswords) return `a user has at most ${maxPasswords} passwords`;
  if (storedRules(user).length > maxUserRulesBytes)
    return `the rules of a user have at most ${maxUserRulesBytes} bytes`;
  if (user.rules?.hasPrivateChannels && confiningStore(user.rules) === undefined)
    return 'privatechannels needs a user whose selectors all name the same store, without wildcards';
  return passwordHashes.every(isPasswordHash) ? undefined : 'a password is kept as its SHA-256';
}
