/** Converts `user` directives to `security.users`. A configured user is enabled and has exactly one password. */
import type { Directive } from './directives.js';
import type { Merge } from './merge.js';

const USERS = 'security.users';
/** Other words are not passed on, because they may be part of a password with a space, and errors quote rules. */
const RULE = /^(?:[~%&+(-]|(?:all|reset)(?:keys|channels)\)?$|(?:all|no)commands\)?$)/i;
/** These have no effect here. Redis adds them when it rewrites its file. */
const NO_EFFECT = /^(?:skip-)?sanitize-payload$/i;
const ALL_RIGHTS = [/^(?:~\*|allkeys)$/i, /^(?:&\*|allchannels)$/i, /^(?:\+@all|allcommands)$/i];

export function applyUsers(merge: Merge): void {
  const listed = merge.layer.get(USERS);
  const list: unknown = listed?.value ?? [];
  if (!Array.isArray(list)) return;
  const users: unknown[] = [...list];
  const innerOrigins = new Map(listed?.innerOrigins);
  for (const directive of merge.directives.filter(({ name }) => name === 'user')) {
    const user = userOf(directive);
    if (typeof user === 'string') merge.errors.push(`user: ${user} (${directive.origin})`);
    else if (user !== undefined) {
      innerOrigins.set(`${USERS}[${users.length}]`, directive.origin);
      users.push(user);
      merge.layer.set(USERS, { value: users, origin: listed?.origin ?? directive.origin, innerOrigins });
    }
  }
}

/** Returns the user, why it is refused, or undefined for the line that describes the built-in user `default`. */
function userOf({ words: [name, ...words] }: Directive): Record<string, string> | string | undefined {
  const rules = words.filter((word) => RULE.test(word));
  const passwords = words.filter((word) => word.startsWith('>'));
  const others = words.filter((word) => !RULE.test(word) && !word.startsWith('>') && !NO_EFFECT.test(word));
  const login = others
    .map((word) => word.toLowerCase())
    .toSorted()
    .join(' ');
  const hasAllRights =
    rules.length === ALL_RIGHTS.length && ALL_RIGHTS.every((all) => rules.some((rule) => all.test(rule)));
  if (name === 'default' && login === 'nopass on' && passwords.length === 0 && hasAllRights) return undefined;
  if (login !== 'on' || passwords.length !== 1) {
    return 'only "on", one ">password" and rules for commands, keys and channels are supported; use ACL SETUSER for others';
  }
  // Without rules a Redis user has no rights, but a configured user has all of them.
  return { name, password: passwords[0].slice(1), ...(!hasAllRights && { rules: rules.join(' ') || '-@all' }) };
}
