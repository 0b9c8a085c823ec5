/** Users of gateways as the cluster knows them. A gateway's configuration may name others, which count where the cluster has none of the name. */
import { sha256 } from '@noble/hashes/sha2.js';
import { hexText } from '#libs/foundation/kernel';
import { CLUSTER_LIMITS } from '../limits.js';

/** Who is this user may do everything: there are no permissions by command or key. */
export interface ClusterUser {
  readonly name: string;
  /** Others cannot log in; who is already stays. */
  readonly isEnabled: boolean;
  /** Any password will do; that of `default` need not even be sent. */
  readonly isOpen: boolean;
  /** SHA-256 of each password, in lower-case hexadecimal digits, as Redis has them. */
  readonly passwordHashes: readonly string[];
}

const HASH = /^[0-9a-f]{64}$/;
const NAME = /^[\x21-\x7e]+$/;

export function passwordHash(password: Uint8Array): string {
  return hexText(sha256(password));
}

export function isPasswordHash(text: string): boolean {
  return HASH.test(text);
}

/** What is wrong with a user, for people; undefined where nothing is. */
export function userFault({ name, passwordHashes }: ClusterUser): string | undefined {
  const { maxUserNameLength, maxPasswords } = CLUSTER_LIMITS;
  if (name.length > maxUserNameLength || !NAME.test(name)) {
    return `the name of a user has 1 to ${maxUserNameLength} visible characters of ASCII`;
  }
  if (passwordHashes.length > maxPasswords) return `a user has at most ${maxPasswords} passwords`;
  return passwordHashes.every(isPasswordHash) ? undefined : 'a password is kept as its SHA-256';
}
