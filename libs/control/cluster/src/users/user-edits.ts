/** Steps by which a user is changed. Coordinators take them on the user as it is then, so that changes at the same time all count. */
import { type ClusterUser, isPasswordHash } from './user.js';

const WORDS = ['on', 'off', 'nopass', 'resetpass', 'reset'] as const;

/** In the words of ACL SETUSER: `#` adds the hash of a password, `!` takes one away. */
export type UserEdit = (typeof WORDS)[number] | `#${string}` | `!${string}`;

export function isUserEdit(text: string): text is UserEdit {
  return /^[#!]/.test(text) ? isPasswordHash(text.slice(1)) : WORDS.some((word) => word === text);
}

/** A user that has no password yet, and cannot log in. */
export function newUser(name: string): ClusterUser {
  return { name, isEnabled: false, isOpen: false, passwordHashes: [] };
}

export function editedUser(user: ClusterUser, edit: UserEdit): ClusterUser {
  if (edit === 'on' || edit === 'off') return { ...user, isEnabled: edit === 'on' };
  if (edit === 'nopass' || edit === 'resetpass') return { ...user, isOpen: edit === 'nopass', passwordHashes: [] };
  if (edit === 'reset') return newUser(user.name);
  const hash = edit.slice(1);
  const others = user.passwordHashes.filter((each) => each !== hash);
  if (edit.startsWith('!')) return { ...user, passwordHashes: others };
  return { ...user, isOpen: false, passwordHashes: [...others, hash] };
}
