/** Edits to a user. Coordinators apply them to the user's current state, so that concurrent changes all take effect. */
import { type ClusterUser, isPasswordHash } from './user.js';

const WORDS = ['on', 'off', 'nopass', 'resetpass', 'reset'] as const;

/** An edit in ACL SETUSER syntax: `#` adds a password hash and `!` removes one. */
export type UserEdit = (typeof WORDS)[number] | `#${string}` | `!${string}`;

export function isUserEdit(text: string): text is UserEdit {
  return /^[#!]/.test(text) ? isPasswordHash(text.slice(1)) : WORDS.some((word) => word === text);
}

/** Returns a disabled user without a password. */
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
