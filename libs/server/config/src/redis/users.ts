/** Converts `user` directives to `security.users`. */
import { isPasswordHash, passwordHash } from '#libs/control/cluster';
import type { Directive } from './conf-lines.js';
import type { Merge } from './merge.js';

interface User {
  readonly name: string;
  readonly password?: string;
  readonly login?: string;
  readonly rules?: string;
}

const USERS = 'security.users';
const PASSWORD = 'security.password';
const OPEN_LOGIN = 'on nopass';
/** Other words are not passed on, because they may be part of a password with a space, and errors quote rules. */
const RULE =
  /^(?:[~%&+(-]|store=|db=|(?:all|reset)(?:keys|channels|stores|dbs)\)?$|(?:all|no)commands\)?$|(?:clearselectors|(?:private|shared)channels)$)/i;
/** These have no effect here. Redis and Valkey add them when they rewrite their files. */
const NO_EFFECT = /^(\(?)(?:skip-)?sanitize-payload(\)?)$/i;
const SELECTOR = /(?<=^| )\((.*?)\)(?= |$)/g;
const CHANNEL_RULE = /(?:^| )(?:&|(?:all|reset)channels)/i;
const ALL_RIGHTS = [/^(?:~\*|allkeys)$/i, /^(?:&\*|allchannels)$/i, /^(?:\+@all|allcommands)$/i];

export function applyUsers(merge: Merge): void {
  const listed = merge.layer.get(USERS);
  const list: unknown = listed?.value ?? [];
  if (!Array.isArray(list)) return;
  const opensChannels = hasAllChannelsByDefault(merge);
  const given = merge.directives.flatMap((directive) => {
    const user = directive.name === 'user' ? userOf(directive, opensChannels) : undefined;
    if (typeof user === 'string') merge.errors.push(`user: ${user} (${directive.origin})`);
    return typeof user === 'object' ? [{ user, directive }] : [];
  });
  // A server whose users have passwords of their own does not also let everybody in as `default`.
  const keepsOpenDefault =
    list.length === 0 && given.length > 1 && given.every(({ user }) => user.password === undefined);
  const kept = given.filter(({ user }) => keepsOpenDefault || !isBuiltIn(user));
  if (kept.length === 0) return;
  const innerOrigins = new Map(listed?.innerOrigins);
  kept.forEach(({ directive }, at) => innerOrigins.set(`${USERS}[${list.length + at}]`, directive.origin));
  const origin = listed?.origin ?? kept[0].directive.origin;
  merge.layer.set(USERS, { value: [...list, ...kept.map(({ user }) => user)], origin, innerOrigins });
  const ofDefault = kept.find(({ user }) => user.name === 'default');
  if (ofDefault !== undefined) overrideRequirepass(merge, ofDefault.user, ofDefault.directive);
  else if (list.length === 0 && !merge.layer.get(PASSWORD)?.value) {
    merge.warnings.push(
      `user: unlike in Redis, the user default is off, because there are others and it has no password (${origin})`,
    );
  }
}

function hasAllChannelsByDefault(merge: Merge): boolean {
  const directive = merge.last('acl-pubsub-default');
  const value = directive?.words.join(' ').toLowerCase();
  if (directive !== undefined && value !== 'allchannels' && value !== 'resetchannels')
    merge.errors.push(`acl-pubsub-default: use allchannels or resetchannels (${directive.origin})`);
  return value === 'allchannels';
}

/** Gives all channels to the main rules and to each selector, unless they have a rule for channels. */
function withAllChannels(rules: readonly string[]): string[] {
  const text = rules.join(' ').replaceAll(SELECTOR, (all, inner) => (CHANNEL_RULE.test(inner) ? all : `(&* ${inner})`));
  return (CHANNEL_RULE.test(text.replaceAll(SELECTOR, '')) ? text : `&* ${text}`).trim().split(' ');
}

function isBuiltIn({ name, login, rules }: User): boolean {
  return name === 'default' && login === OPEN_LOGIN && rules === undefined;
}

/** CONFIG REWRITE leaves an old `requirepass` in the file after ACL SETUSER has replaced the password or turned the user off. */
function overrideRequirepass(merge: Merge, { login = OPEN_LOGIN }: User, directive: Directive): void {
  const requirepass = merge.last('requirepass');
  if (login === OPEN_LOGIN || requirepass === undefined || merge.layer.get(PASSWORD)?.origin !== requirepass.origin)
    return;
  if (login === `on #${hashOf(requirepass.words[0])}` || merge.outranks(requirepass, directive)) return;
  merge.layer.delete(PASSWORD);
  merge.warnings.push(`requirepass: has no effect, because the user default has its own login (${directive.origin})`);
}

/** Returns the user, or why it is refused. */
function userOf({ words: [name, ...all] }: Directive, opensChannels: boolean): User | string {
  if (name === undefined) return 'needs a name';
  const words = all
    .slice(all.findLastIndex((word) => word.toLowerCase() === 'reset') + 1)
    .map((word) => word.replace(NO_EFFECT, '$1$2'))
    .filter((word) => word !== '');
  const isRule = (word: string): boolean => RULE.test(word) || word === ')';
  const rules = opensChannels ? withAllChannels(words.filter(isRule)) : words.filter(isRule);
  const login = loginOf(words.filter((word) => !isRule(word)));
  if (login === undefined) {
    return 'only on, off, nopass, passwords, their hashes and rules for commands, keys, channels and databases are supported';
  }
  const rights = rules.filter((rule) => rule.toLowerCase() !== 'alldbs');
  const hasAllRights =
    rights.length === ALL_RIGHTS.length && ALL_RIGHTS.every((right) => rights.some((rule) => right.test(rule)));
  // Without rules a Redis user has no rights, but a configured user has all of them.
  return { name, ...login, ...(!hasAllRights && { rules: rules.join(' ') || '-@all' }) };
}

/** Applies the words in order, as ACL SETUSER does. Returns undefined if one is unknown. */
function loginOf(words: readonly string[]): Pick<User, 'password' | 'login'> | undefined {
  let state = 'off';
  let isOpen = false;
  /** The password of each hash, if it was given. */
  const passwords = new Map<string, string | undefined>();
  for (const word of words) {
    const [keyword, rest] = [word.toLowerCase(), word.slice(1)];
    const hash = /^[<>]/.test(word) ? hashOf(rest) : /^[#!]/.test(word) && isPasswordHash(rest) ? rest : undefined;
    if (keyword === 'on' || keyword === 'off') state = keyword;
    else if (keyword === 'nopass' || keyword === 'resetpass') {
      isOpen = keyword === 'nopass';
      passwords.clear();
    } else if (hash === undefined) return undefined;
    else if (/^[<!]/.test(word)) passwords.delete(hash);
    else {
      isOpen = false;
      passwords.set(hash, word.startsWith('>') ? rest : undefined);
    }
  }
  const [password] = passwords.values();
  if (state === 'on' && passwords.size === 1 && password) return { password };
  return { login: [state, ...(isOpen ? ['nopass'] : [...passwords.keys()].map((hash) => `#${hash}`))].join(' ') };
}

function hashOf(password: string): string {
  return passwordHash(Buffer.from(password));
}
