/**
 * A key scope is what compression must know of a user that may write in a store without reading all of it: the keys that it
 * may read and write. It is one line of text, with a tab between selectors and a space between their words.
 *
 *     @store pattern (none for all stores) | <readable keys | >writable keys | ~both
 */
import { allowsAllStores, type ClusterUser, isUnrestricted, type Selector } from '#libs/control/cluster';
import { latin1Bytes } from '#libs/foundation/kernel';
import { globMatch } from '#libs/protocol/resp';
import type { CommandDirectory } from '../table/command-directory.js';
import { AllowedCommands } from './allowed-commands.js';

/** The scope of a user that may write every key and read none. It covers all others. */
export const BLIND_SCOPE = '>*';

interface Abilities {
  readonly reads: boolean;
  readonly writes: boolean;
}

/** Returns the scopes by the names of the users that have one. A disabled user counts, because it keeps its connections. */
export function keyScopesOf(users: Iterable<ClusterUser>, table: CommandDirectory): ReadonlyMap<string, string> {
  const known = new Map<string, Abilities>();
  const abilitiesOf = ({ commands }: Selector): Abilities => {
    const abilities = known.get(commands.join(' ')) ?? abilitiesOfRules(commands, table);
    known.set(commands.join(' '), abilities);
    return abilities;
  };
  const scopes = new Map<string, string>();
  for (const { name, rules } of users) {
    if (rules === undefined || isUnrestricted(rules)) continue;
    const selectors = [rules.root, ...rules.selectors].map((selector) => wordsOf(selector, abilitiesOf(selector)));
    if (selectors.some(writesWithoutReadingAll)) scopes.set(name, selectors.map((words) => words.join(' ')).join('\t'));
  }
  return scopes;
}

/** Returns the key patterns of a scope that apply in a store. */
export function patternsInStore(scope: string, store: string): { readable: string[]; writable: string[] } {
  const words = scope.split('\t').flatMap((selector) => {
    const all = selector.split(' ');
    const stores = patternsAfter('@', all);
    return stores.length === 0 || stores.some((each) => globMatch(latin1Bytes(each), latin1Bytes(store))) ? all : [];
  });
  return { readable: patternsAfter('<~', words), writable: patternsAfter('>~', words) };
}

function abilitiesOfRules(rules: readonly string[], table: CommandDirectory): Abilities {
  const allowed = new AllowedCommands(rules, table);
  const rows = table.all().filter((row) => allowed.allowsSomeCall(row));
  // A script reads only through other commands.
  const plain = rows.filter(({ flags }) => flags.includes('readonly') || flags.includes('write'));
  return {
    reads: plain.some(({ name, keyAccess }) => !/^(?:eval|fcall)/.test(name) && keyAccess.flat().includes('access')),
    writes: plain.some(({ flags }) => flags.includes('write')),
  };
}

function wordsOf(selector: Selector, { reads, writes }: Abilities): readonly string[] {
  const { keys, stores, databases } = selector;
  if (databases?.length === 0) return [];
  const words = (keys === 'all' ? [{ pattern: '*', mode: 'RW' }] : keys).flatMap(({ pattern, mode }) => {
    const isWritable = writes && mode.includes('W');
    // The databases of a store share their dictionaries, so reading only some of them does not count.
    if (reads && databases === undefined && mode.includes('R')) return (isWritable ? '~' : '<') + pattern;
    return isWritable ? `>${pattern}` : [];
  });
  if (stores === 'all' || allowsAllStores(selector)) return words;
  return stores.length === 0 ? [] : [...stores.map((pattern) => `@${pattern}`), ...words];
}

function writesWithoutReadingAll(words: readonly string[]): boolean {
  return patternsAfter('>~', words).length > 0 && !patternsAfter('<~', words).includes('*');
}

function patternsAfter(marks: string, words: readonly string[]): string[] {
  return words.filter((word) => marks.includes(word[0])).map((word) => word.slice(1));
}
