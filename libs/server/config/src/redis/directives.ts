/** Validates Redis directives, from a redis.conf or from flags, and converts those that are one setting each. */
import { parseClassLimits } from '#libs/foundation/kernel';
import { SourceBuilder, type Source } from '../sources/layer.js';
import { SETTINGS_BY_PATH, type SettingRow } from '../schema/schema.js';
import { addText } from '../sources/text-value.js';
import { type Directive, withNamedFiles } from './conf-lines.js';
import { ALIASES, isDirective, isIgnored, MULTI_WORD, REFUSED } from './names.js';
import { withNearestValue } from './nearest-values.js';
import { renameProblem } from './rename-command.js';
import { unknownDirectiveError, unknownDirectiveWarning } from './unknown-directives.js';
import { hasInvalidBytes } from './words.js';

export interface RedisSource extends Source {
  /** The valid directives, in order. */
  readonly directives: readonly Directive[];
}

export function readDirectives(given: readonly Directive[]): RedisSource {
  const source = new SourceBuilder();
  const directives: Directive[] = [];
  for (const written of withNamedFiles(given, source.errors)) {
    const isKnown = isDirective(written.name) || settingOf(written.name) !== undefined;
    const problem = isKnown ? problemOf(written) : unknownDirectiveError(written);
    if (problem !== undefined) {
      source.errors.push(`${problem} (${written.origin})`);
      continue;
    }
    if (!isKnown) {
      source.warnings.push(unknownDirectiveWarning(written));
      continue;
    }
    const directive = withNearestValue(written, source.warnings);
    const { name, words, origin } = directive;
    directives.push(directive);
    const row = settingOf(name);
    const text = words.join(' ');
    if (row !== undefined) addText(source, row, ALIASES.get(name)?.read?.(text) ?? text, origin);
  }
  return { ...source, directives };
}

/** Returns the setting that a directive gives. As in CONFIG SET, a setting's own path is also a valid name. */
export function settingOf(name: string): SettingRow | undefined {
  return SETTINGS_BY_PATH.get(ALIASES.get(name)?.path ?? name);
}

/** Never quotes a value, because it may be a password. */
function problemOf({ name, words, origin }: Directive): string | undefined {
  const refusal = REFUSED.get(name);
  if (refusal !== undefined) {
    const isOff = /^(?:no one)?$/i.test(words.join(' '));
    return isOff ? undefined : `${name}: is not supported and cannot be ignored safely; ${refusal}`;
  }
  if (isIgnored(name)) return undefined;
  // An escape such as \xff can give any bytes, and decoding them would change a password.
  // In a flag, Node has already replaced such bytes with U+FFFD.
  const isInvalid = (word: string): boolean =>
    hasInvalidBytes(word) || (origin.startsWith('--') && word.includes('\uFFFD'));
  if (words.some(isInvalid)) return `${name}: is not valid UTF-8; check its \\x escapes`;
  if (name === 'client-output-buffer-limit') {
    return parseClassLimits(words.join(' ')) === undefined
      ? `${name}: use a class, a hard limit, a soft limit and seconds`
      : undefined;
  }
  if (name === 'rename-command') return renameProblem(words);
  if (name === 'save') {
    return /^(?:\d+ +\d+(?: +|$))*$/.test(words.join(' '))
      ? undefined
      : 'save: use pairs of seconds and changes, or ""';
  }
  if (words.length === 0) return `${name}: needs a value`;
  if (words.length > 1 && !MULTI_WORD.includes(name)) {
    return `${name}: takes one value; put a value with spaces in quotes, and a comment on a line of its own`;
  }
  const isSwitch = name === 'appendonly' || name === 'protected-mode';
  return isSwitch && !/^(?:yes|no)$/i.test(words[0]) ? `${name}: use yes or no` : undefined;
}
