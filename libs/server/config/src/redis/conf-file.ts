/** Reads a redis.conf: one directive per line, and comments on lines of their own. */
import { readDirectives, settingOf, type Directive, type RedisSource } from './directives.js';
import { isDirective } from './names.js';
import { splitWords } from './words.js';

/** Decides by the first line with content, because a YAML file may have any name. */
export function isRedisConf(text: string, file: string): boolean {
  const first = text.split('\n').find(hasContent);
  if (first === undefined) return /\.conf$/i.test(file);
  const name = /^\s*([a-z][\w.-]*)[ \t]+[^\s:]/i.exec(first)?.[1].toLowerCase();
  if (name === undefined) return false;
  return isDirective(name) || settingOf(name) !== undefined || !/\.(?:ya?ml|json)$/i.test(file);
}

export function readRedisConf(text: string, file: string): RedisSource {
  const directives: Directive[] = [];
  const errors: string[] = [];
  text.split('\n').forEach((line, i) => {
    if (!hasContent(line)) return;
    const origin = `${file}:${i + 1}`;
    const words = splitWords(line.trimStart());
    if (words === undefined) errors.push(`unbalanced quotes (${origin})`);
    else directives.push({ name: words[0].toLowerCase(), words: words.slice(1), origin });
  });
  const source = readDirectives(directives);
  return { ...source, errors: [...errors, ...source.errors] };
}

function hasContent(line: string): boolean {
  return /^\s*[^\s#]/.test(line);
}
