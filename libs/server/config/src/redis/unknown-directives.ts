/**
 * Decides whether a file's unknown directive stops the start. Each release of Redis adds directives to its stock file,
 * and most of them are tuning.
 */
import { SETTINGS, SETTINGS_BY_PATH } from '../schema/schema.js';
import { suggest, suggestionText } from '../schema/suggestion.js';
import type { Directive } from './conf-lines.js';
import { DIRECTIVE_NAMES } from './names.js';

/** Two swapped letters count as two edits. */
const MAX_TYPO_EDITS = 2;
const WELL_FORMED = /^[a-z][\w.-]*$/;
const SECURITY =
  /tls|ssl|auth|pass|secret|secur|crypt|cipher|cert|protect|-commands?$|(?:^|[._-])(?:acl|user|bind|perm|allow|deny)/;
const CHOICE_OF_DATA = /preload|restore|replicaof|(?:file|dir|path)(?:name)?$/;
/** Other names are not printed, because they may be a password that has slipped to a line of its own. */
const PRINTABLE = /^[a-z]+(?:[._-]+[a-z]+)+$/;

/** Returns undefined if the directive can be ignored. */
export function unknownDirectiveError({ name, words }: Directive): string | undefined {
  const known = [...DIRECTIVE_NAMES, ...SETTINGS_BY_PATH.keys()];
  const meant = SETTINGS.find(({ flag }) => flag === name)?.path ?? suggest(name, known, MAX_TYPO_EDITS);
  if (meant !== undefined) return `unknown directive; did you mean "${meant}"?`;
  const isInOwnSection = SETTINGS.some(({ path }) => path.startsWith(`${name.split('.')[0]}.`));
  if (isInOwnSection || words.length === 0 || !WELL_FORMED.test(name))
    return `unknown directive${suggestionText(name, known)}`;
  if (words.join('') === '' || !(SECURITY.test(name) || CHOICE_OF_DATA.test(name))) return undefined;
  return 'unknown directive, whose name suggests security or the choice of data; remove it if it is not needed';
}

export function unknownDirectiveWarning({ name, origin }: Directive): string {
  return `${PRINTABLE.test(name) ? `${name}: ` : ''}unknown directive, ignored (${origin})`;
}
