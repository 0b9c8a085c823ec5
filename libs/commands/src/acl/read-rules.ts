/** Reads the rules of ACL SETUSER and of configured users, and reports invalid ones in Redis's words. */
import {
  ALL_RIGHTS,
  CLEARING_RULES,
  CLUSTER_LIMITS,
  type ClusterUser,
  editedUser,
  EMPTY_SELECTOR,
  isDatabaseList,
  isLoginEdit,
  newUser,
  NO_RIGHTS,
  passwordHash,
  rulesInSelector,
  type Selector,
  type UserEdit,
  userFault,
  type UserRules,
  withRule,
  withSelectorRule,
} from '#libs/control/cluster';
import { latin1Bytes, latin1Text, utf8Bytes } from '#libs/foundation/kernel';
import type { CommandDirectory } from '../table/command-directory.js';
import { ALL_ACL_CATEGORIES } from '../module-types/registry.js';
import { isForeignName } from './foreign-commands.js';

export interface RuleFault {
  readonly fault: string;
}

/** Rules in one command. Each is applied to a copy of the user, so their number bounds the work. */
export const MAX_RULES = 1024;
const MAX_QUOTED_CHARS = 128;

const SYNTAX = 'Syntax error';
const BAD_DATABASE = 'The provided database ID is out of range';
const UNKNOWN_NAME = 'Unknown command or category name in ACL';
const BAD_HASH = 'The password hash must be exactly 64 characters and contain only lowercase hexadecimal characters';
const UNKNOWN_PASSWORD = 'The password you are trying to remove from the user does not exist';

/**
 * Applies rules to a copy of a user. Returns the edits that they stand for and the user that results. With
 * `opensChannels`, a new selector and a user that is reset have all channels.
 */
export function readRules(
  start: ClusterUser,
  words: readonly string[],
  table: CommandDirectory,
  opensChannels = false,
): { readonly edits: readonly UserEdit[]; readonly user: ClusterUser } | RuleFault {
  const rules = joinSelectors(words);
  if ('fault' in rules) return rules;
  const edits: UserEdit[] = [];
  let user = start;
  for (const rule of rules) {
    const edit = opensChannels && rule.startsWith('(') ? `(&* ${rule.slice(1)}` : editOf(rule);
    const fault = rule.length > CLUSTER_LIMITS.maxUserRulesBytes ? 'it is too long' : faultOf(user, edit, table);
    if (fault !== undefined) return { fault: `Error in ACL SETUSER modifier '${quoted(rule)}': ${fault}` };
    const made = edit === 'reset' ? [edit, ...CLEARING_RULES, 'sanitize-payload'] : [edit];
    if (edit === 'reset' && opensChannels) made.push('&*');
    edits.push(...made);
    user = made.reduce(editedUser, user);
  }
  return { edits, user };
}

/** Reads the `rules` of a configured user. As for a new user, they start from no rights. */
export function parseConfiguredRules(text: string, table: CommandDirectory): UserRules | RuleFault {
  const bytes = utf8Bytes(text.trim());
  const words = latin1Text(bytes, 0, bytes.length).split(/[ \t\r\n]+/);
  const read = readRules({ ...newUser('configured'), rules: NO_RIGHTS }, words, table);
  if ('fault' in read) return { fault: read.fault.replace('ACL SETUSER modifier', 'rule') };
  const fault = read.edits.some(isLoginEdit)
    ? 'on, off, reset and passwords are not rules here: name only commands, keys, channels, stores and databases'
    : userFault(read.user);
  return fault === undefined ? (read.user.rules ?? NO_RIGHTS) : { fault };
}

/** A selector may be spread over several arguments. Returns each selector as one rule, and drops empty arguments. */
function joinSelectors(words: readonly string[]): readonly string[] | RuleFault {
  const rules: string[] = [];
  for (let at = 0; at < words.length; at++) {
    const first = at;
    if (words[first].startsWith('(')) while (at < words.length && !words[at].endsWith(')')) at++;
    if (at === words.length) {
      return { fault: `Unmatched parenthesis in acl selector starting at '${quoted(words[first])}'.` };
    }
    rules.push(words.slice(first, at + 1).join(' '));
  }
  return rules.filter((rule) => rule !== '');
}

/** Turns a password into its hash, so that it never leaves the gateway. */
function editOf(rule: string): UserEdit {
  const kind = rule[0];
  if (kind === '>' || kind === '<') return (kind === '>' ? '#' : '!') + passwordHash(latin1Bytes(rule.slice(1)));
  return /^[a-z]+$/i.test(rule) ? rule.toLowerCase() : rule;
}

function faultOf(user: ClusterUser, edit: UserEdit, table: CommandDirectory): string | undefined {
  if (isLoginEdit(edit)) {
    return edit.startsWith('!') && !user.passwordHashes.includes(edit.slice(1)) ? UNKNOWN_PASSWORD : undefined;
  }
  if (/^[#!]/.test(edit)) return BAD_HASH;
  const inner = rulesInSelector(edit);
  if (inner !== undefined) return selectorFault(EMPTY_SELECTOR, inner, table);
  const rules = user.rules ?? ALL_RIGHTS;
  const isOfWholeUser = withRule(rules, edit) !== undefined && withSelectorRule(rules.root, edit) === undefined;
  return isOfWholeUser ? undefined : selectorFault(rules.root, [edit], table);
}

function selectorFault(start: Selector, rules: readonly string[], table: CommandDirectory): string | undefined {
  let selector = start;
  for (const rule of rules) {
    const fault = /^[+-]/.test(rule) ? commandFault(rule.toLowerCase(), table) : undefined;
    if (fault !== undefined) return fault;
    const next = withSelectorRule(selector, rule);
    if (next === undefined || next === selector) {
      if (isDatabaseList(rule)) return BAD_DATABASE;
      if (rule.startsWith('&') && selector.channels === 'all') return afterAll('channels', 'channels');
      return /^[~%]/.test(rule) && selector.keys === 'all' ? afterAll('keys', 'patterns') : SYNTAX;
    }
    selector = next;
  }
  return undefined;
}

function commandFault(rule: string, table: CommandDirectory): string | undefined {
  const name = rule.slice(1);
  if (name === '@all' || ALL_ACL_CATEGORIES.some((category) => name === `@${category}`)) return undefined;
  if (table.byName(name) !== undefined || isForeignName(name)) return undefined;
  const bar = name.lastIndexOf('|');
  if (bar < 0 || rule.startsWith('-')) return UNKNOWN_NAME;
  const parentName = name.slice(0, bar);
  const parent = table.byName(parentName);
  if (parent === undefined && (parentName.startsWith('@') || !isForeignName(parentName))) return UNKNOWN_NAME;
  if (parentName.includes('|')) return 'Allowing first-arg of a subcommand is not supported';
  if (bar === name.length - 1) return SYNTAX;
  return parent !== undefined && table.subcommands(parent).length > 0 ? UNKNOWN_NAME : undefined;
}

function afterAll(kind: string, items: string): string {
  return (
    `Adding a pattern after the * pattern (or the 'all${kind}' flag) is not valid and does not have any effect. ` +
    `Try 'reset${kind}' to start with an empty list of ${items}`
  );
}

/** Hides a password, also one that was put into a selector by mistake. */
function quoted(rule: string): string {
  return rule.replace(/(^\(?| )([<>])[^]*/, '$1$2***').slice(0, MAX_QUOTED_CHARS);
}
