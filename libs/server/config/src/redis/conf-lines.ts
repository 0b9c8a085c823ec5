/** Splits a redis.conf into directives, and adds those of the files that `include` and `aclfile` name. */
import { isAbsolute, join } from 'node:path';
// The package's main file embeds its dependencies, whose licences the build would then miss.
import { globSync } from 'glob/raw';
import { readFileText } from '../sources/file-text.js';
import { reasonOf } from '../sources/system-error.js';
import { splitWords } from './words.js';

export interface Directive {
  /** In lower case. */
  readonly name: string;
  readonly words: readonly string[];
  /** `<file>:<line>` or the flag. */
  readonly origin: string;
  /** For `aclfile` and the users in that file, its resolved path. */
  readonly aclFile?: string;
}

/** Also ends a file that includes itself. */
const MAX_INCLUDED_FILES = 256;

export function hasContent(line: string): boolean {
  return /^\s*[^\s#]/.test(line);
}

/** One directive per line. Comments are on lines of their own. */
export function splitDirectives(text: string, file: string, errors: string[], split = splitWords): Directive[] {
  return text.split('\n').flatMap((line, i) => {
    if (!hasContent(line)) return [];
    const origin = `${file}:${i + 1}`;
    const words = split(line.trimStart());
    if (words === undefined) errors.push(`unbalanced quotes (${origin})`);
    return words === undefined ? [] : [{ name: words[0].toLowerCase(), words: words.slice(1), origin }];
  });
}

/** Follows each `include` with the directives of its files, and appends the users of the last `aclfile`. */
export function withNamedFiles(given: readonly Directive[], errors: string[]): Directive[] {
  const all: Directive[] = [];
  let includedCount = 0;
  const add = (directive: Directive): void => {
    all.push(directive);
    if (directive.name !== 'include' || directive.words.length !== 1) return;
    const pattern = pathOf(directive, all);
    for (const file of /[*?[]/.test(directive.words[0]) ? globSync(pattern).toSorted() : [pattern]) {
      if (++includedCount === MAX_INCLUDED_FILES + 1) {
        errors.push(`include: more than ${MAX_INCLUDED_FILES} files; does one include itself? (${directive.origin})`);
      }
      if (includedCount > MAX_INCLUDED_FILES) return;
      splitDirectives(textOf(file, directive, errors), file, errors).forEach(add);
    }
  };
  given.forEach(add);
  const aclFile = all.findLast(({ name }) => name === 'aclfile');
  if (aclFile?.words.length !== 1 || aclFile.words[0] === '') return all;
  const file = pathOf(aclFile, all);
  const named = all.map((directive) => (directive === aclFile ? { ...directive, aclFile: file } : directive));
  return [...named, ...usersIn(textOf(file, aclFile, errors), file, errors)];
}

/** An ACL file has only `user` lines, and no quoting. */
export function usersIn(text: string, file: string, errors: string[]): Directive[] {
  const lines = splitDirectives(text, file, errors, (line) => line.trimEnd().split(/[ \t]+/));
  for (const { name, origin } of lines)
    if (name !== 'user') errors.push(`aclfile: a line must start with "user" (${origin})`);
  return lines.filter(({ name }) => name === 'user').map((line) => ({ ...line, aclFile: file }));
}

/** Redis changes to the folder of a `dir` as soon as it reads that directive. */
function pathOf({ words: [path] }: Directive, earlier: readonly Directive[]): string {
  return isAbsolute(path) ? path : join(earlier.findLast(({ name }) => name === 'dir')?.words[0] ?? '', path);
}

function textOf(file: string, { name, origin }: Directive, errors: string[]): string {
  try {
    return readFileText(file).text;
  } catch (error) {
    errors.push(`${name}: ${file} cannot be read: ${reasonOf(error)} (${origin})`);
    return '';
  }
}
