/** Values of directives that Redis accepts and HyperCache does not have, each with the nearest one that it has. */
import { parseBytes } from '../schema/values.js';
import type { Directive } from './conf-lines.js';

const MAX_VALUE_SIZE = '512mb';

const NEAREST: ReadonlyMap<string, (word: string) => string> = new Map([
  ['maxmemory-policy', (word: string) => word.replace(/^(allkeys|volatile)-lrm$/i, '$1-lru')],
  // Redis 8 added the classes for overwritten keys, changed types, arrays and subkeys.
  ['notify-keyspace-events', (word: string) => word.replaceAll(/[ocaSTIV]/g, '')],
  [
    'proto-max-bulk-len',
    (word: string) => ((parseBytes(word) ?? 0) > parseBytes(MAX_VALUE_SIZE)! ? MAX_VALUE_SIZE : word),
  ],
]);

export function nearestValue(name: string, word: string): string {
  return NEAREST.get(name)?.(word) ?? word;
}

export function withNearestValue(directive: Directive, warnings: string[]): Directive {
  const { name, words, origin } = directive;
  const nearest = nearestValue(name, words[0]);
  if (nearest === words[0]) return directive;
  warnings.push(`${name}: the value is not supported, so "${nearest}" is used (${origin})`);
  return { name, words: [nearest], origin };
}
