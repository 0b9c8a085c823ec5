/** Edits to a user. Coordinators apply them to the user's current state, so that concurrent changes all take effect. */
import { ALL_RIGHTS, CLEARING_RULES, NO_RIGHTS, ruleList, withRule } from './user-rules.js';
import { type ClusterUser, isPasswordHash } from './user.js';

const LOGIN_WORDS: ReadonlySet<string> = new Set(['on', 'off', 'nopass', 'resetpass', 'reset', 'new']);

/**
 * An edit in ACL SETUSER syntax: a login edit or a rule. Passwords appear only as hashes: `#` adds one and `!` removes
 * one. `reset` resets only the login and the databases; gateways send the rules that complete it. `new` changes nothing,
 * but fails the change if the user exists.
 */
export type UserEdit = string;

/** Whether the edit changes how the user logs in. */
export function isLoginEdit(text: string): boolean {
  return /^[#!]/.test(text) ? isPasswordHash(text.slice(1)) : LOGIN_WORDS.has(text);
}

export function isUserEdit(text: string): boolean {
  return isLoginEdit(text) || withRule(NO_RIGHTS, text) !== undefined;
}

/** Returns a disabled user without a password and without rules. */
export function newUser(name: string): ClusterUser {
  return { name, isEnabled: false, isOpen: false, passwordHashes: [] };
}

/** Returns the edits that turn any user into this one. */
export function replacingEdits({ isEnabled, isOpen, passwordHashes, rules = ALL_RIGHTS }: ClusterUser): UserEdit[] {
  const passwords = isOpen ? ['nopass'] : passwordHashes.map((hash) => `#${hash}`);
  return ['reset', isEnabled ? 'on' : 'off', ...passwords, ...CLEARING_RULES, ...ruleList(rules)];
}

export function editedUser(user: ClusterUser, edit: UserEdit): ClusterUser {
  if (!isLoginEdit(edit)) {
    const rules = withRule(user.rules ?? ALL_RIGHTS, edit);
    return rules === undefined ? user : { ...user, rules };
  }
  if (edit === 'new') return user;
  if (edit === 'on' || edit === 'off') return { ...user, isEnabled: edit === 'on' };
  if (edit === 'nopass' || edit === 'resetpass') return { ...user, isOpen: edit === 'nopass', passwordHashes: [] };
  if (edit === 'reset') return { ...(user.rules ? editedUser(user, 'alldbs') : user), ...newUser(user.name) };
  const hash = edit.slice(1);
  const others = user.passwordHashes.filter((each) => each !== hash);
  if (edit.startsWith('!')) return { ...user, passwordHashes: others };
  if (user.passwordHashes.includes(hash)) return user;
  return { ...user, isOpen: false, passwordHashes: [...others, hash] };
}
